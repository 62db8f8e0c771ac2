//! Decides how the load in another tool's files tells runs apart. Some tools report the load that
//! they have reached, which varies a little between repeats.
//!
//! Invariant: runs are never repeats unless all their known loads are equal, or measured and close.

use super::{CLIENTS, Dimension, RATE, describe_load, joint_levels};
use crate::grouping::levels::level_count;
use crate::run::view::RunView;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReportedLoad {
    Clients,
    Rate,
}

impl ReportedLoad {
    pub fn name(self) -> &'static str {
        match self {
            Self::Clients => CLIENTS,
            Self::Rate => RATE,
        }
    }

    fn value_in(self, RunView { file, .. }: &RunView) -> Option<f64> {
        match self {
            Self::Clients => Some(f64::from(file.concurrency.clients)).filter(|count| *count > 0.0),
            Self::Rate => file.concurrency.offered_per_s,
        }
    }

    /// The largest ratio between the loads of repeats. It is 1 if the files have the setting itself.
    fn tolerance(self, runs: &[&RunView]) -> f64 {
        let (measuring_tools, ratio): (&[&str], _) = match self {
            Self::Clients => (&["Gatling", "Hyperfoil", "JMeter", "k6", "Locust"], 1.19),
            Self::Rate => (&["vegeta"], 1.02),
        };
        let is_measured = |run: &&RunView| {
            run.file
                .source
                .as_ref()
                .is_some_and(|source| measuring_tools.contains(&source.tool.as_str()))
        };
        if runs.iter().all(is_measured) { ratio } else { 1.0 }
    }

    /// The lowest and the highest known load of each level.
    fn ranges(self, runs: &[&RunView], levels: &[usize]) -> Vec<[f64; 2]> {
        let mut ranges = vec![[f64::INFINITY, 0.0]; level_count(levels)];
        for (run, level) in runs.iter().zip(levels) {
            let Some(value) = self.value_in(run) else { continue };
            let [low, high] = ranges[*level];
            ranges[*level] = [low.min(value), high.max(value)];
        }
        ranges
    }

    /// `stated` has each file's own value. `None` if the load adds nothing to the `others`.
    pub fn to_dimension(
        self,
        stated: Dimension,
        runs: &[&RunView],
        others: &[Dimension],
    ) -> Option<Dimension> {
        let tolerance = self.tolerance(runs);
        let is_close_within = |levels: &[usize]| {
            self.ranges(runs, levels).iter().all(|[low, high]| *high <= tolerance * low)
        };
        let repeats = joint_levels(others, runs.len());
        if !is_close_within(&repeats) {
            return Some(stated);
        }
        if runs.iter().any(|run| self.value_in(run).is_none()) {
            // A run without a rate had a closed load. Clients that are missing are only unknown.
            return (self == Self::Rate).then_some(stated);
        }
        let is_round = |run: &&RunView| looks_chosen(run.file.concurrency.clients);
        let is_setting = self == Self::Clients && runs.iter().all(is_round);
        if tolerance == 1.0 || is_setting && stated.is_determined_by(&repeats) {
            return Some(stated);
        }
        if is_close_within(&vec![0; runs.len()]) {
            return None;
        }
        match others.iter().find(|other| is_close_within(&other.levels)) {
            Some(other) => Some(self.with_ranges(&stated, runs, &other.levels)),
            // At a fixed arrival rate, the peak of users is a result of all dimensions together.
            None => (self == Self::Rate).then_some(stated),
        }
    }

    /// Gives the runs of each level one value, such as `100–103`.
    fn with_ranges(self, stated: &Dimension, runs: &[&RunView], levels: &[usize]) -> Dimension {
        let ranges = self.ranges(runs, levels);
        let values = levels.iter().map(|level| match ranges[*level] {
            [low, high] if low < high => format!("{low}–{high}"),
            [only, _] => only.to_string(),
        });
        let mut dimension = Dimension::new(stated.kind, &stated.name, values.collect());
        for (run, phrase) in dimension.phrases.iter_mut().enumerate() {
            *phrase = stated.phrases[run].replacen(&stated.values[run], &dimension.values[run], 1);
        }
        dimension
    }
}

/// Sweeps use small numbers, decimal steps such as 25, or binary ones such as 12 and 64.
fn looks_chosen(count: u32) -> bool {
    const MAX_SMALL_COUNT: u32 = 10;
    count <= MAX_SMALL_COUNT || count.is_multiple_of(5) || count.is_multiple_of(4)
}

/// A sentence if the `compared` runs have clearly different clients, which no dimension shows.
pub(in crate::grouping) fn describe_ignored_loads(
    dimensions: &[Dimension],
    compared: &[&RunView],
) -> Option<String> {
    let load = ReportedLoad::Clients;
    let known = compared.iter().filter(|run| run.is_imported() && load.value_in(run).is_some());
    let fewest = known.clone().min_by_key(|run| run.file.concurrency.clients)?;
    let most = known.max_by_key(|run| run.file.concurrency.clients)?;
    let is_shown = dimensions.iter().any(|dimension| dimension.is_called(CLIENTS));
    let differs = load.value_in(most)? > load.tolerance(compared) * load.value_in(fewest)?;
    (differs && !is_shown).then(|| format!("Compared runs had different loads, such as {} and {}. At a fixed arrival rate, that is a result of the latency.", describe_load(fewest), describe_load(most)))
}
