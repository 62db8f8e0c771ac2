//! The view that imports the files that a link names.

use leptos::prelude::*;

use super::actions::PageActions;

/// Imports and shows the files that the URL names.
#[component]
pub fn ImportFromUrlsView(runs: Vec<String>, titles: Vec<String>) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let lines = runs.clone();
    // Not cancelled with the view, so that downloaded files are kept.
    leptos::task::spawn_local(async move { actions.import_urls(&runs, &titles).await });
    view! {
        <section class="empty">
            <h1 class="busy">"Opening"</h1>
            <ul>{lines.into_iter().map(|run| view! { <li class="wrap">{run}</li> }).collect_view()}</ul>
        </section>
    }
}
