//! The interactive controls that the page adds to a run's document.

use std::sync::Arc;

use fwit_analysis::run::view::RunView;
use fwit_view_model::document::{Cause, PageControl};
use fwit_view_model::run::slowest_requests::describe_slowest_in_second;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::linked::UnsavedRunMarker;
use super::reimport::ReimportButtons;
use super::remedies::render_warning_remedies;
use super::trace_viewer::TraceViewerField;
use crate::browser::download;
use crate::page::components::{Icon, IconName};
use crate::page::labels::TagsAndNoteLine;
use crate::page::state::{NoticeQueue, ResultFilters};

pub fn render_control(
    control: PageControl,
    run: Arc<OpenedRun>,
    filters: ResultFilters,
    trace_viewer_url: RwSignal<String>,
) -> AnyView {
    let view = &run.view;
    match control {
        PageControl::Remedy(Cause::Browser) => {
            crate::page::browser_remedy::browser_remedy_button(&[view], "button-link lighter-load")
        }
        PageControl::Remedy(Cause::Timing) => render_warning_remedies(view),
        PageControl::Remedy(Cause::IncompleteFiles) => {
            let interpretations = view.file.source.as_ref().map(|source| source.readings.clone());
            view! { <ReimportButtons id=view.file.id.clone() interpretations=interpretations.unwrap_or_default() /> }
                .into_any()
        }
        PageControl::Labels if use_context::<UnsavedRunMarker>().is_none() => {
            view! { <TagsAndNoteLine id=view.file.id.clone() /> }.into_any()
        }
        PageControl::SlowestAtCursor => {
            let text = move || {
                describe_slowest_in_second(&run.view, filters.cursor.get()?.max(0.0) as u32)
            };
            view! { <p class="hint pointed">{text}</p> }.into_any()
        }
        PageControl::TraceViewer => {
            view! { <TraceViewerField viewer=trace_viewer_url /> }.into_any()
        }
        PageControl::Contradiction(i) => render_save_contradiction_button(view, i).into_any(),
        PageControl::Remedy(_) | PageControl::Labels | PageControl::PairOperations => ().into_any(),
    }
}

fn render_save_contradiction_button(run: &RunView, contradiction_index: usize) -> Option<AnyView> {
    let notices = expect_context::<NoticeQueue>();
    let found = run
        .file
        .verification
        .as_ref()?
        .linearizable
        .as_ref()?
        .contradictions
        .get(contradiction_index)?;
    let name = format!("contradiction-{}.json", found.key);
    let json = fwit_plan::json::to_pretty_string(found);
    let save = move |_| {
        notices.ok_or_show_error(download::download_text_file(&name, "application/json", &json));
    };
    let button = view! {
        <button type="button" class="button" on:click=save>
            <Icon name=IconName::Down />
            "Save these operations"
        </button>
    };
    Some(button.into_any())
}
