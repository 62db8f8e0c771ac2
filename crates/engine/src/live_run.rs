//! A whole run, from its first connection to its last event. Its submodules execute it.

mod after_load;
mod background;
mod current_phase;
mod node_checks;
mod open_load;
mod options;
mod phases;
mod preparation;
mod session;
mod stop_handle;
mod waiting;

use std::cell::RefCell;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;

use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
pub use fwit_run_file::timeline::LiveRunPhase;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::workload::CleanupResult;

pub use self::current_phase::CurrentPhase;
use self::options::RunOptions;
pub use self::stop_handle::StopHandle;
use crate::consistency::results::ReadBackResult;
use crate::environment::{Clock, Transport};
use crate::load::client::VirtualClient;
use crate::run_state::SharedRunState;
pub use crate::start_error::RunStartError;
use crate::workload::session::WorkloadSession;

type BoxedTask<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

pub const TICK_INTERVAL: Micros = Micros(250_000);

/// After Stop, how long a run with cleanup waits for requests in flight, to learn their IDs.
const STOP_DRAIN_TIMEOUT: Micros = Micros(5_000_000);

/// A threshold that has ended a run early.
#[derive(Clone, Debug)]
pub struct ViolatedThreshold {
    /// As the plan writes it.
    pub text: String,
    /// Why the violation was certain. `None` if the threshold's own text is enough.
    pub reason: Option<String>,
}

/// A run in progress or completed, with all its data.
#[derive(Debug)]
pub struct LiveRun<T, C> {
    /// The state that all clients share.
    pub shared: Rc<SharedRunState<T, C>>,
    pub clients: Vec<Rc<VirtualClient<T, C>>>,
    pub phase: CurrentPhase,
    read_back: RefCell<Option<ReadBackResult>>,
    stopped_by: RefCell<Option<ViolatedThreshold>>,
    options: RunOptions,
    cleanup: RefCell<Option<CleanupResult>>,
    start_warning: RefCell<Option<String>>,
    stop: StopHandle,
}

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// A run of a plan without data files.
    pub fn new(
        plan: Plan,
        transport: T,
        clock: C,
        run_id: String,
        api_key: Option<String>,
        stop: StopHandle,
    ) -> LiveRun<T, C> {
        let session = WorkloadSession::new(&run_id, api_key, Arc::default());
        LiveRun::in_session(session, plan, transport, clock, run_id, stop)
    }

    /// A run with the credentials and the data files of a session.
    pub fn in_session(
        session: Rc<WorkloadSession>,
        plan: Plan,
        transport: T,
        clock: C,
        run_id: String,
        stop: StopHandle,
    ) -> LiveRun<T, C> {
        let shared = Rc::new(SharedRunState::new(plan, transport, clock, run_id, session));
        let clients = (0..shared.max_clients())
            .map(|e| Rc::new(VirtualClient::new(shared.clone(), e)))
            .collect();
        LiveRun {
            shared,
            clients,
            phase: CurrentPhase::starting(),
            stopped_by: RefCell::default(),
            read_back: RefCell::default(),
            options: RunOptions::default(),
            cleanup: RefCell::default(),
            start_warning: RefCell::default(),
            stop,
        }
    }

    /// Ends the run early, like the Stop button.
    pub fn request_stop(&self) {
        self.stop.request_stop();
    }

    /// Like [`LiveRun::request_stop`], with a cause that the results report.
    pub fn stop_for_threshold(&self, threshold: ViolatedThreshold) {
        self.stopped_by.replace(Some(threshold));
        self.request_stop();
    }

    pub fn stopping_threshold(&self) -> Option<ViolatedThreshold> {
        self.stopped_by.borrow().clone()
    }

    /// What is already known to go wrong before the load begins.
    pub fn start_warning(&self) -> Option<String> {
        self.start_warning.borrow().clone()
    }

    /// The result of the check after the load. `None` until that has ended.
    pub fn read_back_result(&self) -> Option<ReadBackResult> {
        self.read_back.borrow().clone()
    }

    /// `None` until a cleanup has ended.
    pub fn cleanup_result(&self) -> Option<CleanupResult> {
        self.cleanup.borrow().clone()
    }

    /// Executes the run. `on_snapshot` is called after the first tick, then once per second, and at
    /// the end. More frequent drawing would disturb the measurement.
    pub async fn execute(
        &self,
        on_snapshot: impl Fn(&Self),
    ) -> Result<RunEndReason, RunStartError> {
        self.execute_with_background_tasks(&on_snapshot).await
    }
}
