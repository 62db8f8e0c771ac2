//! Finds the caveats of compared runs. Each cause keeps the first sentence that it gets.

mod runs;
mod setup;
mod table;

use fwit_analysis::grouping::{Dimension, Grouping};
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::median_client_delay;
use fwit_analysis::judgement::{JudgedMetric, Reason, ResponseClass, Statistic};
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_quantities::units::capitalize;

use self::runs::{add_problems_of_runs, describe_unread_data};
use self::setup::add_differences_of_setup;
use self::table::{add_limits_of_table, add_runs_left_out};
use super::differences::join_values;
use super::input::HeadlineInput;
use crate::number_format::{format_count_with_noun, format_percent};
use crate::run::verdict::describe_added_delay;

/// Fewer failed requests than this share are only in the tables.
pub(super) const NOTABLE_ERROR_SHARE: f64 = 0.01;

pub fn list_caveats(input: HeadlineInput) -> Caveats {
    let mut caveats = Caveats::default();
    add_problems_of_runs(&mut caveats, input);
    add_differences_of_setup(&mut caveats, input);
    add_differences_of_work(&mut caveats, input);
    add_limits_of_table(&mut caveats, input.table);
    caveats.add(Cause::ClientDelay, describe_client_delay(input));
    caveats
}

/// The largest delay of a typical request, if it has affected a figure.
fn describe_client_delay(
    HeadlineInput { table, runs, measure, .. }: HeadlineInput,
) -> Option<String> {
    let mut changes = table.cells.iter().flatten().flat_map(|cell| &cell.judgement.metrics);
    if !changes.any(is_affected_by_delay) {
        return None;
    }
    let delays = runs.iter().map(|run| median_client_delay(run, measure));
    let (generator, delay_us) = delays.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
    let delay = capitalize(&describe_added_delay(generator, delay_us));
    let advice = match generator {
        LoadGenerator::Browser => " “fwit serve --native” measures more precisely.",
        _ => "",
    };
    Some(format!("{delay} to a typical request.{advice}"))
}

/// Whether the load generator's delay has masked or bounded a main figure.
fn is_affected_by_delay(judged: &JudgedMetric) -> bool {
    let is_masked = matches!(judged.verdict.masked_by(), Some(Reason::GeneratorDelay(_)));
    let is_bounded = judged.verdict.bound().is_some() && !judged.estimate.error.has_wait();
    judged.is_broad() && !judged.estimate.metric.is_tail() && (is_masked || is_bounded)
}

/// The names and values of what else differs between the compared groups.
pub(crate) fn side_effects(grouping: &Grouping) -> impl Iterator<Item = (&str, String)> {
    /// Longer values would not leave room for a sentence on the headline's second line.
    const MAX_VALUES_CHARS: usize = 70;
    let dimensions = grouping.dimensions.iter().flat_map(Dimension::members);
    dimensions.filter(|dimension| dimension.name != grouping.by).filter_map(|dimension| {
        let text = join_values(&differing_values(grouping, dimension)?);
        let text = if text.len() <= MAX_VALUES_CHARS { text } else { "differs".into() };
        Some((dimension.name.as_str(), text))
    })
}

/// The value of each group, in the first row in which they differ.
fn differing_values(grouping: &Grouping, dimension: &Dimension) -> Option<Vec<String>> {
    for row in &grouping.rows {
        let first_runs = row.runs.iter().filter_map(|group| group.first());
        let values = Vec::from_iter(first_runs.map(|run| dimension.values[*run].clone()));
        if values.iter().any(|value| *value != values[0]) {
            return Some(values);
        }
    }
    None
}

fn add_differences_of_work(caveats: &mut Caveats, input: HeadlineInput) {
    let cells = || input.table.cells.iter().flatten();
    if cells().any(|cell| cell.judgement.work.mix_differs) {
        caveats.add(Cause::Mix, "Only single operations are comparable.".to_string());
    }
    let miss = cells()
        .flat_map(|cell| &cell.judgement.responses)
        .find(|judged| judged.estimate.metric.statistic != Statistic::Share(ResponseClass::Errors));
    if let Some(miss) = miss {
        if leave_keys_to_each_other(input.whole_runs) {
            let line = "Each run finds the keys of the earlier ones, which changes “not \
                        found” and conflicts. Use --cleanup.";
            caveats.add(Cause::LeftoverKeys, line.to_string());
        } else {
            caveats.add(
                Cause::OtherResponses,
                format!("Such responses are usually cheaper: {}.", miss.describe("")),
            );
        }
    }
    let errors = cells().filter_map(|cell| cell.error_share).fold(0.0, f64::max);
    if errors > NOTABLE_ERROR_SHARE && caveats.line(Cause::FailuresInLatency).is_none() {
        caveats.add(
            Cause::Errors,
            format!("Up to {} of the requests failed.", format_percent(errors)),
        );
    }
}

/// Whether a run has written to the nodes of a later one, and has not deleted its keys.
fn leave_keys_to_each_other(runs: &[&RunView]) -> bool {
    let urls = |run: &RunView| {
        Vec::from_iter(run.file.plan.cluster.nodes.iter().map(|node| node.url.clone()))
    };
    runs.iter().any(|earlier| {
        let is_later = |run: &&RunView| {
            run.file.started_at > earlier.file.started_at && urls(run) == urls(earlier)
        };
        earlier.file.source.is_none()
            && !earlier.is_simulated()
            && !earlier.file.plan.cleanup
            && earlier.ops.iter().any(|(_, kind)| *kind == OperationKind::Write)
            && runs.iter().any(is_later)
    })
}

/// Only what the figures of single runs lack, because nothing is compared.
pub fn caveats_of_list(grouping: &Grouping, runs: &[&RunView]) -> Caveats {
    let mut caveats = Caveats::default();
    add_runs_left_out(&mut caveats, grouping);
    for (run, name) in grouping.rows.iter().flat_map(|row| &row.runs).flatten().zip(&grouping.names)
    {
        caveats.add(Cause::UnreadData, describe_unread_data(name, runs[*run]));
    }
    let count = runs.iter().filter(|run| run.latencies_include_failures()).count();
    let affected = format_count_with_noun(count as u64, "run");
    caveats.add(
        Cause::FailuresInLatency,
        (count > 0).then(|| format!("Latencies include failed requests in {affected}.")),
    );
    caveats
}
