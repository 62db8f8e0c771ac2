//! The comparison view for two or more runs. The URL holds their ids in order, baseline first,
//! and the style of each.

mod grouping_menu;
mod run_list;

use std::sync::Arc;

use futures_util::future::join_all;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::{MAX_VARIANTS, experiment_from_plans};
use fwit_analysis::grouping::{GroupRow, Grouping, GroupingChoice};
use fwit_analysis::run::compare::{ControlRun, find_control_run, have_different_clocks};
use fwit_analysis::run::operation_aliases::{
    OperationAliases, aliases_for_baseline, suggest_aliases, unmatched_operations,
};
use fwit_analysis::run::select::{ComparedPart, RunSelection};
use fwit_analysis::run::view::{Measure, RunView};
use fwit_page_forms::load::LoadDraft;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource, RunStyle};
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::html::render_keys;
use fwit_view_model::document::{BuiltTabs, Cause, Document, PageControl};
use fwit_view_model::library::groups::describe_incomplete_sweep;
use fwit_view_model::library::test_runs::number_as_in_test;
use fwit_view_model::page::filter_options::FilterOptions;
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::run::browser::plans_of;
use fwit_view_model::run::read_routing::plan_with_reads_from_followers;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;
use wasm_bindgen::JsCast as _;

use self::grouping_menu::grouping_menu;
use self::run_list::ComparedRunList;
use super::actions::PageActions;
use super::blocks::DocumentInteraction;
use super::browser_remedy::browser_remedy_button;
use super::chart::HiddenSeries;
use super::components::{DropdownMenu, ExportSubmenu, MenuItem, Popover, render_button};
use super::experiment::RepeatDialog;
use super::filter_bar::FilterBar;
use super::frame::{DocumentSource, FrameParts, render_frame};
use super::intervals::{
    ConfidenceIntervalComputation, IntervalComputationStatus, OpenedComparisonRuns,
};
use super::latest::compute_latest;
use super::resource::run_to_completion_resource;
use super::share::{LinkedComparison, RunLink, SaveDocumentItems, ShareButton, with_file_paths};
use super::state::{
    CurrentRoute, NoticeQueue, ResultFilters, RunLibrary, ViewAddress, file_path, navigate_to,
    with_current_filters,
};
use crate::browser::{document, files, location};

/// Opens the runs named in the URL and compares them.
#[component]
pub fn CompareView() -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let compared_runs = Memo::new(move |_| route.compared_runs());
    let ids = Memo::new(move |_| compared_runs.with(ComparedRuns::ids));
    let locations = Memo::new(move |_| compared_runs.with(ComparedRuns::locations));
    let opened_count = RwSignal::new(0);
    let loaded = run_to_completion_resource(move || {
        let locations = locations.get();
        async move {
            opened_count.try_set(0);
            // Open them concurrently, so that the store reads the next run while the worker
            // analyses one.
            let runs = join_all(locations.iter().map(async |(id, source)| {
                let run = actions.open_compared_run(id, source).await;
                opened_count.try_update(|count| *count += 1);
                run
            }));
            let runs: Result<Vec<_>, _> = runs.await.into_iter().collect();
            let ids = locations.into_iter().map(|(id, _)| id).collect();
            runs.map(|runs| OpenedRuns { ids, runs: Arc::new(runs) })
        }
    });
    let opened = Signal::derive(move || loaded.get().and_then(Result::ok).unwrap_or_default());
    // The list of runs stays in the page while the runs change.
    let state = Memo::new(move |_| match loaded.get() {
        None => CompareViewState::Opening,
        Some(Err(message)) => CompareViewState::Failed(message),
        Some(Ok(_)) => CompareViewState::Ready,
    });
    move || {
        match state.get() {
        CompareViewState::Opening => view! {
            <p class="busy">
                {move || format!("Opening the runs: {} of {}", opened_count.get(), ids.with(Vec::len))}
            </p>
        }
        .into_any(),
        CompareViewState::Failed(message) => view! {
            <section class="empty">
                <h1>"The runs can't be compared"</h1>
                <p role="alert">{message}</p>
                <p>
                    <a class="button button-main" href="#/runs">"See your runs"</a>
                </p>
            </section>
        }
        .into_any(),
        CompareViewState::Ready => view! { <ComparisonLayout compared_runs opened /> }.into_any(),
    }
    }
}

