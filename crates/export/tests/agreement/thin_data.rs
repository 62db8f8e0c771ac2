//! Varies the number of operations, the number of samples and zeros. No way of comparing may call a
//! regression equal because it could not judge it.

use fwit_analysis::experiment::analyze_experiment;
use fwit_analysis::run::view::Percentile;
use fwit_export::render_markdown_summary;
use fwit_stats::random::RandomStream;
use fwit_view_model::document::experiment::experiment_document;
use fwit_view_model::document::{Block, BuiltTabs, Document};

use super::entry_points::{self, Statement};
use super::{MAX_HEADLINE_WORDS, RUNS, count_words, record_run};
use crate::recount::reference::{Log, Request, TIMED_OUT, TIMEOUT_MS};

const MEDIAN_MS: f64 = 50.0;
/// One request in this many is of the last operation.
const RARE_OPERATION_INTERVAL: u64 = 80;
const DENSE_PER_S: u64 = 200;
/// A run of ten seconds then has no p99.
const SPARSE_PER_S: u64 = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Regression {
    None,
    /// The rarest operation takes ten times as long.
    RareOperation,
    /// 4 % of the requests take twenty times as long.
    Tail,
    /// One request in 70 fails.
    Errors,
    /// The baseline's latencies are rounded to 0.
    FromZero,
}

#[derive(Clone, Copy, Debug)]
struct Case {
    regression: Regression,
    operations: u64,
    requests_per_s: u64,
}

impl Case {
    fn log(self, side: usize, run: usize, length_s: u64) -> Log {
        let random = &mut RandomStream::new(self.operations, "thin data", (2 * run + side) as _);
        let has = |regression| side == 1 && self.regression == regression;
        let request = |index: u64| {
            let is_rare = index.is_multiple_of(RARE_OPERATION_INTERVAL);
            let op = if is_rare { self.operations - 1 } else { index % (self.operations - 1) };
            let factor = match () {
                () if has(Regression::RareOperation) && is_rare => 10.0,
                () if has(Regression::Tail) && random.uniform_below(100) < 4 => 20.0,
                () if self.regression == Regression::FromZero && side == 0 => 0.0,
                () => 1.0,
            };
            Request {
                op: op as usize,
                first_node: 0,
                last_node: 0,
                start_ms: 1_000 * index / self.requests_per_s,
                latency_ms: (factor * random.lognormal(MEDIAN_MS, 0.02)).round() as u64,
                status: if has(Regression::Errors) && index % 70 == 69 { 503 } else { 200 },
            }
        };
        let requests = (0..self.requests_per_s * (length_s + 2)).map(request).collect();
        Log { window_ms: Some((2_000, 1_000 * (length_s + 2))), requests }
    }

    fn statements(self) -> Vec<(&'static str, Statement)> {
        let run = |side, index, length_s| record_run(&self.log(side, index, length_s), side, index);
        let [_, pair] = entry_points::pair(&[0, 1].map(|side| run(side, 0, 60)));
        let sides = [0, 1].map(|side| Vec::from_iter((0..RUNS).map(|index| run(side, index, 10))));
        let [experiment, ab] = entry_points::experiment_and_ab(&sides);
        vec![
            ("pair", pair),
            ("groups", entry_points::groups(&sides)),
            ("experiment", experiment),
            ("ab", ab),
            ("trend", entry_points::trend(&sides)),
        ]
    }

