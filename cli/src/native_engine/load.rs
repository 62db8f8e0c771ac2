//! A load that a page has started: a run, a sweep or an experiment. It continues without the page,
//! and saves each result in a file.

use std::cell::{Cell, RefCell};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use fwit_analysis::sweep_progress::SweepProgress;
use fwit_tasks::experiment::ExperimentTask;
use fwit_tasks::load::RunTask;
use fwit_tasks::{RunHandle, to_opened_run};
use fwit_view_model::library::run_file_name;
use fwit_worker_protocol::native::{NativeLoad, QueuedRun};
use fwit_worker_protocol::{FromWorker, RunFailure, StartRequest, ToWorker};

use super::credentials::EngineCredentials;
use super::frontend::{host_for_page, isolate};
use super::socket::PageConnection;
use crate::checkpoint::CheckpointFile;
use crate::flags::SaveFlags;
use crate::native_host::NativeHost;
use crate::{run_metadata, save, terminal};

const MAX_ID_BYTES: usize = 64;

struct EndedRun {
    last_message: FromWorker,
    /// Why its file is not in the output folder.
    save_error: Option<String>,
}

/// The page that gets the messages of one run.
struct Follower {
    page: PageConnection,
    run_index: usize,
}

#[derive(Default)]
pub struct PageLoad {
    runs: Vec<QueuedRun>,
    is_experiment: bool,
    /// The run after these is the current one.
    results: RefCell<Vec<EndedRun>>,
    /// The current run's latest message of each kind that a page needs to catch up.
    progress: RefCell<Vec<FromWorker>>,
    handle: RefCell<Rc<RunHandle>>,
    follower: RefCell<Option<Follower>>,
    /// The number of results up to the last one that a page has got.
    delivered: Cell<usize>,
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
        // An ID becomes part of a file's name.
        let is_valid = |id: &str| {
            (1..=MAX_ID_BYTES).contains(&id.len())
                && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        };
        if !runs.iter().all(|run| is_valid(&run.id)) {
            return Err(
                format!("An ID must have 1 to {MAX_ID_BYTES} letters, digits and dashes.").into()
            );
        }
        Ok(PageLoad {
            runs,
            is_experiment,
            follower: Some(Follower { page, run_index: 0 }).into(),
            is_running: true.into(),
            ..PageLoad::default()
        })
    }

    pub fn is_running(&self) -> bool {
        self.is_running.get()
    }

    pub fn describe(&self) -> NativeLoad {
        let has_page =
            self.follower.borrow().as_ref().is_some_and(|follower| follower.page.is_open());
        let has_news = self.is_running() || self.delivered.get() < self.results.borrow().len();
        NativeLoad {
            runs: self.runs.clone(),
            is_experiment: self.is_experiment,
            is_unattended: has_news && !has_page,
        }
    }

    pub fn is_followed_by(&self, page: &PageConnection) -> bool {
        self.follower.borrow().as_ref().is_some_and(|follower| follower.page == *page)
    }

    pub fn control(&self, message: ToWorker) {
        self.is_stopped.update(|is_stopped| is_stopped || matches!(message, ToWorker::Stop));
        self.handle.borrow().handle_message(message);
    }

    /// Sends a page the result of a run, or its progress from now on.
    pub fn follow(&self, page: &PageConnection, run_id: String) {
        let begun = self.results.borrow().len() + usize::from(self.is_running());
        let Some(index) = self.runs.iter().take(begun).position(|run| run.id == run_id) else {
            return page.send(&FromWorker::Failed("fwit did not start this run.".into()));
        };
        let previous =
            self.follower.replace(Some(Follower { page: page.clone(), run_index: index }));
        if let Some(previous) = previous
            && previous.page != *page
            && self.is_running()
        {
            previous.page.send(&FromWorker::Failed("The load continues in another tab.".into()));
        }

        if let Some(result) = self.results.borrow().get(index) {
            self.delivered.set(index + 1);
            if let Some(error) = &result.save_error {
                page.send(&FromWorker::SaveFailed(error.clone()));
            }
            return page.send(&result.last_message);
        }
        self.progress.borrow().iter().for_each(|message| page.send(message));
        self.control(ToWorker::Follow { run_id });
    }

    /// Returns whether a page follows the current run.
    fn send(&self, message: &FromWorker) -> bool {
        let current_run = self.results.borrow().len();
        match &*self.follower.borrow() {
            Some(Follower { page, run_index }) if page.is_open() && *run_index == current_run => {
                page.send(message);
                true
            }
            _ => false,
        }
    }

    fn report_progress(&self, message: FromWorker, checkpoint: &CheckpointFile) {
        self.send(&message);
        if let FromWorker::ExperimentCheckpoint(so_far) = &message {
            checkpoint.write(&so_far.view.id, &so_far.json);
        }
        if !matches!(message, FromWorker::Snapshot(_) | FromWorker::RunCheckpoint(_)) {
            let mut progress = self.progress.borrow_mut();
            progress
                .retain(|older| std::mem::discriminant(older) != std::mem::discriminant(&message));
            progress.push(message);
        }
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
        start.inputs.secret_headers.0.extend(credentials.masked_headers());
        let mut sweep = SweepProgress::new(self.runs.len());
        while let Some(index) = sweep.next_run() {
            // The data files in a request can be large, so the last run takes them without a copy.
            let is_last = index + 1 == self.runs.len();
            let mut request = if is_last { std::mem::take(&mut start) } else { start.clone() };
            request.run_id.clone_from(&self.runs[index].id);
            request.plan_json.clone_from(&self.runs[index].plan_json);

            let ended = self.execute_and_save(request, &credentials, &folder).await;
            let counts = match &ended.last_message {
                FromWorker::Finished(run) => sweep.record_run(&run.view.file),
                _ => false,
            };
            if !counts || self.is_stopped.get() {
                sweep.stop();
            }
            self.end_current_run(ended);
        }
        self.is_running.set(false);
    }

    async fn execute_and_save(
        self: &Rc<Self>,
        request: StartRequest,
        credentials: &Rc<EngineCredentials>,
        folder: &Path,
    ) -> EndedRun {
        let checkpoint = CheckpointFile::new(&SaveFlags {
            output: Some(folder.join("fwit.json")),
            ..SaveFlags::default()
        });
        let on_message = {
            let load = self.clone();
            let checkpoint = checkpoint.clone();
            move |message| load.report_progress(message, &checkpoint)
        };
        let host = host_for_page(credentials.clone(), checkpoint.clone(), on_message);
        let work = execute_task(host, request, self.is_experiment, self.handle.borrow().clone());
        let last_message = isolate(work).await.unwrap_or_else(FromWorker::Failed);

        let saved =
            save_result(&last_message, folder, &checkpoint).map_err(|error| format!("{error:#}"));
        let (Ok(line) | Err(line)) = &saved;
        terminal::print_stderr_line(&terminal::replace_control_chars_with_spaces(line));
        EndedRun { last_message, save_error: saved.err() }
    }

    /// Sends the result to the page, and keeps it for a page that asks later.
    fn end_current_run(&self, ended: EndedRun) {
        if let Some(error) = &ended.save_error {
            self.send(&FromWorker::SaveFailed(error.clone()));
        }
        let was_delivered = self.send(&ended.last_message);
        self.results.borrow_mut().push(ended);
        if was_delivered {
            self.delivered.set(self.results.borrow().len());
        }
        self.progress.take();
        self.handle.take();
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

/// Never replaces a file. Returns a line for the terminal.
fn save_result(
    result: &FromWorker,
    folder: &Path,
    checkpoint: &CheckpointFile,
) -> anyhow::Result<String> {
    let (name, id, json) = match result {
        FromWorker::Finished(run) => (&run.view.file.name, &run.view.file.id, &run.json),
        FromWorker::ExperimentFinished(experiment) => {
            (&experiment.view.name, &experiment.view.id, &experiment.json)
        }
        FromWorker::Failed(failure) => {
            return Ok(format!("A load failed. {}", failure.messages.join(" ")));
        }
        _ => return Ok(String::new()),
    };
    let unused_name = run_file_name(name, &run_metadata::new_run_id()?);
    let path = Some(folder.join(run_file_name(name, id)))
        .filter(|path| !path.exists())
        .unwrap_or_else(|| folder.join(&unused_name));
    let line = format!("Saved as {}", path.display());
    save::save_result(
        &SaveFlags { output: Some(path), ..SaveFlags::default() },
        checkpoint,
        &unused_name,
        json,
    )?;
    Ok(line)
}
