//! The nodes of a run, one row each: role, distance, share of the requests, errors.

use fwit_quantities::units::Micros;
use fwit_report::run::view::{NodeFile, Row, RunView};

use super::figure::{count, percent};

/// Most nodes that are shown at once.
const SHOWN: usize = 8;

#[derive(Clone, Debug, PartialEq)]
pub struct NodeLine {
    pub name: String,
    /// `leader`, or empty.
    pub role: &'static str,
    /// Its round trip, or that it did not answer.
    pub away: String,
    /// Its share of the requests, 0 to 1.
    pub share: f64,
    /// Its requests and errors, in words.
    pub requests: String,
    /// Whether it did not answer, or most of its requests failed.
    pub is_bad: bool,
}

/// The data for a row.
struct Node<'a> {
    name: &'a str,
    leads: bool,
    away_us: Option<u64>,
    status_requests: u64,
    row: Row,
}

impl Node<'_> {
    /// Whether it was asked for its status and did not answer, while another node did.
    fn is_silent(&self, others_answer: bool) -> bool {
        let asked = self.status_requests > 0 && self.away_us.is_none();
        others_answer && asked && self.row.answers() == 0
    }
}

fn of_run<'a>(run: &'a RunView, node: &'a NodeFile) -> Node<'a> {
    let row = run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name));
    Node {
        name: &node.name,
        leads: node.leads == Some(true),
        away_us: node.away_us,
        status_requests: node.status_requests,
        row: row.cloned().unwrap_or_default(),
    }
}

/// Whether a node was asked for its status and did not answer, while another node did.
pub fn is_silent(run: &RunView, node: &NodeFile) -> bool {
    of_run(run, node).is_silent(run.nodes.iter().any(|other| other.away_us.is_some()))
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
pub fn lines(run: &RunView) -> (Vec<NodeLine>, usize) {
    let nodes: Vec<_> = run.nodes.iter().map(|node| of_run(run, node)).collect();
    let issued = run.total.issued.max(1) as f64;
    let others_answer = nodes.iter().any(|node| node.away_us.is_some());
    let line = |node: &Node<'_>| {
        let (row, silent) = (&node.row, node.is_silent(others_answer));
        let errors = match row.errors() {
            0 => String::new(),
            _ => format!(", {} failed", percent(row.error_share())),
        };
        NodeLine {
            name: node.name.to_string(),
            role: if node.leads { "leader" } else { "" },
            away: match node.away_us {
                _ if silent => "no answer".into(),
                Some(us) => format!("{} away", Micros(us)),
                None => String::new(),
            },
            share: row.issued as f64 / issued,
            requests: match row.issued {
                0 if silent => String::new(),
                0 => "no requests".into(),
                n => format!("{} requests{errors}", count(n)),
            },
            is_bad: silent || row.error_share() > 0.5,
        }
    };
    let mut all: Vec<NodeLine> = nodes.iter().map(line).collect();
    if all.len() > SHOWN {
        let rank = |line: &NodeLine| (line.is_bad, !line.role.is_empty());
        all.sort_by(|a, b| rank(b).cmp(&rank(a)).then(b.share.total_cmp(&a.share)));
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
        let (shown, more) = lines(&run);
        assert_eq!((shown.len(), more), (8, 12));
        assert!(shown[0].is_bad && shown[0].name == "n19" && shown[0].away == "no answer");
        assert_eq!(shown[1].away, "1.00 ms away");
    }

    #[test]
    fn files_of_before_say_nothing_of_distance() {
        let mut run = sample("a", 1.0);
        run.nodes = vec![node("n1".into(), None), node("n2".into(), None)];
        let (shown, _) = lines(&run);
        assert!(shown.iter().all(|line| line.away.is_empty() && !line.is_bad));
    }
}
