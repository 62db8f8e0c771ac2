//! Sends the protocol's setup requests before the load.

use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Sends the setup requests in order, unless an earlier period has.
    ///
    /// # Errors
    /// A request failed. The teardown must not follow then: the setup may have failed because real
    /// data has the same name.
    pub(crate) async fn run_setup(&self) -> Result<(), String> {
        let steps = self.protocol.setup_requests();
        if !self.session.setup.is_complete() && !steps.is_empty() {
            let node = self.find_node_for_writes().await;
            for (index, step) in steps.iter().enumerate() {
                let Some(error) = self.send_step(step, self.run_identity(), node).await.error
                else {
                    continue;
                };
                let earlier = if index == 0 {
                    ""
                } else {
                    " What the earlier setup requests created remains."
                };
                return Err(format!(
                    "The setup request {} failed: {error}. If that response is fine, give the request a rule in “answers”.{earlier}",
                    step.name
                ));
            }
        }
        self.session.setup.mark_complete();
        Ok(())
    }
}
