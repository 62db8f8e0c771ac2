//! Shows a run's figures before, during and after a fault.

use fwit_analysis::judgement::{Basis, JudgedMetric, Metric, Scope, Statistic};
use fwit_analysis::run::fault_phases::{FaultPhases, Phase};
use fwit_analysis::run::view::{Measure, Outage};
use fwit_chart::number::format_time_range;
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::units::format_three_significant_digits;

use super::ShownRun;
use super::tiles::errors_tile;
use crate::charts::time_series_measure;
use crate::comparison::change::format_number;
use crate::document::block::kind_heading;
use crate::document::{
    Block, ColumnHeader, DocumentTable, MetricTile, TableCell, number_column, text_column,
};
use crate::number_format::format_elapsed;
use crate::page::view_state::percentile_label;
use crate::run::lasting_change::{lasting_change, latencies_of_phases};
use crate::tone::ColorTone;

fn name_of(fault: &FaultPhases) -> String {
    format!("{} at {}", fault.description, format_elapsed(fault.at_s))
}

/// Empty unless there are several faults.
pub(super) fn list_choices(shown: &ShownRun) -> Vec<String> {
    let faults = &shown.selected.faults;
    faults.iter().filter(|_| faults.len() > 1).map(name_of).collect()
}

fn named_phases(fault: &FaultPhases) -> Vec<(&'static str, &Phase)> {
    let phases = [
        ("before", fault.before.as_ref()),
        ("during", Some(&fault.during)),
        ("after", fault.after.as_ref()),
    ];
    phases.into_iter().filter_map(|(name, phase)| Some((name, phase?))).collect()
}

pub(in crate::document) fn format_value(
    phase: &Phase,
    metric: &Metric,
    measure: Measure,
) -> String {
    metric.value_in_section(&phase.total, measure).map_or("–".into(), |found| {
        format!("{}{}", if found.is_rough { "≈" } else { "" }, format_number(metric, found.value))
    })
}

pub(super) fn throughput_metric() -> Metric {
    Metric::new(Statistic::Throughput, Scope::All)
}

/// The tiles of the latency and those of the throughput. They have the first and the last phase.
pub(super) fn phase_tiles(shown: &ShownRun) -> Option<(Vec<MetricTile>, Vec<MetricTile>)> {
    let fault = shown.selected.faults.get(shown.fault)?;
    let [(first_name, first), .., (last_name, last)] = named_phases(fault)[..] else { return None };
    let measure = time_series_measure(shown.measure);
    let tile = |name, statistic: &str, metric: Metric, unit| MetricTile {
        before: Some(format_value(first, &metric, measure)),
        ..MetricTile::new(
            name,
            &format!("{statistic}{first_name} → {last_name}"),
            format_value(last, &metric, measure),
            unit,
        )
    };
    let percentile = percentile_label(shown.percentile) + ", ";
    let latencies = latency_metrics(shown)
        .into_iter()
        .map(|(name, metric)| tile(name, &percentile, metric, "ms"));
    let outage = fault.outage.as_ref().map(outage_tile);
    let throughput = tile("Throughput", "", throughput_metric(), "/s");
    let scope = if shown.selection.seconds.is_some() { "whole range" } else { "whole run" };
    let errors = MetricTile { qualifier: scope.into(), ..errors_tile(shown.selected) };
    Some((latencies.chain(outage).collect(), vec![throughput, errors]))
}

fn outage_tile(outage: &Outage) -> MetricTile {
    let duration_s = outage.until_s - outage.from_s;
    let is_in_whole_seconds = !outage.is_exact && duration_s.fract() == 0.0;
    let value = match is_in_whole_seconds {
        true => format!("{duration_s:.0}"),
        false => format_three_significant_digits(duration_s),
    };
    let mark = if outage.is_exact { "" } else { "≥" };
    let limit = match outage.is_ongoing {
        true if !outage.is_exact => Some("until the end"),
        _ => is_in_whole_seconds.then_some("in whole seconds"),
    };
    let scope = outage.scope.plural().map(|requests| format!("of {requests}"));
    let qualifier = Vec::from_iter(scope.as_deref().into_iter().chain(limit)).join(", ");
    let tile = MetricTile::new("Outage", &qualifier, format!("{mark}{value}"), "s");
    MetricTile { tone: ColorTone::Bad, ..tile }
}

