//! The result view of one run.
//!
//! Everything shown comes from the `RunView` of the run's file, so an imported run looks the same
//! as one made in this page. The calculations are in `fwit_analysis::run::view` and
//! `fwit_view_model`, with their tests. The view is tested in tests/e2e.

use std::sync::Arc;

use fwit_analysis::run::view::RunView;
use fwit_export::ExportFormat;
use fwit_page_forms::load::PlannedLoad;
use fwit_plan::plan::settings::{Setting, apply_settings};
use fwit_plan::plan::{Plan, PlanDraft, validate_plan};
use fwit_run_file::faults::ActiveFaultRecord;
use fwit_run_file::format::RunFile;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::html::render_keys;
use fwit_view_model::document::run::run_document;
use fwit_view_model::document::{Cause, PageControl, RunFilters};
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::test_runs::plain_runs_of_test;
use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::page::filter_options::FilterOptions;
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_view_model::run::browser::adjustable_plan;
use fwit_view_model::run::import_source::{has_start_time, reimport_button_label};
use fwit_view_model::run::slow_node::plan_avoiding_slow_node;
use fwit_view_model::run::slowest_requests::describe_slowest_in_second;
use fwit_view_model::run::stickiness::opposite_stickiness;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::actions::{PageActions, Rerun, RunOptions};
use super::blocks::DocumentInteraction;
use super::chart::HiddenSeries;
use super::components::{
    DropdownMenu, ExportSubmenu, Icon, IconName, ManualLink, MenuItem, RenameForm,
};
use super::filter_bar::FilterBar;
use super::frame::{DocumentSource, FrameParts, render_frame};
use super::labels::TagsAndNoteLine;
use super::latest::compute_latest;
use super::leftover_keys::render_leftover_keys;
use super::plan_form::find_addresses_on_user_request;
use super::resource::run_to_completion_resource;
use super::share::{RunLink, SaveDocumentItems, ShareButton};
use super::state::own_runs;
use super::state::{
    CurrentRoute, EngineClient, EngineStatus, LibraryItem, NoticeQueue, PlanFormState,
    ResultFilters, RunLibrary, navigate_to,
};
use super::unproven_create::render_offers_for_run;
use crate::browser::clock::format_local_date_time;
use crate::browser::{files, location, prefs};

/// Opens a saved run by its id and shows it.
#[component]
pub fn RunResultView(id: String) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let id = StoredValue::new(id);
    // It counts the renames and deletions, in this tab or in another.
    let changes = RwSignal::new(0);
    let saved_name = Memo::new(move |_| {
        library.cards.track();
        library.find_card(&id.read_value()).map(|card| card.name)
    });
    let count_change = move |_: &_, before: Option<&Option<String>>, _| {
        if before.is_some_and(Option::is_some) {
            *changes.write() += 1;
        }
    };
    Effect::watch(move || saved_name.get(), count_change, false);
    let opened = run_to_completion_resource(move || {
        changes.track();
        let id = id.get_value();
        async move { library.open_run(&id).await }
    });
    move || match opened.get() {
        None => view! { <p class="busy">"Opening the run…"</p> }.into_any(),
        Some(Err(message)) => view! { <RunUnavailableMessage message /> }.into_any(),
        Some(Ok(run)) => view! { <RunResultBody run /> }.into_any(),
    }
}

/// Shows a run that is encoded in a link and is not in the library.
#[component]
pub fn LinkEncodedRunView(run: String) -> impl IntoView {
    match super::actions::open_embedded_run(&run) {
        Err(message) => view! { <RunUnavailableMessage message /> }.into_any(),
        Ok(run) => {
            // Provide the context inside a closure, so that it ends with this view. The component's
            // own owner is reused for the next view.
            let body = move || {
                provide_context(UnsavedRunMarker);
                view! { <RunResultBody run=run.clone() /> }
            };
            body.into_any()
        }
    }
}

#[component]
fn RunUnavailableMessage(message: String) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"The run can't be shown"</h1>
            <p role="alert">{message}</p>
            <p>
                <a class="button button-main" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
