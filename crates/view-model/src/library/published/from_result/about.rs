//! The line that describes a result in the published index.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;

use crate::library::card::LibraryCard;
use crate::number_format;
use crate::run::messages;

/// A card stores its description as one text. The second sentence is about the numbers in the list
/// of runs, which the index does not have.
pub(super) fn describe_experiment(card: &LibraryCard) -> String {
    let first_sentence = card.about.split(". Numbers: ").next().unwrap_or_default();
    format!("Experiment, {first_sentence}")
}

/// One line with the run's clients, nodes, duration, request count and origin.
pub(super) fn describe_run(view: &RunView) -> String {
    let mut parts = Vec::new();
    if view.is_simulated() {
        parts.push("simulated".to_string());
    }
    if view.file.concurrency.clients > 0 {
        parts.push(format!(
            "{} clients",
            number_format::format_integer(view.file.concurrency.clients.into())
        ));
    }
    if !view.file.nodes.is_empty() {
        parts.push(format!("{} nodes", view.file.nodes.len()));
    }
    parts.push(messages::format_planned_duration(Micros::from_secs(
        view.file.window.measured_s.round(),
    )));
    parts.push(format!("{} requests", number_format::format_integer(view.total.successes())));
    if let Some(tool) = &view.file.source {
        parts.push(format!("from {}", tool.tool));
    }
    parts.join(", ")
}
