//! The result of one run: verdicts first, then tables, charts and details.
//!
//! Does not contain: arithmetic (in `run::view` and `present`).
//! Invariant: everything comes from the view of the run's file, so a run that was opened from a
//! file looks the same as a run of this page.
//! Tests: `present` and `run`; the whole in tests/e2e.

mod clients;
mod controls;
mod export;
mod head;
mod linked;
mod multiples;

use std::sync::Arc;

use leptos::prelude::*;

use self::head::ResultHead;
use self::linked::{FromLink, Visiting};
use super::blocks::{Interaction, computed};
use super::chart::HiddenSeries;
use super::load::load;
use super::sections::DocumentView;
use super::state::{Library, ResultFilters};
use fwit_messages::Opened;
use fwit_present::clients::turned;
use fwit_present::document::run::{Filters, document};
use fwit_report::run::link::from_link;
use fwit_report::run::summary;

/// Opens a run of the library by its id, and shows it.
#[component]
pub fn ResultView(id: String) -> impl IntoView {
    let library = expect_context::<Library>();
    let opened = load(move || {
        let id = id.clone();
        async move { library.open(&id).await }
    });
    // A renamed run keeps its id, and replaces the old one in the view.
    let renamed = Callback::new(move |run: Arc<Opened>| {
        opened.try_set(Some(Ok(run)));
    });
    move || match opened.get() {
        None => view! { <p class="busy">"Opening the run…"</p> }.into_any(),
        Some(Err(message)) => view! { <Missing message /> }.into_any(),
        Some(Ok(run)) => view! { <Whole run renamed /> }.into_any(),
    }
}

/// Shows the run in a link, which is not in the library.
#[component]
pub fn LinkedView(run: String) -> impl IntoView {
    match from_link(&run) {
        Err(error) => view! { <Missing message=error.to_string() /> }.into_any(),
        Ok(file) => {
            let run = Arc::new(Opened::new(fwit_model::json::write(&file), summary::view(&file)));
            // Inside a closure, because this context must end with the view. The component's own
            // owner is also that of the next view.
            let whole = move || {
                provide_context(Visiting);
                view! { <Whole run=run.clone() renamed=Callback::new(|_| ()) /> }
            };
            whole.into_any()
        }
    }
}

#[component]
fn Missing(message: String) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"The run can't be shown"</h1>
            <p role="alert">{message}</p>
            <p>
                <a class="button button-main" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
fn Whole(run: Arc<Opened>, renamed: Callback<Arc<Opened>>) -> impl IntoView {
    let looked = ResultFilters::in_address();
    provide_context(looked);
    provide_context(HiddenSeries(looked.hidden));
    let (run, viewer) = (StoredValue::new(run), controls::trace_viewer());
    let document = computed(move || {
        let (part, clients, viewer) = (looked.part.get(), looked.clients.get(), viewer.get());
        let measure = Some(looked.measure.get());
        let filters =
            Filters { measure, part: part.as_deref(), clients: &clients, trace_viewer: &viewer };
        run.with_value(|run| document(&run.view, filters))
    });
    let control = move |control| controls::view(control, run.get_value(), looked, viewer);
    let select =
        move |client: usize| looked.clients.update(|list| *list = turned(list, &[client as u32]));
    let with = Interaction {
        control: Some(Callback::new(control)),
        cursor: Some(looked.cursor),
        stretch: Some(looked.stretch),
        on_client: Some(Callback::new(select)),
    };
    view! {
        <article class="result" class:is-part=move || looked.part.with(Option::is_some)>
            <FromLink run=run.get_value() />
            <ResultHead run=run.get_value() renamed document />
            <DocumentView document tab=looked.tab with />
        </article>
    }
}