fn RunResultBody(run: Arc<OpenedRun>) -> impl IntoView {
    let filters = ResultFilters::synced_with_url();
    provide_context(HiddenSeries(filters.hidden));
    let run = StoredValue::new(run);
    let viewer = trace_viewer_url_signal();
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let is_outdated =
        compute_latest(Memo::new(move |_| filters.selection()), move |selection| async move {
            let part = match run.try_get_value().filter(|_| !selection.is_whole_run()) {
                Some(run) => notices.ok_or_show_error(
                    library.analysis_client().compute_selection(&run, selection).await,
                ),
                None => None,
            };
            if part.is_some()
                || filters.selection_metrics.try_with_untracked(Option::is_some) == Some(true)
            {
                filters.selection_metrics.try_set(part.map(Arc::new));
            }
        });
    let source = Callback::new(move |tabs| {
        let part = filters.selection_metrics.get();
        let viewer = viewer.get();
        let measure = Some(filters.measure.get());
        let requests = filters.request_filters();
        let run_filters = RunFilters {
            requests: Some(&requests),
            measure,
            selection: part.as_deref(),
            percentile: Some(filters.percentile.get()),
            trace_viewer: &viewer,
            fault: filters.fault.get(),
            tabs,
        };
        run.with_value(|run| run_document(&run.view, run_filters))
    });
    let control = move |control| render_control(control, run.get_value(), filters, viewer);
    let interaction = DocumentInteraction {
        control: Some(Callback::new(control)),
        cursor: Some(filters.cursor),
        time_range: Some(filters.time_range),
        requests: Some(filters.requests),
        ..DocumentInteraction::default()
    };
    let options = FilterOptions::for_run(&run.read_value().view);
    let parts = FrameParts {
        lead: None,
        keys: Some(view! { <EditableRunName run=run.get_value() /> }.into_any()),
        actions: view! { <RunActionButtons run=run.get_value() source /> }.into_any(),
        filters: view! { <FilterBar filters options>""</FilterBar> }.into_any(),
    };
    view! {
        {render_active_faults(&run.read_value().view.file)}
        {render_leftover_keys(&run.read_value().view.file)}
        {render_offers_for_run(&run.read_value().view.file)}
        <article
            class="frame result"
            class:is-part=move || filters.selection_metrics.with(Option::is_some)
            aria-busy=move || is_outdated.get().to_string()
        >
            {render_frame(source, filters, interaction, parts)}
        </article>
    }
}

/// A context that marks the run as not in the library. It cannot be renamed, tagged, compared or
/// deleted.
#[derive(Clone, Copy)]
struct UnsavedRunMarker;

/// Menu items that save a linked run, or open its saved copy.
#[component]
fn KeepLinkedRunItems(run: Arc<OpenedRun>) -> impl IntoView {
    if use_context::<UnsavedRunMarker>().is_none() {
        return ().into_any();
    }
    let library = expect_context::<RunLibrary>();
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let id = run.view.file.id.clone();
    let is_in_library = Memo::new(move |_| {
        library.cards.with(|cards| cards.iter().flatten().any(|card| card.id == id))
    });
    let library_address = Route::Result(run.view.file.id.clone());
    let filters = expect_context::<ResultFilters>();
    let save = move |_| {
        let json = run.json.clone().into_bytes();
        leptos::task::spawn_local(async move {
            let Some(saved) = notices.ok_or_show_error(actions.open_fwit_file("link", json).await)
            else {
                return;
            };
            notices.show_success("The run is in your library now.");
            // The saved run is shown with the same filters.
            if route.matches_untracked(|route| matches!(route, Route::Linked(_))) {
                let address =
                    untrack(|| filters.view_state()).apply_to_fragment(&saved.to_string());
                location::navigate_to_hash(&address);
            }
        });
    };
    let library_address = StoredValue::new(library_address);
    view! {
        <MenuItem label="Keep it in your library" on_click=save />
        <Show when=move || is_in_library.get()>
            <MenuItem label="Open your saved copy" on_click=move |_| navigate_to(&library_address.read_value()) />
        </Show>
    }
    .into_any()
}

