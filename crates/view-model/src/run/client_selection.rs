//! Selection of clients: the groups that can be selected at once, and the selected clients'
//! statistics compared with the rest.

use fwit_analysis::run::client_selection::{SelectedVsOtherClients, client_selection_rows};
use fwit_analysis::run::view::{ClientOpStats, RunView, VirtualClientView};

use crate::number_format;

/// Clients that can be selected together: a latency group, or those of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientGroup {
    pub name: String,
    /// Indices in the run's list of clients.
    pub clients: Vec<u32>,
}

/// Returns the latency groups, followed by one group per node (see [`sticky_or_home_node`]).
pub fn selectable_client_groups(run: &RunView) -> Vec<ClientGroup> {
    let mut list: Vec<ClientGroup> = Vec::new();
    let mut add_to_group = |name: String, client: usize| {
        let client = client as u32;
        match list.iter_mut().find(|known| known.name == name) {
            Some(known) => known.clients.push(client),
            None => list.push(ClientGroup { name, clients: vec![client] }),
        }
    };
    if run.latency_groups.has_multiple_groups() {
        for (group_index, group) in run.latency_groups.groups.iter().enumerate() {
            let groups = run.latency_groups.of_client.iter().enumerate();
            let members =
                groups.filter(|(_, group)| group.is_some_and(|c| c as usize == group_index));
            members.for_each(|(i, _)| add_to_group(group.name.clone(), i));
        }
    }
    for node in &run.file.nodes {
        let members =
            run.clients.iter().enumerate().filter(|(_, e)| *sticky_or_home_node(e) == node.name);
        members.for_each(|(i, _)| add_to_group(format!("at {}", node.name), i));
    }
    // A group with all clients would select nothing.
    list.retain(|group| group.clients.len() < run.clients.len());
    list
}

/// The node that a client sticks to, or else its home node.
pub(crate) fn sticky_or_home_node(client: &VirtualClientView) -> &String {
    client.sticky_node.as_ref().unwrap_or(&client.home)
}

pub fn describe_client_selection(run: &RunView, selected_clients: &[u32]) -> String {
    let name = |i: &u32| run.clients.get(*i as usize).map(|e| e.name.clone());
    match selected_clients {
        [] => "Select clients in the chart to compare them with the others.".into(),
        [one] => format!("{} of {} clients.", name(one).unwrap_or_default(), run.clients.len()),
        more => format!("{} of {} clients.", more.len(), run.clients.len()),
    }
}

/// Explains which per-client data a run file lacks.
pub const PER_CLIENT_DATA_NOTE: &str = "A run file keeps counts and means by client over the whole measured \
                          window: it has no percentiles and no seconds of single clients.";

/// One operation's statistics for the selected clients and for the rest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientComparisonRow {
    /// The operation, or `all`.
    pub name: String,
    /// The cells, in the order of [`ClientComparisonRow::HEADINGS`].
    pub cells: [String; 6],
}

impl ClientComparisonRow {
    /// Names and units of the columns.
    pub const HEADINGS: [(&'static str, &'static str); 6] = [
        ("successful", ""),
        ("mean", "ms"),
        ("standard deviation", "ms"),
        ("others: successful", ""),
        ("mean", "ms"),
        ("standard deviation", "ms"),
    ];
}

/// The table's rows, for these operations or for all.
pub fn client_comparison_rows(
    run: &RunView,
    selected_clients: &[u32],
    ops: &[String],
) -> Vec<ClientComparisonRow> {
    let format_cells = |summary: ClientOpStats| {
        let format_ms = |min_count: u64, us: f64| {
            if summary.count < min_count { "–".to_string() } else { number_format::format_ms(us) }
        };
        [
            number_format::format_integer(summary.count),
            format_ms(1, summary.mean_us),
            format_ms(2, summary.sd_us),
        ]
    };
    let line = |row: SelectedVsOtherClients| {
        let ([a, b, c], [d, e, f]) = (format_cells(row.selected), format_cells(row.others));
        let name = row.op.unwrap_or_else(|| "all".into());
        ClientComparisonRow { name, cells: [a, b, c, d, e, f] }
    };
    client_selection_rows(run, selected_clients, ops).into_iter().map(line).collect()
}

/// States how many requests failed for the selected clients and for the rest.
pub fn describe_client_failures(run: &RunView, selected_clients: &[u32]) -> String {
    let (mut selected, mut others) = (0_u64, 0_u64);
    for (i, client) in run.clients.iter().enumerate() {
        let sum = if selected_clients.contains(&(i as u32)) { &mut selected } else { &mut others };
        *sum = sum.saturating_add(client.errors);
    }
    let count = number_format::format_integer;
    format!("Failed requests: {}; of the others: {}.", count(selected), count(others))
}

/// Selects these clients, or deselects them if all of them are selected.
pub fn toggle_clients(selected: &[u32], clients: &[u32]) -> Vec<u32> {
    let mut next: Vec<u32> = selected.iter().copied().filter(|e| !clients.contains(e)).collect();
    if !are_all_selected(selected, clients) {
        next.extend(clients);
        next.sort_unstable();
    }
    next
}

/// Whether all of these clients are selected.
pub fn are_all_selected(selected: &[u32], clients: &[u32]) -> bool {
    clients.iter().all(|e| selected.contains(e))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::NodeRecord;

    #[test]
    fn toggles_client_selection_by_node() {
        let mut run = sample_run_view("a", 1.0);
        let client = |home: &str, latched: Option<&str>, mean_us| VirtualClientView {
            name: format!("of {home}"),
            home: home.into(),
            sticky_node: latched.map(Into::into),
            ops: vec![ClientOpStats { count: 3, mean_us, sd_us: 1.0 }],
            errors: 2,
        };
        run.clients =
            vec![client("n1", None, 4e3), client("n2", None, 8e3), client("n2", Some("n1"), 4e3)];
        run.file.nodes = ["n1", "n2"]
            .map(|name| NodeRecord { name: name.into(), ..NodeRecord::default() })
            .to_vec();
        let groups = selectable_client_groups(&run);
        assert_eq!(groups[0], ClientGroup { name: "at n1".into(), clients: vec![0, 2] });
        let selected_clients = toggle_clients(&[1], &groups[0].clients);
        assert_eq!(selected_clients, [0, 1, 2]);
        assert_eq!(toggle_clients(&selected_clients, &groups[0].clients), [1]);
        let lines = client_comparison_rows(&run, &[1], &[]);
        assert_eq!(lines[0].cells[..2], ["3", "8.00"]);
        assert_eq!(lines[0].cells[3..5], ["6", "4.00"]);
        assert_eq!(describe_client_selection(&run, &[1]), "of n2 of 3 clients.");
        assert_eq!(describe_client_failures(&run, &[1]), "Failed requests: 2; of the others: 4.");
    }
}
