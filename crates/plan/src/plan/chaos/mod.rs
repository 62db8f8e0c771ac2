//! What happens to the cluster and the load while a plan runs: `at 60s: pause leader for 5s`,
//! `every 10s with 25%: remove a client`, `at 90s: say Pull the plug of n2`.
//!
//! The form is `WHEN: ACTION`. WHEN is `at TIME` or `every TIME [with P%]`, from the start of the
//! load. ACTION is a fault of the protocol with a node (`leader`, `follower`, `any`, or a name),
//! followed by `for TIME` if the fault can be undone; or `remove a client [for TIME]` (older plans
//! have `remove an entity`); or `revoke a client`; or `say WORDS`; or `rolling FAULT [for TIME] [within TIME]`.
//!
//! A fault that the protocol does not define is a [`FaultId::External`]: a shell command passed to
//! the CLI may inject it. Plans never contain commands. Before running a plan, check with
//! [`unsupported_fault_problems`](super::Plan::unsupported_fault_problems) that all of its faults
//! can be injected.

mod parse;
mod unsupported;

use fwit_quantities::units::Micros;

pub use self::parse::{parse_chaos_action, parse_chaos_rule, unknown_fault_message};

/// One line: an action, and when to do it.
#[derive(Clone, Debug, PartialEq)]
pub struct ChaosRule {
    /// The line as written, without white space around it.
    pub text: String,
    /// When to do it.
    pub schedule: ChaosSchedule,
    /// What to do.
    pub action: ChaosAction,
}

/// When an action runs, measured from the start of the load.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ChaosSchedule {
    /// Once.
    At(Micros),
    /// Repeatedly, each time with this probability (0 to 1).
    Every(Micros, f64),
}

/// What to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChaosAction {
    Fault {
        fault: FaultId,
        /// The node that it affects.
        target: FaultTarget,
        /// The fault is undone after this time. `None` if it stays, or can't be undone.
        duration: Option<Micros>,
    },
    /// Removes a client. If a time is given, a client returns after it.
    RemoveClient(Option<Micros>),
    /// Sends the teardown of a client, which keeps sending its requests.
    RevokeClient,
    /// Prompts the user to do something.
    Prompt(String),
}

impl ChaosAction {
    /// Whether the cluster must confirm it, so that it has a check.
    pub fn is_checked_fault(&self) -> bool {
        matches!(self, ChaosAction::Fault { .. } | ChaosAction::RevokeClient)
    }

    pub fn is_rolling(&self) -> bool {
        matches!(self, ChaosAction::Fault { target: FaultTarget::Rolling(_), .. })
    }
}

/// Identifies a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultId {
    /// A fault of the protocol, by its index in the protocol's list.
    Protocol(usize),
    /// A fault that the protocol does not define, by name.
    External(String),
}

/// Which node a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultTarget {
    /// The leader at that time.
    Leader,
    /// A random node that is not the leader at that time.
    Follower,
    /// A random node.
    Any,
    /// This node of the plan, by its index.
    Node(u16),
    /// Every node, one after another. Contains how long the cluster may take to recover after each.
    Rolling(Micros),
}

#[cfg(test)]
mod tests {
    use super::parse::DEFAULT_ROLLING_TIMEOUT;
    use super::*;
    use crate::protocol::built_in_protocol;

    fn parse_insi_rule(text: &str) -> Result<ChaosRule, String> {
        parse_chaos_rule(text, &built_in_protocol("insi").unwrap(), &["n1".into(), "n2".into()])
    }

    #[test]
    fn parses_schedule_and_action() {
        let chaos = parse_insi_rule(" at 60s: pause leader for 5s ").unwrap();
        assert_eq!(chaos.text, "at 60s: pause leader for 5s");
        assert_eq!(chaos.schedule, ChaosSchedule::At(Micros(60_000_000)));
        let duration = Some(Micros(5_000_000));
        assert_eq!(
            chaos.action,
            ChaosAction::Fault {
                fault: FaultId::Protocol(0),
                target: FaultTarget::Leader,
                duration
            }
        );
        let chaos = parse_insi_rule("every 10s with 25%: remove a client").unwrap();
        assert_eq!(chaos.schedule, ChaosSchedule::Every(Micros(10_000_000), 0.25));
        assert_eq!(chaos.action, ChaosAction::RemoveClient(None));
        let action = |text: &str| parse_insi_rule(&format!("at 1m: {text}")).unwrap().action;
        let node = FaultTarget::Node(1);
        assert_eq!(
            action("crash n2"),
            ChaosAction::Fault { fault: FaultId::Protocol(2), target: node, duration: None }
        );
        assert_eq!(
            action("step-down"),
            ChaosAction::Fault {
                fault: FaultId::Protocol(1),
                target: FaultTarget::Leader,
                duration: None
            }
        );
        assert_eq!(
            action("say Pull the plug: now"),
            ChaosAction::Prompt("Pull the plug: now".into())
        );
        let etcd = built_in_protocol("etcd").unwrap();
        let moved = parse_chaos_rule("every 30s: move-leader", &etcd, &[]).unwrap();
        assert_eq!(
            moved.action,
            ChaosAction::Fault {
                fault: FaultId::Protocol(0),
                target: FaultTarget::Leader,
                duration: None
            }
        );
    }