/// The interactive controls that the page adds to a run's document.
fn render_control(
    control: PageControl,
    run: Arc<OpenedRun>,
    filters: ResultFilters,
    trace_viewer_url: RwSignal<String>,
) -> AnyView {
    let view = &run.view;
    match control {
        PageControl::Remedy(Cause::Browser) => {
            super::browser_remedy::browser_remedy_button(&[view], "button-link lighter-load")
        }
        PageControl::Remedy(Cause::Timing) => render_warning_remedies(view),
        PageControl::Remedy(Cause::IncompleteFiles) => {
            let interpretations = view.file.source.as_ref().map(|source| source.readings.clone());
            view! { <ReimportButtons id=view.file.id.clone() interpretations=interpretations.unwrap_or_default() /> }
                .into_any()
        }
        PageControl::Labels if use_context::<UnsavedRunMarker>().is_none() => {
            view! { <TagsAndNoteLine id=view.file.id.clone() /> }.into_any()
        }
        PageControl::SlowestAtCursor => {
            let text = move || {
                describe_slowest_in_second(&run.view, filters.cursor.get()?.max(0.0) as u32)
            };
            view! { <p class="hint pointed">{text}</p> }.into_any()
        }
        PageControl::RequestFilters => {
            super::request_controls::render_request_controls(view, filters.requests)
        }
        PageControl::TraceViewer => {
            view! { <TraceViewerField viewer=trace_viewer_url /> }.into_any()
        }
        PageControl::Contradiction(i) => render_save_contradiction_button(view, i).into_any(),
        PageControl::Remedy(_) | PageControl::Labels | PageControl::PairOperations => ().into_any(),
    }
}

fn render_save_contradiction_button(run: &RunView, contradiction_index: usize) -> Option<AnyView> {
    let notices = expect_context::<NoticeQueue>();
    let found = run
        .file
        .verification
        .as_ref()?
        .linearizable
        .as_ref()?
        .contradictions
        .get(contradiction_index)?;
    let name = format!("contradiction-{}.json", found.key);
    let json = fwit_plan::json::to_pretty_string(found);
    let save = move |_| {
        notices.ok_or_show_error(files::download_text_file(&name, "application/json", &json));
    };
    let button = view! {
        <button type="button" class="button" on:click=save>
            <Icon name=IconName::Down />
            "Save these operations"
        </button>
    };
    Some(button.into_any())
}

/// Number of connections that a browser opens to a node without extra addresses.
const CONNECTIONS_PER_ORIGIN: u32 =
    fwit_engine::environment::ConcurrencyLimits::BROWSER.per_address;

/// Offers to repeat a run that the browser's limits have distorted.
fn render_warning_remedies(run: &RunView) -> AnyView {
    let plan = adjustable_plan(run);
    let test_id = expect_context::<RunLibrary>().test_id_of(&run.file);
    view! {
        <ManualLink page="troubleshooting.html#warnings-about-a-run" text="What each warning means, and what to do" />
        {plan.map(|plan| view! { <AdjustAndRerunButtons plan test_id /> })}
    }
    .into_any()
}

/// Buttons that change the plan and run it again, for when the browser could not keep up.
#[component]
fn AdjustAndRerunButtons(plan: Plan, test_id: String) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let form = expect_context::<PlanFormState>();
    let engine = expect_context::<EngineClient>();
    let notices = expect_context::<NoticeQueue>();
    // Extra addresses can be made only for nodes on this computer.
    let can_add_connections = plan.cluster.nodes.iter().all(|node| node.url.is_loopback());
    let (plan, test_id) = (StoredValue::new(plan), StoredValue::new(test_id));
    let fill_form = move || form.fill_from_plan(&plan.read_value(), Some(test_id.get_value()));
    let start = move || {
        let plan = form.draft.with_untracked(PlanDraft::to_plan);
        match plan {
            Ok(plan) => {
                let options =
                    RunOptions::for_test(form.record_start(&plan), form.entered_api_key());
                notices.ok_or_show_error(actions.start_run(plan, options));
            }
            Err(_) => navigate_to(&Route::Plan(PlanPrefill::default())),
        }
    };
    let with_addresses = move |_| {
        fill_form();
        let search = find_addresses_on_user_request(form, engine);
        leptos::task::spawn_local(async move {
            search.await;
            start();
        });
    };
    let with_fewer_clients = move |_| {
        let clients = Setting::new("clients", &CONNECTIONS_PER_ORIGIN.to_string());
        if let Some(plan) = notices.ok_or_show_error(apply_settings(&plan.read_value(), &[clients]))
        {
            let load = PlannedLoad::Run(plan);
            actions.offer_own_rerun(Rerun {
                load,
                test_id: test_id.get_value(),
                earlier: Vec::new(),
            });
        }
    };
    let busy =
        move || engine.is_searching_addresses.get() || engine.status.with(EngineStatus::is_busy);
    view! {
        <p class="row">
            <button type="button" class="button" hidden=!can_add_connections disabled=busy on:click=with_addresses>
                <Icon name=IconName::Add />
                "Add connections and run again"
            </button>
            <button type="button" class="button" hidden=can_add_connections disabled=busy on:click=with_fewer_clients>
                <Icon name=IconName::Play />
                {format!("Run again with {CONNECTIONS_PER_ORIGIN} clients")}
            </button>
        </p>
    }
}

