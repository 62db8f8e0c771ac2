//! The tabs of an experiment besides its summary.

use fwit_analysis::experiment::view::{ExperimentView, MetricComparison, VariantComparison};
use fwit_analysis::run::select::RunSelection;
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::sides::Sides;

use super::{comparison_label, format_metric_interval, verdict_cell};
use crate::document::SectionLayout::{Folded, Main, Titled};
use crate::document::table::table_row;
use crate::document::{
    Block, DocumentTable, PageControl, Section, TAB_CHART_HEIGHT, TableCell, chart_block,
    hint_block, latency_groups, new_section, number_column, plan_json_block, text_column, traffic,
};
use crate::experiment::{
    self as experiment_text, format_metric_change, format_metric_value, format_p_value,
    variant_styles,
};
use crate::number_format::format_percent;
use crate::run::latency_breakdown::{self, LatencyBreakdownBar};
use crate::statistical_methods;

pub(super) fn statistics_sections(view: &ExperimentView) -> Vec<Section> {
    let per_comparison = |blocks: fn(&VariantComparison) -> Vec<Block>| {
        let named = view.comparisons.iter().map(|c| (comparison_label(c), blocks(c)));
        vec![Block::Alternatives("Variants", named.collect())]
    };
    vec![
        new_section(Titled, "tests", "Tests", per_comparison(primary_test_blocks))
            .with_method(statistical_methods::RANDOMIZATION)
            .in_text_if(true),
        new_section(Folded, "distribution", "Distribution", vec![percentile_charts_block(view)]),
        new_section(
            Folded,
            "control",
            "Each variant against itself",
            per_comparison(aa_control_blocks),
        )
        .with_method(statistical_methods::CONTROL),
        new_section(
            Folded,
            "further",
            "Further metrics",
            per_comparison(exploratory_metric_blocks),
        ),
        new_section(Folded, "drift", "Drift of the first variant", vec![drift_block(view)])
            .with_method(statistical_methods::DRIFT),
    ]
}

pub(super) fn node_sections(view: &ExperimentView) -> Vec<Section> {
    let variants = view.variants.iter().zip(variant_styles(view));
    let (runs, styles): (Vec<_>, Vec<_>) =
        variants.filter_map(|(variant, style)| Some((variant.run.as_ref()?, style))).unzip();
    let all = RunSelection::default();
    let groups = runs
        .iter()
        .zip(&styles)
        .flat_map(|(run, style)| latency_groups::group_blocks_with_heading(&style.name, run));
    vec![
        // A variant's run has the clients of all its periods, so a diagram would count them repeatedly.
        new_section(
            Main,
            "entities",
            "Clients",
            vec![traffic::clients_block(&runs, &styles, &all)],
        ),
        traffic::served_section(&runs, &styles, &all),
        new_section(Folded, "camps", "Latency groups", groups.collect())
            .with_method(statistical_methods::GROUPS),
    ]
}

pub(super) fn detail_sections(view: &ExperimentView) -> Vec<Section> {
    vec![
        new_section(Main, "labels", "Tags and note", vec![Block::Control(PageControl::Labels)]),
        new_section(Folded, "parts", "Where the time goes", vec![latency_breakdown_block(view)]),
        new_section(Folded, "excluded", "Excluded periods", excluded_period_blocks(view)),
        new_section(Folded, "plan", "Set-up", setup_blocks(view)),
    ]
}

/// `has_corrected_p_values`: whether p-values are corrected for the number of rows.
fn statistics_table(
    label: String,
    variant_names: Sides<&str>,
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
        number_column(variant_names.baseline),
        number_column(variant_names.candidate),
    ];
    heads.extend(
        ["change", "95 % CI", "p", "e-value", "margin (p of equivalence)"].map(number_column),
    );
    heads.push(text_column("verdict"));
    DocumentTable::new(label, heads, rows.collect()).into_block()
}

fn primary_test_blocks(c: &VariantComparison) -> Vec<Block> {
    let label = format!("Primary metrics, {}", comparison_label(c));
    vec![statistics_table(label, Sides::new(&c.a, &c.b), &c.primaries, true)]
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
            Sides::new("one half", "the other half"),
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
            Sides::new(&c.a, &c.b),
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
                    TAB_CHART_HEIGHT,
                    experiment_text::variant_percentile_chart(view, &curve.group),
                )],
            ));
        }
    }
    Block::Alternatives("Operations", options)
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
    vec![table.into_block()]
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
