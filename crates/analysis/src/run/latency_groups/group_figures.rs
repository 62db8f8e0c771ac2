//! Computes the figures of each group of clients.

use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_stats::latency_groups::clients::{DataAccessKind, PooledMeanLatency};
use fwit_stats::latency_groups::profile::{GroupProfile, LatencyGroupProfiles};

use super::view::{FOLLOWER_ROLE, GroupMeanLatency, LEADER_ROLE, LatencyGroup};

pub(super) fn groups_from_profile(
    profiles: &LatencyGroupProfiles,
    roles: &[(String, bool)],
) -> Vec<LatencyGroup> {
    let to_mean = |pooled: PooledMeanLatency| GroupMeanLatency {
        count: pooled.count,
        mean_us: round_to_three_decimals(pooled.mean_us),
    };
    let mut groups = Vec::new();
    for group in &profiles.latency_groups {
        groups.push(LatencyGroup {
            clients: group.members.clone(),
            nodes: group.nodes.iter().map(|on| (on.node.clone(), on.count as u32)).collect(),
            role: common_role(group, roles).map(String::from),
            ops: group.ops.iter().map(|pooled| pooled.map(to_mean)).collect(),
            read_us: mean_with_common_mix_us(profiles, group, DataAccessKind::Read),
            write_us: mean_with_common_mix_us(profiles, group, DataAccessKind::Write),
            ..LatencyGroup::default()
        });
    }
    groups
}

/// `None` unless all nodes of the group have the same known role. `roles` says which nodes lead.
fn common_role(group: &GroupProfile, roles: &[(String, bool)]) -> Option<&'static str> {
    let leads =
        |node: &String| roles.iter().find(|(name, _)| name == node).map(|(_, leads)| *leads);
    let first_node = &group.nodes.first()?.node;
    let first = leads(first_node)?;
    let is_common = group.nodes.iter().all(|on| leads(&on.node) == Some(first));
    is_common.then_some(if first { LEADER_ROLE } else { FOLLOWER_ROLE })
}

/// All groups get the same mix: the operations that every group has, weighted by their total number
/// of successful requests.
fn mean_with_common_mix_us(
    profiles: &LatencyGroupProfiles,
    group: &GroupProfile,
    kind: DataAccessKind,
) -> Option<f64> {
    let mut weighted_sum_us = 0.0;
    let mut total_weight = 0.0;
    for (index, (op, pooled)) in profiles.ops.iter().zip(&group.ops).enumerate() {
        let counts =
            profiles.latency_groups.iter().map(|other| Some((*other.ops.get(index)?)?.count));
        if let Some((pooled, weight)) = pooled.zip(counts.sum::<Option<u64>>())
            && op.kind == kind
        {
            weighted_sum_us += pooled.mean_us * weight as f64;
            total_weight += weight as f64;
        }
    }
    (total_weight > 0.0).then(|| weighted_sum_us / total_weight)
}
