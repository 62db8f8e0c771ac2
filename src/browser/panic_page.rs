//! Shows a panic as readable text in the page.

use std::panic;

use super::worker_link::terminate_all_workers;

/// Installs the panic hook. It logs the stack to the console, and shows the message and advice in a
/// box on the page.
pub fn install_panic_hook() {
    panic::set_hook(Box::new(|info| {
        console_error_panic_hook::hook(info);
        terminate_all_workers();
        show_panic_message(&info.to_string());
        super::document::set_root_data_attribute("fwit", Some("error"));
    }));
}

/// Uses plain DOM calls, because the panic may have come from the views.
fn show_panic_message(message: &str) -> Option<()> {
    let document = web_sys::window()?.document()?;
    let body = document.body()?;
    let element = |tag: &str, text: &str| {
        let element = document.create_element(tag).ok()?;
        element.set_text_content(Some(text));
        Some(element)
    };
    let panel = element("section", "")?;
    panel.set_class_name("panic");
    panel.set_attribute("role", "alert").ok()?;
    panel.append_child(&*element("h2", "fwit crashed")?).ok()?;
    let advice = "This is a bug in fwit, not in your cluster. Runs that were saved are still \
                  there: reload the page to continue. A bug report with the text below helps to \
                  fix it.";
    panel.append_child(&*element("p", advice)?).ok()?;
    panel.append_child(&*element("pre", message)?).ok()?;
    body.prepend_with_node_1(&panel).ok()
}