#[derive(Clone, Default)]
struct OpenedRuns {
    /// The ids in the URL that the runs were opened for.
    ids: Vec<String>,
    runs: OpenedComparisonRuns,
}

/// What the comparison view currently shows.
#[derive(Clone, PartialEq)]
enum CompareViewState {
    Opening,
    Failed(String),
    Ready,
}

/// The list of runs, which stays in the page while they change, and their comparison.
#[component]
fn ComparisonLayout(
    compared_runs: Memo<ComparedRuns>,
    opened: Signal<OpenedRuns>,
) -> impl IntoView {
    let filters = ResultFilters::synced_with_url();
    provide_context(HiddenSeries(filters.hidden));
    keep_pairs_with_new_baseline(compared_runs, opened, filters);
    let runs = Signal::derive(move || opened.get().runs);
    let choice = Memo::new(move |_| compared_runs.read().grouping.clone());
    let grouping = Memo::new(move |_| group_runs(&runs.read(), &choice.read()));
    let cards = expect_context::<RunLibrary>().cards;
    let names = Memo::new(move |_| {
        let names = grouping.read().run_names(&run_views(&runs.read()));
        number_as_in_test(names, &opened.read().ids, cards.read().as_deref().unwrap_or_default())
    });
    // The order of the styles changes only once all runs are open.
    let styles = Memo::new(move |before: Option<&Vec<RunStyle>>| match before {
        Some(before) if compared_runs.read().ids() != opened.read().ids => before.clone(),
        _ => compared_runs.read().styles_with_default_names(&names.read()),
    });
    let legend = Signal::derive(move || {
        if grouping.read().is_by_single_run {
            styles.get()
        } else {
            RunStyle::for_names(&grouping.read().names)
        }
    });
    let summary = view! {
        <span class="keys" inner_html=move || render_keys(&legend.read()).into_string()></span>
        <span class="visually-hidden">"Edit runs"</span>
    };
    let missing_runs = move || {
        let finished = describe_incomplete_sweep(&opened.read().ids, cards.read().as_deref()?)?;
        Some(
            view! { <p class="note note-warn">{format!("This sweep is incomplete: {finished} finished.")}</p> },
        )
    };
    view! {
        {missing_runs}
        <article class="frame compare" class:is-grouped=move || !grouping.read().is_by_single_run>
            <Popover class="edit-runs" summary=summary.into_any()>
                <ComparedRunList compared_runs runs styles />
            </Popover>
            {move || view! { <ComparisonBody runs=runs.get() styles grouping=grouping.get_untracked() filters /> }}
        </article>
    }
}

/// Pairs and the filter have the baseline's names of the operations.
fn keep_pairs_with_new_baseline(
    compared_runs: Memo<ComparedRuns>,
    opened: Signal<OpenedRuns>,
    filters: ResultFilters,
) {
    let route = expect_context::<CurrentRoute>();
    Effect::new(move |_| {
        let (mut compared, OpenedRuns { ids, runs }) = (compared_runs.get(), opened.get());
        let Some(baseline) = runs.first().filter(|_| ids == compared.ids()) else { return };
        let pairs = aliases_for_baseline(&compared.pairs, &baseline.view.op_names());
        if pairs != compared.pairs {
            let rename = |op: &mut String| *op = pairs.get(op).unwrap_or(op).clone();
            filters.ops.update(|ops| ops.iter_mut().for_each(rename));
            compared.pairs = pairs;
            route.replace_compared_runs(compared);
        }
    });
}

