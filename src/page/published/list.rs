//! Lists the results that are published with the page.

use fwit_view_model::library::published::PublishedRunEntry;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::import_source::has_start_time;
use leptos::prelude::*;

use super::index::PublishedList;
use crate::browser::local_time::format_local_date;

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
