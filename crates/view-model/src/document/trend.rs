//! The headline of a trend, and its document for sharing.

use fwit_quantities::units::format_three_significant_digits;

use super::{
    Block, ChartSync, Document, DocumentTable, MAIN_CHART_HEIGHT, TextStyle, charts_block,
};
use crate::library::trend::{MetricStep, RunTrend, TrendRun};
use crate::number_format::{format_count_with_noun, format_ms, format_percent};

/// Names the latest step.
pub fn trend_headline(trend: &RunTrend) -> String {
    let latest = trend.steps.chunk_by(|a, b| a.run_after == b.run_after).next_back();
    match latest.and_then(|steps| Some((steps, trend.runs.get(steps.first()?.run_after)?))) {
        Some((steps, run)) => format!(
            "{} since “{}” ({}): {}",
            if steps.iter().any(MetricStep::is_regression) { "Worse" } else { "Better" },
            run.card.name,
            run.start_time.text,
            Vec::from_iter(steps.iter().map(MetricStep::label)).join(", ")
        ),
        None => format!(
            "No step to a new level was found in {}",
            format_count_with_noun(trend.runs.len() as u64, "run")
        ),
    }
}

pub fn trend_document(trend: &RunTrend) -> Document {
    let rows = trend.runs.iter().rev().map(|TrendRun { card, start_time, .. }| {
        let [p50, p99] =
            [card.p50_us, card.p99_us].map(|us| us.map_or("–".into(), |us| format_ms(us as f64)));
        (
            card.name.clone(),
            vec![
                start_time.text.clone(),
                format_three_significant_digits(card.rate_per_s),
                p50,
                p99,
                format_percent(card.error_share),
            ],
        )
    });
    let table = DocumentTable::from_named_rows(
        "Runs",
        "run",
        &["started", "per second", "p50, ms", "p99, ms", "errors"].map(|name| (name, "")),
        rows.collect(),
    );
    let lead = vec![
        Block::Text(TextStyle::Verdict, trend_headline(trend)),
        charts_block(
            MAIN_CHART_HEIGHT,
            ChartSync::None,
            vec![trend.latency_chart(), trend.throughput_chart()],
        ),
        DocumentTable { max_brief_rows: Some(20), ..table }.into_block(),
    ];
    Document::new("Trend", trend.summary_sentences(), "", lead)
}
