//! Builds the document of an experiment.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::experiment::format::ReportedVerdict;
use fwit_analysis::experiment::view::{
    ExperimentView, MetricComparison, MetricUnit, PeriodView, VariantComparison, VariantView,
};
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::run::client_groups::{Requests, format_medians_ms};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Percentile, RunEndReason};
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;
use fwit_plan::protocol::OperationKind;
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::capitalize;

use super::SectionLayout::{self, Folded, Main, Titled};
use super::block::new_section;
use super::chart_blocks::{TAB_CHART_HEIGHT, chart_block};
use super::client_dots::clients_block;
use super::plan_block::plan_json_block;
use super::run::checks_summary_note;
use super::table::{interval_column, table_row};
use super::traffic::served_section;
use super::{
    Block, BoardColumn, BuiltTabs, ChartSync, ColumnHeader, Document, DocumentTable, IntervalPlot,
    Legend, MetricTile, PageControl, Section, TableCell, TextStyle, charts_block, hint_block,
    latency_groups, number_column, text_block, text_column,
};
use crate::charts::client_groups::{DottedRuns, client_groups_chart};
use crate::charts::value_axis::{extent_of, latency_axis};
use crate::charts::{ChartWithNote, OptionalChart};
use crate::comparison::change::{CANT_TELL, describe_changed_clients, format_number};
use crate::comparison::figures::error_metric;
use crate::experiment::{
    experiment_headline, format_e_value, format_metric_change, format_metric_value, format_p_value,
    format_ratio_interval, more_pairs_hint, pairs_chart, quantity_for_unit,
    variant_percentile_chart, variant_styles, verdict_label, verdict_tone,
};
use crate::number_format::{format_elapsed, format_percent};
use crate::page::view_state::{ResultTab, percentile_label};
use crate::run::latency_breakdown::{self, LatencyBreakdownBar};
use crate::run::messages;
use crate::run::read_routing::{StaleReads, describe_stale_reads, has_only_fresh_routed_reads};
use crate::statistical_methods;
use crate::tone::ColorTone;

pub fn experiment_document(
    view: &ExperimentView,
    percentile: Percentile,
    built: BuiltTabs,
) -> Document {
    let runs = || view.variants.iter().filter_map(|variant| variant.run.as_ref());
    let tabs = [
        Some(ResultTab::Summary),
        (!view.comparisons.is_empty()).then_some(ResultTab::Statistics),
        runs().any(|run| !run.clients.is_empty()).then_some(ResultTab::Nodes),
        Some(ResultTab::Details),
    ];
    let mut caveats = view.caveats.clone();
    caveats.add(Cause::StaleReads, describe_stale_variants(view));
    let document = Document {
        keys: variant_styles(view),
        headline: experiment_headline(view),
        caveats,
        board: experiment_board(view, percentile),
        is_limited_by_browser: view.is_limited_by_browser(),
        legend: Legend::Margins,
        ..Document::new(&view.name, facts_of(view), &view.started_at)
    };
    document.with_tabs(tabs.into_iter().flatten().collect(), built, &|tab| match tab {
        ResultTab::Statistics => statistics_sections(view),
        ResultTab::Nodes => node_sections(view),
        ResultTab::Details => detail_sections(view),
        _ => vec![
            new_section(SectionLayout::Main, "summary", "Summary", summary_blocks(view))
                .in_text_if(true),
        ],
    })
}

