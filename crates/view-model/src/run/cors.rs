//! Finds whether CORS is a cause of a browser's errors and latencies.

use fwit_analysis::judgement::failures;
use fwit_analysis::run::view::{ErrorGroup, RunView};
use fwit_quantities::sample::RequestOutcome;

use super::finding::RunFinding;

/// From this share of the requests on, preflights may move the upper quartile of the latency.
const MIN_PREFLIGHT_SHARE: f64 = 0.25;
/// A short run has one for each of its few URLs.
const MIN_PREFLIGHTS: u64 = 20;

pub(super) fn find_preflights(run: &RunView) -> Option<RunFinding<'_>> {
    let share = (run.total.preflights as f64 / run.total.issued.max(1) as f64).min(1.0);
    (run.total.preflights >= MIN_PREFLIGHTS && share >= MIN_PREFLIGHT_SHARE)
        .then_some(RunFinding::Preflights(share))
}

/// A browser reports a response without CORS headers as a network error. A node that is down has no
/// successes at that time.
pub(super) fn find_likely_cors_errors(run: &RunView) -> Option<RunFinding<'_>> {
    let group = ErrorGroup::most_frequent(&run.file.errors)?;
    let node = run.by_node.iter().find(|row| row.node.as_ref() == Some(group.failing_node()))?;
    let was_up = node.successes() > 0
        && run.outages.is_empty()
        && run.event_impacts.is_empty()
        && !run.silent_nodes.has_lost();
    let is_likely = run.is_browser_run()
        && run.file.source.is_none()
        && group.outcome == RequestOutcome::Network
        && failures::are_notable(run.total.error_share());
    (is_likely && was_up).then_some(RunFinding::LikelyCorsErrors(group))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::StatsRow;

    use super::*;
    use crate::run::ranking::rank_run_findings;

    #[test]
    fn the_verdict_names_many_preflights_and_likely_cors_errors() {
        let mut run = sample_run_view("a", 1.0);
        let found = |run: &RunView| {
            let causes = rank_run_findings(run, None).causes;
            let preflights = causes.iter().any(|it| matches!(it, RunFinding::Preflights(0.5)));
            [preflights, causes.iter().any(|it| matches!(it, RunFinding::LikelyCorsErrors(_)))]
        };
        assert_eq!(found(&run), [false, false]);

        run.total.preflights = run.total.issued / 2;
        assert_eq!(found(&run), [true, false]);

        run.by_node = vec![StatsRow { node: Some("n1".into()), ..run.total.clone() }];
        let count = run.total.issued / 4;
        run.total.outcomes[RequestOutcome::Network.index()] = count;
        run.file.errors = vec![ErrorGroup {
            outcome: RequestOutcome::Network,
            op: "get".into(),
            node: "n1".into(),
            last_node: None,
            text: "Failed to fetch".into(),
            count,
            first_us: 0,
            last_us: 0,
            samples: Vec::new(),
        }];
        assert_eq!(found(&run), [true, true]);
        run.by_node[0].outcomes[RequestOutcome::Ok.index()] = 0;
        assert_eq!(found(&run), [true, false]);
    }
}
