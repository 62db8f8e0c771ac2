//! Decides whether the clients that imported runs state are a dimension.

use crate::grouping::dimensions::{Dimension, joint_levels};
use crate::grouping::levels::levels_of;
use crate::run::view::RunView;

/// At a fixed arrival rate, a file has the peak number of users, which is a result and no setting.
/// It is then no round number. It varies slightly between repeats, or follows no single dimension.
pub(super) fn are_clients_measured(runs: &[&RunView], others: &[Dimension]) -> bool {
    let clients = Vec::from_iter(runs.iter().map(|run| run.file.concurrency.clients));
    let levels = joint_levels(others, runs.len());
    let follows = |levels: &[usize]| levels_of(levels.iter().zip(&clients)) == levels;
    let is_round = |count: &u32| *count <= 10 || count.is_multiple_of(5) || count.is_multiple_of(4);
    let follows_only_combination =
        follows(&levels) && !others.iter().any(|other| follows(&other.levels));
    let looks_like_result = !clients.iter().all(is_round) && follows_only_combination;
    vary_slightly_within_level(&clients, &levels) || looks_like_result
}

fn vary_slightly_within_level(clients: &[u32], levels: &[usize]) -> bool {
    /// The steps of a sweep are usually larger, or else multiples of five.
    const MAX_RATIO: f64 = 1.2;
    let mut counts = Vec::from_iter(levels.iter().copied().zip(clients.iter().copied()));
    counts.sort_unstable();
    counts.dedup();
    counts.array_windows().any(|&[(level, fewer), (next_level, more)]| {
        let are_round = fewer.is_multiple_of(5) && more.is_multiple_of(5);
        level == next_level && f64::from(more) < MAX_RATIO * f64::from(fewer) && !are_round
    })
}

/// Whether only some files state their clients, and these tell no further runs apart.
pub(super) fn are_clients_incomplete(runs: &[&RunView], others: &[Dimension]) -> bool {
    let levels = joint_levels(others, runs.len());
    let clients =
        levels.iter().zip(runs).map(|(level, run)| (*level, run.file.concurrency.clients));
    let known = Vec::from_iter(clients.filter(|(_, count)| *count > 0));
    !others.is_empty()
        && known.len() < runs.len()
        && levels_of(&known) == levels_of(known.iter().map(|(level, _)| level))
}