/// The comparison of these runs. The first one is the baseline, and `grouping` is their first one.
#[component]
fn ComparisonBody(
    runs: OpenedComparisonRuns,
    styles: Memo<Vec<RunStyle>>,
    grouping: Grouping,
    filters: ResultFilters,
) -> impl IntoView {
    let route = expect_context::<CurrentRoute>();
    let model = ComparisonModel::new(runs.clone(), styles, grouping, filters);
    let ComparisonModel { filtered, is_partial, measure, styles, grouping, intervals, .. } = model;
    // Set whenever the document is built.
    let remedy = RwSignal::new(RemedyPlace::None);
    let source = Callback::new(move |tabs| {
        let document = model.build_document(tabs);
        let place = RemedyPlace::from_document(&document);
        if remedy.get_untracked() != place {
            remedy.set(place);
        }
        document
    });
    let repeat = RepeatDialog::new(experiment_of(&runs, model.names));
    let control = move |control| render_control(model, control, remedy, repeat);
    let interaction = DocumentInteraction {
        control: Some(Callback::new(control)),
        cursor: Some(filters.cursor),
        time_range: Some(filters.time_range),
        ..DocumentInteraction::default()
    };
    let open_row = move |event: &web_sys::Event| {
        untrack(|| open_row(event, &route.compared_runs(), &grouping.read()));
    };

    let options = FilterOptions::for_comparison(&run_views(&runs), model.default_measure);
    let grouping_menu = (runs.len() > 2).then(|| grouping_menu(grouping));
    let comparison = Some(LinkedComparison { styles, grouping });
    let link = RunLink { runs, filters, measure: measure.into(), comparison };
    let actions = render_actions(model, link, source, remedy, repeat);
    let filter_bar = view! { <FilterBar filters options>{grouping_menu}</FilterBar>
    {computation_status(filtered, intervals)} };
    let parts = FrameParts {
        lead: None,
        keys: Some(().into_any()),
        actions,
        filters: filter_bar.into_any(),
    };
    view! {
        <div
            class="dashboard"
            class:is-part=is_partial
            aria-busy=move || filtered.is_outdated.get().to_string()
            on:click=move |event| open_row(&event)
            on:keydown=move |event| if event.key() == "Enter" { open_row(&event) }
        >
            {render_frame(source, filters, interaction, parts)}
        </div>
    }
}

/// Where the page offers to repeat runs that the browser has slowed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RemedyPlace {
    None,
    Caveat(Cause),
    /// The caveat has become the reason below the headline.
    Actions,
}

impl RemedyPlace {
    fn from_document(document: &Document) -> RemedyPlace {
        let has_caveat = |cause| document.caveats.line(cause).is_some();
        match document.is_limited_by_browser {
            _ if has_caveat(Cause::Browser) => RemedyPlace::Caveat(Cause::Browser),
            true if has_caveat(Cause::ClientDelay) => RemedyPlace::Caveat(Cause::ClientDelay),
            true => RemedyPlace::Actions,
            false => RemedyPlace::None,
        }
    }
}

fn render_control(
    model: ComparisonModel,
    control: PageControl,
    remedy: RwSignal<RemedyPlace>,
    repeat: RepeatDialog,
) -> AnyView {
    match control {
        PageControl::Remedy(Cause::SingleRuns)
            if model.grouping.read_untracked().is_by_single_run =>
        {
            repeat.render_button()
        }
        PageControl::Remedy(cause) => {
            let is_here = move || remedy.get() == RemedyPlace::Caveat(cause);
            (move || is_here().then(|| render_remedy(model, "button-link lighter-load"))).into_any()
        }
        PageControl::PairOperations => operation_pairing_menus(&model.whole.get_value()),
        _ => ().into_any(),
    }
}

#[derive(Clone, Copy)]
struct ComparisonModel {
    /// The runs without the filter.
    whole: StoredValue<OpenedComparisonRuns>,
    filtered: FilteredRuns,
    /// Whether a filter is applied.
    is_partial: Signal<bool>,
    /// The kind of latency that is compared unless the user chooses another.
    default_measure: Measure,
    measure: Memo<Measure>,
    names: Memo<Vec<String>>,
    /// One per run.
    styles: Memo<Vec<RunStyle>>,
    choice: Memo<GroupingChoice>,
    grouping: Memo<Grouping>,
    intervals: ConfidenceIntervalComputation,
    /// Among the compared runs.
    control: Memo<Option<ControlRun>>,
    filters: ResultFilters,
    route: CurrentRoute,
}

