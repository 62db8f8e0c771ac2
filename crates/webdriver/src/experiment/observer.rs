//! Keeps what outlasts a period of an experiment in several browsers.

use std::cell::RefCell;

use fwit_analysis::experiment::ExperimentMetadata;
use fwit_analysis::run::remote_progress::{PeriodProgress, RemoteProgressSnapshot};
use fwit_run_file::format::RunFile;

use crate::outcome::BrowserSessionResult;

/// The callbacks of the sequence of periods share it, so its state is in a cell. No borrow outlasts
/// a method, so none is held across an await.
pub(super) struct PeriodObserver<'a> {
    state: RefCell<ObserverState<'a>>,
}

struct ObserverState<'a> {
    on_progress: &'a mut dyn FnMut(&RemoteProgressSnapshot),
    current_period: Option<PeriodProgress>,
    /// How the browsers ended the last period.
    browsers: Vec<BrowserSessionResult>,
    /// `None` until a period has run.
    metadata: Option<ExperimentMetadata>,
}

impl<'a> PeriodObserver<'a> {
    pub(super) fn new(on_progress: &'a mut dyn FnMut(&RemoteProgressSnapshot)) -> Self {
        let state = ObserverState {
            on_progress,
            current_period: None,
            browsers: Vec::new(),
            metadata: None,
        };
        PeriodObserver { state: RefCell::new(state) }
    }

    pub(super) fn begin_period(&self, period: PeriodProgress) {
        self.state.borrow_mut().current_period = Some(period);
    }

    /// Adds the current period, because the browsers only know that they run a plan.
    pub(super) fn report_progress(&self, progress: &RemoteProgressSnapshot) {
        let state = &mut *self.state.borrow_mut();
        let period = state.current_period.clone();
        (state.on_progress)(&RemoteProgressSnapshot { period, ..progress.clone() });
    }

    pub(super) fn record_browsers(&self, browsers: Vec<BrowserSessionResult>) {
        self.state.borrow_mut().browsers = browsers;
    }

    /// The experiment has the id, start and environment of its first run, and the end of its last.
    pub(super) fn record_run(&self, run: &RunFile) {
        let mut state = self.state.borrow_mut();
        let metadata = state.metadata.get_or_insert_with(|| ExperimentMetadata {
            id: format!("{}-pairs", run.id),
            started_at: run.started_at.clone(),
            environment: run.environment.clone().into_iter().collect(),
            ..ExperimentMetadata::default()
        });
        metadata.finished_at.clone_from(&run.finished_at);
    }

    pub(super) fn take_metadata(&self) -> ExperimentMetadata {
        self.state.borrow_mut().metadata.take().unwrap_or_default()
    }

    /// Without the files of their own runs: the experiment has those merged.
    pub(super) fn take_browsers(&self) -> Vec<BrowserSessionResult> {
        let browsers = std::mem::take(&mut self.state.borrow_mut().browsers);
        browsers.into_iter().map(|result| BrowserSessionResult { run: None, ..result }).collect()
    }
}
