//! Chooses the latency statistics for the table of a pair.

use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::view::OperationKind;

use super::is_of_api;
use crate::document::comparison::metrics::{operations_of, tails_of};
use crate::document::comparison::{BASELINE, Compared, ONLY_ROW};

const P50: Statistic = Statistic::Percentile(0.5);
const P90: Statistic = Statistic::Percentile(0.9);
const P95: Statistic = Statistic::Percentile(0.95);
const P99: Statistic = Statistic::Percentile(0.99);

pub(super) struct ShownStatistics {
    all: Vec<Statistic>,
    /// One of `all`, for which only a wide window has room.
    wide_only: Option<Statistic>,
}

impl ShownStatistics {
    /// The chosen percentile, those that the headline or the board has, and a tail.
    pub fn choose(compared: &Compared) -> ShownStatistics {
        let table = compared.figures.table;
        let mut statistics = vec![table.displayed];
        for metric in compared.named_metrics().chain(&compared.board_metrics) {
            if metric.is_latency() && !statistics.contains(&metric.statistic) {
                statistics.push(metric.statistic);
            }
        }
        if statistics.len() == 1 {
            statistics.extend(tails_of(table).next_back().map(|tail| tail.statistic));
        }
        if let [_, tail] = &mut statistics[..] {
            *tail = tail_of_most_operations(compared, *tail);
        }
        if statistics == [P50, P99] {
            return ShownStatistics { all: vec![P50, P95, P99], wide_only: Some(P95) };
        }
        ShownStatistics { all: statistics, wide_only: None }
    }

    /// In the order of the columns.
    pub fn metrics(&self, scope: &Scope) -> impl Iterator<Item = Metric> {
        self.all.iter().map(|statistic| Metric::new(*statistic, scope.clone()))
    }

    pub fn is_wide_only(&self, statistic: Statistic) -> bool {
        self.wide_only == Some(statistic)
    }
}

pub(super) fn names_statistic(compared: &Compared, statistic: Statistic) -> bool {
    compared.named_metrics().any(|metric| metric.statistic == statistic)
}

/// A lower percentile in place of `tail`, if most endpoints have too few samples for that.
fn tail_of_most_operations(compared: &Compared, tail: Statistic) -> Statistic {
    if tail != P99 || names_statistic(compared, tail) || !is_of_api(compared) {
        return tail;
    }
    let operations = operations_of(compared.input.runs);
    let is_mostly_known = |statistic: &Statistic| {
        let has_value = |(op, _): &&(String, OperationKind)| {
            let metric = Metric::new(*statistic, Scope::Operation(op.clone()));
            compared.figures.value(ONLY_ROW, BASELINE, &metric).typical.is_some()
        };
        2 * operations.iter().filter(has_value).count() >= operations.len()
    };
    [P99, P95, P90]
        .into_iter()
        .filter(|other| *other != compared.figures.table.displayed)
        .find(is_mostly_known)
        .unwrap_or(tail)
}