fn describe_stale_variants(view: &ExperimentView) -> Option<String> {
    let count = |variant: &VariantView| {
        Some((variant.name.clone(), StaleReads::count_routed(&variant.run)?))
    };
    describe_stale_reads(view.variants.iter().filter_map(count).collect())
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

// The board of an experiment. Its charts show pairs instead of time.

fn metric_chart(view: &ExperimentView, index: usize) -> Result<OptionalChart, ChartError> {
    let value_of = |period: &PeriodView| period.values.get(index).copied().flatten();
    let (name, unit) = &view.metrics[index];
    let included = view.periods.iter().filter(|period| period.excluded.is_none());
    let extent = extent_of(included.filter_map(value_of));
    let axis = if *unit == MetricUnit::Micros {
        latency_axis(extent)
    } else {
        ChartAxis::linear("", quantity_for_unit(*unit))
    };
    pairs_chart(view, name, axis, &value_of)
}

/// The charts of the pairs that are finished so far.
pub fn pair_charts_block(view: &ExperimentView) -> Block {
    let shown = shown_metrics(view, None, Percentile::P50);
    charts_block(
        TAB_CHART_HEIGHT,
        ChartSync::None,
        shown.iter().map(|index| metric_chart(view, *index)).collect(),
    )
}

fn experiment_board(view: &ExperimentView, percentile: Percentile) -> Vec<BoardColumn> {
    let Some(focus) = most_relevant_comparison(view) else { return Vec::new() };
    let variants = if view.comparisons.len() > 1 {
        format!("({} → {})", focus.a, focus.b)
    } else {
        String::new()
    };
    let column = |tile: MetricTile, chart| {
        BoardColumn::new(
            vec![tile.qualified(&variants)],
            ChartSync::None,
            ChartWithNote::without_note(chart),
        )
    };

    let mut columns = Vec::new();
    for index in shown_metrics(view, Some(focus), percentile) {
        if let Some(metric) = primary_of(view, focus, index) {
            let tile = with_client_groups(metric_tile(metric), view, focus, metric);
            columns.push(
                column(tile, metric_chart(view, index)).with_dots(dots_chart(view, focus, metric)),
            );
        }
    }
    if let Some(tile) = error_share_tile(view, focus) {
        let axis = ChartAxis::linear("errors", AxisQuantity::Fraction);
        let chart = pairs_chart(view, "Errors", axis, &|period| Some(period.error_share));
        columns.push(column(tile, chart));
    }
    columns
}

/// `None` if no period had errors, or if a variant has no figures.
fn error_share_tile(view: &ExperimentView, focus: &VariantComparison) -> Option<MetricTile> {
    if !view.periods.iter().any(|period| period.error_share > 0.0) {
        return None;
    }
    let metric = error_metric();
    let share_of = |variant: &VariantView| {
        Some(format_number(&metric, variant.run.as_ref()?.total.error_share()))
    };
    let before = share_of(view.variants.first()?)?;
    let value = share_of(view.variants.get(focus.variant as usize)?)?;
    Some(MetricTile { before: Some(before), value, ..MetricTile::from_metric(&metric) })
}

fn metric_tile(metric: &MetricComparison) -> MetricTile {
    let Sides { baseline: before, candidate: after } =
        metric.displayed_values().map(|value| format_metric_value(metric.unit, value));
    // The formatter chooses a unit for each value, and returns the two only as one text.
    let (value, unit) = after.split_at(after.find([' ', '/']).unwrap_or(after.len()));
    let change =
        if metric.masked_by_delay { CANT_TELL.into() } else { format_metric_change(metric) };
    let TileTitle { name, qualifier } = tile_title(&metric.name);
    MetricTile {
        before: Some(before.strip_suffix(unit).unwrap_or(&before).into()),
        change: Some((verdict_tone(metric), change)),
        ..MetricTile::new(&name, qualifier, value.into(), unit.trim())
    }
}

/// The requests whose median a primary metric is, if the clients fall into groups.
fn grouped_requests(
    focus: &VariantComparison,
    metric: &MetricComparison,
) -> Option<Requests<'static>> {
    focus.client_groups.as_ref()?;
    match metric.id.as_str() {
        "read.p50" => Some(Requests::READS),
        "write.p50" => Some(Requests::Kind(OperationKind::Write)),
        _ => None,
    }
}

fn with_client_groups(
    tile: MetricTile,
    view: &ExperimentView,
    focus: &VariantComparison,
    metric: &MetricComparison,
) -> MetricTile {
    let Some(requests) = grouped_requests(focus, metric) else { return tile };
    let changed =
        focus.client_groups.iter().find_map(|groups| groups.changed_clients.get(&metric.name));
    let of_all =
        if changed.is_some() { Sides::new(metric.a, metric.b) } else { metric.displayed_values() };
    let figures = Sides::new(0, focus.variant as usize).zip(of_all).map(|(variant, of_all)| {
        let run = view.variants.get(variant).and_then(|variant| variant.run.as_ref());
        let medians = run
            .map(|run| run.client_groups.medians_us(requests))
            .filter(|medians| medians.len() > 1);
        format_medians_ms(&medians.unwrap_or(vec![of_all]))
    });
    MetricTile {
        before: Some(figures.baseline),
        value: figures.candidate,
        unit: "ms".into(),
        change: changed.copied().map(describe_changed_clients).or(tile.change),
        ..tile
    }
}

/// Each period's clients have their own dots.
fn dots_chart(
    view: &ExperimentView,
    focus: &VariantComparison,
    metric: &MetricComparison,
) -> Option<ChartWithNote> {
    let styles = variant_styles(view);
    let sides = view.variants.iter().zip(&styles).filter_map(|(variant, style)| {
        let run = variant.run.as_ref()?;
        Some(DottedRuns { style, groups: &run.client_groups, whole_runs: vec![run] })
    });
    client_groups_chart(
        &Vec::from_iter(sides),
        grouped_requests(focus, metric)?,
        &RunSelection::default(),
    )
}

