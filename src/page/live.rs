//! The current run: its progress, and its document so far.

use leptos::prelude::*;

use super::blocks::{Interaction, computed};
use super::live_controls::LiveControls;
use super::live_controls::UsualFault;
use super::parts::{Icon, failures};
use super::sections::DocumentView;
use super::state::{Engine, PlanForm, Status};
use fwit_model::plan::PlanDraft;
use fwit_present::document::Control;
use fwit_present::document::live::document;
use fwit_present::figure;
use fwit_present::sentence;
use fwit_present::simulated::{self, Done};
use fwit_present::view_state::Tab;
use fwit_report::run::view::Phase;

/// The live view. Without a run, it shows what to do next.
#[component]
pub fn LiveView() -> impl IntoView {
    let engine = expect_context::<Engine>();
    let stage = Memo::new(move |_| Stage::of(engine.status.get()));
    move || match stage.get() {
        Stage::Nothing => view! { <Nothing /> }.into_any(),
        Stage::Over(id) => {
            let what = if engine.experiment.with_untracked(Option::is_some) {
                "experiment"
            } else {
                "run"
            };
            view! { <Over id what /> }.into_any()
        }
        Stage::Failed(messages) => view! { <Failed messages /> }.into_any(),
        Stage::Running => view! { <Running engine /> }.into_any(),
    }
}

/// The state of the view. While a run is being stopped, its view does not change.
#[derive(Clone, PartialEq)]
enum Stage {
    Nothing,
    Running,
    Over(String),
    Failed(Vec<String>),
}

impl Stage {
    fn of(status: Status) -> Stage {
        match status {
            Status::Idle => Stage::Nothing,
            Status::Starting | Status::Running | Status::Stopping => Stage::Running,
            Status::Done(id) => Stage::Over(id),
            Status::Failed(messages) => Stage::Failed(messages),
        }
    }
}

#[component]
fn Nothing() -> impl IntoView {
    view! {
        <section class="empty">
            <h1>"No run is under way"</h1>
            <p>"Plan one, start it, and watch it here."</p>
            <p>
                <a class="button button-main" href="#/">"Plan a run"</a>
                " "
                <a class="button" href="#/runs">"See your runs"</a>
            </p>
        </section>
    }
}

#[component]
fn Over(id: String, what: &'static str) -> impl IntoView {
    view! {
        <section class="empty">
            <h1>{format!("The {what} is over")}</h1>
            <p>
                <a class="button button-main" href=format!("#/{what}/{id}")>"See its result"</a>
                " "
                <a class="button" href="#/">"Plan another"</a>
            </p>
        </section>
    }
}

#[component]
fn Failed(messages: Vec<String>) -> impl IntoView {
    let (engine, form) = (expect_context::<Engine>(), expect_context::<PlanForm>());
    // The link leads to the form, which shows the report.
    let check = move |_| {
        if let Ok(plan) = form.draft.with_untracked(PlanDraft::plan) {
            engine.check(&plan, form.key());
        }
    };
    view! {
        <section class="empty">
            <h1>"The run did not start, or broke off"</h1>
            {failures(messages)}
            <p>
                <a class="button button-main" href="#/" on:click=check>"Check connections"</a>
                " "
                <a class="button" href="#/">"Back to the plan"</a>
            </p>
        </section>
    }
}

/// Warns if the worker sends nothing, and offers to end it.
#[component]
pub fn Silent(engine: Engine) -> impl IntoView {
    move || {
        engine.silent_s.get().map(|s| {
            view! {
                <div class="note note-warn" role="alert">
                    <p>
                        {format!(
                            "fwit's worker has not answered for {s} s: the browser may have \
                             stopped it. What was kept until then is not lost.",
                        )}
                    </p>
                    <button type="button" class="button" on:click=move |_| engine.give_up()>
                        <Icon name="stop" />
                        "End it now"
                    </button>
                </div>
            }
        })
    }
}

#[component]
fn Running(engine: Engine) -> impl IntoView {
    let name = move || engine.plan.with(|p| p.as_ref().map(|p| p.name.clone()).unwrap_or_default());
    let about = move || engine.plan.with(|p| p.as_ref().map(sentence::plan).unwrap_or_default());
    let total_s =
        engine.plan.with_untracked(|p| p.as_ref().map_or(0.0, |p| p.load.total().as_secs()));
    let tab = RwSignal::new(Tab::default());
    let document =
        computed(move || document(&engine.live.read(), &engine.history.read(), total_s, tab.get()));
    let can_change = !engine.is_simulated() && engine.experiment.with_untracked(Option::is_none);
    let control = move |control| {
        (can_change && control == Control::Load)
            .then(|| view! { <LiveControls engine /> })
            .into_any()
    };
    let (control, cursor) = (Some(Callback::new(control)), Some(RwSignal::new(None)));
    let with = Interaction { control, cursor, ..Interaction::default() };
    view! {
        <Silent engine />
        <div class="view-head">
            <h1>{name}</h1>
            <p class="lead">{about}</p>
        </div>
        <Progress engine can_change />
        <DocumentView document tab with />
    }
}

#[component]
fn Progress(engine: Engine, can_change: bool) -> impl IntoView {
    let stopping = Memo::new(move |_| engine.status.get() == Status::Stopping);
    let phase = Memo::new(move |_| engine.live.with(|l| l.phase));
    let doing = move || match phase.get() {
        _ if stopping.get() => "stopping",
        phase => sentence::phase(phase, engine.live.with_untracked(|l| l.plan.verify)),
    };
    let takes = engine.plan.with_untracked(|p| p.as_ref().and_then(simulated::run_takes));
    // In a simulated experiment, the remaining time of a single period is not shown: it says little
    // about the whole.
    let of_experiment = engine.experiment.with_untracked(Option::is_some);
    let left = Memo::new(move |_| {
        engine.live.with(|l| match (&takes, l.phase) {
            (Some(_), _) if of_experiment => String::new(),
            (Some(takes), _) => simulated::left(Done {
                elapsed_us: l.elapsed_us,
                total_us: l.total_us,
                passed_s: engine.passed_s(),
            })
            .unwrap_or_else(|| takes.clone()),
            (None, Phase::Starting) => String::new(),
            (None, Phase::Draining) if l.plan.verify => "up to two minutes left".to_string(),
            (None, Phase::Draining) => "a few seconds left".to_string(),
            _ => format!("{} left", figure::clock(l.total_us.saturating_sub(l.elapsed_us))),
        })
    });
    let share = Memo::new(move |_| {
        engine.live.with(|l| {
            (1_000 * l.elapsed_us.min(l.total_us)).checked_div(l.total_us).unwrap_or(0) as u32
        })
    });
    // For screen readers: a sentence that changes after each tenth of the run.
    let spoken = Memo::new(move |_| engine.live.with(sentence::progress));
    view! {
        <div class="progress">
            <progress
                max="1000"
                prop:value=move || share.get()
                aria-label="Progress of the run"
            ></progress>
            <span
                class="progress-phase"
                data-phase=move || format!("{:?}", phase.get()).to_ascii_lowercase()
            >
                {doing}
            </span>
            <span class="progress-left">{left}</span>
            {can_change.then(|| view! { <UsualFault engine /> })}
            <button
                type="button"
                class="button button-stop"
                disabled=move || stopping.get()
                title="End the run now; what was measured counts (s)"
                on:click=move |_| engine.stop()
            >
                <Icon name="stop" />
                "Stop"
            </button>
            <p class="visually-hidden" aria-live="polite">{spoken}</p>
        </div>
    }
}
