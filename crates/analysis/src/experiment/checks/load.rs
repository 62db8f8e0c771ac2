//! The check that an experiment has sent all its planned load.

use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::timeline::RunEndReason;

use crate::checks::CheckStatus::{Inconclusive, NotChecked, Passed};
use crate::checks::{Check, CheckKind, check_with_default_name};
use crate::experiment::format::ExperimentFile;
use crate::experiment::view::ExperimentView;

pub(super) fn load_completed_check(file: &ExperimentFile, view: &ExperimentView) -> Check {
    let benchmark_periods = file.benchmark.iter().flat_map(|benchmark| &benchmark.periods);
    let failed = benchmark_periods.filter(|period| period.failure.is_some()).count();
    let mut browsers = file.periods.iter().flat_map(|period| &period.run.browsers);
    let pairs = format!("{} of {} pairs", view.pairs_used, view.pairs);
    let (status, detail) = match (&file.problem, file.ended) {
        (Some(trouble), _) => {
            (NotChecked, format!("{pairs}: {}", trouble.lines().next().unwrap_or_default()))
        }
        _ if failed > 0 => (NotChecked, format!("{pairs}: the command failed in the others")),
        _ if !browsers.all(BrowserResult::is_complete) => {
            (NotChecked, "a browser did not finish".into())
        }
        (_, Some(RunEndReason::Completed)) => match describe_unsent_load(view) {
            Some(unsent) => (Inconclusive, format!("{pairs}, but {unsent}")),
            None => (Passed, pairs),
        },
        (_, Some(RunEndReason::Stopped)) => (Inconclusive, format!("stopped after {pairs}")),
        (_, Some(RunEndReason::Recovered) | None) => {
            (NotChecked, format!("interrupted after {pairs}"))
        }
    };
    check_with_default_name(CheckKind::LoadCompleted).with_result(status, detail)
}

/// For the first variant whose periods together left load unsent.
fn describe_unsent_load(view: &ExperimentView) -> Option<String> {
    view.variants.iter().find_map(|variant| {
        let unsent = variant.run.as_ref()?.file.describe_unsent_load()?;
        Some(format!("with {}, {unsent}", variant.name))
    })
}
