//! Lists the errors of a failed run or experiment.

use leptos::prelude::*;

/// The list is nested inside the alert, so that it keeps its list role.
pub fn render_error_list(messages: Vec<String>) -> impl IntoView {
    let items = messages.into_iter().map(|message| view! { <li>{message}</li> }).collect_view();
    view! { <div role="alert"><ul class="wrong-list">{items}</ul></div> }
}
