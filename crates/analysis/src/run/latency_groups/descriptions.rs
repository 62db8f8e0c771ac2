//! Puts a run's latency groups into words. It runs no statistical tests.

use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::text_format::{format_count_with_noun, join_with_and};
use fwit_stats::latency_groups::bimodal::MIN_REQUESTS_FOR_MODES;
use fwit_stats::latency_groups::clients::ClientClustering;

use super::view::{
    LEADER_ROLE, LatencyByRequestLabel, LatencyGroup, LatencyGroupsView, OperationGrouping,
    REDIRECT_LABEL, ROLE_LABEL,
};
use super::{GroupingFinding, MIN_CLIENTS_FOR_GROUPS, MIN_SAMPLES_PER_CLIENT};

/// Below this ratio, latencies are called neither faster nor slower.
const MIN_NOTABLE_RATIO: f64 = 1.1;

/// `finding` is that of the `view`, whose groups must have their places.
pub(super) fn describe_finding(finding: GroupingFinding, view: &LatencyGroupsView) -> String {
    let n = view.of_client.len();
    let clients = format_count_with_noun(n as u64, "client");
    match finding {
        GroupingFinding::SeveralGroups => {
            let members: Vec<String> = view.groups.iter().map(describe_group_members).collect();
            let count = match view.groups.len() {
                2 => "Two".into(),
                3 => "Three".into(),
                count => count.to_string(),
            };
            format!("{count} groups of clients: {}.", join_with_and(&members))
        }
        GroupingFinding::NoClients => {
            "No groups of clients: this run has no clients’ means.".into()
        }
        GroupingFinding::TooFewClients => format!(
            "Too few clients to fall into groups: {n}, and two groups take \
             {MIN_CLIENTS_FOR_GROUPS} at least."
        ),
        GroupingFinding::TooFewRequests => format!(
            "Too few successful requests to look for groups: hardly any of the {n} clients has \
             {MIN_SAMPLES_PER_CLIENT} of one operation. Use a longer run."
        ),
        GroupingFinding::NoGroups => format!(
            "All clients are about equally fast: the means of the {clients} form no groups, and \
             neither do their requests."
        ),
        GroupingFinding::OnlyRequestsDiffer => {
            format!("One group of clients: the means of the {clients} form no groups.")
        }
    }
}

/// The sentence that follows the headline. The groups must have their names.
pub(super) fn describe_detail(view: &LatencyGroupsView) -> Option<String> {
    if let [fast, slow] = &view.groups[..] {
        let reads = describe_relative_speed("reads", fast.read_us, slow.read_us);
        let writes = describe_relative_speed("writes", fast.write_us, slow.write_us);
        let kinds = Vec::from_iter(reads.into_iter().chain(writes));
        return (!kinds.is_empty())
            .then(|| format!("The {} {}.", fast.name, join_with_and(&kinds)));
    }
    let split = view.requests.iter().filter(|requests| requests.bimodal_split.is_some());
    let operations = Vec::from_iter(split.map(|requests| requests.op.clone()));
    if view.has_multiple_groups() || operations.is_empty() {
        return None;
    }
    Some(format!("But requests fall into two groups, at {}.", join_with_and(&operations)))
}

/// `reads 2.1 times faster (1.20 ms instead of 2.50)`.
fn describe_relative_speed(verb: &str, mean: Option<f64>, other: Option<f64>) -> Option<String> {
    /// From here on, the ratio has two digits without a decimal.
    const ROUNDS_TO_TEN: f64 = 9.95;
    let mean = mean.filter(|v| *v > 0.0)?;
    let other = other.filter(|v| *v > 0.0)?;
    let ratio = (other / mean).max(mean / other);
    if ratio < MIN_NOTABLE_RATIO {
        return Some(format!(
            "{verb} as fast ({} ms and {})",
            format_ms_without_unit(mean),
            format_ms_without_unit(other)
        ));
    }
    let word = if mean < other { "faster" } else { "slower" };
    let times = if ratio < ROUNDS_TO_TEN { format!("{ratio:.1}") } else { format!("{ratio:.0}") };
    Some(format!(
        "{verb} {times} times {word} ({} ms instead of {})",
        format_ms_without_unit(mean),
        format_ms_without_unit(other)
    ))
}

/// `16 on n1 (leader)`.
fn describe_group_members(group: &LatencyGroup) -> String {
    let n = group.clients.len();
    if group.place.is_empty() { n.to_string() } else { format!("{n} on {}", group.place) }
}

/// `the node asked explains 93 % (n2 1.20 ms, n1 2.50 ms)`.
fn describe_label_effect(label: &LatencyByRequestLabel) -> String {
    let groups: Vec<String> = label
        .groups
        .iter()
        .map(|g| format!("{} {} ms", g.name, format_ms_without_unit(g.p50_us)))
        .collect();
    let cause = match label.name.as_str() {
        ROLE_LABEL => "the role of the node asked",
        REDIRECT_LABEL => "whether it was redirected",
        _ => "the node asked",
    };
    format!(
        "{cause} explains {} of the variation ({})",
        format_percent(label.eta_squared),
        groups.join(", ")
    )
}

