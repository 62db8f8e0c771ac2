//! The live view of the current experiment.

use std::sync::Arc;

use fwit_analysis::experiment::view::ExperimentView;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::experiment::pair_charts_block;
use fwit_view_model::document::{hint_block, text_block};
use fwit_view_model::experiment as experiment_text;
use leptos::prelude::*;

use super::progress_bar::ExperimentProgressBar;
use crate::page::live::render_live_frame;
use crate::page::memo::memo_without_eq;
use crate::page::state::EngineClient;

#[component]
pub fn RunningExperimentView() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let style = Signal::derive(move || {
        let experiment = engine.experiment.read();
        let style = experiment.as_ref().and_then(|experiment| {
            let variant = experiment.progress.as_ref().map_or(0, |progress| progress.variant);
            RunStyle::for_names(&experiment.variants).get(variant as usize).cloned()
        });
        style.unwrap_or_else(|| RunStyle::default_for_index(0))
    });
    // Every period changes the experiment's state, but its result only when a pair is finished.
    let interim = Memo::new_with_compare(
        move |_| engine.experiment.read().as_ref()?.interim_result.clone(),
        |old, new| {
            let pointer = |view: Option<&Option<Arc<ExperimentView>>>| {
                view.and_then(Option::as_ref).map(Arc::as_ptr)
            };
            pointer(old) != pointer(new)
        },
    );
    // These are valid however often the user has looked.
    let claims = Memo::new(move |_| {
        let experiment = engine.experiment.read();
        let progress = experiment.as_ref().and_then(|experiment| experiment.progress.as_ref());
        progress.map(experiment_text::anytime_valid_claims).unwrap_or_default()
    });
    let findings = memo_without_eq(move || {
        let Some(view) = interim.get() else {
            return vec![hint_block("Each finished pair appears here.")];
        };
        let mut blocks = vec![pair_charts_block(&view)];
        blocks.extend(
            claims.get().iter().map(|claim| text_block(format!("Certain so far: {claim}"))),
        );
        blocks.extend(claims.read().is_empty().then(|| hint_block("This may still be chance.")));
        blocks
    });
    render_live_frame(
        engine,
        style,
        findings,
        view! { <ExperimentProgressBar engine /> }.into_any(),
    )
}
