//! A button that opens the browser's file dialog.

use leptos::prelude::*;

use super::{Icon, IconName};
use crate::browser::files::InputFile;

#[component]
pub fn FilePicker(
    label: &'static str,
    #[prop(optional)] about: &'static str,
    #[prop(optional)] multiple: bool,
    #[prop(optional)] folder: bool,
    #[prop(default = "button-quiet")] class: &'static str,
    on_files: impl Fn(Vec<InputFile>) + 'static,
) -> impl IntoView {
    let input = NodeRef::<leptos::html::Input>::new();
    let on_change = move |_| {
        let Some(input) = input.get_untracked() else { return };
        let files = InputFile::from_file_list(input.files());
        // Allows the user to pick the same file again.
        input.set_value("");
        on_files(files);
    };
    view! {
        <button
            type="button"
            class=class
            on:click=move |_| {
                if let Some(input) = input.get_untracked() {
                    input.click();
                }
            }
        >
            {(!about.is_empty()).then(|| view! { <Icon name=IconName::Down /> })}
            <span>{label}</span>
            {(!about.is_empty()).then(|| view! { <small>{about}</small> })}
        </button>
        <input
            type="file"
            multiple=multiple
            prop:webkitdirectory=folder
            class="visually-hidden"
            tabindex="-1"
            aria-label=label
            node_ref=input
            on:change=on_change
        />
    }
}
