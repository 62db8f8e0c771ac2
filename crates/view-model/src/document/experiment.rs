//! Builds the document of an experiment.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::experiment::view::{ExperimentView, MetricComparison, VariantComparison};
use fwit_analysis::run::view::RunEndReason;
use fwit_quantities::ratio::format_ratio_short;

use super::table::table_row;
use super::{
    Block, ChartSync, Document, DocumentTable, PageControl, TableCell, TextStyle, caveats_block,
    chart_block, charts_block, headline_blocks, hint_block, latency_groups, lead, new_section,
    number_column, plan_json_block, text_block, text_column,
};
use crate::document::Selector;
use crate::experiment::{
    self as experiment_text, format_metric_change, format_metric_value, format_p_value,
    format_ratio_interval,
};
use crate::number_format::{format_count_with_noun, format_percent};
use crate::page::view_state::ResultTab;
use crate::run::latency_breakdown::{self, LatencyBreakdownBar};
use crate::run::messages;
use crate::{charts, statistical_methods};

pub fn experiment_document(view: &ExperimentView) -> Document {
    let mut facts = vec![
        format!("{} of {} pairs valid", view.pairs_used, view.pairs),
        if view.is_benchmark {
            "load by a command".into()
        } else {
            format!("periods of {} s", view.period_s)
        },
    ];
    facts.extend(view.is_simulated().then(|| "simulated".into()));
    facts.extend(
        view.ended
            .filter(|e| *e != RunEndReason::Completed)
            .map(|e| messages::end_reason_label(e).into()),
    );
    let per_comparison = |blocks: fn(&VariantComparison) -> Vec<Block>| {
        let named = view.comparisons.iter().map(|c| (comparison_label(c), blocks(c)));
        vec![Block::Alternatives(Selector::Menu("Variants"), named.collect())]
    };
    let sections = vec![
        new_section(
            ResultTab::Charts,
            "distribution",
            "Distribution",
            vec![percentile_charts_block(view)],
        ),
        new_section(
            ResultTab::Charts,
            "parts",
            "Where the time goes",
            vec![latency_breakdown_block(view)],
        ),
        new_section(ResultTab::Clients, "camps", "Latency groups", latency_group_blocks(view))
            .with_method(statistical_methods::GROUPS),
        new_section(ResultTab::Statistics, "tests", "Tests", per_comparison(primary_test_blocks))
            .with_method(statistical_methods::RANDOMIZATION),
        new_section(
            ResultTab::Statistics,
            "control",
            "Each variant against itself",
            per_comparison(aa_control_blocks),
        )
        .with_method(statistical_methods::CONTROL),
        new_section(
            ResultTab::Statistics,
            "further",
            "Further metrics",
            per_comparison(exploratory_metric_blocks),
        ),
        new_section(
            ResultTab::Statistics,
            "drift",
            "Drift of the first variant",
            vec![drift_block(view)],
        )
        .with_method(statistical_methods::DRIFT),
        new_section(
            ResultTab::Details,
            "excluded",
            "Excluded periods",
            excluded_period_blocks(view),
        ),
        new_section(ResultTab::Details, "plan", "Set-up", setup_blocks(view)),
    ];
    Document::new(&view.name, facts, &view.started_at, lead_blocks(view)).with_sections(sections)
}

fn comparison_label(c: &VariantComparison) -> String {
    format!("{} against {}", c.b, c.a)
}

fn lead_blocks(view: &ExperimentView) -> Vec<Block> {
    let mut blocks = Vec::new();
    if view.periods.is_empty() && view.ended.is_none() {
        blocks.push(text_block("It did not run yet: `fwit experiment FILE` runs it."));
    }
    blocks.extend(headline_blocks(experiment_text::experiment_headline(view)));
    blocks.extend(caveats_block(&view.caveats));
    for c in &view.comparisons {
        blocks.extend(
            (view.comparisons.len() > 1)
                .then(|| Block::Text(TextStyle::Heading, comparison_label(c))),
        );
        blocks.extend(primary_effect_blocks(c));
    }
    // If only comparison checks are notable, the tables above already cover them.
    let is_notable = |check: &Check| match check.kind {
        CheckKind::Comparison => view.is_benchmark && check.is_failed_or_unchecked(),
        CheckKind::BenchmarkNumbers => check.is_failed_or_unchecked(),
        kind => !kind.applies_to_every_run() || check.status != CheckStatus::Passed,
    };
    if view.checks.iter().any(is_notable) {
        blocks.extend(lead::checks_summary_note(&view.checks));
    }
    blocks.extend((!view.is_benchmark).then_some(Block::Control(PageControl::MorePairs)));
    blocks.push(period_charts_block(view));
    blocks
}

