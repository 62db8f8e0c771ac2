//! Tells the user which requests were not sent, because they might change existing records.

use fwit_run_file::text_format::format_count_with_noun;

use super::withheld_counts::WithheldOperation;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// What to do if a create's IDs can't be proven to be new.
pub(crate) const EXISTING_RECORDS_ADVICE: &str = "Check where its ID comes from, and give each record a unique value such as ${uuid}, or set “always_creates”";

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// A warning for each operation whose requests the load has withheld.
    pub fn describe_withheld_requests(&self) -> Vec<String> {
        let describe = |WithheldOperation { op, provider }: WithheldOperation, count: u64| {
            let is_step = !self.plan.has_weight(op);
            let [op, provider] = [op, provider].map(|op| &self.protocol.operations()[op].name);
            if is_step {
                return format!(
                    "“{provider}” may return the IDs of existing records, so fwit ended {} before “{op}”. {EXISTING_RECORDS_ADVICE}.",
                    format_count_with_noun(count, "pass")
                );
            }
            format!(
                "“{provider}” may return the IDs of existing records, so it was sent in place of {} of “{op}”. {EXISTING_RECORDS_ADVICE}.",
                format_count_with_noun(count, "request")
            )
        };
        self.session.withheld.describe_each(describe)
    }
}
