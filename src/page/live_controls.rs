//! The popover with the controls of a run in progress. The run records each use of them.

use fwit_analysis::run::view::LiveRunPhase;
use fwit_engine::load::controls::RunControl;
use fwit_plan::plan::duration::parse_duration_to_seconds;
use fwit_plan::plan::{NativeFaults, Plan};
use fwit_plan::protocol::ProtocolFault;
use fwit_quantities::units::{format_three_significant_digits, parse_decimal};
use leptos::prelude::*;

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
                {(plan.load.clients > 0).then(|| view! { <LoadLevelControl engine open=plan.load.model.is_open() /> })}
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
    let problem = RwSignal::new(None);
    let current_level = Memo::new(move |_| {
        engine.live.with(|l| match l.target_load {
            whole if whole.fract() == 0.0 => whole.to_string(),
            other => format_three_significant_digits(other),
        })
    });
    let set = move || {
        let level = parse_decimal(&text.read_untracked().replace(',', "."));
        let level = level.filter(|level| *level >= 0.0 && (open || level.fract() == 0.0));
        problem.set(level.is_none().then_some(if open {
            "Enter a number, such as 50."
        } else {
            "Enter a whole number, such as 50."
        }));
        if let Some(level) = level {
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
            {render_problem(problem)}
        </form>
    }
}