/// Buttons that import an ambiguous file again with another option, if this page still has the
/// file.
#[component]
fn ReimportButtons(id: String, interpretations: Vec<String>) -> impl IntoView {
    let actions = use_context::<PageActions>();
    let page_actions = actions.filter(|_| !interpretations.is_empty())?;
    if page_actions.imports.get_value().ambiguous_source_file(&id).is_none() {
        let text = "To read it in another way, open the file again.";
        return Some(view! { <p class="hint">{text}</p> }.into_any());
    }
    let button = |name: String| {
        let id = id.clone();
        let option_label = reimport_button_label(&name)?;
        Some(view! {
            <button
                type="button"
                class="button"
                on:click=move |_| page_actions.reimport_with_option(&id, &name)
            >
                {option_label}
            </button>
        })
    };
    let buttons = interpretations.into_iter().filter_map(button).collect_view();
    Some(view! { <p class="row" role="group" aria-label="Read the file in another way">{buttons}</p> }.into_any())
}

/// The preference that stores the trace viewer's URL. It is never written to a file or link.
const TRACE_VIEWER_PREF: &str = "trace-viewer";

/// Returns a signal of the trace viewer's URL, initialised from this browser's preferences.
fn trace_viewer_url_signal() -> RwSignal<String> {
    RwSignal::new(prefs::get_preference(TRACE_VIEWER_PREF).unwrap_or_default())
}

/// The field for the trace viewer's URL.
#[component]
fn TraceViewerField(viewer: RwSignal<String>) -> impl IntoView {
    let set = move |text: String| {
        prefs::set_preference(TRACE_VIEWER_PREF, Some(text.trim()).filter(|text| !text.is_empty()));
        viewer.set(text);
    };
    view! {
        <div class="field">
            <label for="trace-viewer">"Trace viewer"</label>
            <input
                type="url"
                id="trace-viewer"
                placeholder="https://traces.example/{trace_id}"
                spellcheck="false"
                prop:value=viewer
                on:input:target=move |event| set(event.target().value())
            />
        </div>
    }
}

/// The run's name, with a button to rename it.
#[component]
fn EditableRunName(run: Arc<OpenedRun>) -> impl IntoView {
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
            notices.ok_or_show_error(library.edit_item(&id, LibraryEdit::Rename(name)).await);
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
                                    <Icon name=IconName::Pen />
                                </button>
                            }
                        })}
                </div>
            }
            .into_any()
        }
    }
}

/// The buttons beside the headline of a run's result.
#[component]
fn RunActionButtons(run: Arc<OpenedRun>, source: DocumentSource) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let filters = expect_context::<ResultFilters>();
    let busy = move || actions.engine.status.with(EngineStatus::is_busy);
    // A run of another tool can't be repeated.
    let plan = run.view.file.to_plan();

    let toggle_button = plan.as_ref().and_then(|plan| routing_button(actions, &run, plan));
    let has_toggle = toggle_button.is_some();
    // If another routing is offered, "Run again" is in the menu.
    let repeated = run.clone();
    let run_again =
        plan.as_ref().map(|_| Callback::new(move |()| actions.run_again(vec![repeated.clone()])));
    let run_again_button = run_again.filter(|_| !has_toggle).map(|start| view! {
        <button type="button" class="button" disabled=busy on:click=move |_| start.run(())>"Run again"</button>
    });
    let menu = more_menu(actions, run.clone(), source, plan, run_again.filter(|_| has_toggle));

    let link = RunLink {
        runs: Arc::new(vec![run.clone()]),
        filters,
        measure: filters.measure.into(),
        comparison: None,
    };
    let files = Callback::new(move |()| vec![run.json.clone()]);
    view! {
        {menu}
        {run_again_button}
        <ShareButton link source name="run" files is_primary=!has_toggle />
        {toggle_button}
    }
}

