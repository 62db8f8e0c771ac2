//! Runs a plan again with another setting, and compares the result with the earlier run.

use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::run::view::RunEndReason;
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::{PageActions, RunOptions};
use crate::page::state::{LibraryItem, RunOutcome};

/// The saved run that the next run is compared with when it ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingBaseline {
    pub id: String,
    pub name: String,
}

impl PageActions {
    /// Runs `plan` and then compares it with `baseline`. If the baseline is from a file or a link,
    /// the form opens first, because it may name nodes that this user does not want to load.
    pub fn run_and_compare(self, baseline: Arc<OpenedRun>, plan: Plan) {
        leptos::task::spawn_local(async move {
            let Some(id) = self.notices.ok_or_show_error(self.ensure_saved(&baseline).await) else {
                return;
            };
            let was_run_here = self.engine.was_run_in_this_tab(&id);
            let name = baseline.view.file.name.clone();
            self.pending_baseline.set(Some(PendingBaseline { id, name }));
            if !was_run_here {
                return self.plan_form.open_with_plan(&plan);
            }
            self.plan_form.fill_from_plan(&plan);
            let options = RunOptions::with_key(self.plan_form.entered_api_key());
            self.notices.ok_or_show_error(self.start_run(plan, options));
        });
    }

    /// Runs two plans in turn, and then compares them.
    pub fn run_both_and_compare(self, baseline: Plan, other: Plan) -> Result<(), String> {
        let drafts = [&baseline, &other].map(PlanDraft::from_plan);
        let api_key = self.plan_form.credentials.read_untracked().key_for(&drafts);
        let other_key = api_key.clone();
        let run_other = move |outcome: RunOutcome| {
            // The live view shows a failure, and the result of a stopped run.
            let Ok(LibraryItem::Run(run)) = outcome else { return };
            let file = &run.view.file;
            if file.ended != RunEndReason::Completed {
                return;
            }
            self.pending_baseline
                .set(Some(PendingBaseline { id: file.id.clone(), name: file.name.clone() }));
            let options = RunOptions::with_key(other_key.clone());
            self.notices.ok_or_show_error(self.start_run(other.clone(), options));
        };
        self.start_run(
            baseline,
            RunOptions { on_end: Some(Rc::new(run_other)), ..RunOptions::with_key(api_key) },
        )
    }

    /// The view for a run or experiment that has just ended.
    pub(super) fn route_after_run(self, item: &LibraryItem) -> Route {
        match (self.pending_baseline.try_update(Option::take).flatten(), item) {
            (Some(baseline), LibraryItem::Run(run)) if self.library.contains_id(&baseline.id) => {
                Route::Compare(ComparedRuns::from(vec![baseline.id, run.view.file.id.clone()]))
            }
            _ => item.route(),
        }
    }
}
