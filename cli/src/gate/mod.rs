//! Turns the list of checks into an exit code, JSON, JUnit XML and Markdown.
//!
//! Invariants: the checks come from `fwit_report::checks`, as in the page. Flags only add rules
//! against a baseline, and say which results count. Noise never fails a check.
//! Tests: beside the code; tests/cli/checks.rs runs the program.

mod baseline;
mod junit;
mod markdown;

use std::path::Path;

use anyhow::Result;
use fwit_export::{Choice, Form, export};
use fwit_quantities::sample::Outcome::{Conflict, NotFound};
use fwit_report::checks::{Check, CheckKind, CheckStatus, Waiver, verdict};
use fwit_report::experiment::view::ExperimentView;
use fwit_report::run::view::RunView;
use serde_json::{Value, json};

pub use self::baseline::{Baselines, why_no_baseline};
use crate::exit::Exit;
use crate::files::{self, Run};
use crate::flags::{GateFlags, PolicyFlags, VerdictFlags};
use crate::terminal;

impl PolicyFlags {
    /// Marks the checks that do not count.
    pub fn waive(self, checks: &mut [Check]) {
        for check in checks.iter_mut().filter(|c| self.allow_findings && c.kind.is_correctness()) {
            check.waiver.get_or_insert(Waiver::AllowFindings);
        }
    }

    pub fn exit<'a>(self, checks: impl IntoIterator<Item = &'a Check>) -> Exit {
        match verdict(checks) {
            CheckStatus::Failed => Exit::Failed,
            CheckStatus::NotChecked => Exit::NotChecked,
            CheckStatus::Inconclusive if self.strict => Exit::NotChecked,
            CheckStatus::Inconclusive | CheckStatus::Passed => Exit::Done,
        }
    }
}

impl GateFlags {
    /// Completes the run's checks with the rules and waivers of the command line.
    pub fn apply(&self, baselines: &Baselines, run: &mut Run) -> Exit {
        let rules = baselines.evaluate(run);
        run.view.checks.extend(rules);
        self.policy.waive(&mut run.view.checks);
        self.policy.exit(&run.view.checks)
    }

    /// Writes the files that the flags name.
    pub fn write_reports(&self, run: &Run) -> Result<()> {
        let view = &run.view;
        if let Some(path) = &self.junit {
            let suite = junit::xml(&view.name, view.window.measured_s, &view.checks, self.policy);
            files::write(path, &suite)?;
        }
        let text = export(Form::Markdown, &run.file, view, &Choice::default())?.text;
        markdown::write(self.markdown.as_deref(), &text)
    }
}

impl VerdictFlags {
    /// Adds the waivers of the command line to the experiment's checks. Without `--fail-if-worse`,
    /// only the checks that the comparison itself is valid count.
    pub fn apply(&self, view: &mut ExperimentView) -> Exit {
        self.policy.waive(&mut view.checks);
        let is_about_validity = |kind| {
            matches!(
                kind,
                CheckKind::Fault | CheckKind::LoadCompleted | CheckKind::BenchmarkNumbers
            )
        };
        let checks = view.checks.iter();
        self.policy.exit(checks.filter(|c| self.fail_if_worse || is_about_validity(c.kind)))
    }

    /// Writes the files that the flags name.
    pub fn write_reports(&self, view: &ExperimentView) -> Result<()> {
        if let Some(path) = &self.junit {
            files::write(path, &junit::xml(&view.name, 0.0, &view.checks, self.policy))?;
        }
        let text = fwit_export::markdown(&fwit_present::document::experiment::document(view));
        markdown::write(self.markdown.as_deref(), &text)
    }
}

/// Prints the result of `--json`: a command's own fields, and those that all commands have.
pub fn print_json(mut fields: Value, checks: &[Check], exit: Exit) -> Result<()> {
    fields["status"] = json!(verdict(checks));
    fields["exit_code"] = json!(exit.code());
    fields["checks"] = json!(checks);
    Ok(terminal::print(&format!("{fields}\n"))?)
}

/// The fields of `--json` for a run. `file` is where it was saved.
pub fn run_json(run: &RunView, file: Option<&Path>) -> Value {
    let result = match &run.capacity {
        Some(capacity) => fwit_present::capacity::sentences(capacity),
        None => fwit_present::answer::answer(run).headline,
    };
    let problem = fwit_present::checks::worst_problem(run.checks.iter());
    let (total, events) = (&run.total, &run.subscribers);
    let events = (!events.list.is_empty())
        .then(|| json!({ "delivered": events.delivered(), "lost": events.lost() }));
    json!({
        "answer": problem.into_iter().chain([result]).collect::<Vec<_>>().join(" "),
        "requests": {
            "issued": total.issued,
            "errors": total.errors(),
            "not_found": total.count(NotFound),
            "conflict": total.count(Conflict),
        },
        "events": events,
        "file": file.map(|path| path.display().to_string()),
    })
}

#[cfg(test)]
mod tests {
    use CheckStatus::{Failed, Inconclusive, NotChecked, Passed};

    use super::*;

    #[test]
    fn the_exit_code_follows_from_the_checks_and_the_policy() {
        let exit = |policy: PolicyFlags, kind, status| {
            let mut checks = [Check::new(kind, "x").with_result(status, "")];
            policy.waive(&mut checks);
            policy.exit(&checks).code()
        };
        let plain = PolicyFlags::default();
        let codes = |policy, kind| {
            [Passed, Inconclusive, NotChecked, Failed].map(|s| exit(policy, kind, s))
        };
        assert_eq!(codes(plain, CheckKind::WritesKept), [0, 0, 4, 99]);
        assert_eq!(
            codes(PolicyFlags { strict: true, ..plain }, CheckKind::WritesKept),
            [0, 4, 4, 99]
        );
        let allowing = PolicyFlags { allow_findings: true, ..plain };
        assert_eq!(codes(allowing, CheckKind::EventsDelivered), [0; 4]);
        assert_eq!(codes(allowing, CheckKind::Threshold), [0, 0, 4, 99]);
    }
}
