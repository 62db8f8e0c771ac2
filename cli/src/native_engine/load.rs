//! Executes a load that a page has started: a run, a sweep or an experiment. It continues without
//! the page.

use std::cell::{Cell, RefCell};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use fwit_analysis::sweep::SweepProgress;
use fwit_tasks::experiment::ExperimentTask;
use fwit_tasks::load::RunTask;
use fwit_tasks::{RunHandle, to_opened_run};
use fwit_worker_protocol::native::{NativeLoad, QueuedRun};
use fwit_worker_protocol::{FromWorker, RunFailure, StartRequest, ToWorker};

use super::credentials::EngineCredentials;
use super::{
    Delivery, EndedRun, PageConnection, checkpoint_in, host_for_page, isolate, save_and_announce,
};
use crate::checkpoint::CheckpointFile;
use crate::native_load::NativeHost;

const MAX_ID_BYTES: usize = 64;

/// The default has no runs, and stands for the time before the first load.
#[derive(Default)]
pub struct PageLoad {
    runs: Vec<QueuedRun>,
    is_experiment: bool,
    delivery: RefCell<Delivery>,
    /// Controls the current run. Each run gets a new one.
    handle: RefCell<Rc<RunHandle>>,
    is_stopped: Cell<bool>,
    is_running: Cell<bool>,
}

impl PageLoad {
    pub fn new(
        start: &mut StartRequest,
        is_experiment: bool,
        page: PageConnection,
    ) -> Result<PageLoad, RunFailure> {
        let mut runs = std::mem::take(&mut start.sweep);
        if runs.is_empty() {
            runs.push(QueuedRun {
                id: start.run_id.clone(),
                plan_json: std::mem::take(&mut start.plan_json),
                ..QueuedRun::default()
            });
        }

        if !runs.iter().all(|run| is_valid_id(&run.id)) {
            return Err(
                format!("An ID must have 1 to {MAX_ID_BYTES} letters, digits and dashes.").into()
            );
        }
        Ok(PageLoad {
            runs,
            is_experiment,
            delivery: Delivery::to_page(page).into(),
            is_running: true.into(),
            ..PageLoad::default()
        })
    }

    pub fn is_running(&self) -> bool {
        self.is_running.get()
    }

    /// `None` before the first load.
    pub fn describe(&self) -> Option<NativeLoad> {
        let delivery = self.delivery.borrow();
        let has_news = self.is_running() || delivery.has_undelivered_result();
        (!self.runs.is_empty()).then(|| NativeLoad {
            runs: self.runs.clone(),
            is_experiment: self.is_experiment,
            is_unattended: has_news && !delivery.has_open_page(),
        })
    }

    pub fn is_followed_by(&self, page: &PageConnection) -> bool {
        self.delivery.borrow().is_followed_by(page)
    }

    pub fn control(&self, message: ToWorker) {
        self.is_stopped.update(|is_stopped| is_stopped || matches!(message, ToWorker::Stop));
        self.handle.borrow().handle_message(message);
    }

    /// Sends a page the result of a run, or its progress from now on.
    pub fn follow(&self, page: &PageConnection, run_id: String) {
        let ended = self.delivery.borrow().ended_count();
        let begun = ended + usize::from(self.is_running());
        let Some(index) = self.runs.iter().take(begun).position(|run| run.id == run_id) else {
            return page.send(&FromWorker::Failed("fwit did not start this run.".into()));
        };
        let displaced = self.delivery.borrow_mut().replace_follower(page, index);
        if let Some(displaced) = displaced
            && self.is_running()
        {
            displaced.send(&FromWorker::Failed("The load continues in another tab.".into()));
        }

        self.delivery.borrow_mut().catch_up();
        if index == ended {
            self.control(ToWorker::Follow { run_id });
        }
    }

    fn report_progress(&self, message: FromWorker, checkpoint: &CheckpointFile) {
        self.delivery.borrow().send(&message);
        if let FromWorker::ExperimentCheckpoint(so_far) = &message {
            checkpoint.write(&so_far.view.id, &so_far.json);
        }
        self.delivery.borrow_mut().keep_progress(message);
    }

    /// A single run or experiment is a sweep of one.
    pub async fn execute(
        self: Rc<Self>,
        mut start: StartRequest,
        credentials: Rc<EngineCredentials>,
        folder: PathBuf,
    ) {
        start.environment = credentials.describe_environment();
        start.calibration = None;
        credentials.add_masked_headers(&mut start.inputs);
        let mut sweep = SweepProgress::new(self.runs.len());
        while let Some(index) = sweep.next_run() {
            // The data files in a request can be large, so the last run takes them without a copy.
            let is_last = index + 1 == self.runs.len();
            let mut request = if is_last { std::mem::take(&mut start) } else { start.clone() };
            request.run_id.clone_from(&self.runs[index].id);
            request.plan_json.clone_from(&self.runs[index].plan_json);
            if let Some(membership) = &mut request.sweep_membership {
                membership.combination = self.runs[index].combination;
            }

            let ended = self.execute_and_save(request, &credentials, &folder).await;
            let counts = match &ended.last_message {
                FromWorker::Finished(run) => sweep.record_run(&run.view.file),
                _ => false,
            };
            if !counts || self.is_stopped.get() {
                sweep.stop();
            }
            self.delivery.borrow_mut().end_current_run(ended);
            self.handle.take();
        }
        self.is_running.set(false);
    }

    async fn execute_and_save(
        self: &Rc<Self>,
        request: StartRequest,
        credentials: &Rc<EngineCredentials>,
        folder: &Path,
    ) -> EndedRun {
        let checkpoint = checkpoint_in(folder);
        let on_message = {
            let load = self.clone();
            let checkpoint = checkpoint.clone();
            move |message| load.report_progress(message, &checkpoint)
        };
        let cookies = request.inputs.cookies.clone();
        let host = host_for_page(credentials.clone(), cookies, checkpoint.clone(), on_message);
        let work = execute_task(host, request, self.is_experiment, self.handle.borrow().clone());
        let last_message = isolate(work).await.unwrap_or_else(FromWorker::Failed);

        let save_error = save_and_announce(&last_message, folder, &checkpoint).err();
        EndedRun { last_message, save_error }
    }
}

async fn execute_task(
    host: NativeHost<'static>,
    start: StartRequest,
    is_experiment: bool,
    handle: Rc<RunHandle>,
) -> Result<FromWorker, RunFailure> {
    Ok(if is_experiment {
        FromWorker::ExperimentFinished(
            ExperimentTask::from_request(start)?.execute(&host, &handle).await?,
        )
    } else {
        let file = RunTask::from_request(start)?.execute(&host, &handle).await?;
        FromWorker::Finished(Box::new(to_opened_run(&file)))
    })
}

/// An ID becomes part of a file's name.
fn is_valid_id(id: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    (1..=MAX_ID_BYTES).contains(&id.len()) && id.bytes().all(is_allowed)
}
