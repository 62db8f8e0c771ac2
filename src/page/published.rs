//! Runs that are published with the page. They are shown if the page has a list of them.

use leptos::prelude::*;

use super::resource::run_to_completion_resource;
use super::state::RunLibrary;
use crate::browser::document;
use crate::browser::environment::format_local_date_time;
use crate::browser::fetch::fetch_text;
use fwit_view_model::library::published::{
    MAX_INDEX_BYTES, PublishedRunEntry, PublishedRunIndex, runs_offered_for_comparison,
};
use fwit_view_model::number_format;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::import_source::has_start_time;

type PublishedListResult = Result<Vec<PublishedRunEntry>, String>;

/// Returns the list of published runs and the folder of its files, or `None` if the page has no
/// list. `cargo xtask dist` adds the list's URL to the page's head, so that other pages do not
/// request it.
fn load_published_list() -> Option<(LocalResource<PublishedListResult>, String)> {
    let url = document::meta_content("fwit-runs")?;
    let folder = url.rsplit_once('/').map_or_else(String::new, |(path, _)| format!("{path}/"));
    let list = run_to_completion_resource(move || {
        let url = url.clone();
        async move {
            let text = fetch_text(&url, MAX_INDEX_BYTES).await?;
            PublishedRunIndex::from_json(&text).map(|list| list.runs)
        }
    });
    Some((list, folder))
}

/// Returns the link that opens these published runs.
fn open_runs_href<'a>(
    folder: &str,
    runs: impl IntoIterator<Item = &'a PublishedRunEntry>,
) -> String {
    let (runs, titles) =
        runs.into_iter().map(|run| (format!("{folder}{}", run.file), run.name.clone())).unzip();
    Route::Open { runs, titles }.to_string()
}

/// Links to the published runs, for visitors whose library is empty.
#[component]
pub fn SampleResultLinks() -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let Some((list, folder)) = load_published_list() else { return ().into_any() };
    let is_library_empty =
        Memo::new(move |_| library.cards.with(|c| c.as_ref().is_some_and(Vec::is_empty)));
    let links = move || {
        let runs = list.get().and_then(Result::ok).unwrap_or_default();
        let comparable = runs_offered_for_comparison(&runs);
        let comparable = (!comparable.is_empty()).then(|| {
            view! {
                <a class="button" href=open_runs_href(&folder, comparable)>"Side by side"</a>
            }
        });
        let link = |run: &PublishedRunEntry| {
            view! {
                <a class="button" title=run.about.clone() href=open_runs_href(&folder, [run])>
                    {run.name.clone()}
                </a>
            }
        };
        (!runs.is_empty() && is_library_empty.get()).then(|| {
            view! {
                <p class="row see-first">
                    <span>"Or see a result first:"</span>
                    {runs.iter().take(4).map(link).collect_view()}
                    {comparable}
                </p>
            }
        })
    };
    view! { {links} }.into_any()
}

/// The list as a section; nothing if the page has no list.
#[component]
pub fn PublishedRunsSection() -> impl IntoView {
    let Some((list, folder)) = load_published_list() else { return ().into_any() };
    let line = move |run: PublishedRunEntry| {
        let href = open_runs_href(&folder, [&run]);
        let when = if has_start_time(&run.started_at) {
            format_local_date_time(&run.started_at)
        } else {
            "–".into()
        };
        let label = format!("Open {}", run.name);
        view! {
            <tr>
                <th scope="row" class="wrap">{run.name.clone()}</th>
                <td class="spare">{when}</td>
                <td class="wrap spare">{run.about.clone()}</td>
                <td class="number">{number_format::format_bytes(run.bytes)}</td>
                <td>
                    <a class="button" href=href aria-label=label>"Open"</a>
                </td>
            </tr>
        }
    };
    let body = move || {
        match list.get() {
        None => ().into_any(),
        Some(Ok(runs)) if runs.is_empty() => ().into_any(),
        Some(Ok(runs)) => view! {
            <section class="published">
                <h2>"Published with this page"</h2>
                <div
                    class="table-scroll panel"
                    tabindex="0"
                    role="region"
                    aria-label="Runs published with this page"
                >
                    <table class="table">
                        <thead>
                            <tr>
                                <th scope="col">"name"</th>
                                <th scope="col" class="spare">"when"</th>
                                <th scope="col" class="spare">"about"</th>
                                <th scope="col" class="number">"size"</th>
                                <th scope="col">
                                    <span class="visually-hidden">"open"</span>
                                </th>
                            </tr>
                        </thead>
                        <tbody>{runs.into_iter().map(line.clone()).collect_view()}</tbody>
                    </table>
                </div>
            </section>
        }
        .into_any(),
        Some(Err(error)) => view! {
            <p class="note note-warn">
                {format!("The list of the runs published with this page could not be read. {error}")}
            </p>
        }
        .into_any(),
    }
    };
    view! { {body} }.into_any()
}
