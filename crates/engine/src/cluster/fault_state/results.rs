//! The result of each line of a run's faults.

use std::cell::RefCell;

use fwit_plan::plan::Plan;
use fwit_plan::plan::chaos::ChaosSchedule;
use fwit_run_file::faults::{FaultResult, RollingResult};

/// Maximum number of faults with a separate result. Further faults are added to the last one.
const MAX_FAULT_RESULTS: usize = 200;

/// A line is identified by its text, and has at most one result.
#[derive(Clone, Debug, Default)]
pub(crate) struct FaultResults(RefCell<Vec<FaultResult>>);

impl FaultResults {
    pub fn new(plan: &Plan) -> FaultResults {
        FaultResults(RefCell::new(initial_fault_results(plan)))
    }

    /// Adds to the result of a line.
    pub fn record(&self, rule_text: &str, update: &FaultResult) {
        let mut results = self.0.borrow_mut();
        let known = results.iter().position(|result| result.text == rule_text);
        if known.is_none() && results.len() < MAX_FAULT_RESULTS {
            results.push(FaultResult { text: rule_text.into(), ..FaultResult::default() });
        }
        let index = known.unwrap_or(results.len() - 1);
        results[index].merge(update);
    }

    /// Changes the result of a rolling fault, if its line has a result of its own.
    pub fn update_rolling(&self, rule_text: &str, change: &dyn Fn(&mut RollingResult)) {
        let mut results = self.0.borrow_mut();
        if let Some(result) = results.iter_mut().find(|result| result.text == rule_text) {
            change(result.rolling.get_or_insert_default());
        }
    }

    /// Whether any injection of a line has failed.
    pub fn has_failed(&self, rule_text: &str) -> bool {
        self.0.borrow().iter().any(|result| result.text == rule_text && result.failed > 0)
    }

    pub fn into_vec(self) -> Vec<FaultResult> {
        self.0.into_inner()
    }
}

/// The results of the plan's faults before any of them is due.
fn initial_fault_results(plan: &Plan) -> Vec<FaultResult> {
    let mut results: Vec<FaultResult> = Vec::new();
    for line in plan.chaos.iter().filter(|line| line.action.is_checked_fault()) {
        if results.iter().all(|result| result.text != line.text) {
            let is_random =
                matches!(line.schedule, ChaosSchedule::Every(_, probability) if probability < 1.0);
            let rolling = line.action.is_rolling().then(Default::default);
            results.push(FaultResult {
                text: line.text.clone(),
                is_random,
                rolling,
                ..Default::default()
            });
        }
    }
    results
}
