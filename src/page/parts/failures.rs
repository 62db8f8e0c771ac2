//! The reasons why a run or an experiment failed.

use leptos::prelude::*;

/// The list is inside of the alert, so that it keeps its role.
pub fn render_error_list(messages: Vec<String>) -> impl IntoView {
    let items = messages.into_iter().map(|message| view! { <li>{message}</li> }).collect_view();
    view! { <div role="alert"><ul class="wrong-list">{items}</ul></div> }
}