/// Runs the plan with a routing that avoids its slow node, or else with the opposite stickiness.
fn routing_button(actions: PageActions, run: &Arc<OpenedRun>, plan: &Plan) -> Option<AnyView> {
    let can_stick =
        plan.cluster.protocol.supports_leader_discovery() && run.view.file.capacity.is_none();
    let (label, plan) = match plan_avoiding_slow_node(&run.view) {
        Some(plan) => ("Try the least busy node", plan),
        None => opposite_stickiness(&run.view, plan.clone()).filter(|_| can_stick)?,
    };
    let baseline = run.clone();
    let busy = move || actions.engine.status.with(EngineStatus::is_busy);
    let start = move |_| actions.run_and_compare(vec![baseline.clone()], plan.clone());
    let button = view! {
        <button type="button" class="button button-main" disabled=busy title="Then compares both runs" on:click=start>
            {label}
        </button>
    };
    Some(button.into_any())
}

/// The More menu of a run's result.
fn more_menu(
    actions: PageActions,
    run: Arc<OpenedRun>,
    source: DocumentSource,
    plan: Option<Plan>,
    run_again: Option<Callback<()>>,
) -> impl IntoView {
    let is_in_library = use_context::<UnsavedRunMarker>().is_none();
    let busy = move || actions.engine.status.with(EngineStatus::is_busy);
    let run = StoredValue::new(run);
    let save = move |_| {
        let run = run.get_value();
        actions.download_item_json(&run.view.file.name, LibraryItem::Run(run.clone()));
    };
    let delete = move |_| {
        actions.delete_with_undo(vec![LibraryItem::Run(run.get_value()).summary_card()]);
        navigate_to(&Route::LIBRARY);
    };
    view! {
        <DropdownMenu label="More">
            {run_again.map(|start| view! {
                <MenuItem label="Run again" disabled=Signal::derive(busy) on_click=move |_| start.run(()) />
            })}
            <KeepLinkedRunItems run=run.get_value() />
            <CompareWithPreviousItem run=run.get_value() />
            {compare_with_any_item(run.get_value(), is_in_library)}
            <ExportSubmenu>
                <MenuItem label="Save JSON" about="The complete run, which this page can open again" on_click=save />
                <SaveDocumentItems source name="run" files=Callback::new(move |()| vec![run.read_value().json.clone()]) />
                <ExportItems run=run.get_value() />
            </ExportSubmenu>
            {plan.map(|plan| plan_items(actions, plan, actions.library.test_id_of(&run.read_value().view.file)))}
            {is_in_library.then(|| view! { <MenuItem label="Delete" on_click=delete /> })}
        </DropdownMenu>
    }
}

fn plan_items(actions: PageActions, plan: Plan, test_id: String) -> impl IntoView {
    let used = plan.clone();
    view! {
        <MenuItem label="Use this plan" on_click=move |_| actions.plan_form.open_with_plan(&used, test_id.clone()) />
        <MenuItem label="Copy plan link" on_click=move |_| actions.copy_plan_link(&plan) />
    }
}

