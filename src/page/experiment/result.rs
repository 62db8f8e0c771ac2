//! The result of an experiment, and the actions on it.

use std::sync::Arc;

use leptos::prelude::*;

use super::more::MorePairs;
use crate::browser::files;
use crate::page::actions::Actions;
use crate::page::blocks::{Interaction, computed};
use crate::page::labels::LabelsLine;
use crate::page::load::load;
use crate::page::parts::Icon;
use crate::page::sections::{DocumentView, SaveButtons, byline};
use crate::page::state::{Library, Notices, go};
use fwit_messages::OpenedExperiment;
use fwit_present::document::Document;
use fwit_present::document::experiment::document;
use fwit_present::library::{Card, file_name};
use fwit_present::route::Route;
use fwit_present::view_state::Tab;

/// Opens an experiment of the library by its id, and shows it.
#[component]
pub fn ExperimentResult(id: String) -> impl IntoView {
    let library = expect_context::<Library>();
    let opened = load(move || {
        let id = id.clone();
        async move { library.open_experiment(&id).await }
    });
    move || match opened.get() {
        None => view! { <p class="busy">"Opening the experiment…"</p> }.into_any(),
        Some(Err(message)) => view! {
            <section class="empty">
                <h1>"The experiment can't be shown"</h1>
                <p role="alert">{message}</p>
                <p>
                    <a class="button button-main" href="#/runs">"See your runs"</a>
                </p>
            </section>
        }
        .into_any(),
        Some(Ok(opened)) => view! { <Whole opened /> }.into_any(),
    }
}

#[component]
fn Whole(opened: Arc<OpenedExperiment>) -> impl IntoView {
    let (shown, extended, id) = (opened.clone(), opened.clone(), opened.view.id.clone());
    let document = computed(move || document(&shown.view));
    let control =
        Callback::new(move |_| view! { <MorePairs opened=extended.clone() /> }.into_any());
    let with = Interaction { control: Some(control), ..Interaction::default() };
    view! {
        <article class="result experiment">
            <header class="view-head">
                <div class="view-head-row">
                    <h1>{move || document.read().title.clone()}</h1>
                    <Acts opened document />
                </div>
                <div class="row byline">{byline(document)} <LabelsLine id /></div>
            </header>
            <DocumentView document tab=RwSignal::new(Tab::Charts) with />
        </article>
    }
}

#[component]
fn Acts(opened: Arc<OpenedExperiment>, document: Memo<Document>) -> impl IntoView {
    let (actions, notices) = (expect_context::<Actions>(), expect_context::<Notices>());
    let library = expect_context::<Library>();
    let lighter = opened.view.lighter.clone();
    // Without a counted pair, the lighter load is the main action.
    let nothing = opened.view.pairs_used == 0;
    let (saved, is_benchmark) = (opened.clone(), opened.view.is_benchmark);
    let (again, removed) = (opened.clone(), opened);
    view! {
        <div class="row acts">
            <button
                type="button"
                class="button"
                on:click=move |_| {
                    let name = file_name(&saved.view.name, &saved.view.id);
                    let saved = saved.clone();
                    leptos::task::spawn_local(async move {
                        let kept = library.file(&saved.view.id).await;
                        let json = kept.unwrap_or_else(|_| saved.json.clone());
                        notices.check(files::save(&name, "application/json", &json));
                    });
                }
            >
                <Icon name="down" />
                "Save JSON"
            </button>
            <SaveButtons document name="experiment" />
            <button
                type="button"
                class="button"
                hidden=is_benchmark
                on:click=move |_| {
                    notices.check(actions.set_up(&again.json));
                }
            >
                <Icon name="play" />
                "Use this set-up"
            </button>
            {lighter
                .map(|(json, load)| {
                    let class = if nothing { "button button-main" } else { "button" };
                    view! {
                        <button
                            type="button"
                            class=class
                            on:click=move |_| {
                                notices.check(actions.set_up(&json));
                            }
                        >
                            <Icon name="play" />
                            {format!("Set it up with {load}")}
                        </button>
                    }
                })}
            <span class="spacer"></span>
            <button
                type="button"
                class="button-quiet"
                on:click=move |_| {
                    let card = Card::of_experiment(&removed.view, removed.json.len() as u64);
                    actions.delete_all(vec![card]);
                    go(&Route::LIBRARY);
                }
            >
                <Icon name="trash" />
                "Delete"
            </button>
        </div>
    }
}
