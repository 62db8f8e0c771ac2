//! Recognizes the results of known tools in one output stream of a benchmark.

use std::io::Cursor;

use anyhow::{Result, anyhow};
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::merge::PartJoiner;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_import::ImportOverrides;
use fwit_import::benchmark::{
    ClassifiedOutput, MEDIAN_QUANTILE, MetricValue, ToolNumbers, classify_output,
};

use crate::files::{self, LoadedRun, OpenedItem};

/// A run file names its source only in text: the tool, and the form of its output.
const WRK_TOOL: &str = "wrk";
const CONSOLE_FORM: &str = "output";

/// `text` is `bytes` without terminal codes. If the stream is a result file, or the output of wrk,
/// the importer's numbers take precedence.
pub(super) fn classify_stream(bytes: &[u8], text: &str) -> Result<ClassifiedOutput> {
    let mut output = classify_output(text).map_err(|error| anyhow!(error))?;
    let Some(run) = import_last_run(bytes) else { return Ok(output) };
    let source = run.file.source.as_ref();
    let is_wrk = source.is_some_and(|source| source.tool == WRK_TOOL);
    let is_console_output = source.is_some_and(|source| source.form == CONSOLE_FORM);
    if is_console_output && !is_wrk {
        return Ok(output);
    }

    if let Some(source) = source {
        output.tools.retain(|known| known.tool != source.tool);
    }
    output.tools.insert(0, metrics_from_run(&run.view));
    if let Some(loss) = run.unread_data()
        && !output.losses.contains(loss)
    {
        output.losses.push(loss.clone());
    }
    if !is_wrk {
        output.other_lines.retain(|line| is_outside_of_result_file(line));
    }
    Ok(output)
}

/// A guess, because the importer does not tell which lines it has read: a `name: value` line
/// without the punctuation of JSON, XML or CSV.
fn is_outside_of_result_file(line: &str) -> bool {
    line.contains(": ") && !line.contains(['"', '<', ','])
}

fn import_last_run(bytes: &[u8]) -> Option<Box<LoadedRun>> {
    let overrides = ImportOverrides::default();
    let items =
        files::import_items("output", Cursor::new(bytes), &overrides, &mut PartJoiner::default());
    match items.ok()?.pop()? {
        OpenedItem::Run(run) => Some(run),
        OpenedItem::Experiment(_) | OpenedItem::Plan(_) => None,
    }
}

/// Throughput, the median or else the mean, and the highest of p99 and p95 that a tool reports.
fn metrics_from_run(run: &RunView) -> ToolNumbers {
    let value = |column: StatColumn| {
        column.comparison_value(&run.total, Measure::Cluster).filter(|v| *v > 0.0)
    };
    let latency = |column: StatColumn, quantile| {
        Some(MetricValue::latency(column.comparison_name(), value(column)?, quantile))
    };

    let rate = value(StatColumn::Rate)
        .map(|rate| MetricValue::rate(StatColumn::Rate.comparison_name(), rate));
    let typical = latency(StatColumn::Percentile(Percentile::P50), MEDIAN_QUANTILE)
        .or_else(|| latency(StatColumn::Mean, MEDIAN_QUANTILE));
    let tail = latency(StatColumn::Percentile(Percentile::P99), 0.99)
        .or_else(|| latency(StatColumn::Percentile(Percentile::P95), 0.95));
    ToolNumbers {
        values: [rate, typical, tail].into_iter().flatten().collect(),
        tool: run.file.source.as_ref().map_or_else(|| "fwit".into(), |s| s.tool.clone()),
        failed_share: (run.total.issued > 0).then(|| run.total.error_share()),
        ..ToolNumbers::default()
    }
}