impl ComparisonModel {
    /// `grouping` is used until the user changes its choice.
    fn new(
        runs: OpenedComparisonRuns,
        styles: Memo<Vec<RunStyle>>,
        grouping: Grouping,
        filters: ResultFilters,
    ) -> ComparisonModel {
        let route = expect_context::<CurrentRoute>();
        let whole = StoredValue::new(runs.clone());
        // Runs with times from different clocks have only one kind of latency in common.
        let default_measure = if have_different_clocks(&run_views(&runs)) {
            Measure::Response
        } else {
            Measure::Cluster
        };
        let measure = Memo::new(move |_| {
            if default_measure == Measure::Cluster {
                filters.measure.get()
            } else {
                default_measure
            }
        });
        let names = Memo::new(move |_| {
            styles.read().iter().map(|style| style.name.clone()).collect::<Vec<_>>()
        });
        let choice = Memo::new(move |_| route.compared_runs().grouping);
        let grouping = Memo::new(move |before| {
            let choice = choice.read();
            if before.is_none() {
                grouping.clone()
            } else {
                group_runs(&whole.read_value(), &choice)
            }
        });
        // While the runs change, the styles may already be those of the next ones.
        let styles = Memo::new(move |_| {
            Vec::from_iter((0..whole.read_value().len()).map(|run| {
                styles.read().get(run).cloned().unwrap_or_else(|| RunStyle::default_for_index(run))
            }))
        });
        let filtered = FilteredRuns::new(runs, filters);
        // Groups are judged by their repeats.
        let control = Memo::new(move |_| {
            let is_by_single_run = grouping.read().is_by_single_run;
            is_by_single_run.then(|| find_control_run(&run_views(&filtered.runs.read())))?
        });
        let own_control = control.read_untracked().is_some();
        let is_partial = Signal::derive(move || !filtered.selection.read().is_whole_run());
        let intervals = ConfidenceIntervalComputation::new(
            filtered.runs,
            is_partial,
            own_control,
            measure,
            Memo::new(move |_| grouping.read().is_by_single_run),
        );
        ComparisonModel {
            whole,
            filtered,
            is_partial,
            default_measure,
            measure,
            names,
            styles,
            choice,
            grouping,
            intervals,
            control,
            filters,
            route,
        }
    }

    /// Tracks everything that the document depends on.
    fn build_document(self, tabs: BuiltTabs) -> Document {
        let ComparisonModel { whole, filtered, styles, choice, grouping, intervals, .. } = self;
        let selection = filtered.selection.get();
        let control = intervals.resolve_control_run(self.control.get());
        // Intervals come from the seconds, which are not split by node.
        let latest = intervals.latest.get().filter(|_| selection.nodes.is_empty());
        let mut document = comparison_document(ComparisonInput {
            measure: self.measure.get(),
            runs: &run_views(&filtered.runs.read()),
            whole_runs: &run_views(&whole.read_value()),
            styles: &styles.read(),
            intervals: latest.as_deref(),
            control: control.as_ref(),
            selection: &selection,
            percentile: self.filters.percentile.get(),
            grouping: Some(&grouping.read()),
            tabs,
        });
        document.name_scope(&choice.read().row);
        let pairs = untrack(|| self.route.compared_runs()).pairs.into_iter();
        document.facts.extend(pairs.map(|(other, first)| format!("“{other}” counts as “{first}”")));
        document
    }
}

fn run_views(runs: &OpenedComparisonRuns) -> Vec<&RunView> {
    runs.iter().map(|run| &run.view).collect()
}

/// Applies the filter bar and the pairs of operations to each compared run.
#[derive(Clone, Copy)]
struct FilteredRuns {
    /// The selected part of each run. Until the first one is computed, the whole runs.
    runs: RwSignal<OpenedComparisonRuns>,
    /// The selection that `runs` was computed for.
    selection: RwSignal<RunSelection>,
    /// Whether `runs` does not match the filter bar yet.
    is_outdated: Memo<bool>,
    /// Why the filter can't be applied.
    error: RwSignal<Option<String>>,
}

impl FilteredRuns {
    fn new(whole: OpenedComparisonRuns, filters: ResultFilters) -> FilteredRuns {
        let library = expect_context::<RunLibrary>();
        let route = expect_context::<CurrentRoute>();
        let runs = RwSignal::new(whole.clone());
        let selection = RwSignal::new(RunSelection::default());
        let error = RwSignal::new(None);
        let whole = StoredValue::new(whole);
        let requested = Memo::new(move |_| {
            let whole = whole.read_value();
            ComparedPart::new(
                whole.iter().map(|run| &run.view.file),
                filters.selection(),
                route.compared_runs().pairs,
            )
        });
        let is_outdated = compute_latest(requested, move |part| async move {
            let Some(whole) = whole.try_get_value() else { return };
            let result = extract_parts(library, &whole, &part).await;
            error.try_set(result.as_ref().err().cloned());
            let applied = if result.is_ok() { part.selection } else { RunSelection::default() };
            // Each change of these two signals builds the document again.
            if selection.try_with_untracked(|old| *old != applied) == Some(true) {
                selection.set(applied);
            }
            let parts = result.unwrap_or(whole);
            let is_same = |old: &OpenedComparisonRuns| {
                old.iter().zip(parts.iter()).all(|(a, b)| Arc::ptr_eq(a, b))
            };
            if runs.try_with_untracked(is_same) == Some(false) {
                runs.set(parts);
            }
        });
        FilteredRuns { runs, selection, is_outdated, error }
    }
}

