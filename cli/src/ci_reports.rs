//! Writes the reports of `--junit`, `--markdown` and `--json`.
//!
//! Invariant: however a command ends, its reports are about that command, and none shows a pass
//! after an error.

use std::cell::RefCell;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use fwit_analysis::checks::{Check, CheckKind, CheckStatus, check_with_default_name};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::view::Percentile;
use fwit_export::{ExportFormat, ExportSelection, export_run, render_markdown_summary};
use fwit_plan::secret::Redactor;
use fwit_view_model::document::experiment::experiment_document;
use fwit_view_model::document::{Block, BuiltTabs, Document};
use fwit_view_model::run::checks::describe_check;
use serde_json::{Value, json};

use crate::exit::ERROR_EXIT_CODE;
use crate::files::{self, LoadedRun};
use crate::flags::{CliCommand, ExitPolicyFlags, ReportPaths, SaveFlags};
use crate::gate::BaselineRules;
use crate::junit::render_junit_xml;
use crate::path_conflicts::may_hold_report;
use crate::{compare, gate, terminal};

/// The environment variable with the path of GitHub's step summary.
const STEP_SUMMARY_ENV_VAR: &str = "GITHUB_STEP_SUMMARY";

/// The title of a report without a result.
const DEFAULT_NAME: &str = "fwit";

#[derive(Default)]
pub struct CiReports {
    junit: Option<PathBuf>,
    markdown: Option<PathBuf>,
    prints_json: bool,
    policy: ExitPolicyFlags,
    result: RefCell<Option<ReportedResult>>,
}

/// What the reports say about a command's result.
pub struct ReportedResult {
    name: String,
    seconds: f64,
    checks: Vec<Check>,
    /// Empty for the commands that have no `--markdown`.
    markdown: String,
    /// The command's own fields of `--json`.
    fields: Value,
}

impl ReportedResult {
    pub fn from_json(checks: &[Check], fields: Value) -> ReportedResult {
        ReportedResult {
            name: DEFAULT_NAME.into(),
            seconds: 0.0,
            checks: checks.to_vec(),
            markdown: String::new(),
            fields,
        }
    }

    pub fn from_document(
        name: &str,
        document: &Document,
        checks: &[Check],
        fields: Value,
    ) -> ReportedResult {
        ReportedResult {
            name: name.into(),
            markdown: render_markdown_summary(document),
            ..ReportedResult::from_json(checks, fields)
        }
    }

    pub fn from_experiment(view: &ExperimentView, fields: Value) -> ReportedResult {
        let document = experiment_document(view, Percentile::P50, BuiltTabs::All);
        ReportedResult::from_document(&view.name, &document, &view.checks, fields)
    }

    pub fn from_run(
        run: &LoadedRun,
        baselines: &BaselineRules,
        fields: Value,
    ) -> Result<ReportedResult> {
        let LoadedRun { file, view, .. } = run;
        let comparisons = baselines.baselines().iter().map(|baseline| {
            let mut runs = [baseline.clone(), run.clone()];
            // A failure of the baseline's own job would become the headline of this one.
            runs[0].view.file.checks.retain(|check| check.status != CheckStatus::Failed);
            let choice = GroupingChoice { by: "run".into(), ..GroupingChoice::default() };
            let document = compare::build_document(&runs, &compare::group_runs(&runs, &choice));
            format!("\n{}", fwit_export::render_markdown_summary(&document))
        });
        Ok(ReportedResult {
            name: view.file.name.clone(),
            seconds: view.file.window.measured_s,
            markdown: export_run(ExportFormat::Markdown, file, view, &ExportSelection::default())?
                .text
                + &comparisons.collect::<String>(),
            ..ReportedResult::from_json(&view.file.checks, fields)
        })
    }

    fn empty() -> ReportedResult {
        ReportedResult::from_json(&[], json!({ "answer": "", "file": null }))
    }

    /// Puts the cause before the result.
    fn add_error(&mut self, cause: &str) {
        // Reports are shared, and an error may quote the plan.
        let cause = &*Redactor::default().redact(&cause.into());
        let check =
            check_with_default_name(CheckKind::Command).with_result(CheckStatus::NotChecked, cause);
        let document = Document {
            notes: vec![Block::Check(check.status, describe_check(&check))],
            ..Document::new("fwit did not finish", Vec::new(), "")
        };
        self.markdown.insert_str(0, &(render_markdown_summary(&document) + "\n"));
        self.fields["answer"] = format!("fwit did not finish: {cause}").into();
        self.fields["error"] = cause.into();
        self.checks.insert(0, check);
    }
}

