//! Selected clients: groups that can be selected together, and their figures compared with those of
//! the others.

use fwit_report::run::chosen::{ChosenRow, rows};
use fwit_report::run::view::{ClientOp, ClientView, RunView};

use crate::figure;

/// Clients that can be selected together: a latency group, or those of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Together {
    pub name: String,
    /// Indices in the run's list of clients.
    pub clients: Vec<u32>,
}

/// The latency groups, and the clients of each node: the node to which a client sticks, otherwise
/// the one it chose.
pub fn together(run: &RunView) -> Vec<Together> {
    let mut list: Vec<Together> = Vec::new();
    let mut put = |name: String, client: usize| {
        let client = client as u32;
        match list.iter_mut().find(|known| known.name == name) {
            Some(known) => known.clients.push(client),
            None => list.push(Together { name, clients: vec![client] }),
        }
    };
    if run.latency_groups.found() {
        for (place, group) in run.latency_groups.groups.iter().enumerate() {
            let groups = run.latency_groups.of_client.iter().enumerate();
            let members = groups.filter(|(_, group)| group.is_some_and(|c| c as usize == place));
            members.for_each(|(i, _)| put(group.name.clone(), i));
        }
    }
    for node in &run.nodes {
        let members = run.clients.iter().enumerate().filter(|(_, e)| *at(e) == node.name);
        members.for_each(|(i, _)| put(format!("at {}", node.name), i));
    }
    // A group with all clients would select nothing.
    list.retain(|group| group.clients.len() < run.clients.len());
    list
}

/// A client's node: the one to which it sticks, otherwise the one it chose.
pub(crate) fn at(client: &ClientView) -> &String {
    client.latched.as_ref().unwrap_or(&client.home)
}

/// Which clients are selected, as a sentence.
pub fn about(run: &RunView, chosen: &[u32]) -> String {
    let name = |i: &u32| run.clients.get(*i as usize).map(|e| e.name.clone());
    match chosen {
        [] => "Select clients in the chart to compare them with the others.".into(),
        [one] => format!("{} of {} clients.", name(one).unwrap_or_default(), run.clients.len()),
        more => format!("{} of {} clients.", more.len(), run.clients.len()),
    }
}

/// What a run file does not have for single clients.
pub const LIMITS: &str = "A run file keeps counts and means by client over the whole measured \
                          window: it has no percentiles and no seconds of single clients.";

/// A row of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientsLine {
    /// The operation, or `all`.
    pub name: String,
    /// Its cells, in the order of [`ClientsLine::HEADINGS`].
    pub cells: [String; 6],
}

impl ClientsLine {
    /// Names and units of the columns.
    pub const HEADINGS: [(&'static str, &'static str); 6] = [
        ("answers", ""),
        ("mean", "ms"),
        ("standard deviation", "ms"),
        ("others: answers", ""),
        ("mean", "ms"),
        ("standard deviation", "ms"),
    ];
}

/// The table's rows, for these operations or for all.
pub fn lines(run: &RunView, chosen: &[u32], ops: &[String]) -> Vec<ClientsLine> {
    let three = |summary: ClientOp| {
        let some = |least: u64, us: f64| {
            if summary.count < least { "–".to_string() } else { figure::ms(us) }
        };
        [figure::count(summary.count), some(1, summary.mean_us), some(2, summary.sd_us)]
    };
    let line = |row: ChosenRow| {
        let ([a, b, c], [d, e, f]) = (three(row.chosen), three(row.others));
        let name = row.op.unwrap_or_else(|| "all".into());
        ClientsLine { name, cells: [a, b, c, d, e, f] }
    };
    rows(run, chosen, ops).into_iter().map(line).collect()
}

/// The failed requests of the selected clients and of the others, as a sentence.
pub fn failed(run: &RunView, chosen: &[u32]) -> String {
    let (mut selected, mut others) = (0_u64, 0_u64);
    for (i, client) in run.clients.iter().enumerate() {
        let sum = if chosen.contains(&(i as u32)) { &mut selected } else { &mut others };
        *sum = sum.saturating_add(client.errors);
    }
    let count = figure::count;
    format!("Failed requests: {}; of the others: {}.", count(selected), count(others))
}

/// Selects these clients, or deselects them if all of them are selected.
pub fn turned(chosen: &[u32], these: &[u32]) -> Vec<u32> {
    let mut next: Vec<u32> = chosen.iter().copied().filter(|e| !these.contains(e)).collect();
    if !are_chosen(chosen, these) {
        next.extend(these);
        next.sort_unstable();
    }
    next
}

/// Whether all of these clients are selected.
pub fn are_chosen(chosen: &[u32], these: &[u32]) -> bool {
    these.iter().all(|e| chosen.contains(e))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::sample::sample;
    use fwit_report::run::view::NodeFile;

    #[test]
    fn clients_are_chosen_by_node_and_let_go_again() {
        let mut run = sample("a", 1.0);
        let client = |home: &str, latched: Option<&str>, mean_us| ClientView {
            name: format!("of {home}"),
            home: home.into(),
            latched: latched.map(Into::into),
            ops: vec![ClientOp { count: 3, mean_us, sd_us: 1.0 }],
            errors: 2,
        };
        run.clients =
            vec![client("n1", None, 4e3), client("n2", None, 8e3), client("n2", Some("n1"), 4e3)];
        run.nodes =
            ["n1", "n2"].map(|name| NodeFile { name: name.into(), ..NodeFile::default() }).to_vec();
        let groups = together(&run);
        assert_eq!(groups[0], Together { name: "at n1".into(), clients: vec![0, 2] });
        let chosen = turned(&[1], &groups[0].clients);
        assert_eq!(chosen, [0, 1, 2]);
        assert_eq!(turned(&chosen, &groups[0].clients), [1]);
        let lines = lines(&run, &[1], &[]);
        assert_eq!(lines[0].cells[..2], ["3", "8.00"]);
        assert_eq!(lines[0].cells[3..5], ["6", "4.00"]);
        assert_eq!(about(&run, &[1]), "of n2 of 3 clients.");
        assert_eq!(failed(&run, &[1]), "Failed requests: 2; of the others: 4.");
    }
}