/// A sentence on the results for an operation's requests.
pub(super) fn describe_operation_grouping(grouping: &OperationGrouping) -> String {
    let mut out = match &grouping.bimodal_split {
        Some(h) => format!(
            "Two groups: {} around {} ms, {} around {} ms",
            format_percent(h.below),
            format_ms_without_unit(h.medians_us[0]),
            format_percent(1.0 - h.below),
            format_ms_without_unit(h.medians_us[1])
        ),
        None if grouping.count < MIN_REQUESTS_FOR_MODES => {
            format!(
                "Too few successful requests to evaluate their histogram ({}; \
                 {MIN_REQUESTS_FOR_MODES} are needed)",
                grouping.count
            )
        }
        None => "One group".into(),
    };
    match grouping.labels.first() {
        Some(best) if best.explains_latency_groups() => {
            out += &format!("; {}", describe_label_effect(best));
        }
        Some(_) if grouping.bimodal_split.is_some() => {
            out += "; neither node nor role nor redirect explains them";
        }
        _ => {}
    }
    out.push('.');
    out
}

/// Sets the name and the node list (`place`) of every group.
pub(super) fn assign_group_names(groups: &mut [LatencyGroup]) {
    for index in 0..groups.len() {
        groups[index].name = distinguishing_name(groups, index);
        groups[index].place = describe_place(&groups[index]);
    }
}

/// By its role if no other group has that, or else by its nodes if it shares none.
fn distinguishing_name(groups: &[LatencyGroup], index: usize) -> String {
    let group = &groups[index];
    let others = || groups[..index].iter().chain(&groups[index + 1..]);
    if let Some(role) = &group.role
        && others().all(|other| other.role != group.role)
    {
        return format!("{role} group");
    }
    let nodes = node_names(group);
    let shares_a_node = others().flat_map(node_names).any(|node| nodes.contains(&node));
    if nodes.is_empty() || shares_a_node {
        return format!("group {}", index + 1);
    }
    format!("group on {}", nodes.join(", "))
}

/// `n2, n3 (followers)`.
fn describe_place(group: &LatencyGroup) -> String {
    let role = match (group.role.as_deref(), group.nodes.len()) {
        (Some(LEADER_ROLE), _) => " (leader)",
        (Some(_), 1) => " (follower)",
        (Some(_), _) => " (followers)",
        (None, _) => "",
    };
    let mut names = node_names(group);
    names.sort_unstable();
    format!("{}{role}", names.join(", "))
}

fn node_names(group: &LatencyGroup) -> Vec<&str> {
    group.nodes.iter().map(|(name, _)| name.as_str()).collect()
}

/// The results of the tests on the clients' means, in a sentence.
pub(super) fn describe_evidence(operations: &str, found: &ClientClustering) -> String {
    let noise = found.heterogeneity;
    let mut description = match noise {
        Some(h) if h.is_significant_and_large() => format!(
            "The means of {operations} differ by more than chance (Cochran’s Q {}, {}, I² {})",
            format_three_significant_digits(h.q),
            format_p_value(h.p),
            format_percent(h.i_squared)
        ),
        Some(h) => format!(
            "The means of {operations} are no further apart than requests scatter by themselves \
             (Cochran’s Q {}, {}, I² {}; p below 0.001 and I² of 75 % are needed)",
            format_three_significant_digits(h.q),
            format_p_value(h.p),
            format_percent(h.i_squared)
        ),
        None => {
            format!("How much single {operations} scatter is unknown, so chance is not ruled out")
        }
    };
    let fit = match found.latency_groups.len() {
        3.. => format!("; three groups explain {} of it", format_percent(found.gvf3)),
        2 => format!("; two groups explain {} of it", format_percent(found.gvf2)),
        _ if noise.is_some_and(|h| !h.is_significant_and_large()) => String::new(),
        _ => format!(
            ", but in no groups: the best cut in two explains {} of it (90 % are needed, 3 \
             clients and 5 % in each, 1.25 times apart)",
            format_percent(found.gvf2)
        ),
    };
    description += &fit;
    description.push('.');
    description
}

/// Milliseconds with three digits, without the unit.
fn format_ms_without_unit(us: f64) -> String {
    format_three_significant_digits(us / 1_000.0)
}

fn format_percent(share: f64) -> String {
    // Avoids rounding 99.96 % up to 100 %.
    let percent = (share * 100.0).clamp(0.0, 100.0);
    let rounded = if percent < 100.0 { percent.round().min(99.0) } else { 100.0 };
    format!("{rounded:.0} %")
}

fn format_p_value(p: f64) -> String {
    if p < 0.001 { "p < 0.001".into() } else { format!("p = {p:.3}") }
}
