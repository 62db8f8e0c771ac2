//! The head of a result: name, facts, and actions on the run.

use std::sync::Arc;

use leptos::prelude::*;

use super::export::ExportMenu;
use super::linked::{ShareLink, Visiting};
use crate::browser::environment::{local_day, local_time};
use crate::browser::files;
use crate::page::actions::Actions;
use crate::page::labels::LabelsLine;
use crate::page::parts::{Icon, Menu, MenuItem, RenameForm};
use crate::page::sections::byline;
use crate::page::state::{Engine, ExperimentForm, Library, Notices, PlanForm, Status, Way, go};
use fwit_engine::capacity::Question;
use fwit_messages::Opened;
use fwit_model::plan::validate;
use fwit_present::document::Document;
use fwit_present::library::{Card, CardKind, file_name};
use fwit_present::route::Route;
use fwit_present::source::has_time;
use fwit_report::experiment::Template;

#[component]
pub fn ResultHead(
    run: Arc<Opened>,
    renamed: Callback<Arc<Opened>>,
    document: Memo<Document>,
) -> impl IntoView {
    let plan = validate(&run.view.plan).ok().filter(|_| run.view.source.is_none());
    let id = use_context::<Visiting>().is_none().then(|| run.view.id.clone());
    view! {
        <header class="view-head">
            <div class="view-head-row">
                <NameLine run=run.clone() renamed />
                <Acts run=run.clone() plan />
            </div>
            <div class="row byline">
                {byline(document)}
                <RunBefore run=run.clone() />
                {id.map(|id| view! { <LabelsLine id /> })}
            </div>
            <Recovered run />
        </header>
    }
}

/// Opens the form of “Sticky or not?” with this plan.
pub(super) fn sticky_or_not(plan: fwit_model::plan::Plan) -> impl Fn(leptos::ev::MouseEvent) {
    let (form, experiment_form) =
        (expect_context::<PlanForm>(), expect_context::<ExperimentForm>());
    move |_| {
        form.fill(&plan);
        experiment_form.open(form, Template::Sticky);
    }
}

