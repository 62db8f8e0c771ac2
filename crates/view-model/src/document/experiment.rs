//! Builds the document of an experiment.

mod board;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::experiment::judged::{JudgedVariant, ReportedMetric};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::view::ReportedVerdict;
use fwit_analysis::judgement::{Metric, Scope, Statistic, Subject};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Percentile, RunEndReason};
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::sides::Sides;

pub use self::board::{pair_charts_block, tested_percentiles};
use super::SectionLayout::{self, Folded, Main, Titled};
use super::StatusNote;
use super::block::new_section;
use super::chart_blocks::{TAB_CHART_HEIGHT, chart_block};
use super::client_dots::clients_block;
use super::cluster::cluster_section;
use super::comparison::subject::name_of_passes;
use super::plan_block::plan_json_block;
use super::run::checks_summary_note;
use super::table::{interval_column, table_row};
use super::{
    Block, BuiltTabs, ColumnHeader, Document, DocumentTable, IntervalPlot, Legend, PageControl,
    Section, TableCell, TextStyle, hint_block, latency_groups, number_column, text_block,
    text_column,
};
use crate::answer::Answer;
use crate::comparison::change::{ChangeDescription, label_of_metric};
use crate::comparison::figures::Figures;
use crate::experiment::{
    answer_of, change_cells, format_e_value, format_p_value, more_pairs_hint,
    variant_percentile_chart, variant_runs, variant_styles, verdict_label, with_comparison,
};
use crate::number_format::{format_elapsed, format_percent};
use crate::page::view_state::ResultTab;
use crate::run::latency_breakdown::{self, LatencyBreakdownBar};
use crate::run::messages;
use crate::run::read_routing::has_only_fresh_routed_reads;
use crate::statistical_methods;
use crate::tone::ColorTone;

/// An experiment has one load.
const ONLY_ROW: usize = 0;

/// A variant against the first.
#[derive(Clone, Copy)]
struct ComparedVariant<'a> {
    figures: &'a Figures<'a>,
    index: usize,
    judged: &'a JudgedVariant,
}

impl<'a> ComparedVariant<'a> {
    fn list(view: &'a ExperimentView, figures: &'a Figures<'a>) -> Vec<ComparedVariant<'a>> {
        let variants = (1..).zip(&view.judged.variants);
        variants.map(|(index, judged)| ComparedVariant { figures, index, judged }).collect()
    }

    fn names(self) -> Sides<&'a str> {
        Sides::new(0, self.index).map(|side| self.figures.styles[side].name.as_str())
    }

    fn label(self) -> String {
        format!("{} against {}", self.names().candidate, self.names().baseline)
    }

    fn value_cells(self, reported: &ReportedMetric) -> Sides<TableCell> {
        Sides::new(0, self.index)
            .map(|side| self.figures.value_cell_with_unit(ONLY_ROW, side, reported.metric()))
    }
}

pub fn experiment_document(
    view: &ExperimentView,
    percentile: Percentile,
    built: BuiltTabs,
) -> Document {
    with_comparison(view, |table| {
        let styles = variant_styles(view);
        let figures = Figures { table, details: Vec::new(), only_kind: None, styles };
        build_document(view, &figures, percentile, built)
    })
}

fn build_document(
    view: &ExperimentView,
    figures: &Figures,
    percentile: Percentile,
    built: BuiltTabs,
) -> Document {
    let compared = ComparedVariant::list(view, figures);
    let runs = || view.variants.iter().filter_map(|variant| variant.run.as_ref());
    let tabs = [
        Some(ResultTab::Summary),
        (!compared.is_empty()).then_some(ResultTab::Statistics),
        runs().any(|run| !run.clients.is_empty()).then_some(ResultTab::Nodes),
        Some(ResultTab::Details),
    ];
    let Answer { headline, caveats, focus, .. } = answer_of(view, figures.table);
    let shown = board::shown_variant(view, &focus);
    let document = Document {
        keys: variant_styles(view),
        caveats,
        board: board::experiment_board(view, figures, &focus, percentile),
        headline,
        is_limited_by_browser: view.is_limited_by_browser(),
        legend: Legend::Margins,
        ..Document::new(&view.name, facts_of(view), &view.started_at)
    };
    document.with_tabs(tabs.into_iter().flatten().collect(), built, &|tab| match tab {
        ResultTab::Statistics => statistics_sections(view, &compared),
        ResultTab::Nodes => node_sections(view),
        ResultTab::Details => detail_sections(view),
        _ => vec![new_section(
            SectionLayout::Main,
            "summary",
            "Summary",
            summary_blocks(view, &compared, shown),
        )],
    })
}

