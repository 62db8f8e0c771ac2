//! Parses the line of a rule.

use fwit_quantities::units::{Micros, parse_decimal};

use super::{ChaosAction, ChaosRule, ChaosSchedule, FaultId, FaultTarget};
use crate::protocol::{Protocol, ProtocolFault, validate_fault_name};

/// Upper limit of times and durations: one day.
const MAX_TIME_S: f64 = 86_400.0;

/// Maximum length of a `say` message.
const MAX_MESSAGE_CHARS: usize = 200;

/// The shortest time between the repetitions of an action.
const MIN_INTERVAL: Micros = Micros(1_000_000);

/// How long the cluster may take to recover from each step of a rolling fault without `within`.
pub(super) const DEFAULT_ROLLING_TIMEOUT: Micros = Micros(120_000_000);

/// Parses a line.
pub fn parse_chaos_rule(
    text: &str,
    protocol: &Protocol,
    nodes: &[String],
) -> Result<ChaosRule, String> {
    let text = text.trim();
    let bad = |message: String| format!("“{text}”: {message}");
    let Some((when, action)) = text.split_once(':') else {
        return Err(bad("write “at 60s: …” or “every 10s with 25%: …”".into()));
    };
    let when = parse_schedule(when.trim()).map_err(bad)?;
    let action = parse_chaos_action(action, protocol, nodes).map_err(bad)?;
    if action.is_rolling() && matches!(when, ChaosSchedule::Every(..)) {
        return Err(bad("a rolling fault happens once: write “at 10s: …”".into()));
    }
    Ok(ChaosRule { text: text.into(), schedule: when, action })
}

fn parse_schedule(text: &str) -> Result<ChaosSchedule, String> {
    if let Some(time) = text.strip_prefix("at ") {
        return Ok(ChaosSchedule::At(parse_duration(time)?));
    }
    let Some(rest) = text.strip_prefix("every ") else {
        return Err(format!("“{text}” is not a time: write “at 60s” or “every 10s with 25%”"));
    };
    let (time, probability) = match rest.split_once(" with ") {
        None => (rest, 1.0),
        Some((time, share)) => {
            let percent = share.trim().strip_suffix('%').and_then(|n| parse_decimal(n.trim()));
            let percent = percent.filter(|p| *p > 0.0 && *p <= 100.0);
            let invalid = || format!("“{}” is not a probability from 0 to 100%", share.trim());
            (time, percent.ok_or_else(invalid)? / 100.0)
        }
    };
    let every = parse_duration(time)?;
    if every < MIN_INTERVAL {
        return Err("the shortest interval is one second".into());
    }
    Ok(ChaosSchedule::Every(every, probability))
}

fn parse_duration(text: &str) -> Result<Micros, String> {
    let time =
        crate::plan::duration::parse_duration_to_seconds(text.trim()).filter(|s| *s <= MAX_TIME_S);
    let invalid = || format!("“{}” is not a time such as 30s, 2m or 1h", text.trim());
    time.map(Micros::from_secs).ok_or_else(invalid)
}

/// Splits `pause n1 for 5s` at the keyword.
fn split_time_suffix<'a>(
    text: &'a str,
    keyword: &str,
) -> Result<(&'a str, Option<Micros>), String> {
    match text.rsplit_once(keyword) {
        Some((start, time)) => Ok((start.trim(), Some(parse_duration(time)?))),
        None => Ok((text, None)),
    }
}

