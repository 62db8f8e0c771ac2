//! What happens to the cluster and the load while a plan runs: `at 60s: pause leader for 5s`,
//! `every 10s with 25%: remove a client`, `at 90s: say Pull the plug of n2`.
//!
//! The form is `WHEN: ACTION`. WHEN is `at TIME` or `every TIME [with P%]`, from the start of the
//! load. ACTION is a fault of the protocol with a node (`leader`, `follower`, `any`, or a name),
//! followed by `for TIME` if the fault can be undone; or `remove a client [for TIME]` (older plans
//! have `remove an entity`); or `say WORDS`.
//!
//! A fault that the protocol does not have is an [`FaultId::Outside`]: a command of the command
//! line may cause it. Plans never contain commands. Whoever runs a plan checks with
//! [`Plan::impossible_faults`] that all of its faults can be caused.

use fwit_quantities::units::{Micros, decimal};

use super::{Plan, Problem};
use crate::protocol::{Protocol, check_fault_name};

/// Latest time, and longest duration: a day.
const TIME_MAX_S: f64 = 86_400.0;
/// Longest text of `say`, characters.
const WORDS_MAX: usize = 200;

/// One line: an action, and when to do it.
#[derive(Clone, Debug, PartialEq)]
pub struct Chaos {
    /// The line as written, without white space around it.
    pub text: String,
    /// When to do it.
    pub when: When,
    /// What to do.
    pub action: Action,
}

/// When to do something, from the start of the load.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum When {
    /// Once.
    At(Micros),
    /// Repeatedly, each time with this probability (0 to 1).
    Every(Micros, f64),
}

/// What to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Fault {
        /// Which one.
        fault: FaultId,
        /// The node that it affects.
        at: Place,
        /// The fault is undone after this time. `None` if it stays, or can't be undone.
        lasts: Option<Micros>,
    },
    /// Removes a client. If a time is given, a client returns after it.
    RemoveClient(Option<Micros>),
    /// Asks the user to do something.
    Say(String),
}

/// Which fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultId {
    /// One of the protocol, by its index among the protocol's faults.
    Protocol(usize),
    /// One that the protocol does not have, by its name.
    Outside(String),
}

/// Which node a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// The leader at that time.
    Leader,
    /// A random node that is not the leader at that time.
    Follower,
    /// A random node.
    Any,
    /// This node of the plan, by its index.
    Node(u16),
}

/// Parses a line.
pub fn parse(text: &str, protocol: &Protocol, nodes: &[String]) -> Result<Chaos, String> {
    let text = text.trim();
    let bad = |what: String| format!("“{text}”: {what}");
    let Some((when, action)) = text.split_once(':') else {
        return Err(bad("write “at 60s: …” or “every 10s with 25%: …”".into()));
    };
    let when = parse_when(when.trim()).map_err(bad)?;
    let action = parse_action(action, protocol, nodes).map_err(bad)?;
    Ok(Chaos { text: text.into(), when, action })
}

fn parse_when(text: &str) -> Result<When, String> {
    if let Some(time) = text.strip_prefix("at ") {
        return Ok(When::At(parse_time(time)?));
    }
    let Some(rest) = text.strip_prefix("every ") else {
        return Err(format!("“{text}” is no time: write “at 60s” or “every 10s with 25%”"));
    };
    let (time, probability) = match rest.split_once(" with ") {
        None => (rest, 1.0),
        Some((time, share)) => {
            let percent = share.trim().strip_suffix('%').and_then(|n| decimal(n.trim()));
            let percent = percent.filter(|p| *p > 0.0 && *p <= 100.0);
            let wrong = || format!("“{}” is no probability from 0 to 100%", share.trim());
            (time, percent.ok_or_else(wrong)? / 100.0)
        }
    };
    let every = parse_time(time)?;
    if every < Micros(1_000_000) {
        return Err("every second is the most often".into());
    }
    Ok(When::Every(every, probability))
}

fn parse_time(text: &str) -> Result<Micros, String> {
    let time = super::stages::seconds(text.trim()).filter(|s| *s <= TIME_MAX_S);
    let wrong = || format!("“{}” is not a time such as 30s, 2m or 1h", text.trim());
    time.map(Micros::from_secs).ok_or_else(wrong)
}

