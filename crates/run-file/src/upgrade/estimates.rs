//! Fills in what older runs did not record, and marks it as estimated. The files are not validated
//! yet, so all arithmetic saturates.

use std::collections::BTreeMap;

use fwit_quantities::sample::Measure;

use crate::format::{
    ClientRecord, EstimatedValues, HomeLatency, HomeRecord, NodeCountsRecord, OutcomeCounts,
    RunFile,
};
use crate::health::{DisturbanceKind, DisturbanceSpan, GeneratorHealth, MAX_SINGLE_DELAY_S};
use crate::leadership::WriteGap;

/// Latencies by the first hop are those by home node, if no client has left its home. Otherwise,
/// if all clients have used one node, each home is assumed to have the latencies of all.
pub(super) fn estimate_homes(file: &mut RunFile) {
    fn node_of(client: &ClientRecord) -> &String {
        client.sticky_node.as_ref().unwrap_or(&client.home)
    }
    if !file.homes.is_empty() || file.source.is_some() {
        return;
    }
    let has_own_requests = |home: &HomeRecord| {
        let clients = file.clients.iter().filter(|client| client.home == home.node);
        let of_clients = clients.flat_map(|client| client.ops.values()).map(|op| op.count);
        let of_home = home.latency.iter().map(|latency| latency.hist.count());
        of_clients.fold(0, u64::saturating_add) == of_home.fold(0, u64::saturating_add)
    };
    let homes = collect_by_first_hop(file, |home, first_hop| home == first_hop);
    if homes.iter().all(has_own_requests) {
        file.homes = homes;
        return;
    }
    file.estimated.insert(EstimatedValues::Homes);
    let is_one_node = file.clients.windows(2).all(|pair| node_of(&pair[0]) == node_of(&pair[1]));
    if is_one_node && !file.plan.routing().routes_reads() {
        file.homes = collect_by_first_hop(file, |_, _| true);
    }
}

/// `is_of_home` gets a home node, and the node that requests went to first.
fn collect_by_first_hop(file: &RunFile, is_of_home: fn(&str, &str) -> bool) -> Vec<HomeRecord> {
    let mut homes = Vec::new();
    for client in &file.clients {
        HomeRecord::find_or_add(&mut homes, &client.home).clients += 1;
        if homes.len() > HomeRecord::MAX_PER_RUN {
            return Vec::new();
        }
    }
    if homes.len() < 2 {
        return Vec::new();
    }
    for entry in file.latency.iter().filter(|entry| entry.measure == Measure::Cluster) {
        let Some(op) = file.operations.iter().find(|op| op.name == entry.op) else { continue };
        let hist = entry.hist.to_sparse();
        let latency = HomeLatency { hist, ..HomeLatency::new(op.name.clone(), op.kind) };
        for home in homes.iter_mut().filter(|home| is_of_home(&home.node, &entry.node)) {
            home.add_latency(&latency);
        }
    }
    homes
}

/// The disturbances of the run stand in for the pauses that were not recorded with a gap.
pub(super) fn estimate_pauses_in_gaps(file: &mut RunFile) {
    let gaps = file.leadership.iter_mut().flat_map(|leadership| &mut leadership.gaps);
    for gap in gaps.filter(|gap| gap.paused_s.is_none()) {
        let beside_freezes = part_beside_freezes(&file.health, *gap).map_or(0.0, |g| g.length_s());
        let paused_s = (gap.length_s() - beside_freezes).max(late_time_s(&file.health, gap));
        gap.paused_s = Some(paused_s);
        file.estimated.extend((paused_s > 0.0).then_some(EstimatedValues::PausesInGaps));
    }
}

/// A span in which fwit was late repeatedly has delays of up to a second, so it may explain a
/// shorter gap.
fn late_time_s(health: &GeneratorHealth, gap: &WriteGap) -> f64 {
    if gap.length_s() > MAX_SINGLE_DELAY_S {
        return 0.0;
    }
    let late = health.annotations.iter().filter(|span| span.kind == DisturbanceKind::Late);
    late.map(|span| (span.until_s.min(gap.until_s) - span.at_s.max(gap.from_s)).max(0.0)).sum()
}

