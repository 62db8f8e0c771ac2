//! The Share button of a result, with its dialog.

use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_analysis::run::explain::group_changes::choose_split;
use fwit_analysis::run::link::{LinkOptions, MAX_COMPARISON_LINK_CHARS, MAX_LINK_CHARS};
use fwit_analysis::run::operation_aliases::applicable_aliases;
use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_export::ExportFormat;
use fwit_plan::plan::BaseUrl;
use fwit_run_file::relabel::set_opened_from_in_json;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource, RunStyle};
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::share_link_messages::{
    describe_link_contents, describe_link_length, inexact_link_warning,
};
use fwit_view_model::page::view_state::ResultViewState;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::actions::PageActions;
use super::components::{Icon, IconName, MenuItem};
use super::frame::DocumentSource;
use super::intervals::OpenedComparisonRuns;
use super::state::{
    CurrentRoute, NoticeQueue, ResultFilters, RunLibrary, file_path, published_url,
};
use crate::browser::{clipboard, files, location, picture};

fn whole_document(source: DocumentSource) -> Document {
    untrack(|| source.run(BuiltTabs::All))
}

/// With the enlarged chart and the hidden series, which the URL has only after a delay.
fn viewed_document(source: DocumentSource, filters: ResultFilters) -> (Document, ResultViewState) {
    let state = untrack(|| filters.view_state());
    (whole_document(source).as_viewed(&state), state)
}

/// The dialog's state, and the actions of its buttons.
#[derive(Clone, Copy)]
struct ShareDialog {
    actions: PageActions,
    library: RunLibrary,
    route: CurrentRoute,
    element: NodeRef<leptos::html::Dialog>,
    source: DocumentSource,
    filters: ResultFilters,
    link: StoredValue<Option<RunLink>>,
    /// `None` while it is being built.
    url: RwSignal<Option<Result<String, String>>>,
    /// Whether the URL leaves out the details per second.
    is_summary: RwSignal<bool>,
    /// Identifies the current URL, because that of an earlier filter may take longer to build.
    open_count: StoredValue<u32>,
}

impl ShareDialog {
    fn new(link: Option<RunLink>, source: DocumentSource) -> ShareDialog {
        ShareDialog {
            actions: expect_context(),
            library: expect_context(),
            route: expect_context(),
            element: NodeRef::new(),
            source,
            filters: expect_context(),
            link: StoredValue::new(link),
            url: RwSignal::new(None),
            is_summary: RwSignal::new(false),
            open_count: StoredValue::new(0),
        }
    }

    fn open(self) {
        self.url.set(None);
        let count = self.open_count.get_value() + 1;
        self.open_count.set_value(count);
        if let Some(element) = self.element.get_untracked().filter(|element| !element.open()) {
            // Fails only if the dialog is not in the page.
            let _ = element.show_modal();
        }
        let Some(link) = self.link.get_value() else { return };
        let request = untrack(|| LinkRequest::new(link, self.route));
        leptos::task::spawn_local(async move {
            let url = request.build_url(self.library, self.is_summary).await;
            if self.open_count.try_get_value() == Some(count) {
                self.url.try_set(Some(url));
            }
        });
    }

    fn close(self) {
        if let Some(element) = self.element.try_get_untracked().flatten() {
            element.close();
        }
    }

    fn copy_url(self) {
        if let Some(Ok(url)) = self.url.get_untracked() {
            self.copy_text("link", url);
        }
    }

    fn copy_markdown(self) {
        let markdown = fwit_export::render_markdown_summary(&whole_document(self.source));
        self.copy_text("Markdown", markdown);
    }

    fn copy_text(self, what: &'static str, text: String) {
        leptos::task::spawn_local(async move {
            self.report_copy(what, clipboard::copy_text(&text).await);
        });
    }

    fn copy_picture(self) {
        let canvas = picture::draw_first_screen(&viewed_document(self.source, self.filters).0);
        let copied = clipboard::copy_canvas(canvas);
        leptos::task::spawn_local(async move { self.report_copy("picture", copied.await) });
    }

    fn report_copy(self, what: &str, result: Result<(), String>) {
        let notices = self.actions.notices;
        if notices.ok_or_show_error(result).is_some() {
            notices.show_success(format!("The {what} is on the clipboard."));
            self.close();
        }
    }

