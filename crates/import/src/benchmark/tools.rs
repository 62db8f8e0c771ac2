//! The programs whose output is known. Each reads one of its runs, and describes its other lines.
//!
//! The compared numbers are the throughput, the typical and the tail latency, and the failures.
//! They keep the names that the program prints.

mod apache_bench;
mod drafts;
mod go_test;
mod hey;
mod k6;
mod locust;
mod pgbench;
mod redis;
mod sysbench;
mod vegeta;
mod wrk;

use super::metric::MetricValue;
use super::text::Lines;
use crate::draft::RunDraft;

pub(super) use self::apache_bench::APACHE_BENCH;
pub(super) use self::hey::{HEY, OHA};
pub(super) use self::k6::{K6, is_after_k6_results};
pub(super) use self::pgbench::PGBENCH;
pub(super) use self::redis::REDIS_BENCHMARK;
pub(super) use self::sysbench::{SYSBENCH, indexes_outside_checkpoints};
pub(super) use self::vegeta::VEGETA;
pub(super) use self::wrk::{WRK, is_wrk_output};

const US_PER_MS: f64 = 1e3;

/// Its patterns match the beginning of a line.
pub(super) struct Tool {
    pub name: &'static str,
    /// Its output has all texts of one of these groups. Searching for them is quick.
    markers: &'static [&'static [&'static str]],
    /// Fields that only its results have, once in each run.
    pub signature: &'static str,
    /// The lines that can begin a run.
    pub starts: &'static str,
    /// Headings below which a run repeats its fields.
    pub sections: &'static str,
    /// The settings that a shortened run takes from the one before it.
    pub header: &'static str,
    /// All of its settings, and its progress.
    pub settings: &'static str,
    /// Its results that are not compared.
    pub details: &'static str,
    /// Whether its runs are different tests, which are all compared.
    has_several_tests: bool,
    /// Whether list markup is removed before reading. Some programs print list items themselves.
    pub may_be_list_items: bool,
    pub read: fn(&Lines<'_>) -> Result<ToolRun, String>,
}

pub(super) const TOOLS: [&Tool; 11] = [
    &PGBENCH,
    &SYSBENCH,
    &REDIS_BENCHMARK,
    &HEY,
    &OHA,
    &APACHE_BENCH,
    &K6,
    &VEGETA,
    &locust::LOCUST,
    &go_test::GO_TEST,
    &WRK,
];

/// What one run of a program has printed.
#[derive(Default)]
pub(super) struct ToolRun {
    values: Vec<Option<MetricValue>>,
    /// Numbers whose direction is unknown.
    undirected: Vec<MetricValue>,
    failed_share: Option<f64>,
    /// Empty if its results are not those of requests.
    pub drafts: Vec<RunDraft>,
    /// Tells its drafts from those of the other tests in the same output.
    pub test: Option<String>,
}

impl Tool {
    /// Whether its output has the markers and the signature of `other` too.
    pub fn imitates(&self, other: &Tool) -> bool {
        self.name == OHA.name && other.name == HEY.name
    }

    pub fn has_marker_in(&self, text: &str) -> bool {
        self.markers.iter().any(|group| group.iter().all(|marker| text.contains(marker)))
    }

    pub(super) fn read_numbers(&self, runs: &[&Lines<'_>]) -> Result<ToolNumbers, String> {
        let read = runs.iter().map(|run| (self.read)(run)).collect::<Result<Vec<_>, _>>()?;
        let mut numbers = ToolNumbers { tool: self.name.into(), ..ToolNumbers::default() };
        // If the program ran several times, the last run counts.
        let skipped = if self.has_several_tests { 0 } else { read.len().saturating_sub(1) };
        numbers.is_repeated = skipped > 0;
        for run in read.into_iter().skip(skipped) {
            for value in run.values.into_iter().flatten() {
                let count = numbers.values.len();
                numbers.values.retain(|known| known.number.name != value.number.name);
                numbers.is_repeated |= numbers.values.len() < count;
                numbers.values.push(value);
            }
            numbers.undirected.extend(run.undirected);
            numbers.failed_share = run.failed_share;
        }
        Ok(numbers)
    }
}

/// The numbers of one program.
#[derive(Debug, Default)]
pub struct ToolNumbers {
    pub tool: String,
    pub values: Vec<MetricValue>,
    /// Numbers that are only compared if the user says which direction is better.
    pub undirected: Vec<MetricValue>,
    /// The fraction of failed requests, 0 to 1.
    pub failed_share: Option<f64>,
    /// Whether earlier results were replaced by later ones.
    pub is_repeated: bool,
}

fn failed_fraction(failed: f64, total: f64) -> Option<f64> {
    (total > 0.0).then(|| (failed / total).clamp(0.0, 1.0).abs())
}
