//! Turns the list of checks into an exit code, and a result into the fields of `--json`.
//!
//! Invariants: the checks come from `fwit_analysis::checks`, as in the page. Flags only add
//! baseline rules and select which results count. Noise never fails a check.
//!
//! End-to-end tests are in tests/cli/checks.rs.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow};
use fwit_analysis::checks::{Check, CheckKind, CheckStatus, CheckWaiver, overall_status};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::client_groups::{ClientGroups, Requests, Spread};
use fwit_analysis::run::intervals::MIN_SECONDS_FOR_INTERVAL;
use fwit_analysis::run::intervals::regression::{self, BaselineRule, RunWithView};
use fwit_analysis::run::settings::RunSettings;
use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow};
use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome::{Conflict, NotFound};
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::Micros;
use fwit_run_file::flows::FlowResult;
use fwit_view_model::answer::run_headline;
use fwit_view_model::findings::HeadlinePlace;
use fwit_view_model::run::messages;
use serde_json::{Map, Value, json};

use crate::exit::ExitOutcome;
use crate::files::LoadedRun;
use crate::flags::{ExitPolicyFlags, ExperimentGateFlags, RunGateFlags};
use crate::opened_runs;
use crate::terminal::{TerminalTextBuilder, TerminalTone};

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
    /// Applies the command line's waivers to the experiment's checks. The comparison of the
    /// variants counts only with `--fail-if-worse`.
    pub fn apply_gate_to_experiment(&self, view: &mut ExperimentView) -> ExitOutcome {
        self.policy.apply_waivers(&mut view.checks);
        let counts = |check: &&Check| self.fail_if_worse || check.kind != CheckKind::Comparison;
        self.policy.exit_outcome(view.checks.iter().filter(counts))
    }
}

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
    fn evaluate(&self, run: &LoadedRun) -> Vec<Check> {
        let mut checks_by_baseline: Vec<Vec<Check>> = Vec::new();
        for baseline in &self.runs {
            let mut checks = regression::evaluate_baseline_rules(
                &self.rules,
                as_comparison_side(baseline),
                as_comparison_side(run),
            );
            let caveat =
                if has_other_plan(baseline, run) { ", which used a different plan" } else { "" };
            for check in &mut checks {
                let detail = check.detail.trim_end_matches('.');
                check.detail =
                    format!("{detail}. The baseline is {}{caveat}", baseline.source_name);
            }
            checks_by_baseline.push(checks);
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
        for baseline in self.runs.iter().filter(|baseline| has_other_plan(baseline, run)) {
            let name = &baseline.source_name;
            let text = format!("{name} used a different plan, which may explain the difference.");
            sheet.add_list_item("!", TerminalTone::Warn, &text);
        }
    }

    pub fn baselines(&self) -> &[LoadedRun] {
        &self.runs
    }
}

/// Thresholds do not change the load.
fn has_other_plan(baseline: &LoadedRun, run: &LoadedRun) -> bool {
    let load_hash = |run: &LoadedRun| {
        let plan = PlanFile { thresholds: Vec::new(), ..run.view.file.plan.clone() };
        RunSettings::from_plan(&plan).hash()
    };
    load_hash(baseline) != load_hash(run)
}

/// Why this run can't be a baseline for rules; `None` if it can.
pub fn unusable_baseline_reason(run: &LoadedRun) -> Option<String> {
    regression::unusable_as_baseline_reason(as_comparison_side(run))
}

fn as_comparison_side(run: &LoadedRun) -> RunWithView<'_> {
    RunWithView { file: &run.file, view: &run.view }
}

pub fn with_checks(mut fields: Value, checks: &[Check]) -> Value {
    fields["status"] = json!(overall_status(checks));
    fields["checks"] = json!(checks);
    fields
}

