//! After a reload, shows the load of the native engine again, or fetches its results.

use std::sync::Arc;

use fwit_analysis::experiment::read_experiment;
use fwit_analysis::sweep::{SweepRun, is_finished_sweep_run};
use fwit_plan::plan::serialization::parse_plan;
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::native::QueuedRun;

use super::PageActions;
use super::sweep::RunningSweep;
use crate::page::state::{NativeStart, RunStartOptions};

const UNREADABLE_LOAD: &str = "The page can't read the last load of fwit on this machine.";

impl PageActions {
    /// Starts no load.
    pub(super) async fn reconnect_to_native_load(self) -> Result<(), String> {
        let Some(load) = self.engine.connect_to_native_engine().await? else { return Ok(()) };
        let route = match &load.runs[..] {
            [only] if load.is_experiment => {
                let (_, experiment) =
                    read_experiment(only.plan_json.as_bytes()).map_err(|_| UNREADABLE_LOAD)?;
                self.launch_experiment(
                    experiment,
                    Vec::new(),
                    NativeStart::Follow(only.id.clone()),
                    None,
                    None,
                )?;
                Route::Experiment(None)
            }
            runs => self.follow_runs(runs).await.map(|()| Route::Live)?,
        };
        if self.route.matches_untracked(|route| matches!(route, Route::Plan(_))) {
            self.route.replace_route(route);
        }
        Ok(())
    }

    async fn follow_runs(self, runs: &[QueuedRun]) -> Result<(), String> {
        let read = |run: &QueuedRun| {
            Some(SweepRun {
                plan: parse_plan(&run.plan_json).ok()?,
                settings: run.settings.clone(),
                combination: run.combination,
            })
        };
        let planned: Vec<_> =
            runs.iter().map(read).collect::<Option<_>>().ok_or(UNREADABLE_LOAD)?;
        let mut finished = Vec::new();
        for run in runs.split_last().ok_or(UNREADABLE_LOAD)?.1 {
            match self.library.open_run(&run.id).await {
                Ok(saved) if is_finished_sweep_run(&saved.view.file) => finished.push(saved),
                _ => break,
            }
        }
        let id = &runs[finished.len()].id;
        let checkpoint = self.library.load_checkpoint(id, 0).await.ok().flatten();
        if let [only] = &planned[..] {
            let options = RunStartOptions {
                native: NativeStart::Follow(id.clone()),
                ..RunStartOptions::default()
            };
            self.start_engine(options, only.plan.clone(), None, None, Arc::new(|_| ()))?;
        } else {
            let native_ids = runs.iter().map(|run| run.id.clone()).collect();
            self.start_next_run(RunningSweep {
                planned: planned.into(),
                finished,
                api_key: None,
                native_ids,
            })?;
        }
        self.library
            .reset_checkpoint_counters(checkpoint.map_or(0, |saved| saved.parts.len() as u32));
        Ok(())
    }
}
