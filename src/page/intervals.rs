//! Confidence intervals for a comparison of separate runs. The worker computes them and reports its
//! progress. Leaving the view cancels the computation.

use std::sync::Arc;

use fwit_analysis::run::compare::ControlRun;
use fwit_analysis::run::intervals::ComparisonIntervals;
use fwit_analysis::run::view::Measure;
use fwit_view_model::charts::time_series_measure;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::state::{ComparisonHandle, ComparisonUpdate, RunLibrary};

/// The state of the computation.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum IntervalComputationStatus {
    #[default]
    NotStarted,
    /// In progress, with the completed fraction from 0 to 1.
    InProgress(f64),
    Done,
    /// The computation failed with this error.
    Failed(String),
}

#[derive(Clone, Copy)]
pub struct ConfidenceIntervalComputation {
    /// The latest result.
    pub latest: RwSignal<Option<Arc<ComparisonIntervals>>>,
    /// The state of their computation.
    pub state: RwSignal<IntervalComputationStatus>,
    /// The saved run that serves as the control. A whole run cannot be the control of a part.
    saved_control: Memo<Option<ControlRun>>,
}

/// The opened runs of a comparison, the baseline first.
pub type OpenedComparisonRuns = Arc<Vec<Arc<OpenedRun>>>;

impl ConfidenceIntervalComputation {
    /// Computes the intervals for these runs, and recomputes them when the user selects another
    /// latency measure or time range.
    pub fn new(
        runs: RwSignal<OpenedComparisonRuns>,
        is_partial: Signal<bool>,
        has_own_control: bool,
        measure: Memo<Measure>,
        is_needed: Memo<bool>,
    ) -> ConfidenceIntervalComputation {
        let library = expect_context::<RunLibrary>();
        // The outer option is `None` until the search has finished.
        let control = RwSignal::new(has_own_control.then_some(None::<Arc<OpenedRun>>));
        let computation = ConfidenceIntervalComputation {
            latest: RwSignal::new(None),
            state: RwSignal::new(IntervalComputationStatus::NotStarted),
            saved_control: Memo::new(move |_| {
                let run = control.get().flatten().filter(|_| is_needed.get() && !is_partial.get());
                run.map(|run| control_from_saved_run(&run))
            }),
        };
        if !has_own_control {
            let runs = runs.get_untracked();
            // Not cancelled with the view: the store calls back even if the future was dropped.
            leptos::task::spawn_local(async move {
                let found = library.find_run_with_same_settings(&runs).await;
                control.try_set(Some(found));
            });
        }
        // Dropped with the view, which cancels the request.
        let pending = StoredValue::new_local(None::<ComparisonHandle>);
        let selected_measure = Memo::new(move |_| time_series_measure(measure.get()));
        Effect::new(move |before: Option<OpenedComparisonRuns>| {
            let measure = selected_measure.get();
            let runs = runs.get();
            if !is_needed.get() {
                pending.set_value(None);
                computation.clear_result();
                computation.state.set(IntervalComputationStatus::Done);
                return runs;
            }
            let Some(control) = control.get() else { return runs };
            let mut list: Vec<Arc<OpenedRun>> = runs.to_vec();
            list.extend(control.filter(|_| !is_partial.get_untracked()));
            if before.is_some_and(|before| !Arc::ptr_eq(&before, &runs)) {
                computation.clear_result();
            }
            pending.update_value(|pending| drop(pending.take()));
            computation.state.set(IntervalComputationStatus::InProgress(0.0));
            let request = library.compare_separate_runs(list, measure, move |update| {
                computation.apply_update(update);
            });
            match request {
                Ok(request) => pending.set_value(Some(request)),
                Err(error) => computation.state.set(IntervalComputationStatus::Failed(error)),
            }
            runs
        });
        computation
    }

    /// Notifies only if there was a result, because the comparison is then built again.
    fn clear_result(self) {
        self.latest.maybe_update(|latest| latest.take().is_some());
    }

    fn apply_update(self, update: ComparisonUpdate) {
        match update {
            ComparisonUpdate::Progress(done) => {
                self.state.try_set(IntervalComputationStatus::InProgress(done));
            }
            ComparisonUpdate::Intervals { intervals, is_final } => {
                self.latest.try_set(Some(intervals));
                if is_final {
                    self.state.try_set(IntervalComputationStatus::Done);
                }
            }
            ComparisonUpdate::Failed(error) => {
                self.state.try_set(IntervalComputationStatus::Failed(error));
            }
        }
    }

    /// Returns the comparison's control: one of its own runs if there is one, otherwise a run from
    /// the library.
    pub fn resolve_control_run(self, own_control: Option<ControlRun>) -> Option<ControlRun> {
        own_control.or_else(|| self.saved_control.get())
    }
}

/// Returns a run of the library as a control.
pub fn control_from_saved_run(run: &OpenedRun) -> ControlRun {
    ControlRun { run: None, id: run.view.file.id.clone(), name: run.view.file.name.clone() }
}
