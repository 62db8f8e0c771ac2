//! Presents failed requests: a chart by kind over time, advice for known messages, and filtering by
//! selection.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{ErrorGroup, PerSecondView, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::LineSeries;
use fwit_chart::number::AxisQuantity;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use crate::charts::time_series::{
    TimelineMarks, new_time_series_chart, without_partial_last_second,
};
use crate::charts::{OptionalChart, some_chart};
use crate::number_format::format_integer;

/// Further names are only counted.
const MAX_NAMES_PER_CELL: usize = 3;

/// Failures per second, with one line and colour per kind. Without failures, a line at zero.
pub fn errors_by_kind_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
    if seconds.is_empty() {
        return Ok(None);
    }
    let axis = ChartAxis::linear("failed", AxisQuantity::PerSecond);
    let mut chart = new_time_series_chart("Errors by kind", axis, seconds, marks)?;
    let count_of = |s: &PerSecondView, kind: RequestOutcome| {
        let matching = s.kinds.iter().find(|(k, _)| *k == kind);
        matching.map_or(0.0, |(_, n)| f64::from(*n))
    };
    let failed = RequestOutcome::ALL.into_iter().filter(|o| o.is_error());
    let known: Vec<RequestOutcome> =
        failed.filter(|kind| seconds.iter().any(|s| count_of(s, *kind) > 0.0)).collect();
    for kind in &known {
        let label = kind.label().to_string();
        let y = seconds.iter().map(|s| count_of(s, *kind)).collect();
        chart = chart.with_series(LineSeries {
            label,
            color: ColorName::for_series(kind.index()),
            y,
            band: None,
        })?;
    }
    if known.is_empty() {
        let all = seconds.iter().map(|s| Some(f64::from(s.errors)));
        chart = chart.with_series_from_values("all kinds", all)?;
    }
    Ok(some_chart(chart))
}

/// [`errors_by_kind_chart`] for a run, restricted to `ops` unless it is empty.
pub fn run_errors_chart(run: &RunView, ops: &[String]) -> Result<OptionalChart, ChartError> {
    if ops.is_empty() {
        return errors_by_kind_chart(
            without_partial_last_second(run),
            TimelineMarks::from_run(run),
        );
    }
    if run.op_seconds.is_empty() {
        return Ok(None);
    }
    let selected = Vec::from_iter(run.op_seconds.iter().filter(|series| ops.contains(&series.op)));
    let mut seconds = Vec::new();
    for (index, second) in without_partial_last_second(run).iter().enumerate() {
        let of_operations =
            Vec::from_iter(selected.iter().filter_map(|series| series.seconds.get(index)));
        seconds.push(sum_errors(second.t_s, &of_operations));
    }
    errors_by_kind_chart(&seconds, TimelineMarks::from_run(run))
}

/// The error groups of the selected operations and nodes whose span, from first to last failure,
/// overlaps the selected time range.
pub fn error_groups_in_selection<'a>(
    groups: &'a [ErrorGroup],
    selection: &RunSelection,
) -> Vec<&'a ErrorGroup> {
    let includes = |list: &[String], name: &String| list.is_empty() || list.contains(name);
    let second = |us: u64| (us / 1_000_000) as u32;
    let overlaps = |g: &ErrorGroup| {
        let time_range = selection.seconds.filter(|_| has_timestamps(g));
        time_range.is_none_or(|(from, to)| second(g.first_us) < to && second(g.last_us) >= from)
    };
    let all = groups.iter().filter(|g| {
        includes(&selection.ops, &g.op) && includes(&selection.nodes, g.failing_node())
    });
    all.filter(|g| overlaps(g)).collect()
}

/// Substrings of known error messages, each with an explanation and a fix.
const KNOWN_ERROR_ADVICE: [(&str, &str); 5] = [
    (
        "HTTP 403: AccessDenied",
        "S3 also denies a read of a missing key unless the credentials have s3:ListBucket. If only some reads fail, grant that.",
    ),
    (
        "database space exceeded",
        "etcd's database has reached its quota. Compact and defragment it, then disarm the alarm \
         (etcdctl alarm disarm), or raise --quota-backend-bytes.",
    ),
    (
        "invalid auth token",
        "The API key is an etcd token that has expired. Get a new one from /v3/auth/authenticate, \
         or start etcd with a longer --auth-token-ttl.",
    ),
    (
        "\"MOVED ",
        "These nodes are a Redis Cluster, and webdis does not follow it from node to node. Use a \
         Redis without cluster mode.",
    ),
    (
        "NOREPLICAS",
        "Redis refuses writes because too few replicas are connected (min-replicas-to-write).",
    ),
];

/// Advice for the messages in these groups, without duplicates.
pub fn advice_for_errors(groups: &[ErrorGroup]) -> Vec<&'static str> {
    let occurs = |(part, _): &&(&str, &str)| groups.iter().any(|group| group.text.contains(part));
    KNOWN_ERROR_ADVICE.iter().filter(occurs).map(|(_, advice)| *advice).collect()
}

/// Whether the file has the times of these failures. Files of other tools may lack them.
pub fn has_timestamps(group: &ErrorGroup) -> bool {
    group.last_us > 0 || !group.samples.is_empty()
}

/// A time since the start of a run, or a dash.
pub fn format_error_time(group: &ErrorGroup, us: u64) -> String {
    if has_timestamps(group) { Micros(us).to_string() } else { "–".into() }
}

