//! Checks for CI: whether a run's thresholds hold, and whether it got worse than a baseline. The
//! result is an exit code, JUnit XML and Markdown.
//!
//! Invariants: noise never fails a check. A check that can't be judged gives the reason, and is not
//! a success. A run with lost writes, wrong values or stale reads, or with too few answers, is not
//! a success either. Comparisons fail only for a proven regression.
//! Tests: beside the code; tests/cli/ runs the program.

mod check;
mod junit;
mod markdown;

use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow};
use fwit_present::sentence;
use fwit_quantities::units::Micros;
use fwit_report::experiment::view::{ComparisonFile, ExperimentView};
use fwit_report::run::intervals::regression::{self, Judged, Rule, Side};
use fwit_report::run::intervals::{FEWEST_SECONDS, same_setting};
use fwit_run::verification::Verification;

use self::check::{Check, Outcome};
use crate::exit::Exit;
use crate::files::{self, Run};
use crate::flags::{GateFlags, VerdictFlags};
use crate::terminal::{Sheet, Tone};

/// The rules and baselines for a run, read before it begins.
#[derive(Debug, Default)]
pub struct Gate {
    rules: Vec<Rule>,
    baselines: Vec<Run>,
    /// Baselines that do not exist yet.
    missing: Vec<PathBuf>,
    junit: Option<PathBuf>,
    markdown: Option<PathBuf>,
    allow_findings: bool,
}

impl Gate {
    /// Reads the rules and the baselines.
    pub fn read(flags: &GateFlags, ops: &[&str]) -> Result<Gate> {
        let rule =
            |text: &String| regression::parse(text, ops).map_err(|why| anyhow!("--fail-on {why}"));
        let baseline = |path: &&PathBuf| files::run(path).context("--baseline");
        let (there, missing): (Vec<_>, Vec<_>) = flags.baseline.iter().partition(|p| p.exists());
        Ok(Gate {
            rules: flags.fail_on.iter().map(rule).collect::<Result<_>>()?,
            baselines: there.iter().map(baseline).collect::<Result<_>>()?,
            missing: missing.into_iter().cloned().collect(),
            junit: flags.junit.clone(),
            markdown: flags.markdown.clone(),
            allow_findings: flags.allow_findings,
        })
    }

    /// A warning before the run, if its measured time is too short for the rules.
    pub fn warning(&self, measured: Micros) -> Option<String> {
        let needed = Micros::from_secs(FEWEST_SECONDS as f64);
        (!self.rules.is_empty() && measured < needed).then(|| {
            format!(
                "--fail-on can't judge this run: it takes {} of measured time, and the plan has {}. Set \
                 load.duration_s to {FEWEST_SECONDS} or more.",
                sentence::span(needed),
                sentence::span(measured)
            )
        })
    }

    /// Judges a run, shows the checks, and writes the files that the flags name.
    pub fn judge(&self, run: &Run, sheet: &mut Sheet) -> Result<Exit> {
        let promises = run.view.verification.iter().flat_map(Verification::promises);
        let kept: Vec<Check> = Check::of_answers(&run.view)
            .into_iter()
            .chain(promises.map(|promise| Check::of_promise(promise, self.allow_findings)))
            .collect();
        if kept.len() > 1 || kept.iter().any(|check| check.outcome != Outcome::Holds) {
            sheet.gap();
            sheet.say(Tone::Strong, "Did the cluster keep its guarantees?");
            say(sheet, &kept);
        }
        let against = self.against_baselines(run);
        if !against.is_empty() {
            sheet.gap();
            sheet.say(Tone::Strong, "Against the baseline:");
            say(sheet, &against);
            for baseline in &self.baselines {
                if !same_setting(&baseline.view.plan, &run.view.plan) {
                    let text = format!(
                        "{} is of another plan: the difference may be the plan's.",
                        baseline.from
                    );
                    sheet.item("!", Tone::Warn, &text);
                }
            }
        }
        let judged = [kept, against].concat();
        let thresholds = run.view.thresholds.iter().map(Check::of_threshold);
        let checks: Vec<Check> = judged.iter().cloned().chain(thresholds).collect();
        if let Some(path) = &self.junit {
            files::write(path, &junit::xml(&run.view.name, run.view.window.measured_s, &checks))?;
        }
        let text = markdown::text(run, &judged)?;
        if let Some(path) = &self.markdown {
            files::write(path, &text)?;
        }
        markdown::to_github(&text)?;
        Ok(exit(&checks))
    }