/// Parses an action: `pause leader for 5s`.
pub fn parse_chaos_action(
    text: &str,
    protocol: &Protocol,
    nodes: &[String],
) -> Result<ChaosAction, String> {
    let text = text.trim();
    if let Some(message) = text.strip_prefix("say ") {
        return parse_prompt(message.trim());
    }

    let (text, timeout) = split_time_suffix(text, " within ")?;
    let (command, duration) = split_time_suffix(text, " for ")?;
    // A fault may itself be named “rolling”. It is then followed by its target.
    let is_target = |word: &str| {
        ["leader", "follower", "any"].contains(&word) || nodes.iter().any(|node| node == word)
    };
    let rolling_fault =
        command.strip_prefix("rolling ").map(str::trim).filter(|word| !is_target(word));
    if timeout.is_some() && rolling_fault.is_none() {
        return Err("only a rolling fault takes “within”".into());
    }

    let command = rolling_fault.unwrap_or(command);
    if matches!(command, "remove a client" | "remove client" | "remove an entity" | "remove entity")
    {
        return Ok(ChaosAction::RemoveClient(duration));
    }
    if matches!(command, "revoke a client" | "revoke client") {
        return parse_revocation(protocol, duration.is_some() || rolling_fault.is_some());
    }

    let (name, target_name) = command.split_once(' ').unwrap_or((command, ""));
    let target_name = target_name.trim();
    let fault = find_fault(name, protocol)?;
    let definition = match &fault {
        FaultId::Protocol(index) => protocol.faults().get(*index),
        FaultId::External(_) => None,
    };

    let target = if rolling_fault.is_some() {
        parse_rolling_target(target_name, definition, timeout)?
    } else {
        parse_target(target_name, definition, nodes)?
    };
    let needs_leader = matches!(target, FaultTarget::Leader | FaultTarget::Follower);
    if needs_leader && !protocol.supports_leader_discovery() {
        return Err(
            "nodes of this protocol do not report the leader: name a node, or write any".into()
        );
    }
    if duration.is_some() && definition.is_some_and(|fault| !fault.has_undo()) {
        return Err(format!("“{name}” can't be undone: leave “for …” out"));
    }
    Ok(ChaosAction::Fault { fault, target, duration })
}

fn parse_prompt(message: &str) -> Result<ChaosAction, String> {
    if message.is_empty() || message.chars().count() > MAX_MESSAGE_CHARS {
        return Err(format!("say needs 1 to {MAX_MESSAGE_CHARS} characters"));
    }
    Ok(ChaosAction::Prompt(message.into()))
}

fn find_fault(name: &str, protocol: &Protocol) -> Result<FaultId, String> {
    match protocol.faults().iter().position(|fault| fault.name == name) {
        Some(index) => Ok(FaultId::Protocol(index)),
        None if validate_fault_name(name).is_ok() => Ok(FaultId::External(name.into())),
        None => Err(unknown_fault_message(name, protocol)),
    }
}

/// `text` follows the fault's name, and may be empty. An external fault has no `definition`.
fn parse_target(
    text: &str,
    definition: Option<&ProtocolFault>,
    nodes: &[String],
) -> Result<FaultTarget, String> {
    if let Some(fault) = definition.filter(|fault| fault.at_leader) {
        return match text {
            "" | "leader" => Ok(FaultTarget::Leader),
            _ => Err(format!("“{}” is always sent to the leader: leave “{text}” out", fault.name)),
        };
    }
    match text {
        "leader" => Ok(FaultTarget::Leader),
        "follower" => Ok(FaultTarget::Follower),
        "any" | "" => Ok(FaultTarget::Any),
        name => match nodes.iter().position(|node| node == name) {
            Some(index) => Ok(FaultTarget::Node(index as u16)),
            None => Err(format!(
                "“{name}” is not a node: write leader, follower, any, or one of {}",
                nodes.join(", ")
            )),
        },
    }
}

/// Like [`parse_target`], for a fault after `rolling`.
fn parse_rolling_target(
    text: &str,
    definition: Option<&ProtocolFault>,
    timeout: Option<Micros>,
) -> Result<FaultTarget, String> {
    if !text.is_empty() || definition.is_some_and(|fault| fault.at_leader) {
        let message = "a rolling fault is sent to every node: write “rolling NAME”, with a fault \
                       that any node accepts";
        return Err(message.into());
    }
    Ok(FaultTarget::Rolling(timeout.unwrap_or(DEFAULT_ROLLING_TIMEOUT)))
}

fn parse_revocation(protocol: &Protocol, has_options: bool) -> Result<ChaosAction, String> {
    if has_options {
        return Err("a revoked client does not return: write only “revoke a client”".into());
    }
    if protocol.client_steps().teardown.is_empty() {
        return Err("the clients have nothing to revoke: add “key_per_client: true” to a plan for insi, or “client_teardown” to your protocol".into());
    }
    Ok(ChaosAction::RevokeClient)
}

/// The error for a fault that the protocol does not define, with what to write instead.
pub fn unknown_fault_message(name: &str, protocol: &Protocol) -> String {
    let known: Vec<&str> = protocol.faults().iter().map(|f| f.name.as_str()).collect();
    let known = if known.is_empty() {
        "this protocol has no faults".to_string()
    } else {
        format!("there are: {}", known.join(", "))
    };
    format!("“{name}” is not a fault; {known}; or write “remove a client”, or “say …”")
}
