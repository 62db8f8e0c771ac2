//! Turns the list of checks into an exit code. The child modules report the same checks.
//!
//! Invariants: the checks come from `fwit_analysis::checks`, as in the page. Flags only add
//! baseline rules and select which results count. Noise never fails a check.
//!
//! End-to-end tests are in tests/cli/checks.rs.

mod baseline;
pub mod json;
mod junit;
mod markdown;
mod reports;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus, CheckWaiver, overall_status};
use fwit_analysis::experiment::view::ExperimentView;

pub use self::baseline::{BaselineRules, unusable_baseline_reason};
pub use self::json::{print_json_result, run_json_fields};
pub use self::reports::write_document_reports;
use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::{ExitPolicyFlags, ExperimentGateFlags, RunGateFlags};

impl ExitPolicyFlags {
    /// Marks the checks that do not count.
    pub fn apply_waivers(self, checks: &mut [Check]) {
        for check in checks.iter_mut().filter(|c| self.allow_findings && c.kind.is_correctness()) {
            check.waiver.get_or_insert(CheckWaiver::AllowFindings);
        }
    }

    pub fn exit_outcome<'a>(self, checks: impl IntoIterator<Item = &'a Check>) -> ExitOutcome {
        match overall_status(checks) {
            CheckStatus::Failed => ExitOutcome::Failed,
            CheckStatus::NotChecked => ExitOutcome::NotChecked,
            CheckStatus::Inconclusive if self.strict => ExitOutcome::NotChecked,
            CheckStatus::Inconclusive | CheckStatus::Passed => ExitOutcome::Success,
        }
    }
}

impl RunGateFlags {
    /// Completes the run's checks with the rules and waivers of the command line.
    pub fn apply_gate_to_run(&self, baselines: &BaselineRules, run: &mut LoadedRun) -> ExitOutcome {
        let rules = baselines.evaluate(run);
        run.view.file.checks.extend(rules);
        self.policy.apply_waivers(&mut run.view.file.checks);
        self.policy.exit_outcome(&run.view.file.checks)
    }
}

impl ExperimentGateFlags {
    /// Applies the command line's waivers to the experiment's checks. Without `--fail-if-worse`,
    /// only the checks of the comparison's own validity count.
    pub fn apply_gate_to_experiment(&self, view: &mut ExperimentView) -> ExitOutcome {
        self.policy.apply_waivers(&mut view.checks);
        let is_about_validity = |kind| {
            matches!(
                kind,
                CheckKind::Fault | CheckKind::LoadCompleted | CheckKind::BenchmarkNumbers
            )
        };
        let checks = view.checks.iter();
        self.policy.exit_outcome(checks.filter(|c| self.fail_if_worse || is_about_validity(c.kind)))
    }
}

#[cfg(test)]
mod tests {
    use CheckStatus::{Failed, Inconclusive, NotChecked, Passed};

    use super::*;

    #[test]
    fn exit_code_depends_on_checks_and_policy() {
        let exit = |policy: ExitPolicyFlags, kind, status| {
            let mut checks = [Check::new(kind, "x").with_result(status, "")];
            policy.apply_waivers(&mut checks);
            policy.exit_outcome(&checks).exit_code()
        };
        let plain = ExitPolicyFlags::default();
        let codes = |policy, kind| {
            [Passed, Inconclusive, NotChecked, Failed].map(|s| exit(policy, kind, s))
        };
        assert_eq!(codes(plain, CheckKind::WritesKept), [0, 0, 4, 99]);
        assert_eq!(
            codes(ExitPolicyFlags { strict: true, ..plain }, CheckKind::WritesKept),
            [0, 4, 4, 99]
        );
        let allowing = ExitPolicyFlags { allow_findings: true, ..plain };
        assert_eq!(codes(allowing, CheckKind::EventsDelivered), [0; 4]);
        assert_eq!(codes(allowing, CheckKind::Threshold), [0, 0, 4, 99]);
    }
}