/// The table that supports the verdict, and hints on how many more pairs the inconclusive metrics
/// need.
fn primary_effect_blocks(c: &VariantComparison) -> Vec<Block> {
    let rows = c.primaries.iter().map(|m| {
        let cell = |v: f64, color| TableCell {
            bar: Some((v / m.a.max(m.b).max(f64::MIN_POSITIVE), color)),
            ..format_metric_value(m.unit, v).into()
        };
        table_row![
            &m.name,
            cell(m.a, 0),
            cell(m.b, 1),
            format_metric_change(m),
            format_metric_interval(m),
            verdict_cell(m)
        ]
    });
    let heads = vec![
        text_column("metric"),
        number_column(&c.a),
        number_column(&c.b),
        number_column("change"),
        number_column("95 % CI").with_hide_priority(1),
        text_column("verdict"),
    ];
    let table = DocumentTable::new(comparison_label(c), heads, rows.collect()).into_block();
    [table]
        .into_iter()
        .chain(
            c.primaries
                .iter()
                .filter(|m| !m.verdict.is_difference())
                .filter_map(experiment_text::more_pairs_hint)
                .map(hint_block),
        )
        .collect()
}

fn format_metric_interval(m: &MetricComparison) -> String {
    m.difference.map_or_else(|| format_ratio_interval(m.ci95), |d| d.format_interval(m.unit))
}

fn verdict_cell(m: &MetricComparison) -> TableCell {
    TableCell {
        tooltip: Some(m.text.clone()),
        ..TableCell::with_tone(experiment_text::verdict_label(m), experiment_text::verdict_tone(m))
    }
}

/// Charts of each metric across all periods. The metric with the largest significant difference
/// comes first.
pub fn period_charts_block(view: &ExperimentView) -> Block {
    let significant =
        view.comparisons.iter().flat_map(|c| &c.primaries).filter(|m| m.verdict.is_difference());
    let largest = significant.max_by(|a, b| a.ratio.ln().abs().total_cmp(&b.ratio.ln().abs()));
    let option = |(i, (name, _)): (usize, &(String, _))| {
        let charts =
            view.comparisons.iter().map(|c| experiment_text::paired_periods_chart(view, c, i));
        (name.clone(), vec![charts_block(280.0, ChartSync::None, charts.collect())])
    };
    let options = view.metrics.iter().enumerate().map(option);
    let (first, others): (Vec<_>, Vec<_>) =
        options.partition(|(name, _)| largest.is_some_and(|m| m.name == *name));
    Block::Alternatives(Selector::Menu("Metric"), [first, others].concat())
}

/// `has_corrected_p_values`: whether p-values are corrected for the number of rows.
fn statistics_table(
    label: String,
    variant_names: [&str; 2],
    metrics: &[MetricComparison],
    has_corrected_p_values: bool,
) -> Block {
    let with_method = |text: String, method: statistical_methods::StatisticalMethod| TableCell {
        tooltip: Some(method.tooltip_text()),
        ..text.into()
    };
    let rows = metrics.iter().map(|m| {
        let p = match has_corrected_p_values {
            _ if !m.p_valid => "no longer valid".into(),
            true => with_method(format_p_value(m.p_corrected), statistical_methods::WESTFALL_YOUNG),
            false => with_method(format_p_value(m.p), statistical_methods::RANDOMIZATION),
        };
        let equivalence = m.p_equivalence.filter(|_| m.p_valid).map_or("–".into(), format_p_value);
        table_row![
            &m.name,
            format_metric_value(m.unit, m.a),
            format_metric_value(m.unit, m.b),
            format_metric_change(m),
            format_metric_interval(m),
            p,
            with_method(experiment_text::format_e_value(m.e), statistical_methods::E_VALUES),
            with_method(
                format!("±{} ({equivalence})", format_percent(m.margin)),
                statistical_methods::TOST
            ),
            verdict_cell(m),
        ]
    });
    let mut heads = vec![
        text_column("metric"),
        number_column(variant_names[0]),
        number_column(variant_names[1]),
    ];
    heads.extend(
        ["change", "95 % CI", "p", "e-value", "margin (p of equivalence)"].map(number_column),
    );
    heads.push(text_column("verdict"));
    DocumentTable::new(label, heads, rows.collect()).into_block()
}

fn primary_test_blocks(c: &VariantComparison) -> Vec<Block> {
    vec![
        statistics_table(
            format!("Primary metrics, {}", comparison_label(c)),
            [&c.a, &c.b],
            &c.primaries,
            true,
        ),
        charts_block(
            420.0,
            ChartSync::None,
            vec![
                experiment_text::confidence_interval_chart(c),
                experiment_text::shift_function_chart(c),
            ],
        ),
        hint_block(if c.shift.is_empty() {
            String::new()
        } else {
            format!("In the shift function, {}", experiment_text::describe_confidence_bands(c))
        }),
    ]
}

