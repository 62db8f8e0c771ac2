//! After a reload, shows the load of the native engine again, or fetches its results.

use std::sync::Arc;

use fwit_analysis::experiment::read_experiment;
use fwit_analysis::sweep::SweepRun;
use fwit_plan::plan::serialization::parse_plan;
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::native::QueuedRun;

use super::sweep::RunningSweep;
use super::{PageActions, RunOptions};

const UNREADABLE_LOAD: &str = "The page can't read the last load of fwit on this machine.";

impl PageActions {
    /// Starts no load.
    pub(super) async fn reconnect_to_native_load(self) -> Result<(), String> {
        let Some(load) = self.engine.connect_to_native_engine().await? else { return Ok(()) };
        let route = match &load.runs[..] {
            [only] if load.is_experiment => {
                let (_, experiment) =
                    read_experiment(only.plan_json.as_bytes()).map_err(|_| UNREADABLE_LOAD)?;
                self.launch_experiment(&experiment, Vec::new(), RunOptions::following(&only.id))?;
                Route::Experiment(None)
            }
            runs => self.follow_runs(runs).await.map(|()| Route::Live)?,
        };
        if self.route.matches_untracked(|route| matches!(route, Route::Plan(_))) {
            self.route.replace_route(route);
        }
        Ok(())
    }

    /// Follows the first run whose result this page has not saved, or else the last one.
    async fn follow_runs(self, runs: &[QueuedRun]) -> Result<(), String> {
        let planned: Vec<_> =
            runs.iter().map(read_queued_run).collect::<Option<_>>().ok_or(UNREADABLE_LOAD)?;
        let (_, earlier_runs) = runs.split_last().ok_or(UNREADABLE_LOAD)?;
        let ids = runs.iter().map(|run| run.id.clone()).collect();
        let mut sweep = RunningSweep::followed(planned, ids);
        for run in earlier_runs {
            let Ok(saved) = self.library.open_run(&run.id).await else { break };
            // A run that has ended the sweep is fetched again, so that the page says why.
            let mut advanced = sweep.clone();
            if !advanced.record_run(&saved) {
                break;
            }
            sweep = advanced;
        }

        let id = &runs[sweep.finished_runs().len()].id;
        let checkpoint = self.library.load_checkpoint(id, 0).await.ok().flatten();
        if let [only] = &sweep.planned[..] {
            let no_retry = Arc::new(|_: &[String]| ());
            self.start_engine(only.plan.clone(), RunOptions::following(id), no_retry)?;
        } else {
            self.start_next_run(sweep)?;
        }
        let saved_parts = checkpoint.map_or(0, |saved| saved.parts.len() as u32);
        self.library.reset_checkpoint_counters(saved_parts);
        Ok(())
    }
}

fn read_queued_run(run: &QueuedRun) -> Option<SweepRun> {
    Some(SweepRun {
        plan: parse_plan(&run.plan_json).ok()?,
        settings: run.settings.clone(),
        combination: run.combination,
    })
}