pub(in crate::document) fn change_cell(change: Option<JudgedMetric>) -> TableCell {
    match change {
        None => TableCell::with_tone("–", ColorTone::Faint),
        Some(judged) if judged.verdict.is_change() => {
            TableCell::with_tone(judged.describe_size(""), tone_of_change(&judged))
        }
        Some(judged)
            if judged.estimate.basis == Basis::TooFewSamples && judged.looks_like_regression() =>
        {
            TableCell::with_tone("too few requests", ColorTone::Faint)
        }
        Some(judged) => TableCell {
            tooltip: Some("This may be noise.".into()),
            ..TableCell::with_tone(format_ratio_short(judged.estimate.ratio), ColorTone::Faint)
        },
    }
}

fn phases_table(shown: &ShownRun, fault: &FaultPhases) -> Block {
    let phases = named_phases(fault);
    let mut headers = vec![text_column(&name_of(fault))];
    for (name, phase) in &phases {
        let range = format_time_range([phase.from_s, phase.to_s].map(f64::from));
        headers.push(number_column(&format!("{name}, {range}")));
    }
    headers.push(ColumnHeader { hide_priority: 1, ..number_column("before → after") });

    let measure = time_series_measure(shown.measure);
    let figure_row = |name: String, metric: Metric| {
        let mut cells = vec![TableCell::from(name)];
        cells.extend(
            phases.iter().map(|(_, phase)| TableCell::from(format_value(phase, &metric, measure))),
        );
        cells.push(change_cell(lasting_change(fault, &metric, measure)));
        cells
    };
    let percentile = percentile_label(shown.percentile);
    let mut rows = Vec::new();
    for (name, metric) in latency_metrics(shown) {
        rows.push(figure_row(format!("{name} {percentile}, ms"), metric));
    }
    rows.push(figure_row("Throughput, per second".into(), throughput_metric()));

    let has_errors = phases.iter().any(|(_, phase)| phase.total.errors > 0);
    let mut errors =
        vec![TableCell::from(if has_errors { "Errors, not in the latencies" } else { "Errors" })];
    errors
        .extend(phases.iter().map(|(_, phase)| TableCell::from_failure_count(phase.total.errors)));
    errors.push(TableCell::default());
    rows.push(errors);

    DocumentTable::new(format!("Phases of {}", name_of(fault)), headers, rows).into_block()
}

/// The table of the shown fault. With `includes_others`, those of the others follow.
pub(super) fn phase_blocks(shown: &ShownRun, includes_others: bool) -> Vec<Block> {
    let faults = &shown.selected.faults;
    let Some(fault) = faults.get(shown.fault) else { return Vec::new() };
    let others = faults.iter().filter(|other| includes_others && *other != fault);
    let others = Block::Collapsible(
        "Other faults".into(),
        others.map(|other| phases_table(shown, other)).collect(),
    );
    vec![phases_table(shown, fault), others]
}

pub(super) fn tone_of_change(judged: &JudgedMetric) -> ColorTone {
    if judged.estimate.looks_better() { ColorTone::Good } else { ColorTone::Bad }
}

