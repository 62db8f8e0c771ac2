//! The charts in the tab Distribution of a comparison.

use fwit_analysis::run::view::{Measure, RunView};

use super::styled_runs::StyledRuns;
use super::{Compared, ComparisonInput};
use crate::charts::ChartWithNote;
use crate::charts::histograms::comparison_histogram;
use crate::charts::percentiles::comparison_percentile_chart;
use crate::document::chart_blocks::{TAB_CHART_HEIGHT, annotated_charts_block};
use crate::document::{Block, ChartSync};

/// More histograms hide each other.
const MAX_OVERLAID_HISTOGRAMS: usize = 3;

/// Histograms of repeats are added up. Their percentile curves can't be merged.
pub(super) fn distribution_charts(compared: &Compared, runs: &StyledRuns) -> Block {
    let ComparisonInput { comparison, intervals, .. } = compared.input;
    let StyledRuns { selected, whole, styles } = runs;
    let has_repeats = selected.len() > compared.figures.styles.len();
    let mut list = Vec::new();
    if has_repeats || selected.len() <= MAX_OVERLAID_HISTOGRAMS {
        let note = histogram_note(whole, comparison.measure, has_repeats);
        list.push(ChartWithNote::new(comparison_histogram(selected, styles), note));
    }
    if !has_repeats {
        let intervals = intervals.filter(|_| compared.grouping().is_by_single_run);
        let curves = comparison_percentile_chart(selected, styles, comparison.measure, intervals);
        list.push(ChartWithNote::without_note(curves));
    }
    annotated_charts_block(TAB_CHART_HEIGHT, ChartSync::None, list)
}

fn histogram_note(whole_runs: &[&RunView], measure: Measure, has_repeats: bool) -> String {
    let mut sentences = Vec::new();
    if has_repeats {
        sentences.push("All repeats together.".to_owned());
    }
    if measure != Measure::Cluster {
        sentences.push("This chart shows the cluster latency.".to_owned());
    }
    let lacking = whole_runs
        .iter()
        .filter(|run| run.histograms.is_empty() && run.total.successes() > 0)
        .count();
    if lacking > 0 {
        sentences.push(format!("There is no distribution for {lacking} of the runs."));
    }
    sentences.join(" ")
}
