//! Decides which runs form one series.

use std::collections::BTreeMap;

use fwit_stats::steps::MIN_SERIES_LENGTH;

use crate::grouping::Grouping;
use crate::run::intervals::settings_hash;
use crate::run::view::RunView;

/// Runs are one series although their plan changes, if there are this many for each change. In a
/// sweep, it changes more often.
const MIN_RUNS_PER_PLAN_CHANGE: usize = 3;

/// What decides whether two runs belong to one series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunSetup<'a> {
    /// Empty for fwit.
    pub tool: &'a str,
    pub is_simulated: bool,
    pub settings_hash: u64,
}

/// The indexes of the runs of each series. `setups` are in the order of time. A series continues
/// across a change of its plan, unless plans change so often that each has its own series.
pub fn split_into_series(setups: &[RunSetup]) -> Vec<Vec<usize>> {
    let mut all = Vec::new();
    for of_tool in group_by_key(0..setups.len(), |run| (setups[run].tool, setups[run].is_simulated))
    {
        let changes = of_tool.windows(2).filter(|pair| setups[pair[0]] != setups[pair[1]]).count();
        if MIN_RUNS_PER_PLAN_CHANGE * changes <= of_tool.len() {
            all.push(of_tool);
        } else {
            all.extend(group_by_key(of_tool, |run| setups[run].settings_hash));
        }
    }
    all
}

fn group_by_key<K: Ord>(
    runs: impl IntoIterator<Item = usize>,
    key_of: impl Fn(usize) -> K,
) -> Vec<Vec<usize>> {
    let mut groups = BTreeMap::<K, Vec<usize>>::new();
    runs.into_iter().for_each(|run| groups.entry(key_of(run)).or_default().push(run));
    groups.into_values().collect()
}

/// The compared runs in the order of time, if they are not in groups and form one series.
pub fn find_series(grouping: &Grouping, runs: &[&RunView]) -> Option<Vec<usize>> {
    let [row] = &grouping.rows[..] else { return None };
    let is_ungrouped = row.runs.len() == 1 || row.runs.iter().all(|group| group.len() == 1);
    order_as_series(row.runs.concat(), runs).filter(|_| is_ungrouped && grouping.may_be_series)
}

/// Sorts these indexes of `runs` by time. `None` unless they form one series.
pub(crate) fn order_as_series(mut order: Vec<usize>, runs: &[&RunView]) -> Option<Vec<usize>> {
    if order.len() < MIN_SERIES_LENGTH {
        return None;
    }
    order.sort_by_key(|run| &runs[*run].file.started_at);
    let setups = Vec::from_iter(order.iter().map(|run| RunSetup {
        tool: runs[*run].file.source.as_ref().map_or("", |source| &source.tool),
        is_simulated: runs[*run].is_simulated(),
        settings_hash: settings_hash(&runs[*run].file.plan),
    }));
    (split_into_series(&setups).len() == 1).then_some(order)
}