fn render_problem(problem: RwSignal<Option<&'static str>>) -> impl IntoView {
    view! { <div class="problems" role="alert">{move || problem.get().map(|text| view! { <p>{text}</p> })}</div> }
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

/// How long a fault lasts unless the user chooses otherwise.
pub(super) const DEFAULT_FAULT_S: u32 = 5;

/// The first fault that works at any of the run's nodes, and can be undone. Tracks the run.
pub(super) fn reversible_fault(engine: EngineClient) -> Option<String> {
    let plan = engine.plan.read();
    let plan = plan
        .as_ref()
        .filter(|plan| plan.cluster.sim.is_none() && engine.experiment.read().is_none())?;
    let is_offered = engine.live.with(|live| {
        !live.lacks_faults && matches!(live.phase, LiveRunPhase::Warmup | LiveRunPhase::Measuring)
    });
    let own = own_reversible_fault(plan).filter(|_| is_offered);
    let commands =
        native_fault_commands(engine, plan).into_iter().filter(|(_, has_undo)| *has_undo);
    own.into_iter().chain(commands.map(|(name, _)| name)).next()
}

fn own_reversible_fault(plan: &Plan) -> Option<String> {
    let mut faults = plan.cluster.protocol.faults().iter();
    faults.find(|fault| fault.has_undo() && !fault.at_leader).map(|fault| fault.name.clone())
}

/// A button that injects the protocol's first reversible fault into the leader for a short time.
#[component]
fn LeaderFaultButton(engine: EngineClient) -> impl IntoView {
    let plan = engine.plan.get_untracked()?;
    let name = &own_reversible_fault(&plan)
        .filter(|_| plan.cluster.protocol.supports_leader_discovery())?;
    let command = format!("{name} leader for {DEFAULT_FAULT_S}s");
    let inject = move |event: leptos::ev::MouseEvent| {
        if !is_repeated_click(&event) {
            engine.send_control(RunControl::InjectFault(command.clone()));
        }
    };
    Some(view! {
        <button type="button" hidden=move || engine.live.read().lacks_faults class="button" on:click=inject>
            {format!("{} leader for {DEFAULT_FAULT_S} s", fwit_quantities::units::capitalize(name))}
        </button>
    })
}

/// A double click injects one fault.
pub(super) fn is_repeated_click(event: &leptos::ev::MouseEvent) -> bool {
    event.detail() > 1
}

/// The fault commands of fwit's command line. They apply only to a native run whose origins that
/// command line has all named.
fn native_fault_commands(engine: EngineClient, plan: &Plan) -> NativeFaults {
    let are_all_named = |named: &[String]| {
        let origins = plan.cluster.allowed_api_key_origins();
        origins.iter().all(|origin| named.contains(&origin.to_string()))
    };
    match engine.native.get_untracked() {
        Some(status) if engine.is_native_run() && are_all_named(&status.credential_origins) => {
            status.faults
        }
        _ => NativeFaults::new(),
    }
}

/// The roles and the names by which a fault's node can be chosen.
fn fault_targets(plan: &Plan) -> Vec<String> {
    let mut targets = Vec::new();
    if plan.cluster.protocol.supports_leader_discovery() {
        targets.extend(["leader", "follower"].map(String::from));
    }
    targets.push("any".into());
    targets.extend(plan.cluster.nodes.iter().map(|node| node.name.clone()));
    targets
}

/// The fields of the form that injects a fault.
#[derive(Clone, Copy)]
struct FaultChoice {
    fault: RwSignal<String>,
    target: RwSignal<String>,
    seconds: RwSignal<String>,
    /// Whether the fault always affects the leader, and so takes no target.
    at_leader: Memo<bool>,
    /// Whether the fault can be undone, and so takes a duration.
    has_undo: Memo<bool>,
}

impl FaultChoice {
    fn new(plan: &Plan, commands: NativeFaults, fault: String, target: String) -> FaultChoice {
        let fault = RwSignal::new(fault);
        let selected_fault_has = |property: fn(&ProtocolFault) -> bool| {
            let protocol = plan.cluster.protocol.clone();
            Memo::new(move |_| {
                let name = fault.get();
                protocol.faults().iter().any(|fault| fault.name == name && property(fault))
            })
        };
        let protocol_has_undo = selected_fault_has(ProtocolFault::has_undo);
        FaultChoice {
            fault,
            target: RwSignal::new(target),
            seconds: RwSignal::new(format!("{DEFAULT_FAULT_S}s")),
            at_leader: selected_fault_has(|fault| fault.at_leader),
            has_undo: Memo::new(move |_| {
                protocol_has_undo.get() || commands.get(&fault.get()) == Some(&true)
            }),
        }
    }

    /// Such as `pause leader for 5s`. `None` if the duration can't be read.
    fn command(self) -> Option<String> {
        let mut command = self.fault.get_untracked();
        if !self.at_leader.get_untracked() {
            command = format!("{command} {}", self.target.get_untracked());
        }
        let duration = self.seconds.get_untracked();
        if self.has_undo.get_untracked() && !duration.trim().is_empty() {
            command = format!(
                "{command} for {}s",
                parse_duration_to_seconds(duration.trim().replace(',', ".").as_str())?
            );
        }
        Some(command)
    }
}

/// A form for injecting a fault manually. `lacks_faults` leaves out those of the protocol.
#[component]
fn FaultInjectionForm(engine: EngineClient, plan: Plan, lacks_faults: bool) -> impl IntoView {
    let commands = native_fault_commands(engine, &plan);
    let own = plan.cluster.protocol.faults().iter().filter(|_| !lacks_faults);
    let names: Vec<String> = own.map(|fault| &fault.name).chain(commands.keys()).cloned().collect();
    let targets = fault_targets(&plan);
    let choice =
        FaultChoice::new(&plan, commands, names.first()?.clone(), targets.first()?.clone());
    let FaultChoice { fault, target, seconds, at_leader, has_undo } = choice;
    let problem = RwSignal::new(None);
    let options = |list: Vec<String>| {
        list.into_iter().map(|o| view! { <option value=o>{o.clone()}</option> }).collect_view()
    };
    Some(view! {
        <form
            class="field"
            on:submit=move |event| {
                event.prevent_default();
                let command = choice.command();
                problem.set(command.is_none().then_some("Enter a duration, such as 5s."));
                command.into_iter().for_each(|command| engine.send_control(RunControl::InjectFault(command)));
            }
        >
            <label for="live-fault">"Fault"</label>
            <div class="field-box">
                <select
                    id="live-fault"
                    on:change:target=move |event| fault.set(event.target().value())
                >
                    {options(names)}
                </select>
                <select
                    aria-label="Node"
                    disabled=move || at_leader.get()
                    on:change:target=move |event| target.set(event.target().value())
                >
                    {options(targets)}
                </select>
                <input
                    class="live-seconds"
                    aria-label="Duration"
                    autocomplete="off"
                    disabled=move || !has_undo.get()
                    prop:value=move || seconds.get()
                    on:input:target=move |event| seconds.set(event.target().value())
                />
                <button type="submit" class="button" on:click=|event| if is_repeated_click(&event) { event.prevent_default() }>"Apply"</button>
            </div>
            {render_problem(problem)}
        </form>
    })
}

/// What the plan asks the user to do now.
#[component]
pub fn ManualSteps(engine: EngineClient) -> impl IntoView {
    let steps = Memo::new(move |_| engine.live.read().pending_user_actions.clone());
    let step = move |(index, instruction): (u32, String)| {
        view! {
            <div class="note note-warn" role="alert">
                <p>{format!("The plan asks you to do this now: {instruction}")}</p>
                <button type="button" class="button" on:click=move |_| engine.send_control(RunControl::ConfirmManualAction(index))>
                    "Done now"
                </button>
            </div>
        }
    };
    move || steps.get().into_iter().map(step).collect_view()
}
