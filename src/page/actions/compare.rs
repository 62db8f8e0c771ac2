//! Actions that lead to a comparison or start from one: opening its runs, running again with
//! another setting, and saving a report.

use std::sync::Arc;

use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::summary::build_run_view;
use fwit_export::ExportFormat;
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource};
use fwit_view_model::document::Document;
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::PageActions;
use crate::browser::files;
use crate::page::intervals::OpenedComparisonRuns;
use crate::page::state::{LibraryItem, published_url};

/// The saved run that the next run is compared with when it ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingBaseline {
    pub id: String,
    pub name: String,
}

/// Decodes a run that is embedded in a URL.
pub fn open_embedded_run(link: &str) -> Result<Arc<OpenedRun>, String> {
    let file = decode_run_link(link).map_err(|error| error.to_string())?;
    Ok(Arc::new(OpenedRun::new(fwit_plan::json::to_compact_string(&file), build_run_view(&file))))
}

impl PageActions {
    /// A published run is added to the library; an embedded one is not.
    pub async fn open_compared_run(
        self,
        id: &str,
        source: &RunSource,
    ) -> Result<Arc<OpenedRun>, String> {
        let url = match source {
            RunSource::Library => return self.library.open_run(id).await,
            RunSource::Embedded(link) => return open_embedded_run(link),
            RunSource::Published(url) => url,
        };
        if let Ok(run) = self.library.open_run(id).await
            && published_url(&run.view.file).as_ref() == Some(url)
        {
            return Ok(run);
        }
        let outcome = self.download_and_import(std::slice::from_ref(url), &[]).await;
        match (outcome.routes.first(), outcome.errors.first()) {
            (Some(Route::Result(id)), _) => self.library.open_run(id).await,
            (_, Some((_, error))) => Err(format!("“{url}” was not opened. {error}")),
            _ => Err(format!("“{url}” contains no run.")),
        }
    }

    /// Returns the run's id in the library, where it is saved first if it came from a link.
    async fn ensure_saved(self, run: &OpenedRun) -> Result<String, String> {
        let id = &run.view.file.id;
        if run.view.file.left_out.is_empty() && self.library.contains_id(id) {
            return Ok(id.clone());
        }
        match self.open_fwit_file("link", run.json.clone().into_bytes()).await? {
            Route::Result(id) => Ok(id),
            _ => Err("The link contains no run.".into()),
        }
    }

    pub fn save_compared_runs(self, runs: OpenedComparisonRuns) {
        leptos::task::spawn_local(async move {
            for run in runs.iter() {
                if self.notices.ok_or_show_error(self.ensure_saved(run).await).is_none() {
                    return;
                }
            }
            self.notices.show_success("The runs are in your library now.");
        });
    }

    /// Runs `plan` and then compares it with `baseline`. If the baseline is from a file or a link,
    /// the form opens first, because it may name nodes that this user does not want to load.
    pub fn run_and_compare(self, baseline: Arc<OpenedRun>, plan: Plan) {
        leptos::task::spawn_local(async move {
            let Some(id) = self.notices.ok_or_show_error(self.ensure_saved(&baseline).await) else {
                return;
            };
            let was_run_here = self.engine.was_run_in_this_tab(&id);
            self.pending_baseline
                .set(Some(PendingBaseline { id, name: baseline.view.file.name.clone() }));
            if was_run_here {
                self.plan_form.fill_from_plan(&plan);
                self.notices.ok_or_show_error(self.start_run(
                    plan,
                    self.plan_form.entered_api_key(),
                    None,
                    false,
                ));
            } else {
                self.plan_form.open_with_plan(&plan);
            }
        });
    }

    /// Runs two plans in turn, and then compares them.
    pub fn run_both_and_compare(self, baseline: Plan, other: Plan) -> Result<(), String> {
        let drafts = [&baseline, &other].map(PlanDraft::from_plan);
        let api_key = self.plan_form.credentials.read_untracked().key_for(&drafts);
        let other_key = api_key.clone();
        let run_other = move |outcome| match outcome {
            Ok(LibraryItem::Run(run))
                if run.view.file.ended == fwit_analysis::run::view::RunEndReason::Completed =>
            {
                let file = &run.view.file;
                self.pending_baseline
                    .set(Some(PendingBaseline { id: file.id.clone(), name: file.name.clone() }));
                self.notices.ok_or_show_error(self.start_run(
                    other.clone(),
                    other_key.clone(),
                    None,
                    false,
                ));
            }
            // The live view shows a failure, and the result of a stopped run.
            _ => {}
        };
        self.start_run(baseline, api_key, Some(std::rc::Rc::new(run_other)), false)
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

    /// Downloads a document as an HTML report that contains these run or experiment files. `name`
    /// has no extension.
    pub fn save_html_report(
        self,
        name: &'static str,
        document: &Document,
        json_files: Vec<String>,
    ) {
        let state = ResultViewState::from_fragment(&crate::browser::document::location_hash());
        let report = fwit_export::embed_view_state_in_report(
            &fwit_export::render_html_report(document),
            &state,
        );
        let save = async move {
            let mut packed = Vec::new();
            for json in json_files {
                packed.push(self.library.analysis_client().pack_for_report(json).await?);
            }
            let (report, format) =
                (fwit_export::embed_files_in_report(&report, &packed), ExportFormat::HtmlReport);
            files::download_text_file(
                &format!("{name}{}", format.file_suffix()),
                format.mime_type(),
                &report,
            )
        };
        leptos::task::spawn_local(async move {
            self.notices.ok_or_show_error(save.await);
        });
    }
}
