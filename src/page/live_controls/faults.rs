//! The controls that inject a fault into a run in progress.

use fwit_engine::load::controls::RunControl;
use fwit_plan::plan::{NativeFaults, Plan};
use fwit_plan::protocol::ProtocolFault;
use leptos::prelude::*;

use crate::page::state::EngineClient;

/// How long a fault lasts unless the user chooses otherwise.
const DEFAULT_FAULT_S: u32 = 5;

/// A button that injects the protocol's first reversible fault into the leader for a short time.
#[component]
pub(super) fn LeaderFaultButton(engine: EngineClient) -> impl IntoView {
    let protocol = engine.plan.get_untracked()?.cluster.protocol;
    let fault = protocol.faults().iter().find(|fault| fault.has_undo() && !fault.at_leader);
    let name = &fault.filter(|_| protocol.supports_leader_discovery())?.name;
    let command = format!("{name} leader for {DEFAULT_FAULT_S}s");
    Some(view! {
        <button type="button" hidden=move || engine.live.read().lacks_faults class="button" on:click=move |_| engine.send_control(RunControl::InjectFault(command.clone()))>
            {format!("{} leader for {DEFAULT_FAULT_S} s", fwit_quantities::units::capitalize(name))}
        </button>
    })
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
            seconds: RwSignal::new(DEFAULT_FAULT_S.to_string()),
            at_leader: selected_fault_has(|fault| fault.at_leader),
            has_undo: Memo::new(move |_| {
                protocol_has_undo.get() || commands.get(&fault.get()) == Some(&true)
            }),
        }
    }

    /// Such as `pause leader for 5s`.
    fn command(self) -> String {
        let mut command = self.fault.get_untracked();
        if !self.at_leader.get_untracked() {
            command = format!("{command} {}", self.target.get_untracked());
        }
        let duration = self.seconds.get_untracked();
        if self.has_undo.get_untracked() && !duration.trim().is_empty() {
            command = format!("{command} for {}s", duration.trim());
        }
        command
    }
}

/// A form for injecting a fault manually. `lacks_faults` leaves out those of the protocol.
#[component]
pub(super) fn FaultInjectionForm(
    engine: EngineClient,
    plan: Plan,
    lacks_faults: bool,
) -> impl IntoView {
    let commands = native_fault_commands(engine, &plan);
    let own = plan.cluster.protocol.faults().iter().filter(|_| !lacks_faults);
    let names: Vec<String> = own.map(|fault| &fault.name).chain(commands.keys()).cloned().collect();
    let targets = fault_targets(&plan);
    let choice =
        FaultChoice::new(&plan, commands, names.first()?.clone(), targets.first()?.clone());
    let FaultChoice { fault, target, seconds, at_leader, has_undo } = choice;
    let options = |list: Vec<String>| {
        list.into_iter().map(|o| view! { <option value=o>{o.clone()}</option> }).collect_view()
    };
    Some(view! {
        <form
            class="field"
            on:submit=move |event| {
                event.prevent_default();
                engine.send_control(RunControl::InjectFault(choice.command()));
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
                    aria-label="Duration in seconds"
                    inputmode="decimal"
                    autocomplete="off"
                    disabled=move || !has_undo.get()
                    prop:value=move || seconds.get()
                    on:input:target=move |event| seconds.set(event.target().value())
                />
                <span class="field-unit">"s"</span>
                <button type="submit" class="button">"Apply"</button>
            </div>
        </form>
    })
}
