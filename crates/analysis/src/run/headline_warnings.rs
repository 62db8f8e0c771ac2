//! Collects the one-sentence warnings that are shown above a run's results.

mod activity;
mod exact_outage;
mod failures;
mod gaps;
mod leaders;
mod not_found;
mod protocol_version;
mod warmup_failures;

use fwit_run_file::format::RunFile;

pub use self::activity::SecondActivity;
use self::activity::list_second_activity;
use self::exact_outage::longest_exact_outage;
use self::failures::MostlyFailed;
use self::gaps::SilentGap;
use self::leaders::SeveralLeaders;
use self::not_found::NotFound;
use self::protocol_version::protocol_version_hints;
use self::warmup_failures::WarmupFailures;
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
    headlines.extend(NotFound::in_some_operations(file, total).as_ref().map(NotFound::to_warning));
    headlines.extend(SeveralLeaders::find(file).as_ref().map(SeveralLeaders::to_warning));
    headlines.extend(protocol_version_hints(file));
    headlines.extend(match &file.joined {
        Some(joined) => joined
            .describe_problems()
            .map(|problems| format!("This is not the planned load: {problems}.")),
        None => fwit_run_file::browsers::incomplete_browsers_warning(&file.browsers),
    });
    if is_nothing_measured(total) {
        headlines.extend(WarmupFailures::find(file).map(WarmupFailures::to_warning));
    }
    headlines
}

/// The warnings, from the totals, the errors (the most frequent first), and the finished seconds of
/// the measured window.
pub fn build_headline_warnings(
    total: &StatsRow,
    errors: &[ErrorGroup],
    seconds: &[SecondActivity],
) -> Vec<String> {
    if is_nothing_measured(total) {
        return vec!["No request was measured.".into()];
    }
    let warnings = [
        MostlyFailed::find(total, errors).map(MostlyFailed::to_warning),
        NotFound::in_nearly_all(total).as_ref().map(NotFound::to_warning),
        SilentGap::find(total.completed, seconds).map(SilentGap::to_warning),
    ];
    warnings.into_iter().flatten().collect()
}

fn is_nothing_measured(total: &StatsRow) -> bool {
    total.issued == 0 && total.completed == 0
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;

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
}
