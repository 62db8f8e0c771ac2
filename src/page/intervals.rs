//! The intervals of a comparison of separate runs. The worker computes them, with progress. The
//! computation is cancelled when the user leaves the view.

use std::sync::Arc;

use leptos::prelude::*;

use super::state::{ComparisonUpdate, Library, PendingComparison};
use fwit_messages::Opened;
use fwit_present::charts::series_measure;
use fwit_report::run::compare::Control;
use fwit_report::run::intervals::RunIntervals;
use fwit_report::run::view::Measure;

/// The state of the computation.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum State {
    /// The computation was not started yet.
    #[default]
    Waiting,
    /// In progress. The value is the share that is done, 0 to 1.
    Working(f64),
    Done,
    /// There are no intervals, for this reason.
    Failed(String),
}

#[derive(Clone, Copy)]
pub struct Intervals {
    /// The intervals so far.
    pub known: RwSignal<Option<Arc<RunIntervals>>>,
    /// The state of their computation.
    pub state: RwSignal<State>,
    /// A run of the library that is the control; `None` until the search for it has ended.
    control: RwSignal<Option<Option<Arc<Opened>>>>,
    /// Whether parts of the runs are compared. A whole run can't be the control then.
    parts: Signal<bool>,
}

/// The opened runs of a comparison, the baseline first.
pub type Runs = Arc<Vec<Arc<Opened>>>;

impl Intervals {
    /// Computes the intervals of these runs, and again when the user selects another latency or
    /// another part of the runs.
    pub fn new(
        runs: RwSignal<Runs>,
        parts: Signal<bool>,
        own_control: bool,
        measure: RwSignal<Measure>,
    ) -> Intervals {
        let library = expect_context::<Library>();
        let all = Intervals {
            known: RwSignal::new(None),
            state: RwSignal::new(State::Waiting),
            control: RwSignal::new(own_control.then_some(None)),
            parts,
        };
        if !own_control {
            let runs = runs.get_untracked();
            // Not cancelled with the view: the store calls back even if the future was dropped.
            leptos::task::spawn_local(async move {
                let found = library.control(&runs).await;
                all.control.try_set(Some(found));
            });
        }
        // Dropped with the view, which cancels the request.
        let pending = StoredValue::new_local(None::<PendingComparison>);
        let looked_at = Memo::new(move |_| series_measure(measure.get()));
        Effect::new(move |before: Option<Runs>| {
            let (measure, runs) = (looked_at.get(), runs.get());
            let Some(control) = all.control.get() else { return runs };
            let mut list: Vec<Arc<Opened>> = runs.to_vec();
            list.extend(control.filter(|_| !all.parts.get_untracked()));
            if before.is_some_and(|before| !Arc::ptr_eq(&before, &runs)) {
                all.known.set(None);
            }
            pending.update_value(|pending| drop(pending.take()));
            all.state.set(State::Working(0.0));
            let answer =
                library.compare_separate_runs(list, measure, move |update| all.take(update));
            match answer {
                Ok(answer) => pending.set_value(Some(answer)),
                Err(error) => all.state.set(State::Failed(error)),
            }
            runs
        });
        all
    }

    fn take(self, update: ComparisonUpdate) {
        match update {
            ComparisonUpdate::Progress(done) => {
                self.state.try_set(State::Working(done));
            }
            ComparisonUpdate::Known(intervals, over) => {
                self.known.try_set(Some(intervals));
                if over {
                    self.state.try_set(State::Done);
                }
            }
            ComparisonUpdate::Failed(error) => {
                self.state.try_set(State::Failed(error));
            }
        }
    }

    /// Returns the control of a comparison: one of its runs, or a run of the library.
    pub fn control(self, among: Option<Control>) -> Option<Control> {
        let chosen = || self.control.get().flatten().filter(|_| !self.parts.get());
        among.or_else(|| chosen().map(|run| of_library(&run)))
    }
}

/// Returns a run of the library as a control.
pub fn of_library(run: &Opened) -> Control {
    Control { run: None, id: run.view.id.clone(), name: run.view.name.clone() }
}
