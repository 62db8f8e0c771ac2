//! The name of a run, and the actions on it.

use std::sync::Arc;

use fwit_engine::load::capacity::CapacityOptions;
use fwit_plan::plan::validate_plan;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::frame_html::render_keys;
use fwit_view_model::library::{LibraryCard, LibraryCardKind, run_file_name};
use fwit_view_model::page::route::Route;
use fwit_view_model::run::import_source::has_start_time;
use fwit_view_model::run::stickiness::opposite_stickiness;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::export::ExportItems;
use super::linked::{KeepLinkedRunItems, UnsavedRunMarker};
use crate::browser::environment::{format_local_date, format_local_date_time};
use crate::browser::files;
use crate::page::actions::PageActions;
use crate::page::actions::RunOptions;
use crate::page::components::{DropdownMenu, Icon, MenuItem, RenameForm};
use crate::page::frame::DocumentSource;
use crate::page::share::RunLink;
use crate::page::share::ShareButton;
use crate::page::state::ResultFilters;
use crate::page::state::{
    EngineClient, EngineStatus, NoticeQueue, PlanFormState, RunLibrary, RunStartOptions,
    navigate_to,
};

/// Shows when a recovered run will be deleted, and a button to keep it.
#[component]
pub(super) fn RecoveredRunExpiryNotice(run: Arc<OpenedRun>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let id = run.view.file.id.clone();
    let stored_id = StoredValue::new(id.clone());
    let expiry = Memo::new(move |_| library.recovered_run_expiry(&id));
    let keep = move |_| {
        let id = stored_id.get_value();
        leptos::task::spawn_local(async move {
            notices.ok_or_show_error(library.keep_recovered_item_permanently(&id).await);
        });
    };
    move || {
        expiry.get().map(|expires_at| {
            view! {
                <div class="note note-warn">
                    <p>
                        {format!(
                            "This run was recovered. It will be deleted on {}, or sooner if there is \
                             no room.",
                            format_local_date(&expires_at),
                        )}
                    </p>
                    <button type="button" class="button" on:click=keep>
                        "Keep it"
                    </button>
                </div>
            }
        })
    }
}

/// The run's name, with a button to rename it.
#[component]
pub(super) fn EditableRunName(
    run: Arc<OpenedRun>,
    renamed: Callback<Arc<OpenedRun>>,
) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let editing = RwSignal::new(false);
    let is_in_library = use_context::<UnsavedRunMarker>().is_none();
    let key = render_keys(&[RunStyle::for_run(&run.view)]).into_string();
    let old_name = run.view.file.name.clone();
    let id = run.view.file.id.clone();
    let done = Callback::new(move |new: Option<String>| {
        editing.set(false);
        let Some(name) = new else { return };
        let id = id.clone();
        leptos::task::spawn_local(async move {
            if let Some(run) = notices.ok_or_show_error(library.rename_run(&id, &name).await) {
                // The view may no longer exist when the run is saved.
                renamed.try_run(run);
            }
        });
    });
    move || {
        if editing.get() {
            let name = old_name.clone();
            view! { <RenameForm name label="Name of the run" done /> }.into_any()
        } else {
            view! {
                <div class="name-line">
                    <p class="keys" inner_html=key.clone()></p>
                    {is_in_library
                        .then(|| {
                            view! {
                                <button
                                    type="button"
                                    class="button-icon"
                                    aria-label="Rename this run"
                                    title="Rename"
                                    on:click=move |_| editing.set(true)
                                >
                                    <Icon name="pen" />
                                </button>
                            }
                        })}
                </div>
            }
            .into_any()
        }
    }
}

/// A menu item that compares the run with the previous run of the same name, to see whether a change
/// helped.
#[component]
fn CompareWithPreviousItem(run: Arc<OpenedRun>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let previous = Memo::new(move |_| {
        let view = &run.view;
        let last = library.cards.with(|cards| {
            let same = |card: &&LibraryCard| {
                card.kind == LibraryCardKind::Run && card.name == view.file.name
            };
            let previous = cards.iter().flatten().filter(same);
            let previous = previous.filter(|card| card.started_at < view.file.started_at);
            previous.max_by(|a, b| a.started_at.cmp(&b.started_at)).cloned()
        });
        let last = last.filter(|card| has_start_time(&card.started_at))?;
        let route = Route::Compare(vec![last.id.clone(), view.file.id.clone()].into());
        Some((route, format_local_date_time(&last.started_at)))
    });
    move || {
        previous.get().map(|(route, started_at)| {
            view! {
                <MenuItem label="Compare with the previous run" about=started_at on_click=move |_| navigate_to(&route) />
            }
        })
    }
}