const MAX_METRIC_COLUMNS: usize = 3;

pub fn tested_percentiles(view: &ExperimentView) -> Vec<Percentile> {
    let is_tested = |percentile: &Percentile| {
        view.metrics.iter().any(|(name, _)| percentile_of(name) == Some(*percentile))
    };
    Percentile::ALL.into_iter().filter(is_tested).collect()
}

/// The size of the largest difference that matters, or 0.
fn relevance(metric: &MetricComparison) -> f64 {
    if metric.is_relevant_difference() { metric.ratio.ln().abs() } else { 0.0 }
}

/// Indexes of metrics, latencies first. Of too many, those with the largest differences are shown.
fn shown_metrics(
    view: &ExperimentView,
    focus: Option<&VariantComparison>,
    percentile: Percentile,
) -> Vec<usize> {
    let tested = tested_percentiles(view);
    let chosen =
        Some(percentile).filter(|chosen| tested.contains(chosen)).or(tested.first().copied());
    let is_chosen = |index: &usize| {
        let (name, _) = &view.metrics[*index];
        percentile_of(name).is_none_or(|other| Some(other) == chosen)
    };
    let size =
        |index: &usize| focus.and_then(|c| primary_of(view, c, *index)).map_or(0.0, relevance);
    let mut shown = Vec::from_iter((0..view.metrics.len()).filter(is_chosen));
    shown.sort_by(|a, b| size(b).total_cmp(&size(a)));
    shown.truncate(MAX_METRIC_COLUMNS);
    shown.sort_by_key(|index| {
        let (_, unit) = &view.metrics[*index];
        (*unit != MetricUnit::Micros, *index)
    });
    shown
}

fn primary_of<'a>(
    view: &ExperimentView,
    c: &'a VariantComparison,
    index: usize,
) -> Option<&'a MetricComparison> {
    let (name, _) = &view.metrics[index];
    c.primaries.iter().find(|metric| metric.name == *name)
}

/// The comparison with the largest difference that matters. Of equal ones, it is the first.
fn most_relevant_comparison(view: &ExperimentView) -> Option<&VariantComparison> {
    let largest = |c: &VariantComparison| c.primaries.iter().map(relevance).fold(0.0, f64::max);
    view.comparisons.iter().rev().max_by(|a, b| largest(a).total_cmp(&largest(b)))
}

// Interprets the names of an experiment's metrics.
//
// An experiment's view lists a metric only by its name and unit, and a benchmark command may
// report any name.

/// The percentile that a name such as `read p50` ends with.
fn percentile_of(metric_name: &str) -> Option<Percentile> {
    Percentile::ALL
        .into_iter()
        .find(|percentile| metric_name.rsplit(' ').next() == Some(&percentile_label(*percentile)))
}

struct TileTitle<'a> {
    name: String,
    qualifier: &'a str,
}

/// `read p50` becomes `Reads` and `p50`, as on the board of a run. Other names stay whole.
fn tile_title(metric_name: &str) -> TileTitle<'_> {
    let is_percentile = percentile_of(metric_name).is_some();
    match metric_name.rsplit_once(' ') {
        Some((kind @ ("read" | "write"), qualifier)) if is_percentile => {
            TileTitle { name: capitalize(kind) + "s", qualifier }
        }
        None if is_percentile => TileTitle { name: "Latency".into(), qualifier: metric_name },
        _ => TileTitle { name: capitalize(metric_name), qualifier: "" },
    }
}

