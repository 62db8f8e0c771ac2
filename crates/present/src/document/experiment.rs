//! The document of an experiment.

use fwit_report::checks::{Check, CheckKind, CheckStatus};
use fwit_report::experiment::view::{ComparisonFile, ExperimentView, MetricFile};
use fwit_report::run::view::Ended;

use super::table::row;
use super::{
    Block, Cell, Control, Document, Link, Style, Table, Tone, groups, hint, lead, note, notes,
    number, picture, pictures, plan_text, section, text, words,
};
use crate::experiment::{self as shown, change, interval, p_value, value};
use crate::figure::{counted, percent};
use crate::parts::{self, PartsBar};
use crate::view_state::Tab;
use crate::{charts, checks, method, sentence};

pub fn document(view: &ExperimentView) -> Document {
    let mut facts = vec![
        format!("{} of {} pairs count", view.pairs_used, view.pairs),
        if view.is_benchmark {
            "load by a command".into()
        } else {
            format!("periods of {} s", view.period_s)
        },
    ];
    facts.extend(view.is_simulated().then(|| "simulated".into()));
    facts.extend(view.ended.filter(|e| *e != Ended::Completed).map(|e| sentence::ended(e).into()));
    let each = |blocks: fn(&ComparisonFile) -> Vec<Block>| {
        let named = view.comparisons.iter().map(|c| (pair(c), blocks(c)));
        vec![Block::Choice("Variants", named.collect())]
    };
    let sections = vec![
        section(Tab::Charts, "distribution", "Distribution", vec![curves(view)]),
        section(Tab::Charts, "parts", "Where the time goes", vec![time_parts(view)]),
        section(Tab::Clients, "camps", "Latency groups", clients(view)).method(method::GROUPS),
        section(Tab::Statistics, "tests", "Tests", each(tests)).method(method::RANDOMIZATION),
        section(Tab::Statistics, "control", "Each variant against itself", each(control))
            .method(method::CONTROL),
        section(Tab::Statistics, "further", "Further metrics", each(further)),
        section(Tab::Statistics, "drift", "Drift of the first variant", vec![drift(view)])
            .method(method::DRIFT),
        section(Tab::Details, "excluded", "Excluded periods", excluded(view)),
        section(Tab::Details, "plan", "Set-up", details(view)),
    ];
    Document::new(&view.name, facts, &view.started_at, first_screen(view)).with(sections)
}

fn pair(c: &ComparisonFile) -> String {
    format!("{} against {}", c.b, c.a)
}

fn first_screen(view: &ExperimentView) -> Vec<Block> {
    let mut blocks = Vec::new();
    if view.periods.is_empty() && view.ended.is_none() {
        blocks.push(text("It did not run yet: `fwit experiment FILE` runs it."));
    }
    let problem = checks::headline(&view.checks);
    let style = if problem.is_some() { Style::Lead } else { Style::Answer };
    blocks.extend(problem.map(|line| Block::Text(Style::Answer, line)));
    for c in &view.comparisons {
        blocks.push(Block::Text(style, shown::answer(view, c).into()));
        blocks.extend(shown::in_this_mix(view, c).map(|(_, mix)| Block::Text(Style::Lead, mix)));
        blocks.extend(notes(Tone::Warn, &c.warnings));
        blocks.extend(effects(c));
    }
    // If only comparisons have something to say, the tables above are enough.
    let is_notable = |check: &Check| match check.kind {
        CheckKind::Comparison => view.is_benchmark && check.is_problem(),
        CheckKind::BenchmarkNumbers => check.is_problem(),
        kind => !kind.is_default() || check.status != CheckStatus::Passed,
    };
    if view.checks.iter().any(is_notable) {
        blocks.extend(lead::check_list(&view.checks));
    }
    blocks.extend(view.notes.iter().map(|line| note(Tone::Plain, line, Vec::new())));
    blocks.extend((!view.is_benchmark).then_some(Block::Control(Control::MorePairs)));
    blocks.push(periods(view));
    blocks
}

/// The table that supports the answer, and the pairs that open metrics need.
fn effects(c: &ComparisonFile) -> Vec<Block> {
    let rows = c.primaries.iter().map(|m| {
        let cell = |v: f64, colour| Cell {
            bar: Some((v / m.a.max(m.b).max(f64::MIN_POSITIVE), colour)),
            ..value(m.unit, v).into()
        };
        row![&m.name, cell(m.a, 0), cell(m.b, 1), metric_change(m), metric_interval(m), verdict(m)]
    });
    let heads = vec![
        words("metric"),
        number(&c.a),
        number(&c.b),
        number("change"),
        number("95 % interval").spare(1),
        words("verdict"),
    ];
    let table = Table::new(pair(c), heads, rows.collect()).block();
    [table]
        .into_iter()
        .chain(
            c.primaries
                .iter()
                .filter(|m| !m.verdict.is_difference())
                .filter_map(shown::more_pairs)
                .map(hint),
        )
        .collect()
}

fn metric_change(m: &MetricFile) -> String {
    m.difference.map_or_else(|| change(m.ratio), |d| m.unit.format_signed(d.mean))
}

fn metric_interval(m: &MetricFile) -> String {
    m.difference.map_or_else(|| interval(m.ci95), |d| d.format_interval(m.unit))
}

fn verdict(m: &MetricFile) -> Cell {
    Cell { why: Some(m.text.clone()), ..Cell::toned(shown::verdict(m), shown::tone(m)) }
}

