//! The nodes of a run, one row each: role, distance, share of the requests, errors.

use fwit_quantities::units::Micros;
use fwit_report::run::view::{NodeFile, Row, RunView};

use super::figure::{counted, percent};
use crate::document::Tone;

/// Most nodes that are shown at once.
const SHOWN: usize = 8;

/// A node is slow or far from this ratio to the best other node on, if it also loses this many µs.
const TIMES: u64 = 5;
const LOSES_US: u64 = 10_000;
/// Fewest answers from which a node can be called slow.
const ANSWERS_LEAST: u64 = 20;

/// A node in the form, the live view or a result.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeLine {
    pub name: String,
    /// `leader`, or empty.
    pub role: &'static str,
    /// Its round trip, or what is wrong.
    pub state: String,
    /// Its share of a run's requests, 0 to 1.
    pub share: Option<f64>,
    /// Its requests and errors, in words.
    pub requests: String,
    pub tone: Tone,
    /// What its state means, or what to do.
    pub advice: String,
    /// Lines to add to its configuration.
    pub code: &'static str,
}

/// How many times longer a time is than the shortest of all, if that is worth a warning.
pub fn times_longer(us: u64, all: impl Iterator<Item = u64>) -> Option<u64> {
    let least = all.min()?.max(1);
    (us / least >= TIMES && us - least >= LOSES_US).then(|| us / least)
}

/// A sentence if a node that got requests is much further away or slower than another.
pub fn slowness(run: &RunView, node: &NodeFile) -> Option<String> {
    // Other tools also log samples without an address, such as scripts. These are not a node.
    let is_node = |node: &&NodeFile| run.source.is_none() || !node.url.is_empty();
    let comparable = |node| row_of(run, node).filter(|row| row.answers() >= ANSWERS_LEAST);
    let rows = || run.nodes.iter().filter(is_node).filter_map(comparable);
    let row = Some(node).filter(is_node).and_then(comparable)?;
    let distances = run.nodes.iter().filter_map(|node| node.away_us);
    let what = match node.away_us.and_then(|us| times_longer(us, distances)) {
        Some(times) => format!("is {times} times further away than the nearest node"),
        // Requests to a leader, and redirected ones, are slower for other reasons.
        None if node.leads == Some(true) || row.redirected > 0 => return None,
        None => {
            let times = times_longer(row.cluster.at_us[0], rows().map(|row| row.cluster.at_us[0]))?;
            format!("takes {times} times as long as the fastest node")
        }
    };
    let slowest = crate::slowest::of(run, None, 20);
    let there = match slowest.iter().filter(|slow| slow.node == node.name).count() {
        n if 2 * n <= slowest.len() => String::new(),
        n if n == slowest.len() => format!(": the {n} slowest requests went there"),
        n => format!(": {n} of the {} slowest requests went there", slowest.len()),
    };
    Some(format!("{} {what}{there}.", node.name))
}

fn row_of<'a>(run: &'a RunView, node: &NodeFile) -> Option<&'a Row> {
    run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name))
}

/// Whether a node was asked for its status and did not answer, while another node did.
pub fn is_silent(run: &RunView, node: &NodeFile) -> bool {
    node.status_requests > 0
        && node.away_us.is_none()
        && run.nodes.iter().any(|other| other.away_us.is_some())
        && row_of(run, node).is_none_or(|row| row.answers() == 0)
}

/// `n1`, `n1 and n2`, `n1, n2 and 3 more`.
pub fn names(nodes: &[&NodeFile]) -> String {
    let names: Vec<&str> = nodes.iter().map(|node| node.name.as_str()).collect();
    match names.as_slice() {
        [] => String::new(),
        [one] => (*one).to_string(),
        [first, second] => format!("{first} and {second}"),
        [first, second, third] => format!("{first}, {second} and {third}"),
        [first, second, rest @ ..] => format!("{first}, {second} and {} more", rest.len()),
    }
}

/// The nodes of a run, and the number of those not shown. If there are many, nodes that fail, lead,
/// or receive the most requests come first.
/// While a run `is_starting`, a node may still answer.
pub fn lines(run: &RunView, is_starting: bool) -> (Vec<NodeLine>, usize) {
    let line = |node: &NodeFile| {
        let row = row_of(run, node).cloned().unwrap_or_default();
        let is_slow = node.leads != Some(true) && slowness(run, node).is_some();
        let (tone, state) = match node.away_us {
            Some(us) => {
                (if is_slow { Tone::Warn } else { Tone::Plain }, format!("{} away", Micros(us)))
            }
            None if is_starting && row.errors() == 0 && !run.is_simulated() => {
                (Tone::Faint, "asking…".into())
            }
            None if is_silent(run, node) => (Tone::Bad, "no answer".into()),
            None => (Tone::Plain, String::new()),
        };
        let mut requests =
            if row.issued == 0 { "no requests".into() } else { counted(row.issued, "request") };
        if row.issued == 0 && tone == Tone::Plain && run.total.issued > 0 && run.is_sticky() {
            let has_all =
                |node| row_of(run, node).is_some_and(|row| row.issued == run.total.issued);
            if run.nodes.iter().any(|other| other.leads == Some(true) && has_all(other)) {
                requests += ": all clients use the leader";
            }
        }
        if row.errors() > 0 {
            requests += &format!(
                ", {} failed ({})",
                percent(row.error_share()),
                crate::table::outcomes(&row)
            );
        }
        if is_slow {
            requests += &format!(", slow: p50 {}", Micros(row.cluster.at_us[0]));
        }
        NodeLine {
            name: node.name.clone(),
            role: if node.leads == Some(true) { "leader" } else { "" },
            state,
            share: Some(row.issued as f64 / run.total.issued.max(1) as f64),
            requests,
            tone: if row.error_share() > 0.5 { Tone::Bad } else { tone },
            ..NodeLine::default()
        }
    };
    let mut all: Vec<NodeLine> = run.nodes.iter().map(line).collect();
    if all.len() > SHOWN {
        let rank = |line: &NodeLine| (line.tone == Tone::Bad, !line.role.is_empty());
        all.sort_by(|a, b| {
            rank(b).cmp(&rank(a)).then(b.share.unwrap_or(0.0).total_cmp(&a.share.unwrap_or(0.0)))
        });
    }
    let more = all.len().saturating_sub(SHOWN);
    all.truncate(SHOWN);
    (all, more)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::sample::sample;

    fn node(name: String, away_us: Option<u64>) -> NodeFile {
        NodeFile { name, away_us, status_requests: 1, ..NodeFile::default() }
    }

    #[test]
    fn of_many_nodes_the_silent_one_is_shown() {
        let mut run = sample("a", 1.0);
        run.nodes = (0..20).map(|i| node(format!("n{i}"), Some(1_000))).collect();
        run.nodes[19].away_us = None;
        let (shown, more) = lines(&run, false);
        assert_eq!((shown.len(), more), (8, 12));
        assert!(
            lines(&run, true).0.iter().all(|line| line.tone != Tone::Bad),
            "it may still answer"
        );
        assert!(
            shown[0].tone == Tone::Bad && shown[0].name == "n19" && shown[0].state == "no answer"
        );
        assert_eq!(shown[1].state, "1.00 ms away");
    }

    #[test]
    fn files_of_before_say_nothing_of_distance() {
        let mut run = sample("a", 1.0);
        run.nodes = vec![node("n1".into(), None), node("n2".into(), None)];
        let (shown, _) = lines(&run, false);
        assert!(shown.iter().all(|line| line.state.is_empty() && line.tone == Tone::Plain));
    }
}
