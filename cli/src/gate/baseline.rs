//! The rules of `--fail-on`, as checks against earlier runs.

use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow};
use fwit_present::sentence;
use fwit_quantities::units::Micros;
use fwit_report::checks::{Check, CheckKind, CheckStatus};
use fwit_report::run::intervals::regression::{self, Judged, Judgement, Rule, Side};
use fwit_report::run::intervals::{FEWEST_SECONDS, same_setting};

use crate::files::{self, Run};
use crate::flags::GateFlags;
use crate::terminal::{Sheet, Tone};

/// The rules and baselines for a run, read before it begins.
#[derive(Debug, Default)]
pub struct Baselines {
    rules: Vec<Rule>,
    runs: Vec<Run>,
    /// Baselines that do not exist yet.
    missing: Vec<PathBuf>,
}

impl Baselines {
    pub fn read(flags: &GateFlags, ops: &[&str]) -> Result<Baselines> {
        let rule =
            |text: &String| regression::parse(text, ops).map_err(|why| anyhow!("--fail-on {why}"));
        let baseline = |path: &&PathBuf| files::run(path).context("--baseline");
        let (there, missing): (Vec<_>, Vec<_>) = flags.baseline.iter().partition(|p| p.exists());
        Ok(Baselines {
            rules: flags.fail_on.iter().map(rule).collect::<Result<_>>()?,
            runs: there.iter().map(baseline).collect::<Result<_>>()?,
            missing: missing.into_iter().cloned().collect(),
        })
    }

    /// A warning before the run, if its measured time is too short for the rules.
    pub fn duration_warning(&self, measured: Micros) -> Option<String> {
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

    /// One check per rule. It fails only if the run is worse than each baseline.
    pub(super) fn evaluate(&self, run: &Run) -> Vec<Check> {
        let by_baseline = |baseline| regression::judge(&self.rules, side(baseline), side(run));
        let results: Vec<Vec<Judged>> = self.runs.iter().map(by_baseline).collect();
        let missing = self.missing.first().map(|path| {
            format!(
                "{} does not exist yet. Save this run there as the first baseline",
                path.display()
            )
        });
        let check = |(index, rule): (usize, &Rule)| {
            let results = results.iter().filter_map(|list| list.get(index)).map(rule_result);
            let without_baseline = (CheckStatus::NotChecked, missing.clone().unwrap_or_default());
            let (status, detail) =
                results.min_by_key(|(status, _)| *status).unwrap_or(without_baseline);
            Check::new(CheckKind::BaselineRule, &rule.text).with_result(status, detail)
        };
        self.rules.iter().enumerate().map(check).collect()
    }

    /// Adds a warning for each baseline whose plan differs from the run's.
    pub fn warn_of_other_plans(&self, run: &Run, sheet: &mut Sheet) {
        for baseline in self.runs.iter().filter(|b| !same_setting(&b.view.plan, &run.view.plan)) {
            let name = &baseline.from;
            let text = format!("{name} is of another plan: the difference may be the plan's.");
            sheet.item("!", Tone::Warn, &text);
        }
    }
}

fn rule_result(result: &Judged) -> (CheckStatus, String) {
    let change = &result.words;
    match &result.judgement {
        Judgement::Holds => (CheckStatus::Passed, change.clone()),
        Judgement::Worse => (CheckStatus::Failed, change.clone()),
        Judgement::Open(why) => {
            (CheckStatus::Inconclusive, format!("{change}, not decided: {why}"))
        }
        Judgement::Unknown(why) => (CheckStatus::NotChecked, why.clone()),
    }
}

/// Why this run can't be a baseline for rules; `None` if it can.
pub fn why_no_baseline(run: &Run) -> Option<String> {
    regression::unfit(side(run))
}

fn side(run: &Run) -> Side<'_> {
    Side { file: &run.file, view: &run.view }
}
