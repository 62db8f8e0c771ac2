//! Labels and messages of the library list.

use crate::library::{LibraryCard, LibraryCardKind};
use crate::number_format;
use crate::run::messages;
use crate::run::messages::format_planned_duration;
use fwit_quantities::units::Micros;

/// A summary of the plan: clients, nodes, duration; for an experiment, its variants.
pub fn card_plan_summary(card: &LibraryCard) -> String {
    if card.kind == LibraryCardKind::Experiment {
        return card.about.clone();
    }
    if card.measured_s <= 0.0 && !card.tool.is_empty() {
        return String::new();
    }
    let span = messages::format_planned_duration(Micros::from_secs(card.measured_s.round()));
    match (card.tool.is_empty(), card.clients) {
        (false, 0) => span,
        (false, n) => format!("{n} clients, {span}"),
        (true, n) => {
            let sticky = match card.sticky {
                _ if card.is_leaderless => "",
                true => ", sticky",
                false => ", not sticky",
            };
            let nodes = if card.nodes == 1 { "node" } else { "nodes" };
            format!("{n} clients, {} {nodes}, {span}{sticky}", card.nodes)
        }
    }
}

/// The failed requests and their share.
pub fn card_errors_label(card: &LibraryCard) -> String {
    match card.errors {
        0 => "0".to_string(),
        n => format!(
            "{} ({})",
            number_format::format_integer(n),
            number_format::format_percent(card.error_share)
        ),
    }
}

/// `1 run`, `2 runs`.
pub fn run_count_label(n: usize) -> String {
    if n == 1 { "1 run".into() } else { format!("{n} runs") }
}

/// How many of all runs are shown.
pub fn visible_count_label(visible: usize, all: usize) -> String {
    match (visible, all) {
        (0, _) => "None found".into(),
        _ if visible == all => run_count_label(all),
        _ => format!("{visible} of {}", run_count_label(all)),
    }
}

/// How many runs are selected, and how many of them the search hides.
pub fn selected_count_label(selected: usize, hidden: usize) -> String {
    match hidden {
        0 => format!("{selected} selected"),
        _ => format!("{selected} selected, {hidden} of them not shown"),
    }
}

/// The message after runs were deleted.
pub fn deleted_message(cards: &[LibraryCard]) -> String {
    match cards {
        [card] => format!("“{}” was deleted.", card.name),
        many => format!("{} deleted.", run_count_label(many.len())),
    }
}

/// What the browser reports about the page's storage.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct BrowserStorageInfo {
    /// Bytes used by the page's data.
    pub usage: Option<f64>,
    /// Maximum number of bytes that the page may use.
    pub quota: Option<f64>,
    /// Whether the browser keeps the data until the user deletes it; `None` if unknown.
    pub persistent: Option<bool>,
}

/// The size of the runs, and the limit that the browser sets for the page.
pub fn describe_storage_usage(cards: &[LibraryCard], storage: BrowserStorageInfo) -> String {
    let sum = cards.iter().fold(0_u64, |sum, card| sum.saturating_add(card.bytes));
    let summary = format!("{}, {}", run_count_label(cards.len()), number_format::format_bytes(sum));
    match (storage.usage, storage.quota) {
        (Some(usage), Some(quota)) if quota > 0.0 => {
            let text = |bytes: f64| number_format::format_bytes(bytes as u64);
            format!(
                "{summary}. The browser has {} stored, of {} at most.",
                text(usage),
                text(quota)
            )
        }
        _ => format!("{summary}."),
    }
}

/// How long the browser keeps the page's data.
pub fn describe_storage_persistence(
    storage: BrowserStorageInfo,
    is_secure_context: bool,
) -> &'static str {
    match (storage.persistent, is_secure_context) {
        (Some(true), _) => "The browser keeps them until you delete them.",
        (Some(false), _) => {
            "The browser may delete them when the disk is full, or when the page was not visited \
             for long."
        }
        (None, true) => "This browser does not say how long it keeps them.",
        (None, false) => {
            "Whether the browser keeps them can't be asked here: this page came over http from \
             another machine. Open it over https or from this machine."
        }
    }
}