fn facts_of(view: &ExperimentView) -> Vec<String> {
    let mut facts = vec![
        if view.pairs_used == view.pairs {
            format!("{} pairs", view.pairs)
        } else {
            format!("{} of {} pairs valid", view.pairs_used, view.pairs)
        },
        if view.is_benchmark {
            "load by a command".into()
        } else {
            format!("periods of {} s", view.period_s)
        },
    ];
    facts.extend(view.is_simulated().then(|| "simulated".into()));
    let early_end = view.ended.filter(|ended| *ended != RunEndReason::Completed);
    facts.extend(early_end.map(|ended| messages::end_reason_label(ended).into()));
    let kept =
        Vec::from_iter(view.checks.iter().filter(|check| check.kind == CheckKind::WritesKept));
    if !kept.is_empty() && kept.iter().all(|check| check.status == CheckStatus::Passed) {
        facts.push("no lost writes".into());
    }
    // A variant's run lacks the periods of incomplete pairs, which may have had stale reads.
    let runs = Vec::from_iter(view.variants.iter().flat_map(|variant| &variant.run));
    if view.pairs_used == view.pairs && has_only_fresh_routed_reads(&runs) {
        facts.push("no stale reads".into());
    }
    facts
}

/// The tab Statistics of an experiment.
fn statistics_sections(view: &ExperimentView, compared: &[ComparedVariant]) -> Vec<Section> {
    let per_comparison = |blocks: fn(ComparedVariant) -> Vec<Block>| {
        let named = compared.iter().map(|variant| (variant.label(), blocks(*variant)));
        vec![Block::Alternatives("Variants", named.collect())]
    };
    vec![
        new_section(Titled, "tests", "Tests", per_comparison(primary_test_blocks))
            .with_method(statistical_methods::RANDOMIZATION),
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
/// The table has the levels of `variant` and of the baseline, if it is set.
fn statistics_table(
    label: String,
    variant: Option<ComparedVariant>,
    metrics: &[ReportedMetric],
    has_corrected_p_values: bool,
) -> Block {
    let with_method = |text: String, method: statistical_methods::StatisticalMethod| TableCell {
        tooltip: Some(method.tooltip_text()),
        ..text.into()
    };
    let rows = metrics.iter().map(|reported| {
        let m = &reported.tests;
        let [change, interval] = change_cells(reported);
        let p = match has_corrected_p_values {
            _ if !m.are_p_values_valid => "no longer valid".into(),
            true => with_method(format_p_value(m.p_corrected), statistical_methods::WESTFALL_YOUNG),
            false => with_method(format_p_value(m.p), statistical_methods::RANDOMIZATION),
        };
        let equivalence =
            m.p_equivalence.filter(|_| m.are_p_values_valid).map_or("–".into(), format_p_value);
        let mut cells = table_row![
            label_of_metric(reported.metric()),
            change.text,
            interval.text,
            p,
            with_method(format_e_value(m.e), statistical_methods::E_VALUES),
            with_method(
                format!("±{} ({equivalence})", format_percent(reported.metric().margin)),
                statistical_methods::TOST
            ),
            verdict_cell(reported),
        ];
        cells.splice(1..1, variant.into_iter().flat_map(|it| it.value_cells(reported)));
        cells
    });
    let mut heads = vec![text_column("metric")];
    heads.extend(variant.into_iter().flat_map(|it| it.names()).map(number_column));
    let tests =
        [("change", 0), ("95 % CI", 1), ("p", 2), ("e-value", 3), ("margin (p of equivalence)", 4)];
    heads.extend(tests.map(|(name, priority)| number_column(name).with_hide_priority(priority)));
    heads.push(text_column("verdict"));
    DocumentTable::new(label, heads, rows.collect()).into_block()
}

fn primary_test_blocks(variant: ComparedVariant) -> Vec<Block> {
    let JudgedVariant { primaries, by_clients, .. } = variant.judged;
    let tables = [("Primary metrics", primaries), ("Groups of clients", by_clients)];
    let blocks =
        tables.into_iter().filter(|(_, metrics)| !metrics.is_empty()).map(|(name, metrics)| {
            let label = format!("{name}, {}", variant.label());
            statistics_table(label, Some(variant), metrics, true)
        });
    blocks.collect()
}

fn aa_control_blocks(variant: ComparedVariant) -> Vec<Block> {
    if variant.judged.control.is_empty() {
        return Vec::new();
    }
    // Each half has periods of both variants, so nobody has measured its level.
    vec![
        hint_block(
            "Neighbouring periods of one variant, analyzed in the same way. A difference here \
              shows how much the cluster varies by itself.",
        ),
        statistics_table(
            format!("A-A control, {}", variant.label()),
            None,
            &variant.judged.control,
            true,
        ),
    ]
}

fn exploratory_metric_blocks(variant: ComparedVariant) -> Vec<Block> {
    if variant.judged.exploratory.is_empty() {
        return Vec::new();
    }
    vec![
        hint_block(
            "These tests are not corrected for multiple comparisons: one in twenty reports a \
             difference by chance.",
        ),
        statistics_table(
            format!("Further metrics, {}", variant.label()),
            Some(variant),
            &variant.judged.exploratory,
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

/// The tab “Nodes and clients” of an experiment.
fn node_sections(view: &ExperimentView) -> Vec<Section> {
    let variants = view.variants.iter().zip(variant_styles(view));
    let (runs, styles): (Vec<_>, Vec<_>) =
        variants.filter_map(|(variant, style)| Some((variant.run.as_ref()?, style))).unzip();
    let all = RunSelection::default();
    let groups = runs
        .iter()
        .zip(&styles)
        // Each period has its own clients, so slower periods would look like a group of them.
        .filter(|(run, _)| {
            !run.latency_groups.has_multiple_groups() || run.client_groups.has_groups()
        })
        .flat_map(|(run, style)| latency_groups::group_blocks_with_heading(&style.name, run));
    let mut pictures = crate::charts::cluster::cluster_charts(&runs, &styles);
    // A variant's run has the clients of all its periods, so a picture would count them repeatedly.
    pictures.iter_mut().for_each(fwit_chart::cluster::ClusterChart::hide_clients);
    let by_node = super::stats_table::nodes_of_runs_table(
        &runs,
        &styles,
        fwit_analysis::run::view::Measure::Cluster,
    );
    vec![
        new_section(Titled, "nodes-asked", "Latency by node", vec![by_node]),
        cluster_section(Main, pictures),
        new_section(Main, "entities", "Clients", vec![clients_block(&runs, &styles, &all)]),
        new_section(Folded, "camps", "Latency groups", groups.collect())
            .with_method(statistical_methods::GROUPS),
    ]
}

/// The tab Details of an experiment.
fn detail_sections(view: &ExperimentView) -> Vec<Section> {
    vec![
        new_section(Main, "labels", "Tags and note", vec![Block::Control(PageControl::Labels)]),
        new_section(Folded, "parts", "Where the time goes", vec![latency_breakdown_block(view)]),
        new_section(Folded, "excluded", "Excluded periods", excluded_period_blocks(view)),
        new_section(Folded, "plan", "Set-up", setup_blocks(view)),
    ]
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
        let at = format_elapsed(p.started_s);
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
    let settle_s = (view.settle_s * 1e3).round() / 1e3;
    let settle = ("not measured".into(), format!("the first {settle_s} s of each period"));
    let facts = variants.chain([("id".into(), view.id.clone()), settle]);
    let value_seed = view.variants.iter().find_map(|variant| variant.run.as_ref()?.file.value_seed);
    let facts = facts.chain(value_seed.map(|seed| ("value seed".into(), seed.to_string())));
    let facts = facts.chain(view.calibration.iter().chain(&view.environment).cloned());
    vec![Block::Facts(facts.collect()), plan_json_block(&view.plan)]
}

/// The tab Summary of an experiment. The `shown` variant comes first.
fn summary_blocks(
    view: &ExperimentView,
    compared: &[ComparedVariant],
    shown: Option<usize>,
) -> Vec<Block> {
    let mut blocks = Vec::new();
    if view.periods.is_empty() && view.ended.is_none() {
        blocks.push(text_block("It did not run yet: `fwit experiment FILE` runs it."));
    }
    let mut variants = compared.to_vec();
    variants.sort_by_key(|variant| Some(variant.index) != shown);
    let subject = Subject::of(&variant_runs(view));
    for variant in variants {
        blocks
            .extend((compared.len() > 1).then(|| Block::Text(TextStyle::Heading, variant.label())));
        blocks.push(primary_table(variant, &subject).into_block());
        let metrics = variant.judged.primaries_by_clients().into_iter();
        let undecided = metrics.filter(|it| it.tests.verdict == ReportedVerdict::Inconclusive);
        blocks.extend(undecided.filter_map(more_pairs_hint).map(hint_block));
    }
    let figures = compared.first().map(|variant| variant.figures);
    blocks.extend(
        figures.and_then(|it| super::node_costs::line_of_comparison(it, &variant_runs(view))),
    );
    // The tables above cover the comparisons. Only a gate makes a difference a failure.
    let checks = Vec::from_iter(
        view.checks
            .iter()
            .filter(|check| view.is_benchmark || check.kind != CheckKind::Comparison)
            .cloned(),
    );
    let is_notable = |check: &Check| match check.kind {
        CheckKind::Comparison | CheckKind::BenchmarkNumbers => check.is_failed_or_unchecked(),
        kind => !kind.applies_to_every_run() || check.status != CheckStatus::Passed,
    };
    let mut note = checks_summary_note(&checks).filter(|_| checks.iter().any(is_notable));
    if let Some(Block::Note(StatusNote { line, .. })) = &mut note
        && checks.len() < view.checks.len()
    {
        line.insert_str(0, "Apart from the comparison: ");
    }
    blocks.extend(note);
    blocks.extend(view.own_keys.clone().map(hint_block));
    blocks
}

/// Each interval is drawn over its margin, all on one logarithmic scale.
fn primary_table(variant: ComparedVariant, subject: &Subject) -> DocumentTable {
    let variant_column = |side: usize| {
        let style = &variant.figures.styles[side];
        ColumnHeader { color: Some(style.color()), ..number_column(&style.name) }
    };
    let headers = vec![
        text_column("Metric"),
        variant_column(0),
        variant_column(variant.index),
        number_column("change"),
        ColumnHeader { is_number: false, ..interval_column("interval and margin") },
        interval_column("95 % CI"),
        interval_column("margin").with_hide_priority(2),
        text_column("verdict"),
    ];

    // A pooled tail without a verdict has no check, but it is the only figure of the tail.
    let mut metrics = variant.judged.primaries_by_clients();
    metrics.extend(variant.judged.exploratory.iter().filter(|it| it.is_pooled()));
    if let Subject::Passes(flow) = subject {
        let pass = Metric::new(Statistic::Percentile(0.5), Scope::Operation(flow.clone()));
        let is_listed = metrics.iter().any(|it| *it.metric() == pass);
        metrics.extend(
            variant.judged.exploratory.iter().find(|it| !is_listed && *it.metric() == pass),
        );
    }
    let extent = plot_extent(&metrics);
    let rows = metrics.iter().map(|metric| primary_row(variant, subject, metric, extent));
    DocumentTable::new(variant.label(), headers, rows.collect()).without_empty_columns()
}

/// The logarithms of a metric's ratios, divided by `extent`. `None` without an interval of ratios.
fn log_plot(reported: &ReportedMetric, extent: f64) -> Option<IntervalPlot> {
    let estimate = &reported.judged.estimate;
    let interval = reported.interval_of_ratio()?;
    Some(IntervalPlot {
        estimate: estimate.ratio.ln() / extent,
        interval: interval.map(|end| end.ln() / extent),
        margin: estimate.metric.log_margin() / extent,
    })
}

/// The largest finite distance of an interval's end or a margin from no change. It is positive.
fn plot_extent(metrics: &[&ReportedMetric]) -> f64 {
    let plots = metrics.iter().filter_map(|metric| log_plot(metric, 1.0));
    let positions =
        plots.flat_map(|IntervalPlot { interval: [low, high], margin, .. }| [low, high, margin]);
    positions.map(f64::abs).filter(|extent| extent.is_finite()).fold(f64::MIN_POSITIVE, f64::max)
}

fn primary_row(
    variant: ComparedVariant,
    subject: &Subject,
    reported: &ReportedMetric,
    extent: f64,
) -> Vec<TableCell> {
    let metric = reported.metric();
    let Sides { baseline, candidate } = variant.value_cells(reported);
    let [change, interval] = change_cells(reported);
    let plot =
        TableCell { plot: log_plot(reported, extent), ..TableCell::with_tone("", change.tone) };
    let margin_percent = (1e3 * metric.margin).round() / 10.0;
    let of_passes = name_of_passes(subject, metric)
        .map(|_| format!("pass {}", Metric::new(metric.statistic, Scope::All).name));
    table_row![
        of_passes.unwrap_or_else(|| label_of_metric(metric)),
        baseline,
        candidate,
        change,
        plot,
        interval.text,
        TableCell::with_tone(format!("±{margin_percent}\u{202f}%"), ColorTone::Faint),
        verdict_cell(reported),
    ]
}

fn verdict_cell(reported: &ReportedMetric) -> TableCell {
    let ReportedMetric { judged, tests, .. } = reported;
    let is_proven = tests.is_relevant_difference();
    let tone = if is_proven { ChangeDescription::new(judged).tone } else { ColorTone::Faint };
    TableCell {
        tooltip: Some(tests.text.clone()),
        ..TableCell::with_tone(verdict_label(reported), tone)
    }
}