    fn save_report(self, name: &'static str, files: Option<Callback<(), Vec<String>>>) {
        let (document, state) = viewed_document(self.source, self.filters);
        let files = files.map(|files| files.run(())).unwrap_or_default();
        self.actions.save_html_report(name, &document, state, files);
        self.close();
    }
}

#[component]
pub fn ShareButton(
    /// Experiments and trends are too large for a link.
    #[prop(optional)]
    link: Option<RunLink>,
    source: DocumentSource,
    /// The report's file name, without its extension.
    name: &'static str,
    /// Returns the JSON files that the report contains.
    #[prop(optional)]
    files: Option<Callback<(), Vec<String>>>,
    is_primary: bool,
) -> impl IntoView {
    let contents = link
        .as_ref()
        .map(|link| describe_link_contents(&Vec::from_iter(link.runs.iter().map(|run| &run.view))));
    let has_link = link.is_some();
    let dialog = ShareDialog::new(link, source);
    let ShareDialog { element, url, is_summary, .. } = dialog;
    let has_failed = move || !has_link || matches!(*url.read(), Some(Err(_)));
    let is_loopback =
        BaseUrl::parse(&location::page_origin()).is_ok_and(|origin| origin.is_loopback());
    view! {
        <button type="button" class="button" class:button-main=is_primary on:click=move |_| dialog.open()>
            "Share"
        </button>
        <dialog class="dialog share" aria-labelledby="share-title" node_ref=element>
            <h2 id="share-title">"Share this view"</h2>
            {move || match url.get() {
                None if !has_link => ().into_any(),
                None => view! { <p class="busy">"Creating the link…"</p> }.into_any(),
                Some(Err(error)) => view! { <p class="note note-warn" role="alert">{error}</p> }.into_any(),
                Some(Ok(url)) => render_url(url, is_summary, is_loopback),
            }}
            <p class="hint">
                {contents} " The file is an HTML report that opens without fwit."
                {files.map(|_| " Drop it on this page to explore it.")}
            </p>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    class:button-main=!is_loopback
                    hidden=has_failed
                    disabled=move || url.read().is_none()
                    on:click=move |_| dialog.copy_url()
                >
                    "Copy link"
                </button>
                <button type="button" class="button" class:button-main=move || is_loopback || has_failed() on:click=move |_| dialog.save_report(name, files)>
                    <Icon name=IconName::Down />
                    "Save as one file"
                </button>
                <button type="button" class="button" on:click=move |_| dialog.copy_markdown()>"Copy Markdown"</button>
                <button type="button" class="button" on:click=move |_| dialog.copy_picture()>"Copy picture"</button>
                <span class="spacer"></span>
                <button type="button" class="button-quiet" on:click=move |_| dialog.close()>"Close"</button>
            </div>
        </dialog>
    }
}

fn render_url(url: String, is_summary: RwSignal<bool>, is_loopback: bool) -> AnyView {
    // A summary has its own hint, and may have hundreds of runs.
    let warning = if is_summary.get_untracked() { None } else { inexact_link_warning(&url) };
    view! {
        <div class="field">
            <textarea
                class="share-link"
                rows="3"
                readonly
                aria-label="The link"
                prop:value=url.clone()
                on:focus:target=|event| event.target().select()
            ></textarea>
            {(!is_loopback).then(|| view! { <p class="hint">{describe_link_length(url.len())}</p> })}
            <p class="hint" hidden=move || !is_summary.get()>"The link leaves out the details per second."</p>
        </div>
        {warning.map(|text| view! { <p class="note note-warn">{text}</p> })}
        {is_loopback.then(|| view! {
            <p class="note note-warn">
                "This page runs on your computer, so the link works only here. Send others the file."
            </p>
        })}
    }.into_any()
}

/// Firefox opens no longer URL.
const MAX_SWEEP_LINK_CHARS: usize = 1_000_000;
/// Each repeat gets the room of a single run, up to a total that keeps the page responsive.
const MAX_REPEATS_LINK_CHARS: usize = 200_000;