async fn extract_parts(
    library: RunLibrary,
    whole_runs: &OpenedComparisonRuns,
    part: &ComparedPart,
) -> Result<OpenedComparisonRuns, String> {
    // With all requests sent at once, the worker computes a part while the page reads the last one.
    let parts = whole_runs.iter().enumerate().map(async |(index, run)| {
        let mut part = part.clone();
        // The baseline keeps the names of its operations.
        part.aliases.retain(|_, _| index > 0);
        if part.is_whole(&run.view) {
            return Ok(run.clone());
        }
        library.analysis_client().extract_compared_part(run, part).await
    });
    join_all(parts).await.into_iter().collect::<Result<_, _>>().map(Arc::new)
}

/// Groups opened runs, by their settings and by the paths that they were opened from.
pub fn group_runs(runs: &[Arc<OpenedRun>], choice: &GroupingChoice) -> Grouping {
    let (views, paths): (Vec<_>, Vec<_>) =
        runs.iter().map(|run| (&run.view, file_path(&run.view.file))).unzip();
    Grouping::new(&views, &paths, choice)
}

/// Opens the runs of the table row in which an event happened.
fn open_row(event: &web_sys::Event, compared: &ComparedRuns, grouping: &Grouping) -> Option<()> {
    let row = grouping.rows.get(row_index_of(event)?)?;
    let runs = runs_of_row(row, compared, grouping);
    let route = match runs.runs() {
        [only] => route_of_run(&only.id, &only.source),
        _ => Route::Compare(runs),
    };
    location::navigate_to_hash(&with_current_filters(&route));
    document::scroll_to_top();
    Some(())
}

fn row_index_of(event: &web_sys::Event) -> Option<usize> {
    let target = event.target()?.dyn_into::<web_sys::Element>().ok()?;
    let table_row = target.closest("tr").ok()??;
    let marker = table_row.query_selector("[data-row]").ok()??;
    marker.get_attribute("data-row")?.parse().ok()
}

/// With one run per group, the runs keep the styles of their groups. With repeats, the choice of
/// the groups is kept, if the row has runs of the baseline.
fn runs_of_row(row: &GroupRow, compared: &ComparedRuns, grouping: &Grouping) -> ComparedRuns {
    let indexes = Vec::from_iter(row.runs.iter().flatten().map(|run| grouping.selected[*run]));
    let mut runs = compared.with_only(&indexes);
    let groups = RunStyle::for_names(&grouping.names).into_iter().zip(&row.runs);
    let styles =
        Vec::from_iter(groups.filter(|(_, group)| !group.is_empty()).map(|(style, _)| style));
    if styles.len() == runs.runs().len() {
        runs = runs.with_styles(styles);
    } else if row.runs.first().is_some_and(|baseline| !baseline.is_empty()) {
        runs.grouping.baseline.clone_from(&compared.grouping.baseline);
        runs.grouping.repeats.clone_from(&compared.grouping.repeats);
        runs.grouping.pattern.clone_from(&compared.grouping.pattern);
    }
    runs.grouping.row.clone_from(&row.label);
    runs
}

fn render_actions(
    model: ComparisonModel,
    link: RunLink,
    source: DocumentSource,
    remedy: RwSignal<RemedyPlace>,
    repeat: RepeatDialog,
) -> AnyView {
    let ComparisonModel { whole, choice, grouping, .. } = model;
    let csv = Callback::new(move |()| {
        let document = untrack(|| model.build_document(BuiltTabs::Figures));
        fwit_export::render_groups_csv(&document).map_err(|error| error.to_string())
    });
    let is_row_of_sweep = move || !choice.read().row.is_empty();
    view! {
        <ComparisonActions link source csv>
            {move || (is_row_of_sweep() && location::can_go_back()).then(all_rows_button)}
            {move || (remedy.get() == RemedyPlace::Actions).then(|| render_remedy(model, "button"))}
            {reads_from_followers_button(whole.get_value())}
            {other_loads_button(whole.get_value())}
            {move || grouping.read().is_by_single_run.then(|| run_again_button(&whole.read_value(), repeat))}
            {repeat.render_dialog()}
        </ComparisonActions>
    }
    .into_any()
}