/// Reports the result of asking the browser for persistent storage.
pub fn persistence_request_message(granted: Option<bool>) -> &'static str {
    match granted {
        Some(true) => "The browser keeps your runs until you delete them.",
        Some(false) => {
            "The browser said no. Many allow it once the page is a bookmark, is installed, or was \
             visited often. Export your runs to be safe."
        }
        None => "This browser can't be asked to keep data. Export your runs to be safe.",
    }
}

/// A message about an interrupted run, and what was saved of it.
pub fn recovered_run_message(card: &LibraryCard) -> String {
    let saved = match (card.kind, card.measured_s) {
        (LibraryCardKind::Experiment, _) => "its finished pairs are in Runs".to_string(),
        (LibraryCardKind::Run, s) if s <= 0.0 => "nothing was measured until then".to_string(),
        (LibraryCardKind::Run, s) => {
            format!(
                "{} that were measured are in Runs",
                format_planned_duration(Micros::from_secs(s.round()))
            )
        }
    };
    format!("“{}” was cut off: {saved}.", card.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;

    fn sample_card() -> LibraryCard {
        LibraryCard { nodes: 3, ..LibraryCard::from_run(&sample_run_view("a", 1.0), 2_000_000) }
    }

    #[test]
    fn summarizes_card_plan_and_errors() {
        let run = sample_card();
        assert_eq!(card_plan_summary(&run), "50 clients, 3 nodes, 20 s, sticky");
        let tool = LibraryCard { tool: "k6".into(), clients: 0, ..run.clone() };
        assert_eq!(card_plan_summary(&tool), "20 s");
        let experiment =
            LibraryCard { kind: LibraryCardKind::Experiment, about: "A / B".into(), ..run.clone() };
        assert_eq!(card_plan_summary(&experiment), "A / B");
        assert_eq!(card_errors_label(&LibraryCard { errors: 0, ..run.clone() }), "0");
        let failed = card_errors_label(&LibraryCard { errors: 12, error_share: 0.05, ..run });
        assert_eq!(failed, format!("12 ({})", number_format::format_percent(0.05)));
    }

    #[test]
    fn count_labels_are_pluralized() {
        assert_eq!(
            (visible_count_label(0, 3), visible_count_label(3, 3)),
            ("None found".into(), "3 runs".into())
        );
        assert_eq!(
            (visible_count_label(1, 1), visible_count_label(1, 3)),
            ("1 run".into(), "1 of 3 runs".into())
        );
        assert_eq!(
            (selected_count_label(2, 0), selected_count_label(2, 1)),
            ("2 selected".into(), "2 selected, 1 of them not shown".into())
        );
        assert_eq!(deleted_message(&[sample_card()]), "“run a” was deleted.");
        assert_eq!(
            deleted_message(&[sample_card(), sample_card(), sample_card()]),
            "3 runs deleted."
        );
    }

    #[test]
    fn describes_storage_with_available_details() {
        let cards = [sample_card(), sample_card()];
        assert_eq!(
            describe_storage_usage(&cards, BrowserStorageInfo::default()),
            "2 runs, 4.00 MB."
        );
        let known =
            BrowserStorageInfo { usage: Some(5e6), quota: Some(1e10), persistent: Some(false) };
        let text = describe_storage_usage(&cards, known);
        assert!(text.contains("5.00 MB stored, of 10.0 GB at most"), "{text}");
        assert!(describe_storage_persistence(known, true).contains("may delete"));
        assert!(
            describe_storage_persistence(BrowserStorageInfo::default(), false).contains("https")
        );
        assert_ne!(persistence_request_message(Some(false)), persistence_request_message(None));
    }

    #[test]
    fn recovery_message_states_what_was_saved() {
        let mut card =
            LibraryCard::from_run(&fwit_analysis::run::sample::sample_run_view("a", 1.0), 9);
        assert_eq!(
            recovered_run_message(&card),
            "“run a” was cut off: 20 s that were measured are in Runs."
        );
        card.measured_s = 0.0;
        assert!(recovered_run_message(&card).ends_with("nothing was measured until then."));
        card.kind = LibraryCardKind::Experiment;
        assert!(recovered_run_message(&card).contains("finished pairs"));
    }
}