/// Shows when a recovered run will be deleted, and a button to keep it.
#[component]
fn Recovered(run: Arc<Opened>) -> impl IntoView {
    let (library, notices) = (expect_context::<Library>(), expect_context::<Notices>());
    let id = run.view.id.clone();
    let kept_id = StoredValue::new(id.clone());
    let goes = Memo::new(move |_| library.goes_at(&id));
    let keep = move |_| {
        let id = kept_id.get_value();
        leptos::task::spawn_local(async move {
            notices.check(library.keep_for_good(&id).await);
        });
    };
    move || {
        goes.get().map(|at| {
            view! {
                <div class="note note-warn">
                    <p>
                        {format!(
                            "This run was recovered. It will be deleted on {}, or sooner if there is \
                             no room.",
                            local_day(&at),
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

/// The name, which can be changed.
#[component]
pub(super) fn NameLine(run: Arc<Opened>, renamed: Callback<Arc<Opened>>) -> impl IntoView {
    let (library, notices) = (expect_context::<Library>(), expect_context::<Notices>());
    let (editing, kept) = (RwSignal::new(false), use_context::<Visiting>().is_none());
    let name = if run.view.name.is_empty() {
        "Run without a name".to_string()
    } else {
        run.view.name.clone()
    };
    let (old_name, id) = (run.view.name.clone(), run.view.id.clone());
    let done = Callback::new(move |new: Option<String>| {
        editing.set(false);
        let Some(name) = new else { return };
        let id = id.clone();
        leptos::task::spawn_local(async move {
            if let Some(run) = notices.check(library.rename(&id, &name).await) {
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
                    <h1 title=name.clone()>{name.clone()}</h1>
                    {kept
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

/// A link that compares the run with the last one of the same name, to see whether a change helped.
#[component]
fn RunBefore(run: Arc<Opened>) -> impl IntoView {
    let library = expect_context::<Library>();
    let before = Memo::new(move |_| {
        let view = &run.view;
        let last = library.cards.with(|cards| {
            let same = |card: &&Card| card.kind == CardKind::Run && card.name == view.name;
            let before = cards.iter().flatten().filter(same);
            let before = before.filter(|card| card.started_at < view.started_at);
            before.max_by(|a, b| a.started_at.cmp(&b.started_at)).cloned()
        });
        let last = last.filter(|card| has_time(&card.started_at))?;
        let route = Route::Compare(vec![last.id.clone(), view.id.clone()].into());
        Some((route.to_string(), local_time(&last.started_at)))
    });
    move || {
        before.get().map(|(route, at)| {
            view! {
                <p class="run-before">
                    <a href=route>{format!("Compare with the run before, of {at}")}</a>
                </p>
            }
        })
    }
}

/// Buttons for actions on the run.
#[component]
pub(super) fn Acts(run: Arc<Opened>, plan: Option<fwit_model::plan::Plan>) -> impl IntoView {
    let (library, notices) = (expect_context::<Library>(), expect_context::<Notices>());
    let (actions, form) = (expect_context::<Actions>(), expect_context::<PlanForm>());
    let shown_id = run.view.id.clone();
    let saved = run.clone();
    let save = move |_| {
        let name = file_name(&saved.view.name, &saved.view.id);
        let run = saved.clone();
        leptos::task::spawn_local(async move {
            // The saved file has the current tags and note. If the run was deleted, the opened file
            // is saved instead.
            let json = library.file(&run.view.id).await.unwrap_or_else(|_| run.json.clone());
            notices.check(files::save(&name, "application/json", &json));
        });
    };
    let removed = run.clone();
    let delete = move |_| {
        let card = fwit_present::library::Card::of(&removed.view, removed.json.len() as u64);
        actions.delete_all(vec![card]);
        go(&Route::LIBRARY);
    };
    let others = Memo::new(move |_| {
        library.cards.with(|cards| {
            cards
                .iter()
                .flatten()
                .filter(|c| c.id != shown_id && c.kind == CardKind::Run)
                .map(|c| (c.id.clone(), c.name.clone(), c.started_at.clone()))
                .collect::<Vec<_>>()
        })
    });
    let (id, out) = (run.view.id.clone(), run.clone());
    let began = run.view.started_at.clone();
    // The older run is the baseline.
    let compare = move |other: String| {
        let found = others.with_untracked(|all| all.iter().find(|(id, ..)| *id == other).cloned());
        let Some((other, _, at)) = found else { return };
        let pair = if at <= began { [other, id.clone()] } else { [id.clone(), other] };
        go(&Route::Compare(pair.to_vec().into()));
    };
    let (kept, shared) = (use_context::<Visiting>().is_none(), run.clone());
    let (engine, run_id) = (expect_context::<Engine>(), run.view.id.clone());
    let question = run.view.capacity.clone();
    let again = plan.clone().map(|plan| {
        let capacity = question.map(|found| Question::again(&found, &plan));
        // A run from a file or a link may have nodes that this user does not want to load.
        let busy = move || engine.status.with(Status::is_busy);
        let again = move |_| {
            if engine.ran_here(&run_id) {
                form.fill(&plan);
                let way = Way { capacity: capacity.clone(), ..Way::default() };
                notices.check(actions.start_in(way, plan.clone(), form.key(), None, false));
            } else {
                form.open(&plan);
            }
        };
        view! {
            <button type="button" class="button button-main" disabled=busy on:click=again>
                <Icon name="play" />
                "Run again"
            </button>
        }
    });
    view! {
        <div class="row acts">
            {again}
            <button type="button" class="button" on:click=save>
                <Icon name="down" />
                "Save JSON"
            </button>
            <ExportMenu run=out />
            <ShareLink run=shared />
            <Show when=move || kept && others.with(|o| !o.is_empty())>
                <select
                    class="button"
                    aria-label="Compare with another run"
                    on:change:target={
                        let compare = compare.clone();
                        move |event| compare(event.target().value())
                    }
                >
                    <option value="">"Compare with…"</option>
                    {move || {
                        others
                            .get()
                            .into_iter()
                            .map(|(id, name, at)| {
                                let at = has_time(&at).then(|| format!(" ({})", local_time(&at)));
                                let label = name + &at.unwrap_or_default();
                                view! { <option value=id>{label}</option> }
                            })
                            .collect_view()
                    }}
                </select>
            </Show>
            <Menu label="More">
                {plan
                    .map(|plan| {
                        let used = plan.clone();
                        let use_plan = move |_| form.open(&used);
                        view! {
                            <MenuItem label="Sticky or not?" on_click=sticky_or_not(plan.clone()) />
                            <MenuItem label="Use this plan" on_click=use_plan />
                            <MenuItem
                                label="Copy plan link"
                                on_click=move |_| actions.copy_plan_link(&plan)
                            />
                        }
                    })}
                {kept.then(|| view! { <MenuItem label="Delete" on_click=delete /> })}
            </Menu>
        </div>
    }
}