fn aa_control_blocks(c: &VariantComparison) -> Vec<Block> {
    if c.control.is_empty() {
        return Vec::new();
    }
    vec![
        hint_block(
            "Neighbouring periods of one variant, analyzed in the same way. A difference here \
              shows how much the cluster varies by itself.",
        ),
        statistics_table(
            format!("A-A control, {}", comparison_label(c)),
            ["one half", "the other half"],
            &c.control,
            true,
        ),
    ]
}

fn exploratory_metric_blocks(c: &VariantComparison) -> Vec<Block> {
    if c.exploratory.is_empty() {
        return Vec::new();
    }
    vec![
        hint_block(
            "These tests are not corrected for multiple comparisons: one in twenty reports a \
             difference by chance.",
        ),
        statistics_table(
            format!("Further metrics, {}", comparison_label(c)),
            [&c.a, &c.b],
            &c.exploratory,
            false,
        ),
    ]
}

fn drift_block(view: &ExperimentView) -> Block {
    let facts = view.drift.iter().map(|drift| {
        let size = drift
            .drifts
            .then(|| format!("{} per minute", format_ratio_short(1.0 + drift.per_minute)));
        (drift.name.clone(), size.unwrap_or_else(|| "none".into()))
    });
    Block::Facts(facts.collect())
}

fn percentile_charts_block(view: &ExperimentView) -> Block {
    let mut options: Vec<(String, Vec<Block>)> = Vec::new();
    for curve in &view.curves {
        if options.iter().all(|(name, _)| *name != curve.group) {
            options.push((
                curve.group.clone(),
                vec![chart_block(
                    340.0,
                    experiment_text::variant_percentile_chart(view, &curve.group),
                )],
            ));
        }
    }
    Block::Alternatives(Selector::Menu("Operations"), options)
}

/// One bar for each variant, and one for each of its operations.
fn latency_breakdown_block(view: &ExperimentView) -> Block {
    let runs = || view.variants.iter().filter_map(|v| Some((v.name.clone(), v.run.as_ref()?)));
    let mut bars = latency_breakdown::run_breakdown_bars(runs());
    for (name, run) in runs() {
        let rows = run.by_op.iter().filter_map(|row| Some((row.op.as_ref()?, row.parts?)));
        bars.extend(rows.map(|(op, p)| {
            LatencyBreakdownBar::new(format!("{name}, {op}"), &p, run.is_browser_run())
        }));
    }
    Block::LatencyBreakdown(bars)
}

fn latency_group_blocks(view: &ExperimentView) -> Vec<Block> {
    let mut blocks = Vec::new();
    for (name, run) in view.variants.iter().filter_map(|v| Some((&v.name, v.run.as_ref()?))) {
        blocks.extend(latency_groups::group_blocks_with_heading(name, run));
        blocks.push(chart_block(420.0, charts::client_strip_chart(run)));
    }
    blocks
}

/// Periods of incomplete pairs, and those that an earlier version of fwit has excluded.
fn excluded_period_blocks(view: &ExperimentView) -> Vec<Block> {
    let rows = view.periods.iter().filter_map(|p| {
        let variant = &view.variants.get(p.variant as usize)?.name;
        let at = crate::run::event_descriptions::format_elapsed(p.started_s);
        Some(table_row![
            (p.pair + 1).to_string(),
            p.attempt.to_string(),
            variant,
            at,
            p.excluded.as_ref()?
        ])
    });
    let heads = ["pair", "try", "variant", "at", "why"].map(text_column);
    let table = DocumentTable::new("Excluded periods, one by one", heads.into(), rows.collect());
    vec![Block::Collapsible(
        format_count_with_noun(table.rows.len() as u64, "period"),
        vec![table.into_block()],
    )]
}

fn setup_blocks(view: &ExperimentView) -> Vec<Block> {
    if view.is_benchmark {
        return vec![Block::Facts(view.environment.clone())];
    }
    let variants = view.variants.iter().map(|variant| {
        let changes = variant.changes.iter().map(|(path, value)| format!("{path} = {value}"));
        let changes = changes.collect::<Vec<_>>().join(", ");
        (
            variant.name.clone(),
            if changes.is_empty() { "the plan as it is".into() } else { changes },
        )
    });
    let settle = ("not measured".into(), format!("the first {} s of each period", view.settle_s));
    let facts = variants.chain([("id".into(), view.id.clone()), settle]);
    let facts = facts.chain(view.calibration.iter().chain(&view.environment).cloned());
    vec![Block::Facts(facts.collect()), plan_json_block(&view.plan)]
}