/// Sums the counts per name and lists the largest: `n1 120, n2 3 and 4 more`.
pub(crate) fn format_counts_by_name<'a>(list: impl Iterator<Item = (&'a str, u64)>) -> String {
    let mut sums: Vec<(&str, u64)> = Vec::new();
    for (name, n) in list {
        match sums.iter_mut().find(|(known, _)| *known == name) {
            Some((_, sum)) => *sum = sum.saturating_add(n),
            None => sums.push((name, n)),
        }
    }
    sums.sort_by_key(|(_, n)| std::cmp::Reverse(*n));
    let text = |(name, n): &(&str, u64)| format!("{name} {}", format_integer(*n));
    let listed: Vec<String> = sums.iter().take(MAX_NAMES_PER_CELL).map(text).collect();
    let more = sums.len().saturating_sub(MAX_NAMES_PER_CELL);
    let rest = if more > 0 { format!(" and {more} more") } else { String::new() };
    format!("{}{rest}", listed.join(", "))
}

/// A second with only the errors of these operations.
fn sum_errors(t_s: u32, of_operations: &[&PerSecondView]) -> PerSecondView {
    let mut kinds = Vec::new();
    for outcome in RequestOutcome::ALL {
        let all = of_operations.iter().flat_map(|second| &second.kinds);
        let count: u32 = all.filter(|(kind, _)| *kind == outcome).map(|(_, count)| count).sum();
        kinds.extend((count > 0).then_some((outcome, count)));
    }
    let errors = of_operations.iter().map(|second| second.errors).sum();
    PerSecondView { t_s, errors, kinds, ..PerSecondView::default() }
}

#[cfg(test)]
mod tests {
    use fwit_plan::protocol::OperationKind;

    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::OpSeries;

    use super::*;

    #[test]
    fn known_messages_come_with_advice() {
        let with = |text: &str| ErrorGroup {
            text: text.into(),
            ..sample_error_group(RequestOutcome::Rejected, "n1", 1, 0, 1)
        };
        let moved = with(r#"HTTP 200: {"SET":[false,"MOVED 866 127.0.0.1:7002"]}"#);
        let full = with("HTTP 429: etcdserver: mvcc: database space exceeded");
        let messages = advice_for_errors(&[moved.clone(), moved, full]);
        assert_eq!(messages.len(), 2);
        assert!(messages[0].contains("defragment") && messages[1].contains("Redis Cluster"));
        assert!(advice_for_errors(&[with("HTTP 500")]).is_empty());
    }

    fn sample_error_group(
        outcome: RequestOutcome,
        node: &str,
        count: u64,
        from_s: u64,
        to_s: u64,
    ) -> ErrorGroup {
        ErrorGroup {
            last_node: None,
            outcome,
            op: "get".into(),
            node: node.into(),
            text: String::new(),
            count,
            first_us: from_s * 1_000_000,
            last_us: to_s * 1_000_000,
            samples: Vec::new(),
        }
    }

    #[test]
    fn selection_keeps_overlapping_error_groups() {
        let groups = [
            sample_error_group(RequestOutcome::Timeout, "n1", 5, 3, 4),
            sample_error_group(RequestOutcome::Network, "n1", 1, 8, 9),
            sample_error_group(RequestOutcome::Timeout, "n2", 9, 1, 20),
        ];
        let count = |selection: &RunSelection| error_groups_in_selection(&groups, selection).len();
        let mut selection = RunSelection { seconds: Some((5, 8)), ..RunSelection::default() };
        assert_eq!(count(&selection), 1);
        selection.seconds = Some((4, 9));
        assert_eq!(count(&selection), 3);
        selection.nodes = vec!["n1".into()];
        assert_eq!(count(&selection), 2);
        selection.ops = vec!["set".into()];
        assert_eq!(count(&selection), 0);
        let operations =
            [(groups[0].op.clone(), OperationKind::Read), ("other".into(), OperationKind::Write)];
        for (kind, expected) in [(OperationKind::Read, 3), (OperationKind::Write, 0)] {
            let selection = RunSelection { kind: Some(kind), ..RunSelection::default() };
            assert_eq!(count(&selection.with_operations_named(&operations)), expected);
        }
        assert_eq!(
            format_counts_by_name([("n1", 2), ("n2", 9), ("n1", 3)].into_iter()),
            "n2 9, n1 5"
        );
    }

    #[test]
    fn each_error_kind_has_own_series_and_color() {
        let mut run = sample_run_view("a", 1.0);
        let second = |t_s, kinds: &[(RequestOutcome, u32)]| PerSecondView {
            t_s,
            errors: kinds.iter().map(|k| k.1).sum(),
            kinds: kinds.to_vec(),
            ..PerSecondView::default()
        };
        let network = (RequestOutcome::Network, 2);
        let timeout = (RequestOutcome::Timeout, 1);
        run.seconds = vec![second(0, &[]), second(1, &[network, timeout]), second(2, &[])];
        let set = vec![second(0, &[]), second(1, &[timeout]), second(2, &[])];
        run.op_seconds = vec![OpSeries { op: "set".into(), seconds: set }];
        let legend = |ops: &[String]| run_errors_chart(&run, ops).unwrap().unwrap().legend();
        let all = legend(&[]);
        assert_eq!(
            all.iter().map(|e| e.label.as_str()).collect::<Vec<_>>(),
            ["network", "timeout"]
        );
        assert_eq!(legend(&["set".into()])[0].color, all[1].color);
        assert_eq!(legend(&["get".into()])[0].label, "all kinds");
    }
}