    /// Compares the run with all baselines. A rule fails only if the run is worse than each of
    /// them.
    fn against_baselines(&self, run: &Run) -> Vec<Check> {
        let judged: Vec<Vec<Judged>> = self
            .baselines
            .iter()
            .map(|baseline| regression::judge(&self.rules, side(baseline), side(run)))
            .collect();
        let best = |i: usize| {
            let matching = judged.iter().filter_map(|list| list.get(i).cloned());
            let first = || self.missing.first().zip(self.rules.get(i)).map(first_run);
            matching.map(Check::of_rule).min_by_key(|check| check.outcome).or_else(first)
        };
        (0..self.rules.len()).filter_map(best).collect()
    }
}

/// Compares each primary metric of each variant with the first variant. Writes the files that the
/// flags name.
pub fn experiment(view: &ExperimentView, flags: &VerdictFlags) -> Result<Exit> {
    let checks_of = |c: &ComparisonFile| -> Vec<Check> {
        let check = |m| Check::of_metric(&c.a, &c.b, m, m.pairs < view.claim_from);
        c.primaries.iter().map(check).collect()
    };
    let mut checks: Vec<Check> = view.comparisons.iter().flat_map(checks_of).collect();
    if checks.is_empty() {
        let words = view.trouble.clone().unwrap_or_else(|| "no pair of periods counts".into());
        checks.push(Check { name: "periods count".into(), outcome: Outcome::Unknown, words });
    }
    if let Some(path) = &flags.junit {
        files::write(path, &junit::xml(&view.name, 0.0, &checks))?;
    }
    let text = fwit_export::markdown(&fwit_present::document::experiment::document(view));
    if let Some(path) = &flags.markdown {
        files::write(path, &text)?;
    }
    markdown::to_github(&text)?;
    Ok(if flags.fail_if_worse { exit(&checks) } else { Exit::Done })
}

/// The check of a rule without any baseline, as in the first run of a new job.
fn first_run((path, rule): (&PathBuf, &Rule)) -> Check {
    let words =
        format!("{} does not exist yet. Save this run there as the first baseline", path.display());
    Check { name: rule.text.clone(), outcome: Outcome::Unknown, words }
}

/// Why this run can't be a baseline for rules; `None` if it can.
pub fn no_baseline(run: &Run) -> Option<String> {
    regression::unfit(side(run))
}

fn side(run: &Run) -> Side<'_> {
    Side { file: &run.file, view: &run.view }
}

/// Adds one line per check.
fn say(sheet: &mut Sheet, checks: &[Check]) {
    for check in checks {
        let (mark, tone) = match check.outcome {
            Outcome::Holds => ("✓", Tone::Good),
            Outcome::Open | Outcome::Unknown => ("?", Tone::Warn),
            Outcome::Failed => ("✗", Tone::Bad),
        };
        sheet.item(mark, tone, &format!("{}: {}", check.name, check.words));
    }
}

/// The exit code for the worst check.
fn exit(checks: &[Check]) -> Exit {
    match checks.iter().map(|check| check.outcome).max() {
        Some(Outcome::Failed) => Exit::Failed,
        Some(Outcome::Unknown) => Exit::NotJudged,
        _ => Exit::Done,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_check_counts() {
        let check = |outcome| Check { name: "x".into(), outcome, words: String::new() };
        let exit_of = |list: &[Outcome]| exit(&list.iter().copied().map(check).collect::<Vec<_>>());
        assert_eq!(exit_of(&[]), Exit::Done);
        assert_eq!(exit_of(&[Outcome::Open, Outcome::Holds]), Exit::Done);
        assert_eq!(exit_of(&[Outcome::Unknown, Outcome::Open]), Exit::NotJudged);
        assert_eq!(exit_of(&[Outcome::Failed, Outcome::Unknown]), Exit::Failed);
    }
}