/// If a freeze of fwit explains much of a gap, only the longer part beside it remains.
fn part_beside_freezes(health: &GeneratorHealth, gap: WriteGap) -> Option<WriteGap> {
    const MIN_FROZEN_SHARE: f64 = 0.25;
    const MIN_REMAINING_S: f64 = 1.0;
    let shorten = |gap: WriteGap, freeze: &DisturbanceSpan| {
        let before_s = (freeze.at_s - gap.from_s).max(0.0);
        let after_s = (gap.until_s - freeze.until_s).max(0.0);
        if before_s + after_s > (1.0 - MIN_FROZEN_SHARE) * gap.length_s() {
            return Some(gap);
        }
        let rest = if before_s > after_s {
            WriteGap { until_s: freeze.at_s, ..gap }
        } else {
            WriteGap { from_s: freeze.until_s, ..gap }
        };
        (before_s.max(after_s) >= MIN_REMAINING_S).then_some(rest)
    };
    health.pauses_between(gap.from_s, gap.until_s).try_fold(gap, shorten)
}

/// Redirected requests have succeeded at the leader, if it never changed.
pub(super) fn estimate_last_hops(file: &mut RunFile) {
    let is_stable = file.leadership.iter().all(|history| history.elections().is_empty());
    let leader = file.nodes.iter().find(|node| node.leads == Some(true));
    let is_unknown = file.counts.iter().all(|entry| entry.last_hop.is_none());
    let Some(leader) = leader.filter(|_| is_stable && is_unknown && file.plan.has_leader()) else {
        return;
    };
    let mut moved_by_op = BTreeMap::<String, OutcomeCounts>::new();
    for entry in &mut file.counts {
        if entry.node == leader.name || entry.redirected == 0 {
            continue;
        }
        let mut remaining = entry.counts;
        let moved = take_successes(&mut remaining, entry.redirected);
        moved_by_op.entry(entry.op.clone()).or_default().merge(&moved);
        entry.last_hop = Some(remaining);
        file.estimated.insert(EstimatedValues::LastHops);
    }
    for entry in file.counts.iter_mut().filter(|entry| entry.node == leader.name) {
        let Some(mut moved) = moved_by_op.remove(&entry.op) else { continue };
        moved.merge(&entry.counts);
        entry.last_hop = Some(moved);
    }
    file.counts.extend(moved_by_op.into_iter().map(|(op, moved)| NodeCountsRecord {
        op,
        node: leader.name.clone(),
        redirected: 0,
        preflights: 0,
        completed: Some(0),
        bytes: None,
        last_hop: Some(moved),
        counts: OutcomeCounts::default(),
    }));
}

/// Takes at most `count`.
fn take_successes(from: &mut OutcomeCounts, count: u64) -> OutcomeCounts {
    let mut taken = OutcomeCounts::default();
    for (source, target) in [
        (&mut from.ok, &mut taken.ok),
        (&mut from.not_found, &mut taken.not_found),
        (&mut from.conflict, &mut taken.conflict),
    ] {
        *target = (*source).min(count - taken.issued);
        *source -= *target;
        taken.issued += *target;
    }
    from.issued = from.issued.saturating_sub(taken.issued);
    taken
}

/// If all successes of an operation were “not found” or conflicts, so were those of each measured
/// second.
pub(super) fn estimate_outcomes_per_second(file: &mut RunFile) {
    let warmup_s = file.window.warmup_s;
    let seconds = file.series.seconds.iter_mut().filter(|second| f64::from(second.t_s) >= warmup_s);
    for (op, stats) in seconds.flat_map(|second| &mut second.ops) {
        let Some(totals) = file.totals.get(op) else { continue };
        let classes =
            [(totals.not_found, &mut stats.not_found), (totals.conflict, &mut stats.conflict)];
        for (total, count) in classes {
            if total == totals.successes().max(1) && *count == 0 && stats.successes > 0 {
                *count = stats.successes;
                file.estimated.insert(EstimatedValues::OutcomesPerSecond);
            }
        }
    }
}
