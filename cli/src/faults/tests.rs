//! Tests of the fault flags, and of their validation against plans.

use fwit_plan::plan::{chaos, preset_plan};

use super::*;

fn parse_fault_flags(faults: &[&str], undos: &[&str]) -> Result<ShellFaultInjector, String> {
    let owned = |list: &[&str]| list.iter().map(ToString::to_string).collect::<Vec<_>>();
    ShellFaultInjector::from_flags(&owned(faults), &owned(undos)).map_err(|error| error.to_string())
}

fn plan_with_fault_line(line: &str) -> Plan {
    let mut plan = preset_plan("quick").unwrap();
    let names: Vec<String> = plan.cluster.nodes.iter().map(|n| n.name.clone()).collect();
    plan.chaos = vec![chaos::parse_chaos_rule(line, &plan.cluster.protocol, &names).unwrap()];
    plan
}

#[test]
fn rejects_invalid_flags_with_a_hint() {
    let kill = "kill=docker kill ${node}";
    for (faults, undos, expected) in [
        (&["kill"][..], &[][..], "needs a name and a command"),
        (&["=docker kill ${node}"], &[], "needs a name and a command"),
        (&["kill= "], &[], "needs a name and a command"),
        (&["kill=docker kill "], &[], "Put it in single quotes"),
        (&["Kill it=docker kill ${node}"], &[], "“Kill it” is not a valid name"),
        (&["say=docker kill ${node}"], &[], "“say” is not a valid name"),
        (&[kill, kill], &[], "--fault kill is given twice"),
        (&[kill], &["kil=docker start ${node}"], "--undo kil has no --fault kil"),
        (&[kill], &["kill=docker start"], "Put it in single quotes"),
    ] {
        let error = parse_fault_flags(faults, undos).unwrap_err();
        assert!(error.contains(expected), "{faults:?} {undos:?}: {error}");
    }
    // Only the first “=” separates.
    let commands = parse_fault_flags(&["slow=tc a=b ${node}"], &["slow=tc a=c ${node}"]).unwrap();
    assert_eq!(commands.definitions["slow"].inject, "tc a=b ${node}");
    assert_eq!((commands.can_undo("slow"), commands.can_undo("kill")), (Some(true), None));
}

#[test]
fn rejects_mismatched_plan_and_commands() {
    let kill = parse_fault_flags(&["kill=true ${node}"], &[]).unwrap();
    let validation_error = |commands: &ShellFaultInjector, plan: &Plan| {
        commands.validate_for_plans([plan]).map_err(|error| error.to_string()).unwrap_err()
    };
    kill.validate_for_plans([&plan_with_fault_line("at 1s: kill leader")]).unwrap();
    // One of an experiment's variants may have no faults.
    kill.validate_for_plans([
        &plan_with_fault_line("at 1s: say no"),
        &plan_with_fault_line("at 1s: kill leader"),
    ])
    .unwrap();
    let error = validation_error(&kill, &plan_with_fault_line("at 1s: kill leader for 5s"));
    assert!(error.contains("--undo 'kill=COMMAND ${node}'"), "{error}");
    let error = validation_error(&kill, &plan_with_fault_line("at 1s: cut leader"));
    assert!(error.contains("--fault 'cut=COMMAND ${node}'"), "{error}");
    let error = validation_error(&kill, &plan_with_fault_line("at 1s: pause leader"));
    assert!(error.contains("the plan does not use it"), "{error}");
    let error = validation_error(
        &parse_fault_flags(&["pause=true ${node}"], &[]).unwrap(),
        &plan_with_fault_line("at 1s: pause any"),
    );
    assert!(error.contains("the protocol has a fault with this name"), "{error}");
    let error = validation_error(
        &parse_fault_flags(&["kill=if ${node}"], &[]).unwrap(),
        &plan_with_fault_line("at 1s: kill any"),
    );
    assert!(error.contains("the command of kill"), "{error}");
    // Without the flags, any name will do.
    let mut odd = plan_with_fault_line("at 1s: pause any");
    odd.cluster.nodes[0].name = "Node 1 (Zürich)".into();
    ShellFaultInjector::default().validate_for_plans([&odd]).unwrap();
}

#[test]
fn rejects_shell_unsafe_node_names() {
    for name in ["n1", "node-1.example.org", "_x", "A_b-"] {
        assert_eq!(validate_shell_safe_name(name).unwrap(), name);
    }
    let kill = parse_fault_flags(&["kill=true ${node}"], &[]).unwrap();
    let odd =
        ["$(touch x)", "a b", "-rf", "", ".", "..", "a/b", "a;b", "`a`", "a\nb", "é", "*", "~"];
    for name in odd {
        let mut plan = plan_with_fault_line("at 1s: kill any");
        plan.cluster.nodes[1].name = name.into();
        let error = kill.validate_for_plans([&plan]).unwrap_err().to_string();
        assert!(error.contains("rename"), "{name}: {error}");
    }
}
