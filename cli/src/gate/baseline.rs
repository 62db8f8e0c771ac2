//! The rules of `--fail-on`, as checks against earlier runs.

use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow};
use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::intervals::regression::{self, BaselineRule, RunWithView};
use fwit_analysis::run::intervals::{MIN_SECONDS_FOR_INTERVAL, settings_hash};
use fwit_plan::plan::serialization::PlanFile;
use fwit_quantities::units::Micros;
use fwit_view_model::run::messages;

use crate::files::LoadedRun;
use crate::flags::RunGateFlags;
use crate::opened_runs;
use crate::terminal::{TerminalTextBuilder, TerminalTone};

/// The rules and baselines for a run, read before it begins.
#[derive(Debug, Default)]
pub struct BaselineRules {
    rules: Vec<BaselineRule>,
    runs: Vec<LoadedRun>,
    /// Baselines that do not exist yet.
    missing: Vec<PathBuf>,
}

impl BaselineRules {
    pub fn load(flags: &RunGateFlags, ops: &[&str]) -> Result<BaselineRules> {
        let rule = |text: &String| {
            regression::parse_baseline_rule(text, ops)
                .map_err(|reason| anyhow!("--fail-on {reason}"))
        };
        let baseline = |path: &&PathBuf| {
            opened_runs::open_single_run(std::slice::from_ref(*path)).context("--baseline")
        };
        let (existing, missing): (Vec<_>, Vec<_>) = flags.baseline.iter().partition(|p| p.exists());
        Ok(BaselineRules {
            rules: flags.fail_on.iter().map(rule).collect::<Result<_>>()?,
            runs: existing.iter().map(baseline).collect::<Result<_>>()?,
            missing: missing.into_iter().cloned().collect(),
        })
    }

    /// A warning before the run, if its measured time is too short for the rules.
    pub fn short_run_warning(&self, measured: Micros) -> Option<String> {
        let needed = Micros::from_secs(MIN_SECONDS_FOR_INTERVAL as f64);
        (!self.rules.is_empty() && measured < needed).then(|| {
            format!(
                "--fail-on can't evaluate this run: it needs {} of measured time, and the plan \
                 has {}. Set the duration to {MIN_SECONDS_FOR_INTERVAL} s or more.",
                messages::format_planned_duration(needed),
                messages::format_planned_duration(measured)
            )
        })
    }

    /// One check per rule. It fails only if the run is worse than each baseline.
    pub(super) fn evaluate(&self, run: &LoadedRun) -> Vec<Check> {
        let mut checks_by_baseline: Vec<Vec<Check>> = Vec::new();
        for baseline in &self.runs {
            checks_by_baseline.push(regression::evaluate_baseline_rules(
                &self.rules,
                as_comparison_side(baseline),
                as_comparison_side(run),
            ));
        }

        let mut checks = Vec::new();
        for (index, rule) in self.rules.iter().enumerate() {
            let of_rule = checks_by_baseline.iter().filter_map(|list| list.get(index));
            checks.push(match of_rule.min_by_key(|check| check.status) {
                Some(best) => best.clone(),
                None => self.check_without_baseline(rule),
            });
        }
        checks
    }

    fn check_without_baseline(&self, rule: &BaselineRule) -> Check {
        let reason = match self.missing.first() {
            Some(path) => format!(
                "{} does not exist yet. Save this run there as the first baseline",
                path.display()
            ),
            None => String::new(),
        };
        Check::new(CheckKind::BaselineRule, &rule.text).with_result(CheckStatus::NotChecked, reason)
    }

    /// Adds a warning for each baseline whose plan differs from the run's.
    pub fn warn_about_plan_mismatch(&self, run: &LoadedRun, sheet: &mut TerminalTextBuilder) {
        // Thresholds do not change the load. The plans of other tools are not known.
        let load_hash = |run: &LoadedRun| {
            settings_hash(&PlanFile { thresholds: Vec::new(), ..run.view.file.plan.clone() })
        };
        let differs = |baseline: &&LoadedRun| load_hash(baseline) != load_hash(run);
        for baseline in self.runs.iter().filter(differs) {
            let name = &baseline.source_name;
            let text = format!("{name} used a different plan, which may explain the difference.");
            sheet.add_list_item("!", TerminalTone::Warn, &text);
        }
    }
}

/// Why this run can't be a baseline for rules; `None` if it can.
pub fn unusable_baseline_reason(run: &LoadedRun) -> Option<String> {
    regression::unusable_as_baseline_reason(as_comparison_side(run))
}

fn as_comparison_side(run: &LoadedRun) -> RunWithView<'_> {
    RunWithView { file: &run.file, view: &run.view }
}