/// A menu item that compares the run with the previous run of its test, to see whether a change
/// helped.
#[component]
fn CompareWithPreviousItem(run: Arc<OpenedRun>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let previous = Memo::new(move |_| {
        let view = &run.view;
        let last = library.cards.with(|cards| {
            let test_id = library.test_id_of(&view.file);
            let runs = plain_runs_of_test(cards.as_ref()?, &test_id);
            runs.skip_while(|card| card.id != view.file.id).nth(1).cloned()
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

#[derive(Clone, PartialEq)]
struct OtherRun {
    id: String,
    name: String,
    started_at: String,
}

impl OtherRun {
    fn from_card(card: &LibraryCard) -> OtherRun {
        OtherRun {
            id: card.id.clone(),
            name: card.name.clone(),
            started_at: card.started_at.clone(),
        }
    }

    fn label(&self) -> String {
        if has_start_time(&self.started_at) {
            format!("{} ({})", self.name, format_local_date_time(&self.started_at))
        } else {
            self.name.clone()
        }
    }
}

/// A menu of all other runs. The older of the two becomes the baseline.
fn compare_with_any_item(run: Arc<OpenedRun>, is_in_library: bool) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let own_id = run.view.file.id.clone();
    let others = Memo::new(move |_| {
        let cards = library.cards.read();
        let runs = cards.iter().flatten().filter(|card| card.kind == LibraryCardKind::Run);
        Vec::from_iter(runs.filter(|card| card.id != own_id).map(OtherRun::from_card))
    });
    let compare = move |id: String| {
        let found = others.with_untracked(|all| all.iter().find(|other| other.id == id).cloned());
        let Some(other) = found else { return };
        let own = &run.view.file;
        let ids = if other.started_at <= own.started_at {
            vec![other.id, own.id.clone()]
        } else {
            vec![own.id.clone(), other.id]
        };
        navigate_to(&Route::Compare(ids.into()));
    };
    let option = |other: OtherRun| {
        let label = other.label();
        view! { <option value=other.id>{label}</option> }
    };
    view! {
        <li hidden=move || !is_in_library || others.read().is_empty()>
            <select class="menu-item" aria-label="Compare with another run" on:change:target=move |event| compare(event.target().value())>
                <option value="">"Compare with…"</option>
                {move || others.get().into_iter().map(option).collect_view()}
            </select>
        </li>
    }
}

/// One menu item per format that has the data of the whole run, whatever the filter.
#[component]
fn ExportItems(run: Arc<OpenedRun>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let notices = expect_context::<NoticeQueue>();
    let item = |format: ExportFormat| {
        let unavailable_reason = format.unavailable_reason(&run.view);
        let is_unavailable = unavailable_reason.is_some();
        let about = unavailable_reason
            .unwrap_or_else(|| format!("The whole run. {}", format.description()));
        let run = run.clone();
        let save = move |_| {
            let run = run.clone();
            leptos::task::spawn_local(async move {
                let file = library.analysis_client().export_run(&run, format.name()).await;
                let saved = file
                    .and_then(|file| files::download_text_file(&file.name, &file.mime, &file.text));
                notices.ok_or_show_error(saved);
            });
        };
        view! { <MenuItem label=format.label() about disabled=is_unavailable on_click=save /> }
    };
    let is_document =
        |format: &ExportFormat| matches!(format, ExportFormat::HtmlReport | ExportFormat::Markdown);
    ExportFormat::ALL.into_iter().filter(|format| !is_document(format)).map(item).collect_view()
}

/// Offers to undo the faults that the interruption of this browser's own run has left.
fn render_active_faults(run: &RunFile) -> Option<AnyView> {
    let is_own = !run.active_faults.is_empty() && own_runs::contains(run);
    let plan = StoredValue::new(is_own.then(|| validate_plan(&run.plan).ok())??);
    let actions = expect_context::<PageActions>();
    let note = |active: &ActiveFaultRecord| {
        let ActiveFaultRecord { fault, node } = active.clone();
        let is_undone = RwSignal::new(false);
        let text = move || match is_undone.get() {
            true => format!("{node} has undone “{fault}”."),
            false => format!("“{fault}” of {node} was in effect when this run was cut off."),
        };
        let active = active.clone();
        let undo = move |_| {
            actions.undo_fault(&plan.read_value(), active.clone(), move || {
                is_undone.try_set(true);
            });
        };
        view! {
            <div class="note note-warn">
                <p role="status">{text}</p>
                <button type="button" class="button" disabled=is_undone on:click=undo>"Undo the fault"</button>
            </div>
        }
    };
    Some(run.active_faults.iter().map(note).collect_view().into_any())
}