/// The tab Statistics of an experiment.
fn statistics_sections(view: &ExperimentView) -> Vec<Section> {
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
            format_metric_value(m.unit, m.displayed_values().baseline),
            format_metric_value(m.unit, m.displayed_values().candidate),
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
    let names = Sides::new(c.a.as_str(), &c.b);
    let of_groups = c.client_groups.iter().map(|groups| {
        statistics_table(
            format!("Groups of clients, {}", comparison_label(c)),
            names,
            &groups.metrics,
            true,
        )
    });
    [statistics_table(label, names, &c.primaries, true)].into_iter().chain(of_groups).collect()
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

/// The tab “Nodes and clients” of an experiment.
fn node_sections(view: &ExperimentView) -> Vec<Section> {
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
        new_section(Main, "entities", "Clients", vec![clients_block(&runs, &styles, &all)]),
        served_section(&runs, &styles, &all),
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
    let settle = ("not measured".into(), format!("the first {} s of each period", view.settle_s));
    let facts = variants.chain([("id".into(), view.id.clone()), settle]);
    let value_seed = view.variants.iter().find_map(|variant| variant.run.as_ref()?.file.value_seed);
    let facts = facts.chain(value_seed.map(|seed| ("value seed".into(), seed.to_string())));
    let facts = facts.chain(view.calibration.iter().chain(&view.environment).cloned());
    vec![Block::Facts(facts.collect()), plan_json_block(&view.plan)]
}

/// The tab Summary of an experiment.
fn summary_blocks(view: &ExperimentView) -> Vec<Block> {
    let mut blocks = Vec::new();
    if view.periods.is_empty() && view.ended.is_none() {
        blocks.push(text_block("It did not run yet: `fwit experiment FILE` runs it."));
    }
    for c in &view.comparisons {
        blocks.extend(
            (view.comparisons.len() > 1)
                .then(|| Block::Text(TextStyle::Heading, comparison_label(c))),
        );
        blocks.push(primary_table(view, c).into_block());
        let undecided = c
            .primaries_by_clients()
            .into_iter()
            .filter(|m| m.verdict == ReportedVerdict::Inconclusive);
        blocks.extend(undecided.filter_map(more_pairs_hint).map(hint_block));
    }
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
    blocks.extend(checks_summary_note(&checks).filter(|_| checks.iter().any(is_notable)));
    blocks.extend(view.own_keys.clone().map(hint_block));
    blocks
}

/// Each interval is drawn over its margin, all on one logarithmic scale.
fn primary_table(view: &ExperimentView, c: &VariantComparison) -> DocumentTable {
    let styles = variant_styles(view);
    let variant_column = |name, variant: u32| ColumnHeader {
        color: styles.get(variant as usize).map(|style| style.color()),
        ..number_column(name)
    };
    let headers = vec![
        text_column("Metric"),
        variant_column(&c.a, 0),
        variant_column(&c.b, c.variant),
        number_column("change"),
        ColumnHeader { is_number: false, ..interval_column("interval and margin") },
        interval_column("95 % CI"),
        interval_column("margin").with_hide_priority(2),
        text_column("verdict"),
    ];

    // A pooled tail without a verdict has no check, but it is the only figure of the tail.
    let metrics = Vec::from_iter(
        c.primaries_by_clients().into_iter().chain(c.exploratory.iter().filter(|m| m.pooled)),
    );
    let extent = plot_extent(&metrics);
    let rows = metrics.iter().map(|metric| primary_row(metric, extent));
    DocumentTable::new(comparison_label(c), headers, rows.collect()).without_empty_columns()
}

/// The logarithms of a metric's ratios, divided by `extent`. `None` without an interval of ratios.
fn log_plot(metric: &MetricComparison, extent: f64) -> Option<IntervalPlot> {
    let interval = metric.ci95.filter(|_| metric.difference.is_none())?;
    Some(IntervalPlot {
        estimate: metric.ratio.ln() / extent,
        interval: interval.map(|end| end.ln() / extent),
        margin: metric.margin.ln_1p() / extent,
    })
}

/// The largest finite distance of an interval's end or a margin from no change. It is positive.
fn plot_extent(metrics: &[&MetricComparison]) -> f64 {
    let plots = metrics.iter().filter_map(|metric| log_plot(metric, 1.0));
    let positions =
        plots.flat_map(|IntervalPlot { interval: [low, high], margin, .. }| [low, high, margin]);
    positions.map(f64::abs).filter(|extent| extent.is_finite()).fold(f64::MIN_POSITIVE, f64::max)
}

fn primary_row(metric: &MetricComparison, extent: f64) -> Vec<TableCell> {
    let tone = verdict_tone(metric);
    let margin_percent = (1e3 * metric.margin).round() / 10.0;
    table_row![
        &metric.name,
        format_metric_value(metric.unit, metric.displayed_values().baseline),
        format_metric_value(metric.unit, metric.displayed_values().candidate),
        TableCell::with_tone(format_metric_change(metric), tone),
        TableCell { plot: log_plot(metric, extent), ..TableCell::with_tone("", tone) },
        format_metric_interval(metric),
        TableCell::with_tone(format!("±{margin_percent}\u{202f}%"), ColorTone::Faint),
        verdict_cell(metric),
    ]
}

fn comparison_label(c: &VariantComparison) -> String {
    format!("{} against {}", c.b, c.a)
}

fn format_metric_interval(m: &MetricComparison) -> String {
    m.difference.map_or_else(|| format_ratio_interval(m.ci95), |d| d.format_interval(m.unit))
}

fn verdict_cell(m: &MetricComparison) -> TableCell {
    TableCell {
        tooltip: Some(m.text.clone()),
        ..TableCell::with_tone(verdict_label(m), verdict_tone(m))
    }
}