/// The fields of `--json` for a run. `file` is where it was saved. docs/reference/checks.md
/// describes the fields.
pub fn run_json_fields(run: &RunView, file: Option<&Path>) -> Value {
    let total = &run.total;
    let events = &run.file.subscribers;
    let events = (!events.list.is_empty())
        .then(|| json!({ "delivered": events.total_delivered(), "lost": events.total_lost() }));
    let cleanup = run.file.cleanup.iter();
    let left_behind = cleanup.flat_map(|it| it.remaining.iter().chain(&it.left_behind));
    json!({
        "answer": run_headline(run, HeadlinePlace::Alone).to_line(),
        "requests": {
            "issued": total.issued,
            "errors": total.errors(),
            "errors_known": total.error_count().is_exact(),
            "not_found": total.outcome_count(NotFound),
            "conflict": total.outcome_count(Conflict),
        },
        "summary": summary_json(run),
        "events": events,
        "added_requests": run.file.traffic.added,
        "left_behind": Vec::from_iter(left_behind),
        "file": file.map(|path| path.display().to_string()),
    })
}

pub fn experiment_json_fields(view: &ExperimentView, file: Option<&Path>) -> Value {
    json!({
        "answer": fwit_view_model::experiment::experiment_headline(view).text,
        "comparisons": view.comparisons,
        "file": file.map(|path| path.display().to_string()),
    })
}

fn summary_json(run: &RunView) -> Value {
    let operations = run.by_op.iter().filter_map(|row| Some((row.op.clone()?, figures_json(row))));
    let mut summary = figures_json(&run.total);
    summary["status_codes"] = json!(Some(&run.file.statuses).filter(|counts| !counts.is_empty()));
    summary["operations"] = Map::from_iter(operations).into();
    let spread = Spread::find(run.client_groups.homes(), Requests::READS)
        .and_then(Spread::reliable_ratio)
        .ok();
    summary["spread"] = json!(spread);
    summary["client_groups"] = client_groups_json(&run.client_groups);
    if !run.flows.is_empty() {
        let flows = run.file.flows.iter().zip(&run.flows).zip(&run.flow_steps);
        summary["flows"] = Map::from_iter(
            flows.map(|((flow, row), steps)| (flow.name.clone(), flow_json(flow, row, steps))),
        )
        .into();
    }
    summary
}

fn client_groups_json(clients: &ClientGroups) -> Value {
    let groups = ClientGroups::common_groups(&[clients]).into_iter().map(|group| {
        let median_ms =
            |kind| Some(clients.sample_of(&group, Requests::Kind(kind)).quantile_us(0.5)? / 1e3);
        json!({
            "homes": group.homes,
            "clients": clients.clients_in(&group),
            "read_p50_ms": median_ms(OperationKind::Read),
            "write_p50_ms": median_ms(OperationKind::Write),
        })
    });
    groups.collect()
}

fn flow_json(flow: &FlowResult, row: &StatsRow, step_rows: &[StatsRow]) -> Value {
    let steps = flow.steps.iter().zip(step_rows).map(|(step, step_row)| {
        let mut json = json!({ "op": step.op, "failed": step.failures(), "reached": step.reached });
        if let Some(tries) = step.tries {
            json["tries"] = tries.into();
            json["duration_ms"] = figures_json(step_row)["latency_ms"].take();
        }
        json
    });
    json!({
        "completed": flow.completed,
        "completed_late": flow.completed_late,
        "failed": flow.failed(),
        "cut_off": flow.cut_off,
        "passes_per_s": row.rate_per_s,
        "duration_ms": figures_json(row)["latency_ms"],
        "steps": Vec::from_iter(steps),
    })
}

/// A latency is null if there are too few samples, or if it is only a lower bound.
fn figures_json(row: &StatsRow) -> Value {
    use Percentile::{P50, P90, P95, P99, P999};
    let value = |column: Statistic| row.value(column, Measure::Cluster);
    let ms =
        |column, is_bound: bool| value(column).filter(|_| !is_bound).map(|us| us.round() / 1e3);
    let censored = row.cluster.censored.unwrap_or_default();
    let at = |percentile: Percentile| ms(percentile.statistic(), censored.beyond[percentile]);
    json!({
        "requests_per_s": value(Statistic::Throughput),
        // It stays a number if it is only a lower bound. `errors_known` says so.
        "error_share": (row.issued > 0).then(|| row.error_share()),
        // A run counts them only for all operations together.
        "status_codes": null,
        "latency_ms": {
            "mean": ms(Statistic::Mean, false),
            "p50": at(P50), "p90": at(P90), "p95": at(P95), "p99": at(P99), "p99_9": at(P999),
            "max": ms(Statistic::Max, censored.max_beyond),
        },
    })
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
