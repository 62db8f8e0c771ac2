//! The report of a comparison, with the same texts, figures and charts as on the page.

use fwit_chart::sign;
use fwit_present::change::ChangeWords;
use fwit_present::charts::{self, Over};
use fwit_present::compared_runs::Look;
use fwit_present::form::{label, value_words};
use fwit_present::shift::shift;
use fwit_present::table::{folded as parameters, metric_value};
use fwit_quantities::units::three_digits;
use fwit_report::run::compare::{Comparison, Metric, PlanDifference};
use fwit_report::run::intervals::RunIntervals;
use fwit_report::run::view::RunView;

use super::charts::Charts;
use super::page;
use super::text::{Cell, Section, Table, element, esc, folded, hint, p, section};
use crate::error::ExportError;
use crate::when;

/// The data for the report of a comparison. `runs` and `looks` have one entry for each run in
/// `comparison`.
#[derive(Clone, Copy, Debug)]
pub struct Compared<'a> {
    /// The comparison, with intervals if they are known.
    pub comparison: &'a Comparison,
    pub runs: &'a [&'a RunView],
    /// How they are shown.
    pub looks: &'a [Look],
    /// The intervals of single runs.
    pub intervals: Option<&'a RunIntervals>,
}

/// The report of a comparison.
pub(crate) fn report(compared: &Compared) -> Result<String, ExportError> {
    let c = compared.comparison;
    let names: Vec<&str> = c.runs.iter().map(|run| run.label.as_str()).collect();
    let title = names.join(" against ");
    let sections = [
        says(c),
        plans(c),
        section("numbers", "Numbers", &numbers(compared, "Whole runs", |m| m.op.is_none())),
        section(
            "operations",
            "Operation by operation",
            &numbers(compared, "Operation by operation", |m| m.op.is_some()),
        ),
        distribution(compared)?,
        over_time(compared)?,
    ];
    let sections: Vec<Section> = sections.into_iter().flatten().collect();
    let foot = format!(
        "Comparison written by fwit {}. Its numbers are those of fwit’s page. Dates are in UTC.",
        env!("CARGO_PKG_VERSION")
    );
    Ok(page(&title, &head(compared, &title), &sections, &foot))
}

/// The table of the runs, each with its sign.
fn head(compared: &Compared, title: &str) -> String {
    let heads =
        ["run", "name", "began", "measured", "timed by"].map(|text| (text, text == "measured"));
    let mut table = Table::new("The runs", &heads);
    for ((head, run), look) in
        compared.comparison.runs.iter().zip(compared.runs).zip(compared.looks)
    {
        table.row([
            Cell::html(signed(look)),
            Cell::text(&head.name).class("wrap").title(Some(head.id.clone())),
            Cell::text(when::start(run)),
            Cell::number(format!("{} s", three_digits(head.measured_s))),
            Cell::text(&head.time_source),
        ]);
    }
    let first = compared.looks.first().map_or("", |look| &look.name);
    format!(
        "<header>\n{}{}{}</header>\n",
        element("h1", title),
        element("p class=\"lead\"", &format!("Every run is compared with {first}, the baseline.")),
        table.html()
    )
}

/// A run's sign and name.
fn signed(look: &Look) -> String {
    format!(
        "<span class=\"run\">{} {}</span>",
        sign::svg(look.legend(), look.colour()),
        esc(&look.name)
    )
}

/// The section with the findings and notes.
fn says(c: &Comparison) -> Option<Section> {
    let says: String = c.findings.iter().chain(&c.control_says).map(|text| p(text)).collect();
    let notes: String = c.notes.iter().map(|text| p(text)).collect();
    let notes = format!("<div class=\"verdict\">\n{notes}</div>\n");
    section("says", "What these runs can say", &(says + &notes))
}

/// The section with the differences between the plans.
fn plans(c: &Comparison) -> Option<Section> {
    let heads: Vec<(&str, bool)> = std::iter::once(("setting", false))
        .chain(c.runs.iter().map(|run| (run.label.as_str(), false)))
        .collect();
    let table = |name: &'static str, list: Vec<&PlanDifference>| {
        let mut table = Table::new(name, &heads);
        for d in list {
            let values =
                d.values.iter().map(|v| Cell::text(value_words(&d.field, v)).class("brief"));
            table.row(std::iter::once(Cell::text(label(&d.field))).chain(values));
        }
        table.html()
    };
    let (hidden, shown) = parameters(c);
    let mut body = table("What differs between the plans", shown);
    let more = table("Parameters of the simulation", hidden);
    if !more.is_empty() {
        body += &folded("Parameters of the simulation", &more);
    }
    if body.is_empty() && c.runs.iter().all(|run| !run.foreign) {
        body = hint("Nothing.");
    }
    section("plans", "What differs between the plans", &body)
}

/// A table with one row per metric and one column per run: the value, and how it differs from the
/// baseline's.
fn numbers(compared: &Compared, name: &'static str, keep: fn(&Metric) -> bool) -> String {
    let looks = compared.looks.iter().map(|look| Cell::html(signed(look)).class("number"));
    let heads = std::iter::once(Cell::text("metric")).chain(looks);
    let mut table = Table::headed(name, heads);
    for metric in compared.comparison.metrics.iter().filter(|m| keep(m)) {
        let op = metric.op.as_ref().map_or_else(String::new, |op| format!("{op}, "));
        let cells = (0..metric.values.len()).map(|i| {
            let value = esc(&metric_value(metric, i));
            let change = metric.changes.get(i).and_then(Option::as_ref);
            let change =
                change.map_or_else(String::new, |c| change_html(&ChangeWords::of(metric, c)));
            Cell::html(value + &change).class("number")
        });
        table.row(std::iter::once(Cell::text(format!("{op}{}", metric.name))).chain(cells));
    }
    table.html()
}

fn change_html(change: &ChangeWords) -> String {
    let interval = change.interval.as_ref().map_or_else(String::new, |(text, title)| {
        format!("<small title=\"{}\">{}</small>", esc(title), esc(text))
    });
    format!(
        "<span class=\"change {}\" title=\"{}\">{} {}</span>{interval}",
        change.tone,
        esc(&change.title),
        change.sign,
        esc(&change.words)
    )
}

/// The section with percentile curves, their bands, and the shift function.
fn distribution(compared: &Compared) -> Result<Option<Section>, ExportError> {
    let mut all = Charts::new("d");
    let measure = compared.comparison.measure;
    let drawn = charts::compared_percentiles(
        compared.runs,
        compared.looks,
        measure,
        None,
        compared.intervals,
    );
    all.half("Latency by percentile", drawn)?;
    let first = compared.looks.first().map_or("", |look| &look.name);
    let shifts: Vec<_> =
        compared.looks.iter().cloned().zip(compared.comparison.shift.iter().cloned()).collect();
    all.half("Shift function", shift(first, &shifts))?;
    Ok(section("distribution", "Distribution", &all.html()))
}

/// The section with throughput, p50 and p99 by second.
fn over_time(compared: &Compared) -> Result<Option<Section>, ExportError> {
    let mut all = Charts::new("t");
    let measure = compared.comparison.measure;
    for (title, over) in [
        ("Throughput", Over::Throughput),
        ("p50 over time", Over::Latency(0, measure)),
        ("p99 over time", Over::Latency(1, measure)),
    ] {
        all.half(title, charts::compared_series(compared.runs, compared.looks, over))?;
    }
    Ok(section("time", "Over time", &all.html()))
}