impl CiReports {
    /// Without the reports whose place is refused, or is that of the result.
    pub fn new(command: &CliCommand) -> CiReports {
        let (none, default) = (ReportPaths::default(), ExitPolicyFlags::default());
        let (paths, policy, json, save) = match command {
            CliCommand::Run(flags) => (
                flags.gate.report_paths(),
                flags.gate.policy,
                flags.gate.json,
                Some(&flags.sim_and_save.save),
            ),
            CliCommand::Check(flags) => {
                (flags.gate.report_paths(), flags.gate.policy, flags.gate.json, None)
            }
            CliCommand::Experiment(flags) => (
                flags.verdict.report_paths(),
                flags.verdict.policy,
                flags.json,
                Some(&flags.sim_and_save.save),
            ),
            CliCommand::Ab(flags) => {
                (flags.verdict.report_paths(), flags.verdict.policy, flags.json, Some(&flags.save))
            }
            CliCommand::Capacity(flags) => {
                (none, default, flags.json, Some(&flags.sim_and_save.save))
            }
            CliCommand::Bisect(flags) => (none, default, flags.json, None),
            _ => return CiReports::default(),
        };
        let [junit, markdown] = [paths.junit, paths.markdown]
            .map(|path| path.filter(|path| may_hold_report(command, path)).map(PathBuf::from));
        let prints_json = json && !save.is_some_and(SaveFlags::writes_to_stdout);
        CiReports { junit, markdown, prints_json, policy, result: RefCell::default() }
    }

    /// Replaces the files of an earlier command, because a process that is killed writes nothing.
    pub fn invalidate_earlier_files(&self) -> Result<()> {
        let mut pending = ReportedResult::empty();
        pending.add_error("it was killed, or is still running");
        let mut existing = self
            .render_files(&pending)
            .filter(|(path, _)| path.is_file() && !files::is_stream(path));
        existing.try_for_each(|(path, text)| files::write_output(path, &text))
    }

    /// The result is written by [`CiReports::finish`], because errors may still follow.
    pub fn set_result(&self, result: ReportedResult) {
        self.result.replace(Some(result));
    }

    /// `error` has ended the command. Returns the errors of writing, with which the exit code is 1.
    pub fn finish(self, exit_code: u8, error: Option<&str>) -> Vec<anyhow::Error> {
        let result = self.result.take();
        let has_step_summary =
            result.as_ref().map_or(self.junit.is_some() || self.markdown.is_some(), |result| {
                !result.markdown.is_empty()
            });
        let cause = error.or(result.is_none().then_some("it was stopped before it had a result"));
        let mut result = result.unwrap_or_else(ReportedResult::empty);
        if let Some(cause) = cause {
            result.add_error(cause);
        }

        let written =
            self.render_files(&result).map(|(path, text)| files::write_output(path, &text));
        let mut errors = Vec::from_iter(written.filter_map(Result::err));
        if has_step_summary {
            errors.extend(append_step_summary(&result.markdown).err());
        }
        if self.prints_json {
            if let (None, Some(error)) = (cause, errors.first()) {
                result.add_error(&format!("{error:#}"));
            }
            result.fields["exit_code"] =
                json!(if errors.is_empty() { exit_code } else { ERROR_EXIT_CODE });
            let object = gate::with_checks(result.fields, &result.checks);
            errors.extend(terminal::print_stdout(&format!("{object}\n")).err().map(Into::into));
        }
        errors
    }

    fn render_files(&self, result: &ReportedResult) -> impl Iterator<Item = (&PathBuf, String)> {
        let junit = self.junit.iter().map(|path| {
            (path, render_junit_xml(&result.name, result.seconds, &result.checks, self.policy))
        });
        junit.chain(self.markdown.iter().map(|path| (path, result.markdown.clone())))
    }
}

fn append_step_summary(text: &str) -> Result<()> {
    let Some(path) = std::env::var_os(STEP_SUMMARY_ENV_VAR).filter(|path| !path.is_empty()) else {
        return Ok(());
    };
    let mut file =
        OpenOptions::new().append(true).create(true).open(&path).context(STEP_SUMMARY_ENV_VAR)?;
    writeln!(file, "{text}").context(STEP_SUMMARY_ENV_VAR)
}
