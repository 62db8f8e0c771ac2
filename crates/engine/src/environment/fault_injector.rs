//! The interface for faults that need more than a request.

use std::fmt::Debug;
use std::future::Future;
use std::pin::Pin;

use fwit_plan::plan::NodeConfig;

/// Injects faults that the protocol does not define, for example by running commands.
pub trait FaultInjector: Debug {
    /// Whether the fault can be undone. `None` if there is no fault of this name.
    fn can_undo(&self, fault_name: &str) -> Option<bool>;

    /// Injects the fault at a node of the plan, or with `undo` ends it. Returns an error message if
    /// that fails or takes too long.
    fn inject_or_undo<'a>(
        &'a self,
        fault_name: &'a str,
        node: &'a NodeConfig,
        undo: bool,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + 'a>>;

    /// Waits for injections that are still in progress. An upgrade must not be cut off halfway.
    fn wait_for_injections(&self) -> Pin<Box<dyn Future<Output = ()> + '_>> {
        Box::pin(std::future::ready(()))
    }
}
