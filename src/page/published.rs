//! Runs that are published with the page. They are shown if the page has a list of them.

use leptos::prelude::*;

use super::resource::run_to_completion_resource;
use crate::browser::document;
use crate::browser::environment::format_local_date;
use crate::browser::fetch::fetch_text;
use fwit_view_model::library::published::{
    MAX_INDEX_BYTES, PublishedRunEntry, PublishedRunIndex, runs_offered_for_comparison,
};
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

/// Further published runs are collapsed.
const MAX_VISIBLE_CARDS: usize = 6;

/// The published runs as cards; nothing if the page has no list.
#[component]
pub fn PublishedRunsSection() -> impl IntoView {
    let Some((list, folder)) = load_published_list() else { return ().into_any() };
    let cards = move || {
        match list.get() {
        None => view! { <ul class="cards" aria-busy="true"></ul> }.into_any(),
        Some(Ok(runs)) => {
            let comparable = runs_offered_for_comparison(&runs);
            let comparison = (!comparable.is_empty()).then(|| {
                let names: Vec<&str> = comparable.iter().map(|run| run.name.as_str()).collect();
                let text = format!("Latency and throughput side by side: {}.", names.join(" vs. "));
                render_card(open_runs_href(&folder, comparable), "Compare the runs".into(), text, String::new(), &[])
            });
            let card = |run: &PublishedRunEntry| {
                let date = has_start_time(&run.started_at).then(|| format!(", {}", format_local_date(&run.started_at)));
                let about = run.about.clone() + &date.unwrap_or_default();
                render_card(open_runs_href(&folder, [run]), run.name.clone(), run.headline.clone(), about, &run.thumbnail)
            };
            let (first, more) = runs.split_at(runs.len().min(MAX_VISIBLE_CARDS));
            view! {
                <ul class="cards">{comparison} {first.iter().map(card).collect_view()}</ul>
                {(!more.is_empty()).then(|| view! {
                    <details>
                        <summary>{format!("{} earlier results", more.len())}</summary>
                        <ul class="cards">{more.iter().map(card).collect_view()}</ul>
                    </details>
                })}
            }
            .into_any()
        }
        Some(Err(error)) => view! {
            <p class="note note-warn">
                {format!("The list of the runs published with this page could not be read. {error}")}
            </p>
        }
        .into_any(),
    }
    };
    view! {
        <section class="published" aria-labelledby="published-title" hidden=move || matches!(list.get(), Some(Ok(runs)) if runs.is_empty())>
            <h2 id="published-title">"Published results"</h2>
            {cards}
        </section>
    }
    .into_any()
}

/// `thumbnail` has bar heights from 0 to 100.
fn render_card(
    href: String,
    name: String,
    text: String,
    about: String,
    thumbnail: &[u8],
) -> impl IntoView + use<> {
    let bars: Vec<String> = (0..)
        .zip(thumbnail.iter().take(100))
        .map(|(x, height): (u8, _)| format!("M{x} 100v-{height}h0.8v{height}z"))
        .collect();
    let picture = (!bars.is_empty()).then(|| view! {
        <svg viewBox=format!("0 0 {} 100", bars.len()) preserveAspectRatio="none" aria-hidden="true">
            <path d=bars.concat() />
        </svg>
    });
    view! { <li><a href=href><strong>{name}</strong> <span>{text}</span> {picture} <small>{about}</small></a></li> }
}
