//! Counts the responses of a run by their class.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use serde::{Deserialize, Serialize};

use crate::judgement::statistic::ResponseClass;
use crate::run::view::{RunFile, RunView};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseCounts {
    pub issued: u64,
    pub ok: u64,
    pub not_found: u64,
    pub conflicts: u64,
    pub errors: u64,
}

impl ResponseCounts {
    fn new(issued: u64, outcomes: [u64; RequestOutcome::COUNT]) -> ResponseCounts {
        let errors = RequestOutcome::ALL.into_iter().filter(|outcome| outcome.is_error());
        ResponseCounts {
            issued,
            ok: outcomes[RequestOutcome::Ok.index()],
            not_found: outcomes[RequestOutcome::NotFound.index()],
            conflicts: outcomes[RequestOutcome::Conflict.index()],
            errors: errors.map(|outcome| outcomes[outcome.index()]).fold(0, u64::saturating_add),
        }
    }

    fn add(&mut self, other: &ResponseCounts) {
        self.issued = self.issued.saturating_add(other.issued);
        self.ok = self.ok.saturating_add(other.ok);
        self.not_found = self.not_found.saturating_add(other.not_found);
        self.conflicts = self.conflicts.saturating_add(other.conflicts);
        self.errors = self.errors.saturating_add(other.errors);
    }

    /// The requests that were not aborted.
    pub fn ended(&self) -> u64 {
        [self.not_found, self.conflicts, self.errors].into_iter().fold(self.ok, u64::saturating_add)
    }

    pub(super) fn count(&self, class: ResponseClass) -> u64 {
        match class {
            ResponseClass::Errors => self.errors,
            ResponseClass::NotFound => self.not_found,
            ResponseClass::Conflicts => self.conflicts,
        }
    }

    pub fn share(&self, class: ResponseClass) -> f64 {
        self.count(class) as f64 / self.ended().max(1) as f64
    }
}

/// The responses of a run or a period. Operations without requests are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunResponses {
    pub total: ResponseCounts,
    pub by_op: BTreeMap<String, ResponseCounts>,
}

impl RunResponses {
    pub fn of_run(run: &RunView) -> RunResponses {
        let rows = run.by_op.iter().filter(|row| row.issued > 0);
        RunResponses {
            total: ResponseCounts::new(run.total.issued, run.total.outcomes),
            by_op: BTreeMap::from_iter(rows.filter_map(|row| {
                Some((row.op.clone()?, ResponseCounts::new(row.issued, row.outcomes)))
            })),
        }
    }

    pub fn of_period(run: &RunFile) -> RunResponses {
        let mut responses = RunResponses::default();
        for (op, counts) in run.totals.iter().filter(|(_, counts)| counts.issued > 0) {
            let counts = ResponseCounts::new(counts.issued, counts.counts_by_outcome());
            responses.total.add(&counts);
            responses.by_op.insert(op.clone(), counts);
        }
        responses
    }

    pub(super) fn sum(runs: &[RunResponses]) -> RunResponses {
        let mut sum = RunResponses::default();
        for run in runs {
            sum.total.add(&run.total);
            for (op, counts) in &run.by_op {
                sum.by_op.entry(op.clone()).or_default().add(counts);
            }
        }
        sum
    }

    /// Of an operation, or of all.
    pub fn of(&self, op: Option<&str>) -> Option<&ResponseCounts> {
        op.map_or(Some(&self.total), |op| self.by_op.get(op))
    }
}
