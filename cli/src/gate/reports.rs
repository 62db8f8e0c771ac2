//! Writes the files of `--junit` and `--markdown`.

use anyhow::Result;
use fwit_analysis::checks::Check;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::Percentile;
use fwit_export::{ExportFormat, ExportSelection, export_run};
use fwit_view_model::document::{BuiltTabs, Document};

use super::{junit, markdown};
use crate::files::{self, LoadedRun};
use crate::flags::{ExitPolicyFlags, ExperimentGateFlags, ReportPaths, RunGateFlags};

impl RunGateFlags {
    /// Writes the files that the flags name.
    pub fn write_reports(&self, run: &LoadedRun) -> Result<()> {
        let view = &run.view;
        if let Some(path) = &self.junit {
            let suite = junit::render_junit_xml(
                &view.file.name,
                view.file.window.measured_s,
                &view.file.checks,
                self.policy,
            );
            files::write_output(path, &suite)?;
        }
        let text =
            export_run(ExportFormat::Markdown, &run.file, view, &ExportSelection::default())?.text;
        markdown::write_report_and_step_summary(self.markdown.as_deref(), &text)
    }
}

impl ExperimentGateFlags {
    /// Writes the files that the flags name.
    pub fn write_reports(&self, view: &ExperimentView) -> Result<()> {
        write_document_reports(
            self.report_paths(),
            &view.name,
            &fwit_view_model::document::experiment::experiment_document(
                view,
                Percentile::P50,
                BuiltTabs::All,
            ),
            &view.checks,
            self.policy,
        )
    }
}

/// Writes the files of `--junit` and `--markdown`.
pub fn write_document_reports(
    paths: ReportPaths<'_>,
    name: &str,
    document: &Document,
    checks: &[Check],
    policy: ExitPolicyFlags,
) -> Result<()> {
    if let Some(path) = paths.junit {
        files::write_output(path, &junit::render_junit_xml(name, 0.0, checks, policy))?;
    }
    markdown::write_report_and_step_summary(
        paths.markdown,
        &fwit_export::render_markdown_summary(document),
    )
}