#[component]
fn ComparisonActions(
    link: RunLink,
    source: DocumentSource,
    csv: Callback<(), Result<String, String>>,
    children: Children,
) -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let save_csv = move |_| {
        notices.ok_or_show_error(
            csv.run(())
                .and_then(|text| files::download_text_file("comparison.csv", "text/csv", &text)),
        );
    };
    let route = expect_context::<CurrentRoute>();
    let actions = expect_context::<PageActions>();
    let sources = untrack(|| route.compared_runs()).locations();
    let has_embedded_run =
        sources.iter().any(|(_, source)| matches!(source, RunSource::Embedded(_)));
    let stored = StoredValue::new(link.runs.clone());
    let files = Callback::new(move |()| with_file_paths(&stored.read_value()));
    let show_trend = move |_| {
        let ids = stored.read_value().iter().map(|run| run.view.file.id.clone()).collect();
        navigate_to(&Route::Trend(TrendQuery { ids, ..TrendQuery::default() }));
    };
    view! {
        <DropdownMenu label="More">
            <ExportSubmenu>
                <SaveDocumentItems source name="comparison" files />
                <MenuItem label="Save table (CSV)" about="With the dimensions of each group" on_click=save_csv />
            </ExportSubmenu>
            {if has_embedded_run {
                let keep = move |_| actions.save_compared_runs(stored.get_value());
                view! { <MenuItem label="Keep these runs" about="Adds them to Runs" on_click=keep /> }.into_any()
            } else {
                view! { <MenuItem label="Show trend" on_click=show_trend /> }.into_any()
            }}
        </DropdownMenu>
        {children()}
        <ShareButton link source name="comparison" files is_primary=true />
    }
}

/// Nothing if there are more runs than one experiment can repeat.
fn render_remedy(model: ComparisonModel, class: &'static str) -> AnyView {
    let runs = model.whole.get_value();
    (runs.len() <= MAX_VARIANTS).then(|| browser_remedy_button(&run_views(&runs), class)).into_any()
}

/// Returns to the sweep whose row this is.
fn all_rows_button() -> impl IntoView {
    let address = expect_context::<ViewAddress>();
    render_button("button", "All rows", move || address.leave_view())
}

/// `None` unless the runs compare stickiness.
fn reads_from_followers_button(runs: OpenedComparisonRuns) -> Option<AnyView> {
    let plan = plan_with_reads_from_followers(&run_views(&runs))?;
    let actions = expect_context::<PageActions>();
    let is_busy = move || actions.engine.status.read().is_busy();
    let start = move |_| actions.run_and_compare(runs.to_vec(), plan.clone());
    let button = view! {
        <button type="button" class="button" disabled=is_busy title="Adds a run that sends only writes to the leader" on:click=start>
            "Try reads from followers"
        </button>
    };
    Some(button.into_any())
}

/// `None` unless the runs compare routings at one load.
fn other_loads_button(runs: OpenedComparisonRuns) -> Option<AnyView> {
    let (plan, load) = LoadDraft::for_other_loads(&run_views(&runs))?;
    let actions = expect_context::<PageActions>();
    let open = move || actions.run_follow_up(&runs, &plan, load.clone());
    Some(render_button("button", "Try at other loads", open).into_any())
}

/// The latest run of one test can run again. Different settings become an experiment instead.
fn run_again_button(runs: &OpenedComparisonRuns, repeat: RepeatDialog) -> Option<AnyView> {
    let actions = expect_context::<PageActions>();
    let have_one_name =
        runs.windows(2).all(|pair| pair[0].view.file.name == pair[1].view.file.name);
    let latest = runs.iter().max_by_key(|run| &run.view.file.started_at).cloned();
    let run = latest
        .filter(|run| run.view.file.source.is_none() && (have_one_name || !repeat.is_offered()))?;
    Some(
        render_button("button", "Run again", move || actions.run_again(vec![run.clone()]))
            .into_any(),
    )
}

