//! The headline of a trend, and its document for sharing.

use fwit_analysis::judgement::series::main_step;
use fwit_quantities::units::format_three_significant_digits;

use super::{
    Block, ChartSync, Document, DocumentTable, MAIN_CHART_HEIGHT, TextStyle, charts_block,
};
use crate::comparison::headline::steps_headline;
use crate::library::trend::{RunTrend, TrendRun};
use crate::number_format::{format_count_with_noun, format_ms, format_percent};

pub fn trend_headline(trend: &RunTrend) -> String {
    let runs = format_count_with_noun(trend.runs.len() as u64, "run");
    steps_headline(&trend.steps, |run| trend.runs[run].label())
        .map_or(format!("No step to a new level was found in {runs}."), |headline| headline.text)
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
    let findings =
        main_step(&trend.steps).into_iter().flat_map(|step| step.conclusion().findings());
    let lead = vec![
        Block::Text(TextStyle::Verdict, trend_headline(trend)),
        Block::Tiles(findings.map(super::comparison::tiles::change_tile).collect()),
        charts_block(
            MAIN_CHART_HEIGHT,
            ChartSync::None,
            vec![trend.latency_chart(), trend.throughput_chart()],
        ),
        DocumentTable { max_brief_rows: Some(20), ..table }.into_block(),
    ];
    Document::new("Trend", trend.summary_sentences(), "", lead)
}
