//! Recognizes runs whose load the browser could not send.

mod lighter_load;

use fwit_analysis::run::view::RunView;
use fwit_run_file::warning::WarningKind;

pub use self::lighter_load::{lighter_plans, plans_of, with_default_browser_load};

/// Two slow cores send this many requests per second beside a local cluster. Delays at a lower rate
/// come from other programs.
const EASY_RATE_PER_S: f64 = 120.0;
/// With more errors, requests queue up because of the nodes.
const MAX_ERROR_SHARE: f64 = 0.2;

/// How the browser limited a run.
#[derive(Clone, Copy)]
pub(super) enum BrowserLimit {
    Overloaded,
    Connections,
}

/// A capacity search names its own bottleneck, and so has none here.
pub(super) fn find_browser_limit(run: &RunView) -> Option<BrowserLimit> {
    let health = &run.file.health;
    if !run.is_browser_run()
        || run.file.capacity.is_some()
        || run.total.error_share() > MAX_ERROR_SHARE
    {
        None
    } else if run.total.rate_per_s > EASY_RATE_PER_S && health.was_busy() {
        Some(BrowserLimit::Overloaded)
    } else {
        health.warning(WarningKind::ConnectionLimit).map(|_| BrowserLimit::Connections)
    }
}

/// `None` unless the browser limited one of these runs.
pub fn describe_browser_limit(runs: &[&RunView]) -> Option<String> {
    let limits = Vec::from_iter(runs.iter().filter_map(|run| find_browser_limit(run)));
    let cause = match limits.first()? {
        BrowserLimit::Overloaded => "it could not keep up with the load",
        BrowserLimit::Connections => "clients waited for its connections",
    };
    let which = match (limits.len(), runs.len()) {
        (_, 1) => "this run".into(),
        (2, 2) => "both runs".into(),
        (limited, all) => format!("{limited} of {all} runs"),
    };
    Some(format!(
        "The browser limited {which}: {cause}. The figures may describe it rather than the \
         cluster. “fwit serve --native” sends far more."
    ))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_plan::plan::serialization::to_plan_file;
    use fwit_plan::plan::{LoadModel, Plan, preset_plan};
    use fwit_run_file::warning::WarningLevel;

    use super::*;
    use crate::document::run::first_screen_document;
    use crate::document::{Cause, RunFilters};

    fn run_with(kind: WarningKind, rate_per_s: f64) -> RunView {
        let mut run = sample_run_view("a", 1.0);
        run.file.plan = to_plan_file(&preset_plan("quick").unwrap());
        run.file.health.add_warning(WarningLevel::Warning, kind, "Late.");
        run.total.rate_per_s = rate_per_s;
        run
    }

    fn highest_rate(plan: &Plan) -> f64 {
        let LoadModel::Closed { think, jitter } = plan.load.model else { panic!("an open load") };
        f64::from(plan.load.clients) / (think.as_secs() + jitter.as_secs() / 2.0)
    }

    #[test]
    fn a_result_names_the_limit_only_if_its_own_load_explains_the_delays() {
        let names_limit = |run: &RunView| {
            first_screen_document(run, RunFilters::default()).caveats.line(Cause::Browser).is_some()
        };
        let mut overloaded = run_with(WarningKind::CpuPressure, 400.0);
        assert!(names_limit(&overloaded));
        assert!(names_limit(&run_with(WarningKind::ConnectionLimit, 15.0)));
        assert!(!names_limit(&run_with(WarningKind::CpuPressure, 15.0)));
        assert!(!names_limit(&run_with(WarningKind::RateNotSustained, 400.0)));
        overloaded.file.environment.insert("client".into(), "native".into());
        assert!(!names_limit(&overloaded));
    }

    #[test]
    fn compared_runs_get_the_same_lighter_load() {
        let runs =
            [&run_with(WarningKind::LateTimers, 400.0), &run_with(WarningKind::TooShort, 900.0)];
        assert!(describe_browser_limit(&runs).unwrap().contains("1 of 2 runs"));
        let plans = lighter_plans(&runs).unwrap();
        assert_eq!(plans[0].load, plans[1].load);
        assert!((50.0..=100.0).contains(&highest_rate(&plans[0])));
        assert!(highest_rate(&with_default_browser_load(plans[0].clone())) <= EASY_RATE_PER_S);
    }
}
