//! The document of a comparison of separate runs.

use fwit_quantities::ratio::{self, ratio_words};
use fwit_quantities::units::Micros;
use fwit_report::run::compare::{Comparison, Metric, Mixture, PlanDifference};
use fwit_report::run::intervals::RunIntervals;
use fwit_report::run::pairs::unpaired;
use fwit_report::run::view::{Kind, Measure, RunView};

use super::table::row;
use super::{
    Block, Cell, Control, Document, Link, Style, Table, Tone, groups, hint, note, number, picture,
    pictures, section, text, words,
};
use crate::change::ChangeWords;
use crate::charts::{self, Over};
use crate::compared_runs::Look;
use crate::form::{label, value_words};
use crate::table::{Column, folded, metric_value};
use crate::view_state::Tab;
use crate::{answer, checks, method, parts, sentence, shift, source};

/// The most differences between plans that the first line names.
const NAMED_MAX: usize = 3;

const ALONE: &str = "Operations that only one run has";
const UNPAIRED: &str = "Operations are compared by name. Pair those with different names in the \
                        page, or with `fwit compare --pair`.";

/// The lists have one entry per run, the baseline first.
#[derive(Clone, Copy, Debug)]
pub struct Compared<'a> {
    pub comparison: &'a Comparison,
    /// The compared runs, which may be the same part of each whole run.
    pub runs: &'a [&'a RunView],
    pub whole_runs: &'a [&'a RunView],
    pub looks: &'a [Look],
    pub intervals: Option<&'a RunIntervals>,
}

pub fn document(compared: Compared) -> Document {
    let Compared { comparison: c, runs, whole_runs, looks, .. } = compared;
    let labels: Vec<String> = c.runs.iter().map(|run| run.label.clone()).collect();
    let baseline = labels.first().cloned().unwrap_or_default();
    let named = || labels.iter().cloned().zip(runs.iter().copied());
    let mut lead = vec![
        Block::Text(Style::Answer, answer::compared(runs, &labels).unwrap_or_default()),
        Block::Text(Style::Lead, what_differs(c)),
    ];
    lead.extend(labels.iter().zip(whole_runs).filter_map(|(label, run)| {
        let problems = run.checks.iter().filter(|check| check.is_problem());
        let status = problems.clone().map(|check| check.status).max()?;
        let line = checks::headline(&run.checks).unwrap_or_else(|| checks::summary(&run.checks));
        let reasons = problems.map(|check| Block::Check(check.status, checks::description(check)));
        Some(note(status.into(), format!("“{label}”: {line}"), reasons.collect()))
    }));
    lead.extend(answer::disturbed(runs, &labels).map(|line| note(Tone::Warn, line, Vec::new())));
    let tool = |run: &RunView| run.source.as_ref().map(|source| source.tool.clone());
    if runs.windows(2).any(|pair| tool(pair[0]) != tool(pair[1])) {
        let line = "Different tools made these runs. Their loads and their definitions of latency may differ.";
        lead.push(note(Tone::Warn, line, Vec::new()));
    }
    let with_failures = named().filter(|(_, run)| run.has_failed_latencies());
    let with_failures: Vec<String> = with_failures.map(|(label, _)| format!("“{label}”")).collect();
    if !with_failures.is_empty() {
        let line = format!(
            "Latencies include failed requests, which are often fast, in {}.",
            with_failures.join(", ")
        );
        lead.push(note(Tone::Warn, line, Vec::new()));
    }
    lead.extend([
        overview(compared),
        caution(c),
        Block::Control(Control::Selection),
        curves(compared),
    ]);

    let shifts: Vec<_> = looks.iter().cloned().zip(c.shift.iter().cloned()).collect();
    let shifts = vec![picture(300.0, shift::shift(&baseline, &shifts))];
    let series = [Over::Throughput, Over::Latency(0, c.measure), Over::Latency(1, c.measure)];
    let series = series.map(|over| charts::compared_series(whole_runs, looks, over));
    let series = vec![pictures(260.0, Link::Time, series.into())];
    let whole =
        vec![Block::Control(Control::Measure), numbers(c, "Whole runs", |m| m.op.is_none())];
    let has_unpaired =
        !unpaired(&runs.iter().map(|run| run.op_names()).collect::<Vec<_>>()).is_empty();
    let runs_with = |m: &Metric| {
        runs.iter()
            .filter(|run| run.by_op.iter().any(|row| m.op.is_some() && row.op == m.op))
            .count()
    };
    let alone = numbers(c, ALONE, |m| runs_with(m) == 1);
    let by_op = vec![
        hint(if has_unpaired { UNPAIRED } else { "" }),
        Block::Control(Control::PairOperations),
        numbers(c, "Operation by operation", |m| runs_with(m) > 1),
        // Not a fold, because Markdown and the terminal omit folds.
        Block::Text(Style::Heading, if alone.is_empty() { "" } else { ALONE }.into()),
        alone,
    ];
    let bars = vec![Block::Parts(parts::run_bars(named()))];
    let groups = named().flat_map(|(label, run)| groups::named(&label, run)).collect();
    let sections = vec![
        section(Tab::Operations, "numbers", "Numbers", whole).method(method::PERCENTILES),
        section(Tab::Operations, "operations", "By operation", by_op).brief(true),
        section(Tab::Operations, "parts", "Where the time goes", bars),
        section(Tab::Clients, "camps", "Latency groups", groups).method(method::GROUPS),
        section(Tab::Charts, "time", "Over time", series),
        section(Tab::Statistics, "says", "What these runs can say", findings(c))
            .method(method::SECTIONS)
            .brief(true),
        section(Tab::Statistics, "distribution", "Shift function", shifts).method(method::SHIFT),
        section(Tab::Details, "runs", "Runs", vec![origins(c)]).brief(true),
        section(Tab::Details, "plans", "What differs between the plans", plans(c)),
    ];
    let facts = vec![format!("baseline: {baseline}"), format!("{} times", c.measure.name())];
    Document::new(&labels.join(" against "), facts, "", lead).with(sections)
}

