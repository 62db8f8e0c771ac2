//! How far the load in progress is: a run, or all runs of a sweep or an experiment.

use fwit_analysis::run::view::LiveRunPhase;
use fwit_analysis::sweep::total_duration;
use leptos::prelude::*;

use super::actions::PageActions;

/// Times of load, µs. Setup, verification and cleanup are not included.
#[derive(Clone, Copy, Default)]
pub struct LoadTimes {
    pub elapsed_us: u64,
    pub remaining_us: u64,
    /// The part of `elapsed_us` that belongs to the current run.
    pub in_run_us: u64,
}

impl LoadTimes {
    /// Tracks the load and its latest snapshot. All are 0 before an experiment's first period.
    pub fn current(actions: PageActions) -> LoadTimes {
        let engine = actions.engine;
        let planned_us = engine.plan.read().as_ref().map_or(0, |plan| plan.load.total_duration().0);
        let (in_run_us, run_us) = engine.live.with(|live| match live.phase {
            LiveRunPhase::Starting => (0, planned_us),
            LiveRunPhase::Draining => (live.total_us, live.total_us),
            _ => (live.elapsed_us.min(live.total_us), live.total_us),
        });
        let (before_us, from_run_us) = match (&*engine.experiment.read(), &*actions.sweep.read()) {
            (Some(experiment), _) => match &experiment.progress {
                Some(progress) => (progress.elapsed_us, progress.left_us),
                None => return LoadTimes::default(),
            },
            (None, Some(sweep)) => {
                let (before, others) =
                    sweep.planned.split_at(sweep.finished_count().min(sweep.planned.len()));
                let later_us = total_duration(others.get(1..).unwrap_or_default()).0;
                (total_duration(before).0, run_us.saturating_add(later_us))
            }
            (None, None) => (0, run_us),
        };
        LoadTimes {
            elapsed_us: before_us.saturating_add(in_run_us),
            remaining_us: from_run_us.saturating_sub(in_run_us),
            in_run_us,
        }
    }

    pub fn permille_done(self) -> u32 {
        let total_us = self.elapsed_us.saturating_add(self.remaining_us);
        self.elapsed_us.saturating_mul(1_000).checked_div(total_us).unwrap_or(0).min(1_000) as u32
    }
}
