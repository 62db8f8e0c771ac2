//! The help dialog.

use leptos::prelude::*;

use crate::browser::dialog;
use crate::page::components::ManualLink;

const MANUAL_LINKS: [(&str, &str); 6] = [
    ("tutorial.html", "Tutorial: from the first run to a decision"),
    ("your-cluster.html", "Test your own cluster"),
    ("your-api.html", "Test your own API"),
    ("troubleshooting.html", "Messages, and what to do"),
    ("concepts.html", "Concepts"),
    ("index.html", "All pages of the manual"),
];

const KEYBOARD_SHORTCUTS: [(&str, &str); 9] = [
    ("n", "New run"),
    ("l", "Live view"),
    ("r", "Runs"),
    ("/", "Search in Runs"),
    ("F2, Delete", "Rename or delete the run whose row has the focus, in Runs"),
    ("Ctrl + Z", "Undo the last deletion"),
    ("Ctrl + Enter", "Start, in New run"),
    ("s", "Stop the run, in the live view"),
    ("?", "This help"),
];

pub(super) fn show_help_dialog() {
    dialog::show_modal_dialog("keys");
}

#[component]
pub(super) fn HelpDialog() -> impl IntoView {
    view! {
        <dialog id="keys" class="dialog" aria-labelledby="keys-title">
            <h2 id="keys-title">"Help"</h2>
            <ul class="help">
                {MANUAL_LINKS.map(|(page, text)| view! { <li><ManualLink page text /></li> })}
            </ul>
            <h3>"Keys"</h3>
            <table class="table">
                <tbody>
                    {KEYBOARD_SHORTCUTS
                        .map(|(key, description)| {
                            view! {
                                <tr>
                                    <th scope="row">
                                        <kbd>{key}</kbd>
                                    </th>
                                    <td>{description}</td>
                                </tr>
                            }
                        })}
                </tbody>
            </table>
            <p class="hint">
                "Charts: arrow keys move the cursor, Shift with them selects, + and − zoom, Esc \
                 shows all again. Files can be dropped anywhere on the page."
            </p>
            <form method="dialog">
                <button class="button">"Close"</button>
            </form>
        </dialog>
    }
}
