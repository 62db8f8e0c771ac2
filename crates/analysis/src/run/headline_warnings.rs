//! Collects the one-sentence warnings that are shown above a run's results.

mod activity;
mod failures;
mod gaps;
mod not_found;

use fwit_run_file::format::RunFile;

pub use self::activity::SecondActivity;
use self::activity::list_second_activity;
use self::failures::{mostly_failed_warning, warmup_failures_warning};
use self::gaps::{longest_exact_outage, no_success_gap_warning};
use self::not_found::{
    all_reads_not_found_warning, mostly_not_found_warning, operation_not_found_warning,
};
use super::outages::Outage;
use super::view::{ErrorGroup, StatsRow};

/// The warnings for a run's file.
pub(super) fn run_headline_warnings(file: &RunFile, total: &StatsRow) -> Vec<String> {
    // Another tool's file may have no counts or no seconds.
    if file.source.is_some() && (total.issued == 0 || file.series.seconds.is_empty()) {
        return Vec::new();
    }
    let mut seconds = list_second_activity(file);
    // A gap between acknowledged writes is timed exactly, unlike the seconds without a success.
    let outage = longest_exact_outage(file, &seconds);
    if let Some(outage) = outage {
        seconds.retain(|second| !second.begins_between(outage.from_s, outage.until_s));
    }
    let mut headlines = build_headline_warnings(total, &file.errors, &seconds);
    headlines.extend(outage.as_ref().map(Outage::to_warning));
    if mostly_not_found_warning(total).is_none() {
        headlines.extend(
            all_reads_not_found_warning(file).or_else(|| operation_not_found_warning(&file.totals)),
        );
    }
    headlines.extend(several_leaders_warning(file));
    headlines.extend(super::useless_responses::protocol_version_hints(file));
    headlines.extend(match &file.joined {
        Some(joined) => joined
            .describe_problems()
            .map(|problems| format!("This is not the planned load: {problems}.")),
        None => fwit_run_file::browsers::incomplete_browsers_warning(&file.browsers),
    });
    if total.issued == 0 && total.completed == 0 {
        headlines.extend(warmup_failures_warning(file));
    }
    headlines
}

/// After a fault or an election, a node's last report may be outdated instead.
fn several_leaders_warning(file: &RunFile) -> Option<String> {
    let leaders = Vec::from_iter(
        file.nodes.iter().filter(|node| node.leads == Some(true)).map(|node| node.name.as_str()),
    );
    let is_steady = file.faults.is_empty()
        && file.leadership.iter().all(|history| history.elections().is_empty());
    (leaders.len() > 1 && is_steady).then(|| {
        format!(
            "{} each report that they lead. Check that they belong to one cluster.",
            leaders.join(" and ")
        )
    })
}

/// The warnings, from the totals, the errors (the most frequent first), and the finished seconds of
/// the measured window.
pub fn build_headline_warnings(
    total: &StatsRow,
    errors: &[ErrorGroup],
    seconds: &[SecondActivity],
) -> Vec<String> {
    if total.issued == 0 && total.completed == 0 {
        return vec!["No request was measured.".into()];
    }
    let failures = mostly_failed_warning(total, errors).into_iter();
    failures
        .chain(mostly_not_found_warning(total))
        .chain(no_success_gap_warning(total, seconds))
        .collect()
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;
    use fwit_run_file::format::OutcomeCounts;

    use super::*;

    fn total_row(ok: u64, network: u64) -> StatsRow {
        let mut row = StatsRow { issued: ok + network, completed: ok, ..StatsRow::default() };
        row.outcomes[RequestOutcome::Ok.index()] = ok;
        row.outcomes[RequestOutcome::Network.index()] = network;
        row
    }

    fn network_error_group(count: u64, text: &str) -> ErrorGroup {
        ErrorGroup {
            last_node: None,
            outcome: RequestOutcome::Network,
            op: "get".into(),
            node: "n1".into(),
            text: text.into(),
            count,
            first_us: 0,
            last_us: 0,
            samples: Vec::new(),
        }
    }

    fn seconds_with_successes(successes: &[u32]) -> Vec<SecondActivity> {
        let second = |(t, successes): (usize, &u32)| SecondActivity {
            t_s: t as u32,
            successes: *successes,
            pending_requests: 2.0,
        };
        successes.iter().enumerate().map(second).collect()
    }

    #[test]
    fn warns_when_every_request_failed() {
        let headlines = build_headline_warnings(
            &total_row(0, 1_314),
            &[network_error_group(1_314, "Failed to fetch")],
            &[],
        );
        assert_eq!(
            headlines,
            ["Every request failed: most often “Failed to fetch” at n1 (network)."]
        );
        let headlines = build_headline_warnings(
            &total_row(0, 30),
            &[network_error_group(20, "HTTP 500"), network_error_group(10, "x")],
            &[],
        );
        assert!(headlines[0].contains("most often “HTTP 500”"), "{headlines:?}");
        assert_eq!(
            build_headline_warnings(&total_row(0, 0), &[], &[]),
            ["No request was measured."]
        );
        assert_eq!(
            build_headline_warnings(&total_row(90, 10), &[network_error_group(10, "x")], &[]),
            Vec::<String>::new()
        );
    }

    #[test]
    fn warns_when_most_responses_are_not_found() {
        let warning = |found: u64, none: u64| {
            let mut row = total_row(found, 0);
            row.outcomes[RequestOutcome::NotFound.index()] = none;
            row.issued = found + none;
            row.completed = found + none;
            build_headline_warnings(&row, &[], &[]).join(" ")
        };
        assert!(
            warning(0, 500).starts_with("100 % of the responses were “not found”"),
            "{}",
            warning(0, 500)
        );
        assert_eq!(warning(50, 450) + &warning(0, 19), "");
    }

    #[test]
    fn warns_about_an_operation_that_is_always_not_found() {
        let counts = |ok: u64, not_found: u64| {
            let mut outcomes = [0; RequestOutcome::COUNT];
            outcomes[RequestOutcome::Ok.index()] = ok;
            outcomes[RequestOutcome::NotFound.index()] = not_found;
            OutcomeCounts::new(ok + not_found, outcomes)
        };
        let warning = |wrong| {
            let totals = [("get", counts(100, 20)), ("list", wrong), ("rare", counts(0, 5))];
            operation_not_found_warning(&totals.map(|(op, counts)| (op.to_string(), counts)).into())
        };
        assert_eq!(warning(counts(1, 90)), None);
        let text = warning(counts(0, 90)).unwrap();
        assert_eq!(text, "Every response to “list” was “not found”: is the path right?");
    }

    #[test]
    fn reports_a_long_response_gap_with_its_start() {
        let mut successes = [100; 24];
        assert_eq!(
            no_success_gap_warning(&total_row(2_400, 0), &seconds_with_successes(&successes)),
            None
        );
        successes[16..].fill(0);
        let text =
            no_success_gap_warning(&total_row(1_600, 0), &seconds_with_successes(&successes))
                .unwrap();
        assert_eq!(text, "No request succeeded in the last 8 s of the measured time.");
        successes[20] = 1;
        let text =
            no_success_gap_warning(&total_row(1_601, 0), &seconds_with_successes(&successes))
                .unwrap();
        assert_eq!(text, "No request succeeded for at least 4 s, from 0:16 on.");
        // At about one response per second, three seconds without one are not unusual.
        let slow = [1, 1, 0, 0, 0, 1, 1, 2, 1];
        assert_eq!(no_success_gap_warning(&total_row(7, 0), &seconds_with_successes(&slow)), None);
    }
}