/// Parses an action: `pause leader for 5s`.
pub fn parse_action(text: &str, protocol: &Protocol, nodes: &[String]) -> Result<Action, String> {
    let text = text.trim();
    if let Some(words) = text.strip_prefix("say ") {
        let words = words.trim();
        if words.is_empty() || words.chars().count() > WORDS_MAX {
            return Err(format!("say needs 1 to {WORDS_MAX} characters"));
        }
        return Ok(Action::Say(words.into()));
    }
    let (what, lasts) = match text.rsplit_once(" for ") {
        Some((what, time)) => (what.trim(), Some(parse_time(time)?)),
        None => (text, None),
    };
    if matches!(what, "remove a client" | "remove client" | "remove an entity" | "remove entity") {
        return Ok(Action::RemoveClient(lasts));
    }
    let (name, place) =
        what.split_once(' ').map_or((what, ""), |(name, place)| (name, place.trim()));
    let found = protocol.faults().iter().position(|f| f.name == name);
    let of_protocol = found.and_then(|fault| protocol.faults().get(fault));
    let fault = match found {
        Some(fault) => FaultId::Protocol(fault),
        None if check_fault_name(name).is_ok() => FaultId::Outside(name.into()),
        None => return Err(unknown(name, protocol)),
    };
    let at_leader = of_protocol.is_some_and(|f| f.at_leader);
    let at = match place {
        "" | "leader" if at_leader => Place::Leader,
        _ if at_leader => {
            return Err(format!("“{name}” is asked of the leader: leave “{place}” out"));
        }
        "leader" => Place::Leader,
        "follower" => Place::Follower,
        "any" | "" => Place::Any,
        name => match nodes.iter().position(|node| node == name) {
            Some(node) => Place::Node(node as u16),
            None => {
                return Err(format!(
                    "“{name}” is no node: write leader, follower, any, or one of {}",
                    nodes.join(", ")
                ));
            }
        },
    };
    if matches!(at, Place::Leader | Place::Follower) && !protocol.finds_leader() {
        return Err("nodes of this protocol do not say who leads: name a node, or write any".into());
    }
    if lasts.is_some() && of_protocol.is_some_and(|f| !f.has_undo()) {
        return Err(format!("“{name}” can't be undone: leave “for …” out"));
    }
    Ok(Action::Fault { fault, at, lasts })
}

/// Says that the protocol has no fault of this name, and what to write instead.
pub fn unknown(name: &str, protocol: &Protocol) -> String {
    let known: Vec<&str> = protocol.faults().iter().map(|f| f.name.as_str()).collect();
    let known = if known.is_empty() {
        "this protocol knows none".to_string()
    } else {
        format!("there are: {}", known.join(", "))
    };
    format!("“{name}” is no fault; {known}; or write “remove a client”, or “say …”")
}

