//! The result view of an experiment.

use std::sync::Arc;

use fwit_view_model::document::PageControl;
use fwit_view_model::document::experiment::{experiment_document, tested_percentiles};
use fwit_worker_protocol::OpenedExperiment;
use leptos::prelude::*;

use super::actions::ExperimentActions;
use crate::page::blocks::DocumentInteraction;
use crate::page::filter_bar::percentile_switch;
use crate::page::frame::{FrameParts, render_frame};
use crate::page::labels::TagsAndNoteLine;
use crate::page::resource::run_to_completion_resource;
use crate::page::state::{ResultFilters, RunLibrary};

/// Opens a saved experiment by its id and shows it.
#[component]
pub fn ExperimentResultView(id: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let opened = run_to_completion_resource(move || {
        let id = id.clone();
        async move { library.open_experiment(&id).await }
    });
    move || match opened.get() {
        None => view! { <p class="busy">"Opening the experiment…"</p> }.into_any(),
        Some(Err(message)) => view! {
            <section class="empty">
                <h1>"The experiment can't be shown"</h1>
                <p role="alert">{message}</p>
                <p>
                    <a class="button button-main" href="#/runs">"See your runs"</a>
                </p>
            </section>
        }
        .into_any(),
        Some(Ok(opened)) => view! { <ExperimentResultBody opened /> }.into_any(),
    }
}

#[component]
fn ExperimentResultBody(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let filters = ResultFilters::synced_with_url();
    let stored = opened.clone();
    let id = opened.view.id.clone();
    let source = Callback::new(move |tabs| {
        experiment_document(&stored.view, filters.percentile.get(), tabs)
    });
    let control = Callback::new(move |control| {
        (control == PageControl::Labels)
            .then(|| view! { <TagsAndNoteLine id=id.clone() /> })
            .into_any()
    });
    let interaction =
        DocumentInteraction { control: Some(control), ..DocumentInteraction::default() };
    let switch = percentile_switch(filters.percentile, tested_percentiles(&opened.view));
    let actions = view! { <ExperimentActions opened source /> }.into_any();
    let parts = FrameParts { keys: None, actions, filters: switch.into_any() };
    view! { <article class="frame result experiment">{render_frame(source, filters, interaction, parts)}</article> }
}