fn what_differs(c: &Comparison) -> String {
    let (_, mut differences) = folded(c);
    // Two clusters differ in many details, which would hide a different load.
    differences.sort_by_key(|d| d.field.starts_with("cluster."));
    let named = differences.iter().take(NAMED_MAX).map(|d| {
        let values = d.values.iter().map(|v| value_words(&d.field, v)).collect::<Vec<_>>();
        let is_short = values.iter().all(|value| value.len() <= 16);
        if is_short {
            format!("{} ({})", label(&d.field), values.join(" | "))
        } else {
            label(&d.field)
        }
    });
    let named = named.collect::<Vec<_>>().join(", ");
    match differences.len() {
        _ if c.runs.iter().any(|run| run.foreign) => String::new(),
        0 => "The plans are the same.".into(),
        1..=NAMED_MAX => format!("The plans differ in {named}."),
        n => format!("The plans differ in {named} and {} more.", n - NAMED_MAX),
    }
}

/// One row per run, so that twelve runs fit as well as two.
fn overview(Compared { comparison: c, runs, looks, .. }: Compared) -> Block {
    let mut heads = vec![words("run")];
    let name = |(i, (look, run)): (usize, (&Look, &&RunView))| {
        let about =
            [(look.name != run.name).then_some(run.name.as_str()), (i == 0).then_some("baseline")];
        let about = about.into_iter().flatten().collect::<Vec<_>>().join(" · ");
        let change = (!about.is_empty()).then_some((Tone::Faint, about));
        row![Cell { sign: Some((look.legend(), look.colour())), change, ..Cell::from(&look.name) }]
    };
    let mut rows: Vec<Vec<Cell>> = looks.iter().zip(runs).enumerate().map(name).collect();
    let mut add = |head, cells: Vec<Cell>| {
        let values = || cells.iter().filter_map(|cell| cell.value);
        let Some(most) = values().reduce(f64::max) else { return };
        heads.push(head);
        for ((row, cell), look) in rows.iter_mut().zip(cells).zip(looks) {
            let bar = cell.value.filter(|_| most > 0.0).map(|value| (value / most, look.color));
            row.push(Cell { bar, ..cell });
        }
    };
    // Runs have reads and writes apart only for this latency.
    let has_kinds = |run: &&RunView| {
        [Kind::Read, Kind::Write].iter().any(|kind| answer::median_of(run, *kind).is_some())
    };
    let by_kind = c.measure == Measure::Cluster && runs.iter().all(has_kinds);
    if by_kind {
        add(number("reads, p50"), medians(runs, Kind::Read));
        add(number("writes, p50"), medians(runs, Kind::Write));
    }
    let spare = u8::from(by_kind);
    let columns =
        [Column::Mean, Column::Percentile(0), Column::Percentile(3), Column::Rate, Column::Errors];
    for (column, spare) in columns.into_iter().zip([2, 2 * spare, spare, 0, 0]) {
        if let Some(m) = c.metrics.iter().find(|m| m.op.is_none() && m.id == column.id()) {
            add(number(&m.name).spare(spare), cells(m).collect());
        }
    }
    Table::new("The runs side by side", heads, rows).block()
}

