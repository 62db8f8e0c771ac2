//! Controls during a run:  what the plan asks the user to do, changes of the load, manual
//! faults, and notes. All of this is saved with the run.

use leptos::prelude::*;

use super::parts::Icon;
use super::state::Engine;
use fwit_engine::controls::Control;
use fwit_model::plan::{Model, Plan};
use fwit_quantities::units::{decimal, three_digits};

#[component]
pub fn LiveControls(engine: Engine) -> impl IntoView {
    let plan = engine.plan.get_untracked();
    let asked = Memo::new(move |_| engine.live.with(|l| l.asked.clone()));
    view! {
        {move || {
            asked
                .get()
                .into_iter()
                .map(|(place, words)| {
                    view! {
                        <div class="note note-warn" role="alert">
                            <p>{format!("The plan asks you to do this now: {words}")}</p>
                            <button
                                type="button"
                                class="button"
                                on:click=move |_| engine.control(Control::Done(place))
                            >
                                "Done now"
                            </button>
                        </div>
                    }
                })
                .collect_view()
        }}
        <section aria-label="Change the running load">
            <div class="live-controls">
                {plan.map(|plan| view! {
                    <Level engine open=matches!(plan.load.model, Model::Open { .. }) />
                    <Faults engine plan />
                })}
                <Note engine />
            </div>
            </section>
    }
}

/// One button for the protocol's first fault that can be undone, at the leader.
#[component]
pub fn UsualFault(engine: Engine) -> impl IntoView {
    let protocol = engine.plan.get_untracked()?.cluster.protocol;
    let fault = protocol.faults().iter().find(|fault| fault.has_undo() && !fault.at_leader);
    let name = &fault.filter(|_| protocol.finds_leader())?.name;
    let line = format!("{name} leader for 5s");
    Some(view! {
        <button type="button" class="button" on:click=move |_| engine.control(Control::Act(line.clone()))>
            {format!("{} leader for 5 s", fwit_quantities::units::capital(name))}
        </button>
    })
}

/// Changes the number of clients, or the rate, from now on.
#[component]
fn Level(engine: Engine, open: bool) -> impl IntoView {
    let text = RwSignal::new(String::new());
    let now = Memo::new(move |_| {
        engine.live.with(|l| match l.wanted {
            whole if whole.fract() == 0.0 => whole.to_string(),
            other => three_digits(other),
        })
    });
    let set = move || {
        let level = text.with_untracked(|t| decimal(t.trim()));
        if let Some(level) = level.filter(|level| *level >= 0.0) {
            engine.control(Control::Level(level));
            text.set(String::new());
        }
    };
    let label = if open { "Requests a second" } else { "Clients" };
    view! {
        <form
            class="field"
            on:submit=move |event| {
                event.prevent_default();
                set();
            }
        >
            <label for="live-level">{label}</label>
            <div class="field-box">
                <input
                    id="live-level"
                    inputmode="decimal"
                    autocomplete="off"
                    placeholder=move || format!("{} now", now.get())
                    prop:value=move || text.get()
                    on:input:target=move |event| text.set(event.target().value())
                />
                <button type="submit" class="button">"Set"</button>
            </div>
        </form>
    }
}

/// Causes a fault manually.
#[component]
fn Faults(engine: Engine, plan: Plan) -> impl IntoView {
    let protocol = plan.cluster.protocol.clone();
    let names: Vec<(String, bool, bool)> =
        protocol.faults().iter().map(|f| (f.name.clone(), f.at_leader, f.has_undo())).collect();
    let first = names.first().map(|(name, ..)| name.clone());
    first.map(|first| {
        let fault = RwSignal::new(first);
        let leads = protocol.finds_leader();
        let places = leads.then_some(["leader", "follower"]).into_iter().flatten();
        let places: Vec<String> = places
            .chain(["any"])
            .map(ToString::to_string)
            .chain(plan.cluster.nodes.iter().map(|node| node.name.clone()))
            .collect();
        let place = RwSignal::new(places.first().cloned().unwrap_or_default());
        let seconds = RwSignal::new("5".to_string());
        let known = StoredValue::new(names.clone());
        let flag_of = move |which: fn(&(String, bool, bool)) -> bool| {
            Memo::new(move |_| {
                let name = fault.get();
                known.with_value(|list| list.iter().any(|f| f.0 == name && which(f)))
            })
        };
        let (at_leader, undone) = (flag_of(|f| f.1), flag_of(|f| f.2));
        let act = move || {
            let mut line = fault.get_untracked();
            if !at_leader.get_untracked() {
                line = format!("{line} {}", place.get_untracked());
            }
            let lasts = seconds.get_untracked();
            if undone.get_untracked() && !lasts.trim().is_empty() {
                line = format!("{line} for {}s", lasts.trim());
            }
            engine.control(Control::Act(line));
        };
        let options = |list: Vec<String>| {
            list.into_iter().map(|o| view! { <option value=o>{o.clone()}</option> }).collect_view()
        };
        view! {
            <form
                class="field"
                on:submit=move |event| {
                    event.prevent_default();
                    act();
                }
            >
                <label for="live-fault">"Fault"</label>
                <div class="field-box">
                    <select
                        id="live-fault"
                        on:change:target=move |event| fault.set(event.target().value())
                    >
                        {options(names.into_iter().map(|f| f.0).collect())}
                    </select>
                    <select
                        aria-label="Node"
                        disabled=move || at_leader.get()
                        on:change:target=move |event| place.set(event.target().value())
                    >
                        {options(places)}
                    </select>
                    <input
                        class="live-seconds"
                        aria-label="Duration in seconds"
                        inputmode="decimal"
                        autocomplete="off"
                        disabled=move || !undone.get()
                        prop:value=move || seconds.get()
                        on:input:target=move |event| seconds.set(event.target().value())
                    />
                    <span class="field-unit">"s"</span>
                    <button type="submit" class="button">"Apply"</button>
                </div>
            </form>
        }
    })
}

/// Adds a note to the run.
#[component]
fn Note(engine: Engine) -> impl IntoView {
    let text = RwSignal::new(String::new());
    view! {
        <form
            class="field"
            on:submit=move |event| {
                event.prevent_default();
                let words = text.get_untracked();
                if !words.trim().is_empty() {
                    engine.control(Control::Note(words));
                    text.set(String::new());
                }
            }
        >
            <label for="live-note">"Note"</label>
            <div class="field-box">
                <input
                    id="live-note"
                    maxlength="200"
                    autocomplete="off"
                    placeholder="killed n1 here"
                    prop:value=move || text.get()
                    on:input:target=move |event| text.set(event.target().value())
                />
                <button type="submit" class="button">
                    <Icon name="pen" />
                    "Note it"
                </button>
            </div>
        </form>
    }
}
