//! Describes a run's redirects and the load that it did not send.

use crate::count_format::format_integer;
use crate::format::RunFile;
use crate::traffic::TrafficCounts;

/// A run that left a larger share of its scheduled requests unsent did not apply its load.
const MAX_UNSENT_SHARE: f64 = 0.05;

/// `“B” was redirected: 302 → /login → 200 × 30.` Such runs may have measured another page than the
/// planned one. Redirects to a leader are normal.
pub fn describe_redirects(name: &str, runs: &[&RunFile]) -> Option<String> {
    let mut sum = TrafficCounts::default();
    runs.iter().filter(|run| !run.plan.has_leader()).for_each(|run| sum.merge(run.traffic.clone()));
    let chain = sum.redirect_chains.iter().max_by_key(|chain| chain.count)?;
    Some(format!("“{name}” was redirected: {chain} × {}.", format_integer(chain.count)))
}

impl RunFile {
    /// `only 224 of 1,200 scheduled requests were sent`, if too many are missing. Capacity searches
    /// and faults overload a cluster on purpose.
    pub fn describe_unsent_load(&self) -> Option<String> {
        let TrafficCounts { scheduled, unsent, .. } = self.traffic;
        let is_expected = self.capacity.is_some() || !self.faults.is_empty();
        (!is_expected && unsent as f64 > MAX_UNSENT_SHARE * scheduled as f64).then(|| {
            let sent = format_integer(scheduled.saturating_sub(unsent));
            format!("only {sent} of {} scheduled requests were sent", format_integer(scheduled))
        })
    }
}