    fn find_fault(self, name: &str, statement: &Statement) -> Option<&'static str> {
        let headline = statement.headline.as_deref().unwrap_or_default();
        let has_regression = self.regression != Regression::None;
        let is_dense = self.requests_per_s == DENSE_PER_S;
        let is_gate = statement.stops_gate.is_some();
        // A gate has all periods together, but each has only two requests of the rare operation.
        let is_visible = is_dense
            || self.regression == Regression::FromZero
            || is_gate && self.regression != Regression::RareOperation;
        let claims_equality = headline.starts_with("No relevant difference");
        let has_scope = headline.contains(" in ") || headline.ends_with(" overall.");
        let is_named = headline.contains("slower") || headline.contains(" rose ");
        let faults = [
            (!statement.better.is_empty(), "it claims an improvement"),
            (!has_regression && !statement.worse.is_empty(), "it claims a regression"),
            (!has_regression && is_gate && !statement.passes_strict_gate, "its gate does not pass"),
            (has_regression && claims_equality && !has_scope, "it calls the sides equal"),
            (!is_dense && name != "pair" && claims_equality && !has_scope, "it names no scope"),
            (has_regression && is_visible && !is_named, "its headline misses the regression"),
            (has_regression && is_visible && statement.passes_strict_gate, "its gate passes"),
            (count_words(headline) > MAX_HEADLINE_WORDS, "its headline is too long"),
        ];
        faults.into_iter().find(|(applies, _)| *applies).map(|(_, fault)| fault)
    }
}

#[test]
fn what_was_not_judged_is_not_called_equal() {
    use Regression::{Errors, FromZero, RareOperation, Tail};
    let mut faults = Vec::new();
    for regression in [Regression::None, RareOperation, Tail, Errors, FromZero] {
        for (operations, requests_per_s) in
            [(4, DENSE_PER_S), (4, SPARSE_PER_S), (23, DENSE_PER_S), (23, SPARSE_PER_S)]
        {
            let case = Case { regression, operations, requests_per_s };
            for (name, statement) in case.statements() {
                let fault = case.find_fault(name, &statement);
                faults.extend(
                    fault.map(|fault| {
                        format!("{name}: {fault}: {case:?}, {:?}", statement.headline)
                    }),
                );
            }
        }
    }
    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
}

/// The summary of an experiment with thin tails, in which `change` is applied to B's requests.
fn experiment_summary(change: impl Fn(usize, &mut Request)) -> String {
    render_markdown_summary(&document_of_experiment(change))
}

fn document_of_experiment(change: impl Fn(usize, &mut Request)) -> Document {
    let case = Case { regression: Regression::None, operations: 4, requests_per_s: SPARSE_PER_S };
    let run = |side, index| {
        let mut log = case.log(side, index, 10);
        if side == 1 {
            log.requests.iter_mut().enumerate().for_each(|(at, request)| change(at, request));
        }
        record_run(&log, side, index)
    };
    let [a, b] = [0, 1].map(|side| Vec::from_iter((0..RUNS).map(|index| run(side, index))));
    let view = analyze_experiment(&entry_points::experiment_file([&a, &b])).unwrap();
    experiment_document(&view, Percentile::P50, BuiltTabs::All)
}

#[test]
fn the_control_of_an_experiment_has_no_levels() {
    let document = document_of_experiment(|_, request| request.latency_ms *= 3);
    let control = document.sections.iter().find(|section| section.id == "control").unwrap();
    let Block::Alternatives(_, variants) = &control.blocks[0] else { panic!("{control:?}") };
    let Some(Block::Table(table)) = variants[0].1.last() else { panic!("{control:?}") };
    assert_eq!([&table.headers[0].text, &table.headers[1].text], ["metric", "change"]);
    assert!(table.rows.iter().all(|row| row.len() == table.headers.len()));
}

fn table_row<'a>(summary: &'a str, metric: &str) -> &'a str {
    let row = summary.lines().find(|line| line.starts_with(&format!("| {metric}")));
    row.unwrap_or_else(|| panic!("no row for {metric}:\n{summary}"))
}

#[test]
fn the_table_of_an_experiment_shows_a_pooled_tail_without_a_verdict() {
    let summary = experiment_summary(|_, _| {});
    assert!(table_row(&summary, "read p9").contains("inconclusive"), "{summary}");
}

#[test]
fn the_table_of_an_experiment_shows_what_timeouts_do_to_its_figures() {
    let summary = experiment_summary(|at, request| match at % 7 {
        0 => (request.status, request.latency_ms) = (TIMED_OUT, TIMEOUT_MS),
        _ => request.latency_ms /= 2,
    });
    assert!(table_row(&summary, "read p50").contains("not comparable"), "{summary}");
    assert!(table_row(&summary, "read p9").contains("&gt;38× slower"), "{summary}");
}
