//! The caveat that the load generator's own delay has affected a comparison.

use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::median_client_delay;
use fwit_analysis::judgement::{JudgedMetric, Reason};
use fwit_quantities::units::capitalize;

use crate::comparison::input::HeadlineInput;
use crate::run::verdict::sentences::describe_added_delay;

/// The largest delay of a typical request, if it has affected a figure.
pub(super) fn describe_client_delay(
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
