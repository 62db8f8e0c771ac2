//! Decides whether the clients that imported runs state are a dimension.

use crate::grouping::dimensions::{Dimension, joint_levels};
use crate::grouping::levels::levels_of;
use crate::run::view::RunView;

/// People choose any number of clients up to this one.
const MAX_SMALL_COUNT: u32 = 10;

/// At a fixed arrival rate, a file has the peak number of users, which is a result and no setting.
/// Either of two signs shows that: the number varies slightly between repeats; or it is one that
/// nobody would choose, and depends on the other dimensions together but on none alone.
pub(super) fn are_clients_measured(runs: &[&RunView], others: &[Dimension]) -> bool {
    let clients = Vec::from_iter(runs.iter().map(|run| run.file.concurrency.clients));
    let combinations = joint_levels(others, runs.len());
    if vary_slightly_within_level(&clients, &combinations) {
        return true;
    }
    let follows_one_dimension = others.iter().any(|other| determines(&other.levels, &clients));
    !clients.iter().all(|count| looks_chosen(*count))
        && determines(&combinations, &clients)
        && !follows_one_dimension
}

/// Whether runs with the same level have the same number of clients.
fn determines(levels: &[usize], clients: &[u32]) -> bool {
    levels_of(levels.iter().zip(clients)) == levels_of(levels)
}

/// Sweeps use small numbers, decimal steps such as 25, or binary ones such as 12 and 64.
fn looks_chosen(count: u32) -> bool {
    count <= MAX_SMALL_COUNT || count.is_multiple_of(5) || count.is_multiple_of(4)
}

fn vary_slightly_within_level(clients: &[u32], levels: &[usize]) -> bool {
    /// The steps of a sweep are usually larger, or else multiples of five.
    const MAX_RATIO: f64 = 1.2;
    let mut counts = Vec::from_iter(levels.iter().copied().zip(clients.iter().copied()));
    counts.sort_unstable();
    counts.dedup();
    counts.array_windows().any(|&[(level, fewer), (next_level, more)]| {
        let are_steps_of_five = fewer.is_multiple_of(5) && more.is_multiple_of(5);
        level == next_level && f64::from(more) < MAX_RATIO * f64::from(fewer) && !are_steps_of_five
    })
}

/// Whether only some files state their clients, and these tell no further runs apart.
pub(super) fn are_clients_incomplete(runs: &[&RunView], others: &[Dimension]) -> bool {
    let levels = joint_levels(others, runs.len());
    let clients = runs.iter().map(|run| run.file.concurrency.clients);
    // A file that does not state its clients has 0.
    let (known_levels, known_clients): (Vec<_>, Vec<_>) =
        levels.into_iter().zip(clients).filter(|(_, count)| *count > 0).unzip();
    !others.is_empty()
        && known_clients.len() < runs.len()
        && determines(&known_levels, &known_clients)
}
