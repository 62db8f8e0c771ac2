//! Computes the intervals of a comparison in small steps.

use std::rc::Rc;

use fwit_stats::sections::RunEstimates;

use super::missing::missing_interval_message;
use super::per_second::PerSecondLatencies;
use super::view::ComparisonIntervals;
use super::widening::build_operation_intervals;
use crate::judgement::Scope;
use crate::run::compare::run_letter;
use crate::run::view::Measure;

/// A comparison in progress: first all operations together, then each one; within each, run by run.
#[derive(Debug)]
pub struct ComparisonIntervalsJob {
    runs: Vec<Rc<PerSecondLatencies>>,
    scopes: Vec<Scope>,
    scope_index: usize,
    /// Results of the finished runs in the current scope.
    finished_runs: Vec<Option<RunEstimates>>,
    results: ComparisonIntervals,
}

impl ComparisonIntervalsJob {
    /// Prepares the comparison of these runs with the first one.
    pub fn new(runs: Vec<Rc<PerSecondLatencies>>, measure: Measure) -> ComparisonIntervalsJob {
        let measure = if measure == Measure::Cluster { measure } else { Measure::Response };
        let mut scopes = vec![Scope::All];
        for scope in runs.iter().flat_map(|run| run.scopes()) {
            if !scopes.contains(&scope) {
                scopes.push(scope);
            }
        }
        let out = ComparisonIntervals {
            measure,
            seconds: runs.iter().map(|r| r.len() as u32).collect(),
            scopes: Vec::new(),
            problems: Vec::new(),
        };
        ComparisonIntervalsJob {
            runs,
            scopes,
            scope_index: 0,
            finished_runs: Vec::new(),
            results: out,
        }
    }

    /// Processes one more run. Returns true while there is more to do.
    pub fn process_next_run(&mut self) -> bool {
        let Some(scope) = self.scopes.get(self.scope_index).cloned() else { return false };
        if let Some(run) = self.runs.get(self.finished_runs.len()) {
            let estimates = run.estimates(&scope);
            if scope == Scope::All {
                let label = run_letter(self.finished_runs.len());
                self.results.problems.extend(missing_interval_message(
                    &label,
                    run.len(),
                    estimates.as_ref(),
                ));
            }
            self.finished_runs.push(estimates);
        }
        if self.finished_runs.len() >= self.runs.len() {
            let done = std::mem::take(&mut self.finished_runs);
            let bucket_step = self.runs.iter().map(|run| run.bucket_step()).max().unwrap_or(1);
            self.results.scopes.push(build_operation_intervals(scope, &done, bucket_step));
            self.scope_index += 1;
        }
        self.scope_index < self.scopes.len()
    }

    /// Share of the work done, 0 to 1.
    pub fn progress(&self) -> f64 {
        let runs = self.finished_runs.len() as f64 / self.runs.len().max(1) as f64;
        ((self.scope_index as f64 + runs) / self.scopes.len() as f64).min(1.0)
    }

    /// The results so far, beginning with the scope of all operations.
    pub fn partial_results(&self) -> &ComparisonIntervals {
        &self.results
    }

    /// The complete results.
    pub fn into_results(self) -> ComparisonIntervals {
        self.results
    }
}
