//! The first view of a hosted page that has published results: what fwit is, the leading result, the
//! others, and a way to start.

mod index;
mod lead;
mod lead_document;
mod list;

use fwit_view_model::library::published::{PublishedRunEntry, leading_entries};
use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

pub use self::index::PublishedList;
use self::lead::LeadingResult;
pub use self::list::PublishedRunsSection;
use self::list::render_rows;
use super::plan_form::ExampleMenu;
use super::state::{CurrentRoute, PlanFormState, navigate_to};

#[component]
pub fn PublishedView() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let list = expect_context::<PublishedList>();
    // Without results, the form comes first.
    Effect::new(move |_| {
        if list.has_results() == Some(false) {
            route.replace_route(Route::Plan(PlanPrefill::default()));
        }
    });
    move || {
        let runs = list.entries.get()?.ok().filter(|runs| !runs.is_empty())?;
        Some(view! {
            <div>
                <h1 class="intro">
                    <b>"fwit"</b>
                    " is a load tester that runs in your browser. It measures an API or a cluster, and shows what changed."
                </h1>
                {render_results(&runs, &list.folder.read_value())}
                <BeginBox />
            </div>
        })
    }
}

fn render_results(runs: &[PublishedRunEntry], folder: &str) -> AnyView {
    let entries = Vec::from_iter(leading_entries(runs).into_iter().cloned());
    // Each run of a comparison has a result of its own.
    let others = Vec::from_iter(
        runs.iter().filter(|run| entries.len() != 1 || **run != entries[0]).cloned(),
    );
    let heading = if entries.is_empty() { "Published results" } else { "More published results" };
    let lead =
        (!entries.is_empty()).then(|| view! { <LeadingResult entries folder=folder.to_owned() /> });
    view! { {lead} {render_rows(heading, &others, folder)} }.into_any()
}

/// Takes what is typed or pasted to the form.
#[component]
fn BeginBox() -> impl IntoView {
    let form = expect_context::<PlanFormState>();
    let text = RwSignal::new(String::new());
    let submit = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let text = text.get_untracked();
        if !text.trim().is_empty() {
            form.type_text(text);
            form.finish_text();
        }
        navigate_to(&Route::Plan(PlanPrefill::default()));
    };
    view! {
        <form class="begin" on:submit=submit>
            <label for="begin-text">"Run your own test"</label>
            <textarea
                id="begin-text"
                rows="1"
                spellcheck="false"
                autocapitalize="off"
                placeholder="Paste URLs or curl commands, or drop result files"
                on:input:target=move |event| text.set(event.target().value())
            ></textarea>
            <button class="button">"Set up a run"</button>
            <ExampleMenu />
        </form>
    }
}
