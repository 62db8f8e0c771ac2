//! The tab Statistics of an experiment.

use fwit_analysis::experiment::view::{ExperimentView, MetricComparison, VariantComparison};
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::sides::Sides;

use super::cells::{comparison_label, format_metric_interval, verdict_cell};
use crate::document::SectionLayout::{Folded, Titled};
use crate::document::chart_blocks::{TAB_CHART_HEIGHT, chart_block};
use crate::document::section::new_section;
use crate::document::table::table_row;
use crate::document::{
    Block, DocumentTable, Section, TableCell, hint_block, number_column, text_column,
};
use crate::experiment::charts::variant_percentile_chart;
use crate::experiment::{
    format_e_value, format_metric_change, format_metric_value, format_p_value,
};
use crate::number_format::format_percent;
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
            with_method(format_e_value(m.e), statistical_methods::E_VALUES),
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
                vec![chart_block(TAB_CHART_HEIGHT, variant_percentile_chart(view, &curve.group))],
            ));
        }
    }
    Block::Alternatives("Operations", options)
}
