//! Summarizes the plan of a saved run in one line.

use fwit_quantities::units::Micros;

use super::card::{LibraryCard, LibraryCardKind};
use crate::run::messages::format_planned_duration;

/// `50 clients, 3 nodes, 20 s, sticky`. For an experiment, its variants.
pub fn card_plan_summary(card: &LibraryCard) -> String {
    if card.kind == LibraryCardKind::Experiment {
        return card.about.clone();
    }
    let duration = format_planned_duration(Micros::from_secs(card.measured_s.round()));
    if card.imported_from().is_some() {
        // Another tool's file may lack the duration or the number of clients.
        return match card.clients {
            _ if card.measured_s <= 0.0 => String::new(),
            0 => duration,
            clients => format!("{clients} clients, {duration}"),
        };
    }
    let routing =
        if card.routing.is_empty() { String::new() } else { format!(", {}", card.routing) };
    let nodes = if card.nodes == 1 { "node" } else { "nodes" };
    format!("{} clients, {} {nodes}, {duration}{routing}", card.clients, card.nodes)
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    fn sample_card() -> LibraryCard {
        LibraryCard { nodes: 3, ..LibraryCard::from_run(&sample_run_view("a", 1.0), 2_000_000) }
    }

    #[test]
    fn summarizes_card_plan() {
        let run = sample_card();
        assert_eq!(card_plan_summary(&run), "50 clients, 3 nodes, 20 s, sticky");
        let tool = LibraryCard { tool: "k6".into(), clients: 0, ..run.clone() };
        assert_eq!(card_plan_summary(&tool), "20 s");
        let experiment =
            LibraryCard { kind: LibraryCardKind::Experiment, about: "A / B".into(), ..run };
        assert_eq!(card_plan_summary(&experiment), "A / B");
    }
}