    #[test]
    fn errors_suggest_the_correct_syntax() {
        for (text, expected) in [
            ("pause leader", "write “at 60s: …”"),
            ("after 5s: pause n1", "is not a time"),
            ("at soon: pause n1", "“soon” is not a time"),
            ("at 2d: pause n1", "is not a time"),
            ("every 0s: pause n1", "shortest interval"),
            ("every 5s with 300%: pause n1", "probability"),
            ("at 5s: Explode n1", "there are: pause, step-down, crash"),
            (
                "at 5s: pause n9",
                "“n9” is not a node: write leader, follower, any, or one of n1, n2",
            ),
            ("at 5s: crash n1 for 5s", "can't be undone"),
            ("at 5s: step-down n2", "sent to the leader"),
            ("at 5s: say ", "not a fault"),
        ] {
            let error = parse_insi_rule(text).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
        let custom = built_in_protocol("couchdb").unwrap();
        let error = parse_chaos_rule("at 1s: Pause n1", &custom, &[]).unwrap_err();
        assert!(error.contains("this protocol has no faults"), "{error}");
    }

    #[test]
    fn unsupported_fault_error_names_the_missing_flag() {
        let mut plan = super::super::preset_plan("quick").unwrap();
        plan.chaos = ["at 1s: pause any", "at 2s: kill leader for 5s", "at 3s: cut n1"]
            .map(|line| parse_insi_rule(line).unwrap())
            .into();
        let problems = |external_undo: fn(&str) -> Option<bool>| {
            plan.unsupported_fault_problems(external_undo)
        };
        let none = problems(|_| None);
        assert_eq!(none.iter().map(|p| &*p.field).collect::<Vec<_>>(), ["chaos.1", "chaos.2"]);
        let flags = "--native --fault 'kill=COMMAND ${node}' --undo 'kill=COMMAND ${node}'";
        assert!(none[0].message.contains("there are: pause") && none[0].message.ends_with(flags));
        assert!(none[1].message.ends_with("--native --fault 'cut=COMMAND ${node}'"), "{none:?}");
        let for_ever = problems(|_| Some(false));
        assert!(for_ever[0].message.contains("--undo 'kill=COMMAND ${node}'"), "{for_ever:?}");
        assert_eq!((for_ever.len(), problems(|_| Some(true))), (1, vec![]));
        // Files, links and saved runs with such a plan can be opened. A page refuses to start it.
        let json = super::super::serialization::plan_to_json(&plan);
        assert_eq!(super::super::serialization::parse_plan(&json), Ok(plan.clone()));
        assert_eq!(super::super::PlanDraft::from_plan(&plan).to_plan(), Err(none));
    }

    #[test]
    fn a_rolling_fault_has_a_timeout_and_no_node() {
        let insi = crate::protocol::built_in_protocol("insi").unwrap();
        let parse =
            |text: &str| parse_chaos_rule(text, &insi, &["n1".into()]).map(|rule| rule.action);
        let external = |name: &str, target, duration| {
            Ok(ChaosAction::Fault { fault: FaultId::External(name.into()), target, duration })
        };
        assert_eq!(
            parse("at 1s: rolling upgrade"),
            external("upgrade", FaultTarget::Rolling(DEFAULT_ROLLING_TIMEOUT), None)
        );
        assert_eq!(
            parse("at 1s: rolling stop for 2s within 9s"),
            external("stop", FaultTarget::Rolling(Micros(9_000_000)), Some(Micros(2_000_000)))
        );
        assert_eq!(parse("at 1s: rolling n1"), external("rolling", FaultTarget::Node(0), None));
        for text in [
            "at 1s: rolling step-down",
            "at 1s: rolling crash n1",
            "at 1s: crash n1 within 5s",
            "every 9s: rolling crash",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