/// Each with its heading.
fn latency_metrics(shown: &ShownRun) -> Vec<(&'static str, Metric)> {
    let with_heading = |metric: Metric| match metric.scope {
        Scope::Kind(kind) => (kind_heading(kind), metric),
        _ => ("Latency", metric),
    };
    let metrics = latencies_of_phases(shown.whole, shown.measure, shown.percentile);
    metrics.into_iter().map(with_heading).collect()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::select::{RunSelection, build_selection_view};
    use fwit_analysis::run::summary::build_run_view;
    use fwit_analysis::run::view::{RunFile, TimelineEvent, TimelineEventKind};
    use fwit_run_file::leadership::{LeadershipHistory, WriteGap};

    use super::*;
    use crate::document::run::run_document;
    use crate::document::{Document, RunFilters};

    /// Reads take 10 ms. Writes take 20 ms, 200 ms during a fault from 12 to 16 s, and 40 ms from
    /// then on. From 30 to 32 s, a second fault halves the rate.
    fn run_with_faults() -> RunFile {
        let mut file = sample_run_file("a", 40, |t_s, op| {
            let ms = match t_s {
                _ if op == "get" => 10,
                ..12 => 20,
                12..16 => 200,
                16.. => 40,
            };
            vec![ms; if (30..32).contains(&t_s) { 10 } else { 20 }]
        });
        let fault = |at_s, until_s, description: &str| TimelineEvent {
            at_s,
            until_s,
            kind: TimelineEventKind::Fault,
            description: description.into(),
        };
        file.timeline = vec![
            fault(12.01, 16.01, "slow n1"),
            fault(14.0, 15.0, "cut n2"),
            fault(30.0, 32.0, "pause n2"),
        ];
        file
    }

    fn table_lines(document: &Document) -> Vec<String> {
        let Block::Table(table) = &document.sections[0].blocks[0] else { panic!("no table") };
        let headers =
            Vec::from_iter(table.headers.iter().map(|header| header.text.as_str())).join("|");
        let rows = table
            .rows
            .iter()
            .map(|row| Vec::from_iter(row.iter().map(|cell| cell.text.as_str())).join("|"));
        [headers].into_iter().chain(rows).map(|line| line.replace('\u{202f}', " ")).collect()
    }

    #[test]
    fn phases_are_never_blended_and_end_at_the_next_fault() {
        let view = build_run_view(&run_with_faults());
        let first = run_document(&view, RunFilters { fault: Some(0), ..RunFilters::default() });
        assert_eq!(first.faults.names, ["slow n1 and cut n2 at 0:12", "pause n2 at 0:30"]);
        assert_eq!(first.faults.shown, 0);
        assert_eq!(
            table_lines(&first),
            [
                "slow n1 and cut n2 at 0:12|before, 2–12 s|during, 12–16 s|after, 16–30 s|before → after",
                "Reads p50, ms|10.0|10.0|10.0|0 %",
                "Writes p50, ms|20.1|201|40.2|2.0× slower",
                "Throughput, per second|40.0|40.0|40.0|0 %",
                "Errors|0|0|0|",
            ]
        );
        assert_eq!(
            first.board[0].tiles[1].label_and_value(),
            ("Writes p50, before → after".into(), "20.1 → 40.2 ms".into())
        );
        let worst = run_document(&view, RunFilters::default());
        assert_eq!(worst.faults.shown, 1, "{}", worst.headline.text);
        assert_eq!(table_lines(&worst)[3], "Throughput, per second|40.0|20.0|40.0|0 %");
    }

    #[test]
    fn phases_follow_the_filter_of_operations_and_give_way_to_a_time_range() {
        let file = run_with_faults();
        let view = build_run_view(&file);
        let shown = |selection: RunSelection| {
            let part = build_selection_view(&file, &selection);
            table_lines(&run_document(
                &view,
                RunFilters { selection: Some(&part), ..RunFilters::default() },
            ))
        };
        let of_set = shown(RunSelection { ops: vec!["set".into()], ..RunSelection::default() });
        assert_eq!(of_set[3], "Throughput, per second|20.0|10.0|20.0|0 %");
        assert!(
            shown(RunSelection { seconds: Some((4, 9)), ..RunSelection::default() })[0]
                .starts_with("Operation|")
        );
    }

    #[test]
    fn an_outage_of_whole_seconds_has_no_decimals() {
        let scope = fwit_analysis::run::view::OutageScope::All;
        let outage = Outage {
            from_s: 4.0,
            until_s: 6.0,
            scope,
            is_exact: false,
            is_ongoing: false,
            uncertainty_s: None,
        };
        assert_eq!(
            outage_tile(&outage).label_and_value(),
            ("Outage in whole seconds".into(), "≥2 s".into())
        );
        assert_eq!(outage_tile(&Outage { is_exact: true, ..outage }).label_and_value().1, "2.00 s");
        assert_eq!(outage_tile(&Outage { until_s: 8.91, ..outage }).value, "≥4.91");
    }

    #[test]
    fn a_fault_that_outlasts_the_run_has_a_lower_bound_and_its_late_errors() {
        let mut file = sample_run_file("a", 20, |t_s, _| vec![10; if t_s < 21 { 20 } else { 0 }]);
        let (kind, description) = (TimelineEventKind::Fault, "pause n2".into());
        file.timeline = vec![TimelineEvent { at_s: 20.5, until_s: 22.0, kind, description }];
        let gaps = vec![WriteGap::new(20.55, 22.0)];
        file.leadership = Some(LeadershipHistory { gaps, ..LeadershipHistory::default() });
        let mut after_end = file.series.seconds[21].clone();
        after_end.t_s = 24;
        after_end.ops.entry("set".into()).or_default().errors = 5;
        file.series.seconds.push(after_end);

        let document = run_document(&build_run_view(&file), RunFilters::default());
        let headline = &document.headline.text;
        assert!(headline.contains("at least 1.45 s, until the end"), "{headline}");
        let outage = document.board[0].tiles.last().unwrap().label_and_value();
        assert_eq!(outage, ("Outage until the end".into(), "≥1.45 s".into()));
        assert_eq!(table_lines(&document).last().unwrap(), "Errors, not in the latencies|0|5");
    }
}