fn medians(runs: &[&RunView], kind: Kind) -> Vec<Cell> {
    let baseline = runs.first().and_then(|run| answer::median_of(run, kind));
    let cell = |(i, run): (usize, &&RunView)| {
        let Some(us) = answer::median_of(run, kind) else { return "–".into() };
        let change = baseline.filter(|_| i > 0).map(|first| us as f64 / first as f64);
        let change = change.map(|ratio| (Tone::Plain, ratio_words(ratio, ratio::Kind::LATENCY)));
        Cell { change, value: Some(us as f64), ..Micros(us).to_string().into() }
    };
    runs.iter().enumerate().map(cell).collect()
}

/// A metric's value in each run, and how it differs from the baseline's.
fn cells(metric: &Metric) -> impl Iterator<Item = Cell> {
    metric.values.iter().zip(&metric.changes).enumerate().map(|(i, (value, change))| {
        let cell = Cell { value: *value, ..metric_value(metric, i).into() };
        let Some(change) = change else { return cell };
        let ChangeWords { words, tone, title, interval } = ChangeWords::of(metric, change);
        let (interval, why) = interval.unzip();
        let why = Some(format!("{title}. {}", why.unwrap_or_default()));
        Cell { change: Some((tone, words)), interval, why, ..cell }
    })
}

fn numbers(c: &Comparison, label: &str, wanted: impl Fn(&Metric) -> bool) -> Block {
    let heads = [words("metric")].into_iter().chain(c.runs.iter().map(|run| number(&run.label)));
    let rows = c.metrics.iter().filter(|metric| wanted(metric)).map(|metric| {
        let op = metric.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
        [Cell::from(op + &metric.name)].into_iter().chain(cells(metric)).collect()
    });
    Table::new(label, heads.collect(), rows.collect()).block()
}

/// The first sentence of the notes, which folds the rest.
fn caution(c: &Comparison) -> Block {
    let Some((first, others)) = c.notes.split_first() else { return text("") };
    let line = first.split_inclusive(". ").next().unwrap_or_default();
    let reasons = [&first[line.len()..]].into_iter().chain(others.iter().map(String::as_str));
    let tone = if c.mixture() == Mixture::Both { Tone::Warn } else { Tone::Plain };
    note(tone, line.trim_end(), reasons.map(text).collect())
}

fn curves(Compared { comparison, runs, looks, intervals, .. }: Compared) -> Block {
    let mut ops: Vec<_> = comparison.metrics.iter().map(|metric| metric.op.as_deref()).collect();
    ops.dedup();
    let option = |op: Option<&str>| {
        let chart = charts::compared_percentiles(runs, looks, comparison.measure, op, intervals);
        (op.unwrap_or("all operations").into(), vec![picture(380.0, chart)])
    };
    Block::Choice("Operation", ops.into_iter().map(option).collect())
}

fn findings(c: &Comparison) -> Vec<Block> {
    // A run of another tool can't be repeated.
    let repeat = c.runs.first().filter(|run| !run.foreign && c.control.is_none()).map(|run| {
        let again = if run.simulated { "with another seed" } else { "once more" };
        hint(format!(
            "To see how much results vary without a change, run {}’s plan {again}.",
            run.label
        ))
    });
    c.findings.iter().chain(&c.control_says).map(text).chain(repeat).collect()
}

fn origins(c: &Comparison) -> Block {
    let rows = c.runs.iter().map(|run| {
        let length = sentence::span(Micros::from_secs(run.measured_s));
        let began = if source::has_time(&run.started_at) { &run.started_at } else { "–" };
        row![&run.label, &run.name, &run.id, length, &run.time_source, began]
    });
    let mut heads = vec![words("run"), words("name"), words("id").spare(1)];
    heads.extend(["measured", "timed by", "began"].map(|name| words(name).spare(2)));
    Table::new("The runs", heads, rows.collect()).block()
}

fn plans(c: &Comparison) -> Vec<Block> {
    let table = |name: &str, differences: Vec<&PlanDifference>| {
        let heads =
            [words("setting")].into_iter().chain(c.runs.iter().map(|run| words(&run.label)));
        let rows = differences.into_iter().map(|d| {
            let values = d.values.iter().map(|value| value_words(&d.field, value));
            [label(&d.field)].into_iter().chain(values).map(Cell::from).collect()
        });
        Table::new(name, heads.collect(), rows.collect()).block()
    };
    let (parameters, settings) = folded(c);
    let name = "Parameters of the simulation";
    vec![table("Settings", settings), Block::Fold(name.into(), vec![table(name, parameters)])]
}
