//! A form to change a name.

use leptos::prelude::*;

/// A text field with the name preselected, and buttons. `done` receives the new name, or `None` if
/// the name is unchanged or empty, or the user pressed Escape or *Cancel*.
#[component]
pub fn RenameForm(
    /// The current name.
    name: String,
    /// The label of the field for screen readers.
    #[prop(into)]
    label: String,
    /// Called once at the end.
    done: Callback<Option<String>>,
) -> impl IntoView {
    let text = RwSignal::new(name.clone());
    let input = NodeRef::<leptos::html::Input>::new();
    Effect::new(move |_| {
        if let Some(input) = input.get() {
            // If the browser can't focus the field, the focus stays where it is.
            let _ = input.focus();
            input.select();
        }
    });
    let save = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let new = text.get_untracked().trim().to_string();
        done.run(Some(new).filter(|new| !new.is_empty() && *new != name));
    };
    view! {
        <form
            class="rename"
            on:submit=save
            on:keydown=move |event| {
                if event.key() == "Escape" {
                    done.run(None);
                }
            }
        >
            <input
                type="text"
                aria-label=label
                maxlength="200"
                node_ref=input
                prop:value=move || text.get()
                on:input:target=move |event| text.set(event.target().value())
            />
            <button class="button button-main">"Rename"</button>
            <button type="button" class="button" on:click=move |_| done.run(None)>
                "Cancel"
            </button>
        </form>
    }
}
