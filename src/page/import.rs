//! The progress of opening files, and the files that a link names.

use leptos::prelude::*;

use super::actions::Actions;
use super::parts::FilePicker;
use super::state::{Imports, Progress};
use fwit_present::figure::bytes;

/// A progress bar while files are being opened, with a button to cancel.
#[component]
pub fn ImportProgress() -> impl IntoView {
    let imports = expect_context::<Imports>();
    let shown = move || imports.under_way.with(Option::is_some);
    let text = move || {
        imports.under_way.with(|progress| {
            let Some(p) = progress else { return String::new() };
            let place = match p.place {
                [_, 1] => String::new(),
                [at, all] => format!(", file {at} of {all}"),
            };
            format!("Opening “{}”{place}: {} of {}", p.name, bytes(p.read), bytes(p.size))
        })
    };
    let value_of = move |get: fn(&Progress) -> u64| {
        move || imports.under_way.with(|p| p.as_ref().map_or(0, get)).to_string()
    };
    let (read, size) = (value_of(|p| p.read), value_of(|p| p.size));
    view! {
        <Show when=shown>
            <div class="importing" role="group" aria-label="Opening files">
                <p>{text}</p>
                <progress max=size value=read aria-label="Read so far"></progress>
                <button type="button" class="button" on:click=move |_| imports.cancel()>
                    "Cancel"
                </button>
            </div>
        </Show>
    }
}

/// Opens the files that the address names, and shows them.
#[component]
pub fn OpenLinks(runs: Vec<String>, titles: Vec<String>) -> impl IntoView {
    let actions = expect_context::<Actions>();
    let lines = runs.clone();
    // Not cancelled with the view, so that downloaded files are kept.
    leptos::task::spawn_local(async move { actions.import_links(&runs, &titles).await });
    view! {
        <section class="empty">
            <h1 class="busy">"Opening"</h1>
            <ul>{lines.into_iter().map(|run| view! { <li class="wrap">{run}</li> }).collect_view()}</ul>
        </section>
    }
}

/// Buttons to open files or a folder.
#[component]
pub fn OpenFiles() -> impl IntoView {
    let actions = expect_context::<Actions>();
    view! {
        <FilePicker
            label="Open files"
            multiple=true
            class="button"
            on_files=move |files| actions.import(files)
        />
        <FilePicker
            label="Open a folder"
            multiple=true
            folder=true
            class="button"
            on_files=move |files| actions.import(files)
        />
    }
}