fn route_of_run(id: &str, source: &RunSource) -> Route {
    match source {
        RunSource::Embedded(link) => Route::Linked(link.clone()),
        _ => Route::Result(id.into()),
    }
}

/// `None` if the plan of a run is unknown, or if fwit does not control their difference.
fn experiment_of(
    runs: &OpenedComparisonRuns,
    names: Memo<Vec<String>>,
) -> Option<Callback<(), Option<ExperimentFile>>> {
    let plans = plans_of(&run_views(runs)).filter(|_| runs.len() <= MAX_VARIANTS)?;
    let test_id = expect_context::<RunLibrary>().test_id_of(&runs.last()?.view.file);
    let experiment = Callback::new(move |()| {
        let named = Vec::from_iter(names.get_untracked().into_iter().zip(plans.clone()));
        Some(experiment_from_plans(&named)?.in_test(test_id.clone()))
    });
    experiment.run(()).map(|_| experiment)
}

/// Errors of the filter and the confidence intervals, and the progress of the latter.
fn computation_status(
    filtered: FilteredRuns,
    intervals: ConfidenceIntervalComputation,
) -> impl IntoView {
    let error = |text: String| view! { <span class="wrong" role="alert">{text}</span> }.into_any();
    move || match (filtered.error.get(), intervals.state.get()) {
        (Some(text), _) => error(format!("The filter was not applied. {text}")),
        (_, IntervalComputationStatus::Failed(text)) => {
            error(format!("There are no confidence intervals. {text}"))
        }
        (_, IntervalComputationStatus::Done) => ().into_any(),
        _ => view! { <span class="hint busy-line">"Computing…"</span> }.into_any(),
    }
}

/// More menus than this are folded at first.
const MAX_UNFOLDED_MENUS: usize = 4;

/// Renders one menu per operation that the baseline lacks. `runs` must have their original
/// operation names. The pairs are stored in the URL.
fn operation_pairing_menus(runs: &OpenedComparisonRuns) -> AnyView {
    let route = expect_context::<CurrentRoute>();
    let ops: Vec<_> = runs.iter().map(|run| run.view.op_names()).collect();
    let unpaired = unmatched_operations(&ops);
    if unpaired.is_empty() {
        return ().into_any();
    }
    let change = move |change: &dyn Fn(&mut OperationAliases)| {
        let mut compared = untrack(|| route.compared_runs());
        change(&mut compared.pairs);
        route.replace_compared_runs(compared);
    };
    let suggested = suggest_aliases(&unpaired);
    let suggestion = (!suggested.is_empty()).then(|| {
        let pair_all = move |_| change(&|pairs| pairs.extend(suggested.clone()));
        view! { <button type="button" class="button" on:click=pair_all>"Pair similar names"</button> }
    });
    let menu = |(index, (op, partners)): (usize, (&str, Vec<&str>))| {
        let run = runs.iter().find(|run| run.view.op_names().contains(&op));
        let label = format!("“{op}” of {}", run.map_or("", |run| &run.view.file.name));
        let id = format!("pair-{index}");
        let op = StoredValue::new(op.to_string());
        let chosen =
            move || route.compared_runs().pairs.remove(&op.get_value()).unwrap_or_default();
        let option = |partner: &str| {
            let value = partner.to_string();
            let name = partner.to_string();
            let is_chosen = move || chosen() == name;
            let text = if partner.is_empty() { "not paired" } else { partner }.to_string();
            view! { <option value=value prop:selected=is_chosen>{text}</option> }
        };
        let pair = move |partner: String| {
            change(&|pairs| {
                pairs.insert(op.get_value(), partner.clone());
                pairs.retain(|_, partner| !partner.is_empty());
            });
        };
        let menu_id = id.clone();
        view! {
            <label for=id>{label}</label>
            <select class="button" id=menu_id on:change:target=move |event| pair(event.target().value())>
                {[""].into_iter().chain(partners).map(option).collect_view()}
            </select>
        }
    };
    let is_short = unpaired.len() <= MAX_UNFOLDED_MENUS;
    view! {
        {suggestion}
        <details open=is_short>
            <summary>"Pair operations with those of the baseline"</summary>
            <div class="pairs">{unpaired.into_iter().enumerate().map(menu).collect_view()}</div>
        </details>
    }
    .into_any()
}