/// One metric in every period. The metric with the largest proven difference comes first.
pub fn periods(view: &ExperimentView) -> Block {
    let proven =
        view.comparisons.iter().flat_map(|c| &c.primaries).filter(|m| m.verdict.is_difference());
    let largest = proven.max_by(|a, b| a.ratio.ln().abs().total_cmp(&b.ratio.ln().abs()));
    let option = |(i, (name, _)): (usize, &(String, _))| {
        let charts = view.comparisons.iter().map(|c| shown::paired(view, c, i));
        (name.clone(), vec![pictures(280.0, Link::None, charts.collect())])
    };
    let options = view.metrics.iter().enumerate().map(option);
    let (first, others): (Vec<_>, Vec<_>) =
        options.partition(|(name, _)| largest.is_some_and(|m| m.name == *name));
    Block::Choice("Metric", [first, others].concat())
}

/// `corrected`: whether p-values are corrected for the number of rows.
fn statistics(label: String, names: [&str; 2], metrics: &[MetricFile], corrected: bool) -> Block {
    let by =
        |text: String, method: method::Method| Cell { why: Some(method.title()), ..text.into() };
    let rows = metrics.iter().map(|m| {
        let p = match corrected {
            _ if !m.p_valid => "no longer valid".into(),
            true => by(p_value(m.p_corrected), method::WESTFALL_YOUNG),
            false => by(p_value(m.p), method::RANDOMIZATION),
        };
        let equivalence = m.p_equivalence.filter(|_| m.p_valid).map_or("–".into(), p_value);
        row![
            &m.name,
            value(m.unit, m.a),
            value(m.unit, m.b),
            metric_change(m),
            metric_interval(m),
            p,
            by(shown::e_value(m.e), method::E_VALUES),
            by(format!("±{} ({equivalence})", percent(m.margin)), method::TOST),
            verdict(m),
        ]
    });
    let mut heads = vec![words("metric"), number(names[0]), number(names[1])];
    heads.extend(
        ["change", "95 % interval", "p", "e-value", "margin (p of equivalence)"].map(number),
    );
    heads.push(words("verdict"));
    Table::new(label, heads, rows.collect()).block()
}

fn tests(c: &ComparisonFile) -> Vec<Block> {
    vec![
        statistics(format!("Primary metrics, {}", pair(c)), [&c.a, &c.b], &c.primaries, true),
        pictures(420.0, Link::None, vec![shown::intervals(c), shown::shift(c)]),
        hint(if c.shift.is_empty() {
            String::new()
        } else {
            format!("In the shift function, {}", shown::bands(c))
        }),
    ]
}

fn control(c: &ComparisonFile) -> Vec<Block> {
    if c.control.is_empty() {
        return Vec::new();
    }
    vec![
        hint(
            "Neighbouring periods of one variant, analyzed in the same way. A difference here \
              shows how much the cluster varies by itself.",
        ),
        statistics(
            format!("A-A control, {}", pair(c)),
            ["one half", "the other half"],
            &c.control,
            true,
        ),
    ]
}

fn further(c: &ComparisonFile) -> Vec<Block> {
    if c.exploratory.is_empty() {
        return Vec::new();
    }
    vec![
        hint(
            "These tests are not corrected for their number: one in twenty reports a difference by chance.",
        ),
        statistics(format!("Further metrics, {}", pair(c)), [&c.a, &c.b], &c.exploratory, false),
    ]
}

fn drift(view: &ExperimentView) -> Block {
    let facts = view.drift.iter().map(|drift| {
        let size = drift.drifts.then(|| format!("{} per minute", change(1.0 + drift.per_minute)));
        (drift.name.clone(), size.unwrap_or_else(|| "none".into()))
    });
    Block::Facts(facts.collect())
}

fn curves(view: &ExperimentView) -> Block {
    let mut options: Vec<(String, Vec<Block>)> = Vec::new();
    for curve in &view.curves {
        if options.iter().all(|(name, _)| *name != curve.of) {
            options.push((curve.of.clone(), vec![picture(340.0, shown::curves(view, &curve.of))]));
        }
    }
    Block::Choice("Operations", options)
}

/// One bar for each variant, and one for each of its operations.
fn time_parts(view: &ExperimentView) -> Block {
    let runs = || view.variants.iter().filter_map(|v| Some((v.name.clone(), v.run.as_ref()?)));
    let mut bars = parts::run_bars(runs());
    for (name, run) in runs() {
        let rows = run.by_op.iter().filter_map(|row| Some((row.op.as_ref()?, row.parts?)));
        bars.extend(
            rows.map(|(op, p)| PartsBar::new(format!("{name}, {op}"), &p, run.has_browser())),
        );
    }
    Block::Parts(bars)
}

fn clients(view: &ExperimentView) -> Vec<Block> {
    let mut blocks = Vec::new();
    for (name, run) in view.variants.iter().filter_map(|v| Some((&v.name, v.run.as_ref()?))) {
        blocks.extend(groups::named(name, run));
        blocks.push(picture(420.0, charts::latency_groups(run)));
    }
    blocks
}

/// Periods of incomplete pairs, and those that an earlier version of fwit has excluded.
fn excluded(view: &ExperimentView) -> Vec<Block> {
    let rows = view.periods.iter().filter_map(|p| {
        let variant = &view.variants.get(p.variant as usize)?.name;
        let at = crate::happened::at(p.started_s);
        Some(row![
            (p.pair + 1).to_string(),
            p.attempt.to_string(),
            variant,
            at,
            p.excluded.as_ref()?
        ])
    });
    let heads = ["pair", "try", "variant", "at", "why"].map(words);
    let table = Table::new("Excluded periods, one by one", heads.into(), rows.collect());
    vec![Block::Fold(counted(table.rows.len() as u64, "period"), vec![table.block()])]
}

fn details(view: &ExperimentView) -> Vec<Block> {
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
    vec![Block::Facts(facts.collect()), plan_text(&view.plan)]
}
