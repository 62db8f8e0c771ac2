//! The columns of the latency table: the texts of their cells.

use super::figure::{self, Cell};
use fwit_quantities::sample::Outcome;
use fwit_quantities::units::three_digits;
pub use fwit_report::run::columns::Column;
use fwit_report::run::compare::{Comparison, Metric, Mixture, PlanDifference, Unit};
use fwit_report::run::view::{Measure, NodeFile, Row, Shown};

/// A column's cell in a row.
pub fn cell(column: Column, row: &Row, measure: Measure) -> Cell {
    let summary = row.measure(measure);
    match column {
        Column::Count => Cell::plain(figure::count(row.answers())),
        // Files of other tools may lack the duration of the run.
        Column::Rate if row.rate_per_s == 0.0 && row.completed > 0 => Cell::plain("–".into()),
        Column::Rate => Cell::plain(three_digits(row.rate_per_s)),
        Column::Mean => Cell::plain(figure::mean_and_max(summary).0),
        Column::Percentile(i) => figure::percentile_cell(summary, i),
        Column::Max => Cell::plain(figure::mean_and_max(summary).1),
        Column::Errors => {
            let text = figure::count(row.errors());
            let why = (row.errors() > 0).then(|| failures(row));
            Cell { text, shown: Shown::Full, why }
        }
        Column::Redirected => Cell::plain(figure::count(row.redirected)),
    }
}

/// A metric's value in the n-th compared run, with its unit. It begins with “≈” if there are
/// too few answers.
pub fn metric_value(metric: &Metric, i: usize) -> String {
    let Some(v) = metric.values.get(i).copied().flatten() else { return "–".into() };
    let text = match metric.unit {
        Unit::PerSecond => format!("{}/s", three_digits(v)),
        Unit::Micros if metric.beyond.get(i) == Some(&true) => format!("> {} ms", figure::ms(v)),
        Unit::Micros => format!("{} ms", figure::ms(v)),
        Unit::Share => figure::percent(v),
        Unit::Count => three_digits(v),
    };
    if metric.reliable.get(i) == Some(&false) { format!("≈{text}") } else { text }
}

/// The nodes that received requests, and a sentence about the others.
pub fn asked(nodes: &[Row]) -> (Vec<Row>, Option<String>) {
    let is_asked = |row: &&Row| row.issued + row.completed > 0;
    let (asked, others): (Vec<&Row>, Vec<&Row>) = nodes.iter().partition(is_asked);
    let names: Vec<&str> = others.iter().filter_map(|row| row.node.as_deref()).collect();
    let words = match names.len() {
        0 => None,
        1..=6 => Some(format!("No requests went to {}.", names.join(", "))),
        n => Some(format!("{n} other nodes got no requests.")),
    };
    (asked.into_iter().cloned().collect(), words)
}

/// A node's role, if it reports whether it leads.
pub fn role(leads: Option<bool>) -> &'static str {
    match leads {
        Some(true) => "leader",
        Some(false) => "follower",
        None => "unknown",
    }
}

/// A node's role, and whether it sends the timing header, in words.
pub fn node_words(node: &NodeFile) -> (&'static str, &'static str) {
    let role = role(node.leads);
    let timing = match node.timing_header {
        Some(true) => "yes",
        Some(false) => "no",
        None => "no answer",
    };
    (role, timing)
}

/// The share of failed requests, and their numbers by outcome: `2.00 %: timeout 2`.
pub fn failures(row: &Row) -> String {
    format!("{}: {}", figure::percent(row.error_share()), outcomes(row))
}

/// `; not found 3, conflict 2`, to append to the errors. These responses are not errors, but many
/// of them show that the load does not do what it should.
pub fn other_outcomes(row: &Row) -> String {
    let some = [Outcome::NotFound, Outcome::Conflict].into_iter().filter(|o| row.count(*o) > 0);
    let parts: Vec<_> =
        some.map(|o| format!("{} {}", o.label(), figure::count(row.count(o)))).collect();
    if parts.is_empty() { String::new() } else { format!("; {}", parts.join(", ")) }
}

/// The failed requests by outcome: `timeout 3, network 2`.
pub fn outcomes(row: &Row) -> String {
    let failed = Outcome::ALL.into_iter().filter(|o| o.is_error() && row.count(*o) > 0);
    failed
        .map(|o| format!("{} {}", o.label(), figure::count(row.count(o))))
        .collect::<Vec<_>>()
        .join(", ")
}

/// The differences between plans: first those that are collapsed, then those that are shown. If
/// simulated runs are compared with real ones, the parameters of the simulation are collapsed,
/// because real runs have none.
pub fn folded(c: &Comparison) -> (Vec<&PlanDifference>, Vec<&PlanDifference>) {
    let both = c.mixture() == Mixture::Both;
    c.plan_differences.iter().partition(|d| both && d.field.starts_with("cluster.sim."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::view::Summary;

    fn row(op: &str, count: u64, p50: u64) -> Row {
        let mut outcomes = [0; Outcome::COUNT];
        outcomes[Outcome::Ok.index()] = count;
        outcomes[Outcome::Timeout.index()] = 2;
        let cluster = Summary { count, at_us: [p50; 5], ..Summary::default() };
        Row { op: Some(op.into()), outcomes, cluster, ..Row::default() }
    }

    #[test]
    fn errors_say_what_they_were() {
        let cell = cell(Column::Errors, &row("get", 98, 1), Measure::Cluster);
        assert_eq!(cell.text, "2");
        assert_eq!(cell.why.unwrap(), "2.00\u{202f}%: timeout 2");
        assert_eq!(Column::ALL.iter().filter(|c| c.is_latency()).count(), 7);
    }

    #[test]
    fn parameters_of_a_simulation_are_folded_beside_real_runs_only() {
        use fwit_report::run::compare::compare;
        use fwit_report::run::{sample::sample, view::Measure};
        let simulated = |name: &str| {
            let mut run = sample(name, 1.0);
            run.plan.cluster.protocol = fwit_model::protocol::SIMULATED.into();
            run.plan = fwit_model::plan::wire::to_file(&fwit_model::plan::preset(name).unwrap());
            run
        };
        let (real, sim, other) =
            (sample("a", 1.0), simulated("three regions"), simulated("busy leader"));
        let both = compare(&[&real, &sim], &[], Measure::Cluster);
        let (hidden, shown) = folded(&both);
        assert!(hidden.len() > 50 && shown.iter().any(|d| d.field == "cluster.dialect"));
        assert!(shown.iter().all(|d| !d.field.starts_with("cluster.sim.")), "{shown:?}");
        assert_eq!(folded(&compare(&[&sim, &other], &[], Measure::Cluster)).0.len(), 0);
    }
}
