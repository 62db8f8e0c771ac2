//! The popover with the controls of a run in progress. The run records each use of them.

mod faults;

use fwit_engine::load::controls::RunControl;
use fwit_plan::plan::LoadModel;
use fwit_quantities::units::{format_three_significant_digits, parse_decimal};
use leptos::prelude::*;

use self::faults::{FaultInjectionForm, LeaderFaultButton};
use super::components::{Icon, IconName, Popover};
use super::state::EngineClient;

#[component]
pub fn LiveControls(engine: EngineClient) -> impl IntoView {
    let plan = engine.plan.get_untracked();
    let lacks_faults = Memo::new(move |_| engine.live.read().lacks_faults);
    view! {
        <Popover class="live-controls" summary="Load, faults and markers".into_any()>
            <LeaderFaultButton engine />
            {plan.map(|plan| view! {
                <LoadLevelControl engine open=matches!(plan.load.model, LoadModel::Open { .. }) />
                {move || view! { <FaultInjectionForm engine plan=plan.clone() lacks_faults=lacks_faults.get() /> }}
            })}
            <RunNoteForm engine />
        </Popover>
    }
}

/// Changes the number of clients, or the rate, from now on.
#[component]
fn LoadLevelControl(engine: EngineClient, open: bool) -> impl IntoView {
    let text = RwSignal::new(String::new());
    let current_level = Memo::new(move |_| {
        engine.live.with(|l| match l.target_load {
            whole if whole.fract() == 0.0 => whole.to_string(),
            other => format_three_significant_digits(other),
        })
    });
    let set = move || {
        let level = text.with_untracked(|t| parse_decimal(t.trim()));
        if let Some(level) = level.filter(|level| *level >= 0.0) {
            engine.send_control(RunControl::SetLoad(level));
            text.set(String::new());
        }
    };
    let label = if open { "Requests per second" } else { "Clients" };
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
                    placeholder=move || format!("{} now", current_level.get())
                    prop:value=move || text.get()
                    on:input:target=move |event| text.set(event.target().value())
                />
                <button type="submit" class="button">"Set"</button>
            </div>
        </form>
    }
}

/// Adds a note to the run.
#[component]
fn RunNoteForm(engine: EngineClient) -> impl IntoView {
    let text = RwSignal::new(String::new());
    view! {
        <form
            class="field"
            on:submit=move |event| {
                event.prevent_default();
                let note = text.get_untracked();
                if !note.trim().is_empty() {
                    engine.send_control(RunControl::Note(note));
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
                    <Icon name=IconName::Pen />
                    "Add marker"
                </button>
            </div>
        </form>
    }
}