impl Plan {
    /// The problems of faults that can't be caused. `outside` says whether a fault that the
    /// protocol does not have can be undone, and returns `None` if nothing causes it.
    pub fn impossible_faults(&self, outside: impl Fn(&str) -> Option<bool>) -> Vec<Problem> {
        let mut found = Vec::new();
        for (i, Chaos { text, action, .. }) in self.chaos.iter().enumerate() {
            let Action::Fault { fault: FaultId::Outside(name), lasts, .. } = action else {
                continue;
            };
            let flag = |flag: &str| format!(" --{flag} '{name}=COMMAND ${{node}}'");
            let undo = if lasts.is_some() { flag("undo") } else { String::new() };
            let what = match outside(name) {
                Some(has_undo) if has_undo || lasts.is_none() => continue,
                Some(_) => format!("“{name}” can't be undone: leave “for …” out, or add{undo}"),
                None if self.cluster.sim.is_some() => unknown(name, &self.cluster.protocol),
                None => {
                    let unknown = unknown(name, &self.cluster.protocol);
                    let fault = flag("fault");
                    format!("{unknown}. A command can cause it: fwit run --native{fault}{undo}")
                }
            };
            found.push(Problem::new(format!("chaos.{i}"), format!("“{text}”: {what}")));
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::built_in;

    fn read(text: &str) -> Result<Chaos, String> {
        parse(text, &built_in("insi").unwrap(), &["n1".into(), "n2".into()])
    }

    #[test]
    fn lines_say_when_and_what() {
        let chaos = read(" at 60s: pause leader for 5s ").unwrap();
        assert_eq!(chaos.text, "at 60s: pause leader for 5s");
        assert_eq!(chaos.when, When::At(Micros(60_000_000)));
        let lasts = Some(Micros(5_000_000));
        assert_eq!(
            chaos.action,
            Action::Fault { fault: FaultId::Protocol(0), at: Place::Leader, lasts }
        );
        let chaos = read("every 10s with 25%: remove a client").unwrap();
        assert_eq!(chaos.when, When::Every(Micros(10_000_000), 0.25));
        assert_eq!(chaos.action, Action::RemoveClient(None));
        let action = |text: &str| read(&format!("at 1m: {text}")).unwrap().action;
        let node = Place::Node(1);
        assert_eq!(
            action("crash n2"),
            Action::Fault { fault: FaultId::Protocol(2), at: node, lasts: None }
        );
        assert_eq!(
            action("step-down"),
            Action::Fault { fault: FaultId::Protocol(1), at: Place::Leader, lasts: None }
        );
        assert_eq!(action("say Pull the plug: now"), Action::Say("Pull the plug: now".into()));
        let etcd = built_in("etcd").unwrap();
        let moved = parse("every 30s: move-leader", &etcd, &[]).unwrap();
        assert_eq!(
            moved.action,
            Action::Fault { fault: FaultId::Protocol(0), at: Place::Leader, lasts: None }
        );
    }

    #[test]
    fn what_is_wrong_is_said_with_what_to_write() {
        for (text, says) in [
            ("pause leader", "write “at 60s: …”"),
            ("after 5s: pause n1", "is no time"),
            ("at soon: pause n1", "“soon” is not a time"),
            ("at 2d: pause n1", "is not a time"),
            ("every 0s: pause n1", "most often"),
            ("every 5s with 300%: pause n1", "probability"),
            ("at 5s: Explode n1", "there are: pause, step-down, crash"),
            ("at 5s: pause n9", "“n9” is no node: write leader, follower, any, or one of n1, n2"),
            ("at 5s: crash n1 for 5s", "can't be undone"),
            ("at 5s: step-down n2", "asked of the leader"),
            ("at 5s: say ", "no fault"),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.contains(says), "{text}: {error}");
        }
        let custom = built_in("couchdb").unwrap();
        let error = parse("at 1s: Pause n1", &custom, &[]).unwrap_err();
        assert!(error.contains("this protocol knows none"), "{error}");
    }

    #[test]
    fn a_fault_that_nothing_causes_names_the_missing_flag() {
        let mut plan = super::super::preset("quick").unwrap();
        plan.chaos = ["at 1s: pause any", "at 2s: kill leader for 5s", "at 3s: cut n1"]
            .map(|line| read(line).unwrap())
            .into();
        let problems = |outside: fn(&str) -> Option<bool>| plan.impossible_faults(outside);
        let none = problems(|_| None);
        assert_eq!(none.iter().map(|p| &*p.field).collect::<Vec<_>>(), ["chaos.1", "chaos.2"]);
        let flags = "--native --fault 'kill=COMMAND ${node}' --undo 'kill=COMMAND ${node}'";
        assert!(none[0].message.contains("there are: pause") && none[0].message.ends_with(flags));
        assert!(none[1].message.ends_with("--native --fault 'cut=COMMAND ${node}'"), "{none:?}");
        let for_ever = problems(|_| Some(false));
        assert!(for_ever[0].message.contains("--undo 'kill=COMMAND ${node}'"), "{for_ever:?}");
        assert_eq!((for_ever.len(), problems(|_| Some(true))), (1, vec![]));
        // Files, links and saved runs with such a plan can be opened. A page refuses to start it.
        let json = super::super::wire::to_json(&plan);
        assert_eq!(super::super::wire::read(&json), Ok(plan.clone()));
        assert_eq!(super::super::PlanDraft::from_plan(&plan).plan(), Err(none));
    }
}
