//! The list of the results that are published with the page.

use fwit_view_model::library::published::{MAX_INDEX_BYTES, PublishedRunEntry, PublishedRunIndex};
use fwit_view_model::page::route::Route;
use fwit_view_model::run::import_source::has_start_time;
use leptos::prelude::*;

use crate::browser::document;
use crate::browser::environment::format_local_date;
use crate::browser::fetch::fetch_text;

/// The list of a hosted page. Other pages have an empty one.
#[derive(Clone, Copy)]
pub struct PublishedList {
    /// `None` while it is loading.
    pub entries: RwSignal<Option<Result<Vec<PublishedRunEntry>, String>>>,
    /// The URL of its files' folder.
    pub folder: StoredValue<String>,
}

impl PublishedList {
    /// `cargo xtask dist` adds the list's URL to the page's head, so that other pages do not request
    /// it.
    pub fn load() -> PublishedList {
        let url = document::meta_content("fwit-runs");
        let folder = url.as_ref().and_then(|url| Some(format!("{}/", url.rsplit_once('/')?.0)));
        let entries = RwSignal::new(url.is_none().then(|| Ok(Vec::new())));
        if let Some(url) = url {
            leptos::task::spawn_local(async move {
                let text = fetch_text(&url, MAX_INDEX_BYTES).await;
                let index = text.and_then(|text| PublishedRunIndex::from_json(&text));
                entries.set(Some(index.map(|index| index.runs)));
            });
        }
        PublishedList { entries, folder: StoredValue::new(folder.unwrap_or_default()) }
    }

    /// `None` while it is loading. Tracks it.
    pub fn has_results(self) -> Option<bool> {
        self.entries
            .read()
            .as_ref()
            .map(|entries| entries.as_ref().is_ok_and(|entries| !entries.is_empty()))
    }
}

/// Returns the link that opens these published runs.
pub(super) fn open_runs_href<'a>(
    folder: &str,
    runs: impl IntoIterator<Item = &'a PublishedRunEntry>,
) -> String {
    let (runs, titles) =
        runs.into_iter().map(|run| (format!("{folder}{}", run.file), run.name.clone())).unzip();
    Route::Open { runs, titles }.to_string()
}

/// Further published results are collapsed.
const MAX_VISIBLE_ROWS: usize = 8;

/// The published results in the library; nothing if the page has no list.
#[component]
pub fn PublishedRunsSection() -> impl IntoView {
    let list = expect_context::<PublishedList>();
    move || match list.entries.get()? {
        Ok(runs) if runs.is_empty() => None,
        Ok(runs) => Some(render_rows("Published results", &runs, &list.folder.read_value())),
        Err(error) => {
            let text =
                format!("The list of the runs published with this page could not be read. {error}");
            Some(view! { <p class="note note-warn">{text}</p> }.into_any())
        }
    }
}

pub(super) fn render_rows(
    heading: &'static str,
    runs: &[PublishedRunEntry],
    folder: &str,
) -> AnyView {
    let row = |run: &PublishedRunEntry| {
        let date = has_start_time(&run.started_at).then(|| format_local_date(&run.started_at));
        view! {
            <li>
                <a href=open_runs_href(folder, [run])>
                    <strong>{run.name.clone()}</strong>
                    <span>{run.headline.clone()}</span>
                    <small>{run.about.clone()}</small>
                    <small>{date}</small>
                </a>
            </li>
        }
    };
    let (first, more) = runs.split_at(runs.len().min(MAX_VISIBLE_ROWS));
    view! {
        <section class="published" aria-labelledby="published-title" hidden=runs.is_empty()>
            <h2 id="published-title">{heading}</h2>
            <ul>{first.iter().map(row).collect_view()}</ul>
            <details hidden=more.is_empty()>
                <summary>{format!("{} earlier results", more.len())}</summary>
                <ul>{more.iter().map(row).collect_view()}</ul>
            </details>
        </section>
    }
    .into_any()
}