/// Buttons for actions on the run.
#[component]
pub(super) fn RunActionButtons(run: Arc<OpenedRun>, source: DocumentSource) -> impl IntoView {
    let plan = validate_plan(&run.view.file.plan).ok().filter(|_| run.view.file.source.is_none());
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let actions = expect_context::<PageActions>();
    let form = expect_context::<PlanFormState>();
    let shown_id = run.view.file.id.clone();
    let for_download = run.clone();
    let save = move |_| {
        let name = run_file_name(&for_download.view.file.name, &for_download.view.file.id);
        let run = for_download.clone();
        leptos::task::spawn_local(async move {
            // The saved file has the current tags and note. If the run was deleted, the opened file
            // is saved instead.
            let json = library
                .load_json_preferring_store(&run.view.file.id)
                .await
                .unwrap_or_else(|_| run.json.clone());
            notices.ok_or_show_error(files::download_text_file(&name, "application/json", &json));
        });
    };
    let for_delete = run.clone();
    let delete = move |_| {
        let card = fwit_view_model::library::LibraryCard::from_run(
            &for_delete.view,
            for_delete.json.len() as u64,
        );
        actions.delete_with_undo(vec![card]);
        navigate_to(&Route::LIBRARY);
    };
    let others = Memo::new(move |_| {
        library.cards.with(|cards| {
            cards
                .iter()
                .flatten()
                .filter(|c| c.id != shown_id && c.kind == LibraryCardKind::Run)
                .map(|c| (c.id.clone(), c.name.clone(), c.started_at.clone()))
                .collect::<Vec<_>>()
        })
    });
    let id = run.view.file.id.clone();
    let for_export = run.clone();
    let own_start = run.view.file.started_at.clone();
    // The older run is the baseline.
    let compare = move |other: String| {
        let found = others.with_untracked(|all| all.iter().find(|(id, ..)| *id == other).cloned());
        let Some((other, _, other_start)) = found else { return };
        let pair = if other_start <= own_start { [other, id.clone()] } else { [id.clone(), other] };
        navigate_to(&Route::Compare(pair.to_vec().into()));
    };
    let is_in_library = use_context::<UnsavedRunMarker>().is_none();
    let for_link = run.clone();
    let engine = expect_context::<EngineClient>();
    let run_id = run.view.file.id.clone();
    let capacity_result = run.view.file.capacity.clone();
    let busy = move || engine.status.with(EngineStatus::is_busy);
    let filters = expect_context::<ResultFilters>();
    let has_leader =
        |plan: &fwit_plan::plan::Plan| plan.cluster.protocol.supports_leader_discovery();
    let toggled = plan.clone().filter(|plan| has_leader(plan) && capacity_result.is_none()).and_then(|plan| opposite_stickiness(&run.view, plan)).map(|(label, plan)| {
        let baseline = run.clone();
        let start = move |_| actions.run_and_compare(baseline.clone(), plan.clone());
        view! {
            <button type="button" class="button button-main" disabled=busy title="Then compares both runs" on:click=start>
                {label}
            </button>
        }
    });
    let has_toggle = toggled.is_some();
    let run_again = plan.clone().map(|plan| {
        let capacity =
            capacity_result.map(|found| CapacityOptions::for_repeating_search(&found, &plan));
        // A run from a file or a link may name nodes that this user does not want to send load to.
        let run_again = move |()| {
            if engine.was_run_in_this_tab(&run_id) {
                form.fill_from_plan(&plan);
                let mode =
                    RunStartOptions { capacity: capacity.clone(), ..RunStartOptions::default() };
                let options =
                    RunOptions { engine: mode, ..RunOptions::with_key(form.entered_api_key()) };
                notices.ok_or_show_error(actions.start_run(plan.clone(), options));
            } else {
                form.open_with_plan(&plan);
            }
        };
        Callback::new(run_again)
    });
    let run_again_button = run_again.filter(|_| !has_toggle).map(|start| view! {
        <button type="button" class="button" disabled=busy on:click=move |_| start.run(())>"Run again"</button>
    });
    let link = RunLink {
        runs: Arc::new(vec![run.clone()]),
        filters,
        measure: filters.measure.into(),
        comparison: None,
    };
    let files = Callback::new(move |()| vec![for_link.json.clone()]);
    let other_run = |(id, name, other_start): (String, String, String)| {
        let other_start = has_start_time(&other_start)
            .then(|| format!(" ({})", format_local_date_time(&other_start)));
        view! { <option value=id>{name + &other_start.unwrap_or_default()}</option> }
    };
    view! {
        <DropdownMenu label="More">
            {run_again.filter(|_| has_toggle).map(|start| view! {
                <MenuItem label="Run again" disabled=Signal::derive(busy) on_click=move |_| start.run(()) />
            })}
            <KeepLinkedRunItems run=run.clone() />
            <CompareWithPreviousItem run />
            <li hidden=move || !is_in_library || others.read().is_empty()>
                <select class="menu-item" aria-label="Compare with another run" on:change:target=move |event| compare(event.target().value())>
                    <option value="">"Compare with…"</option>
                    {move || others.get().into_iter().map(other_run).collect_view()}
                </select>
            </li>
            <MenuItem label="Save JSON" about="The complete run, which this page can open again" on_click=save />
            <ExportItems run=for_export />
            {plan
                .map(|plan| {
                    let used = plan.clone();
                    let use_plan = move |_| form.open_with_plan(&used);
                    view! {
                        <MenuItem label="Use this plan" on_click=use_plan />
                        <MenuItem
                            label="Copy plan link"
                            on_click=move |_| actions.copy_plan_link(&plan)
                        />
                    }
                })}
            {is_in_library.then(|| view! { <MenuItem label="Delete" on_click=delete /> })}
        </DropdownMenu>
        {run_again_button}
        <ShareButton link source name="run" files is_primary=!has_toggle />
        {toggled}
    }
}
