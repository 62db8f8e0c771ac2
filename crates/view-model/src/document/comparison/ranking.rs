//! Ranks the groups of a comparison.

use fwit_analysis::judgement::series::find_series;
use fwit_analysis::judgement::{Conclusion, Metric};

use super::{Compared, Shape};
use crate::run::import_source::has_start_time;

/// `None` unless each group is one run of a series, with a start time of its own.
fn groups_of_dated_series(compared: &Compared) -> Option<Vec<usize>> {
    let grouping = compared.grouping();
    let runs = compared.input.whole_runs;
    let order = find_series(grouping, runs)?;
    let start_of = |run: usize| &runs[run].file.started_at;
    let is_dated = order
        .windows(2)
        .all(|pair| has_start_time(start_of(pair[0])) && start_of(pair[0]) != start_of(pair[1]));
    let group_of = |run: &usize| grouping.rows[0].runs.iter().position(|group| group[..] == [*run]);
    order.iter().map(group_of).collect::<Option<_>>().filter(|_| is_dated)
}

/// The groups of a row, the best first, by the metric that the headline names. Those with
/// materially more failures come last. A series keeps the order of time.
pub(super) fn ranked_groups(compared: &Compared, row: usize) -> Vec<usize> {
    let figures = &compared.figures;
    let mut groups = Vec::from_iter(0..figures.styles.len());
    if compared.shape != Shape::Ranking {
        return groups;
    }
    if let Some(in_time_order) = groups_of_dated_series(compared) {
        return in_time_order;
    }
    let is_of_focus = |metric: &&Metric| {
        let judged = figures.judged(row, compared.answer.group, metric);
        !metric.counts_failures()
            && judged.is_some_and(|judged| compared.answer.findings.contains(judged))
    };
    let metric = compared.named_metrics().find(is_of_focus).unwrap_or(&compared.board_metrics[0]);
    let cost = |group: usize| {
        let value = figures.value(row, group, metric).typical;
        value.map_or(f64::INFINITY, |value| if metric.is_higher_better() { -value } else { value })
    };
    // The group that the headline calls best may not lead in this one metric.
    let conclusion = Conclusion::new(&figures.table.judgements_of(compared.answer.group));
    let is_best = matches!(conclusion, Conclusion::Changed { .. }) && !conclusion.has_cost();
    let class =
        |group: usize| (!figures.is_ranked(row, group), !is_best || group != compared.answer.group);
    groups.sort_by(|a, b| class(*a).cmp(&class(*b)).then(cost(*a).total_cmp(&cost(*b))));
    groups
}