/// What a link shows. It names published runs, and embeds the others.
#[derive(Clone)]
pub struct RunLink {
    /// One run, or the compared runs.
    pub runs: OpenedComparisonRuns,
    pub filters: ResultFilters,
    /// The kind of latency that is shown.
    pub measure: Signal<Measure>,
    /// `None` for a single run.
    pub comparison: Option<LinkedComparison>,
}

/// How the page shows the compared runs.
#[derive(Clone, Copy)]
pub struct LinkedComparison {
    pub styles: Memo<Vec<RunStyle>>,
    pub grouping: Memo<Grouping>,
}

/// The runs' files, with the paths that decide their groups.
pub fn with_file_paths(runs: &OpenedComparisonRuns) -> Vec<String> {
    runs.iter().map(|run| with_file_path(run)).collect()
}

fn with_file_path(run: &OpenedRun) -> String {
    Some(file_path(&run.view.file))
        .filter(|path| !path.is_empty())
        .and_then(|path| set_opened_from_in_json(&run.json, &path))
        .unwrap_or_else(|| run.json.clone())
}

/// A view as it was when the user pressed Share.
struct LinkRequest {
    runs: OpenedComparisonRuns,
    state: ResultViewState,
    /// `None` for a single run.
    compared: Option<ComparedRuns>,
    is_grouped: bool,
    /// Whether it is a sweep with several rows.
    has_rows: bool,
}

impl LinkRequest {
    /// Tracks the view's state.
    fn new(link: RunLink, route: CurrentRoute) -> LinkRequest {
        let RunLink { runs, filters, measure, comparison } = link;
        let state = ResultViewState { measure: measure.get(), ..filters.view_state() };
        let Some(LinkedComparison { styles, grouping }) = comparison else {
            return LinkRequest { runs, state, compared: None, is_grouped: false, has_rows: false };
        };
        let grouping = grouping.get();
        LinkRequest {
            runs,
            state,
            is_grouped: !grouping.is_by_single_run,
            has_rows: grouping.rows.len() > 1,
            compared: Some(with_explicit_choices(route.compared_runs(), styles, grouping)),
        }
    }

    /// Sets `is_summary` to whether a comparison's link leaves out the details per second.
    async fn build_url(
        self,
        library: RunLibrary,
        is_summary: RwSignal<bool>,
    ) -> Result<String, String> {
        let route = match (&self.compared, self.runs.first()) {
            (None, Some(run)) => shareable_run(library, run, &self.state).await?,
            _ => self.comparison_route(library, is_summary).await?,
        };
        Ok(location::url_without_hash() + &self.state.apply_to_fragment(&route.to_string()))
    }

    /// A sweep is always summarized, and other groups only if they don't fit otherwise.
    async fn comparison_route(
        &self,
        library: RunLibrary,
        is_summary: RwSignal<bool>,
    ) -> Result<Route, String> {
        let encode = async |summarizes: bool| {
            is_summary.try_set(summarizes);
            let compared = self.compared.clone().unwrap_or_default();
            shareable_comparison(library, compared, self, summarizes).await
        };
        match encode(self.has_rows).await {
            Err(_) if self.is_grouped && !self.has_rows => encode(true).await,
            result => result,
        }
    }
}

/// Writes the styles or the dimensions that the page has chosen into the address.
fn with_explicit_choices(
    mut compared: ComparedRuns,
    styles: Memo<Vec<RunStyle>>,
    grouping: Grouping,
) -> ComparedRuns {
    let Grouping { by, across, list, apart, is_by_single_run, may_be_series, .. } = grouping;
    // A chosen dimension would include all runs in groups.
    if list.is_some() || !apart.is_empty() {
        return compared;
    }
    if is_by_single_run {
        return compared.with_styles(styles.get());
    }
    // A chosen dimension would end a trend.
    if may_be_series {
        return compared;
    }
    compared.grouping =
        GroupingChoice { by, across: across.unwrap_or(NO_DIMENSION.into()), ..compared.grouping };
    compared
}

/// In the seconds of the run that has this origin on the time axis.
fn chart_range_s(state: &ResultViewState, origin_s: u32) -> Option<(u32, u32)> {
    let (from, to) = state.enlarged?.range?;
    Some((from.saturating_add(origin_s), to.saturating_add(origin_s)))
}

