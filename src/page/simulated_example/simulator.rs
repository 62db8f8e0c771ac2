//! Runs the plans of the simulated example in a worker of its own.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use futures_channel::oneshot;
use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::plan_to_json;
use fwit_worker_protocol::{FromWorker, OpenedRun, StartRequest, ToWorker};

use crate::browser::worker_link::WorkerLink;
use crate::browser::{clock, environment, run_id};

type Outcome = Result<Arc<OpenedRun>, String>;

/// Dropping it terminates the worker, and so cancels its run.
pub(super) struct Simulator {
    link: WorkerLink,
    on_end: Rc<RefCell<Option<oneshot::Sender<Outcome>>>>,
}

impl Simulator {
    pub fn start() -> Result<Simulator, String> {
        let on_end = Rc::new(RefCell::new(None::<oneshot::Sender<Outcome>>));
        let waiting = on_end.clone();
        let link = WorkerLink::spawn("fwit simulator", move |message| {
            let outcome = match message {
                Ok(FromWorker::Finished(run)) => Ok(Arc::from(run)),
                Ok(FromWorker::Failed(failure)) => Err(failure.messages.join(" ")),
                Ok(_) => return,
                Err(error) => Err(error.to_string()),
            };
            // Nobody waits for a run that is outdated.
            drop(waiting.take().map(|sender| sender.send(outcome)));
        });
        Ok(Simulator { link: link.map_err(|error| error.to_string())?, on_end })
    }

    /// One run at a time.
    pub async fn run(&self, plan: &Plan, test_id: &str) -> Outcome {
        let (sender, receiver) = oneshot::channel();
        self.on_end.replace(Some(sender));
        let start = StartRequest {
            plan_json: plan_to_json(plan),
            run_id: run_id::new_run_id(),
            test_id: Some(test_id.into()),
            started_at: clock::now_rfc3339(),
            environment: environment::describe_environment(),
            ..StartRequest::default()
        };
        self.link.send(ToWorker::Start(start.into())).map_err(|error| error.to_string())?;
        receiver.await.unwrap_or_else(|_| Err("The simulator was ended.".into()))
    }
}
