//! Describes the findings about latency groups in sentences.

use super::bimodal::BimodalLatencySplit;
use super::differences::{GroupDifferences, MIN_REPORTED_DIFFERENCE, OperationMeans};
use super::labels::LabelEffect;
use super::profile::{GroupProfile, LatencyGroupProfiles, NodeClients};

const US_PER_MS: f64 = 1000.0;

pub(super) fn describe_label_effect(effect: &LabelEffect) -> String {
    let groups = effect
        .groups
        .iter()
        .map(|group| format!("{} p50 {:.2} ms", group.name, group.p50 / US_PER_MS));
    format!(
        "The groups are the {}s: it explains {:.0} % of the variation ({}).",
        effect.label,
        effect.eta_squared * 100.0,
        Vec::from_iter(groups).join(", ")
    )
}

pub(super) fn describe_split(split: &BimodalLatencySplit) -> String {
    format!(
        "The requests fall into two groups: {:.0} % around {:.2} ms and {:.0} % around {:.2} ms.",
        split.valley.fraction_below * 100.0,
        split.fast_median / US_PER_MS,
        (1.0 - split.valley.fraction_below) * 100.0,
        split.slow_median / US_PER_MS
    )
}

/// One sentence for each group after the first, which compares it with the first.
pub(super) fn describe_groups(profiles: &LatencyGroupProfiles) -> Vec<String> {
    let Some(first) = profiles.latency_groups.first() else { return Vec::new() };
    let describe = |(index, other): (usize, &GroupProfile)| {
        format!(
            "Latency group 1 ({}) against group {} ({}): {}.",
            describe_group_members(first),
            index + 1,
            describe_group_members(other),
            describe_differences(&GroupDifferences::find(&profiles.ops, first, other))
        )
    };
    profiles.latency_groups.iter().enumerate().skip(1).map(describe).collect()
}

fn describe_differences(differences: &GroupDifferences<'_>) -> String {
    let faster = list_operations(&differences.faster);
    let slower = list_operations(&differences.slower);
    match (differences.faster.as_slice(), differences.slower.as_slice()) {
        ([], []) => {
            let percent = 100.0 * MIN_REPORTED_DIFFERENCE;
            format!("within {percent:.0} % of each other at every operation")
        }
        (_, []) => format!("faster at {faster}"),
        ([], _) => format!("slower at {slower}"),
        _ => format!("faster at {faster}, but slower at {slower}"),
    }
}

/// "get (1.20 ms against 14.0 ms), set (…)".
fn list_operations(operations: &[OperationMeans<'_>]) -> String {
    let texts = operations.iter().map(|means| {
        let first = format_us_as_ms(means.first_us);
        let other = format_us_as_ms(means.other_us);
        format!("{} ({first} against {other})", means.name)
    });
    Vec::from_iter(texts).join(", ")
}

pub(super) fn describe_read_write_correlation(correlation: f64) -> String {
    let size = correlation.abs();
    if correlation < 0.0 {
        format!(
            "Clients that read fast write slowly (rank correlation \u{2212}{size:.2}): as when \
             each node serves reads itself and forwards writes to the leader."
        )
    } else {
        format!(
            "Clients that read fast also write fast (rank correlation {size:.2}): as when a whole \
             node is near or idle."
        )
    }
}

/// "12 clients, all on n1", "38 clients: 20 on n2, 18 on n3".
fn describe_group_members(group: &GroupProfile) -> String {
    let n = group.members.len();
    let clients = if n == 1 { "1 client".to_owned() } else { format!("{n} clients") };
    match group.nodes.as_slice() {
        [] => clients,
        [NodeClients { node, count }] if *count == n => format!("{clients}, all on {node}"),
        nodes => {
            let list: Vec<String> = nodes
                .iter()
                .map(|NodeClients { node, count }| format!("{count} on {node}"))
                .collect();
            format!("{clients}: {}", list.join(", "))
        }
    }
}

fn format_us_as_ms(us: f64) -> String {
    let ms = us / US_PER_MS;
    if ms >= 100.0 {
        format!("{ms:.0} ms")
    } else if ms >= 10.0 {
        format!("{ms:.1} ms")
    } else {
        format!("{ms:.2} ms")
    }
}