async fn shareable_run(
    library: RunLibrary,
    run: &OpenedRun,
    state: &ResultViewState,
) -> Result<Route, String> {
    if let Some(url) = published_url(&run.view.file) {
        return Ok(Route::Open { runs: vec![url], titles: Vec::new() });
    }
    let options = LinkOptions {
        selection: state.selection.clone(),
        measure: state.measure,
        percentile: state.percentile,
        chart_range_s: chart_range_s(state, 0),
        ..LinkOptions::default()
    };
    library.analysis_client().encode_link(run, options).await.map(Route::Linked)
}

/// Gives every run a source that works in another browser. Runs that must be embedded share the
/// available length equally.
async fn shareable_comparison(
    library: RunLibrary,
    compared: ComparedRuns,
    request: &LinkRequest,
    is_summary: bool,
) -> Result<Route, String> {
    let LinkRequest { runs, state, .. } = request;
    let axis = CommonTimeAxis::new(runs.iter().map(|run| &run.view.file));
    let mut sources = Vec::new();
    let mut chars_left = if is_summary {
        MAX_SWEEP_LINK_CHARS
    } else if request.is_grouped {
        (runs.len() * MAX_LINK_CHARS).clamp(MAX_COMPARISON_LINK_CHARS, MAX_REPEATS_LINK_CHARS)
    } else {
        MAX_COMPARISON_LINK_CHARS
    };
    for (entry, run) in compared.runs().iter().zip(runs.iter()) {
        sources.push(match &entry.source {
            RunSource::Library => {
                published_url(&run.view.file).map_or(RunSource::Library, RunSource::Published)
            }
            RunSource::Embedded(text) => {
                chars_left = chars_left.saturating_sub(text.len());
                entry.source.clone()
            }
            RunSource::Published(_) => entry.source.clone(),
        });
    }
    let pending =
        sources.iter_mut().zip(runs.iter()).filter(|(source, _)| **source == RunSource::Library);
    let mut pending: Vec<_> = pending.collect();
    let views = Vec::from_iter(runs.iter().map(|run| &run.view as &RunView));
    let split = choose_split(&views).filter(|_| !is_summary);
    while let Some((source, run)) = pending.pop() {
        let origin_s = axis.origin_s(&run.view.file);
        let mut selection = state.selection.shifted_by(origin_s);
        // The filter has the baseline's names of the operations.
        let aliases = applicable_aliases(&compared.pairs, &run.view.op_names());
        selection.ops.extend(
            aliases
                .into_iter()
                .filter(|(_, to)| state.selection.ops.iter().any(|op| op == to))
                .map(|(from, _)| from.to_string()),
        );
        let options = LinkOptions {
            max_chars: chars_left / (pending.len() + 1),
            selection,
            measure: state.measure,
            percentile: state.percentile,
            chart_range_s: chart_range_s(state, origin_s),
            is_for_comparison: true,
            is_summary,
            split: split.clone(),
        };
        let text = library
            .analysis_client()
            .encode_link(&OpenedRun::new(with_file_path(run), run.view.clone()), options)
            .await?;
        chars_left -= text.len();
        *source = RunSource::Embedded(text);
    }
    Ok(Route::Compare(compared.with_sources(sources)))
}

/// Menu items that download a document as an HTML report or as Markdown. `name` is the file name
/// without its extension, and `files` returns the JSON files that the report contains.
#[component]
pub fn SaveDocumentItems(
    source: DocumentSource,
    name: &'static str,
    files: Callback<(), Vec<String>>,
) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let filters = expect_context::<ResultFilters>();
    let save_report = move |_| {
        let (document, state) = viewed_document(source, filters);
        actions.save_html_report(name, &document, state, files.run(()));
    };
    let save_markdown = move |_| {
        let text = fwit_export::render_markdown_summary(&whole_document(source));
        let name = format!("{name}{}", ExportFormat::Markdown.file_suffix());
        notices.ok_or_show_error(files::download_text_file(
            &name,
            ExportFormat::Markdown.mime_type(),
            &text,
        ));
    };
    view! {
        <MenuItem label="Save report (HTML)" about="One file, which this page can open again" on_click=save_report />
        <MenuItem label="Save Markdown" about="A summary for a pull request" on_click=save_markdown />
    }
}
