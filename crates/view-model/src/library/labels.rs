//! The texts with which the library counts its runs and reports changes to them.

use fwit_quantities::units::Micros;

use super::card::{LibraryCard, LibraryCardKind};
use crate::number_format;
use crate::run::messages::format_planned_duration;

pub use super::plan_summary::card_plan_summary;

/// `1 run`, `2 runs`.
pub fn run_count_label(n: usize) -> String {
    if n == 1 { "1 run".into() } else { format!("{n} runs") }
}

/// How many of all runs are shown.
fn visible_count_label(visible: usize, all: usize) -> String {
    match (visible, all) {
        (0, _) => "None found".into(),
        _ if visible == all => run_count_label(all),
        _ => format!("{visible} of {}", run_count_label(all)),
    }
}

/// How many runs are selected, and how many of them the search hides.
pub fn selected_count_label(selected: usize) -> String {
    format!("{selected} selected")
}

/// The message after runs were deleted.
pub fn deleted_message(cards: &[LibraryCard]) -> String {
    match cards {
        [card] => format!("“{}” was deleted.", card.name),
        many => format!("{} deleted.", run_count_label(many.len())),
    }
}

/// `57 runs · 18 MB`, or how many of them a search finds.
pub fn describe_library(cards: &[LibraryCard], visible: usize) -> String {
    let bytes = cards.iter().fold(0_u64, |sum, card| sum.saturating_add(card.bytes));
    format!(
        "{} · {}",
        visible_count_label(visible, cards.len()),
        number_format::format_bytes(bytes)
    )
}

/// A message about an interrupted run, and what was saved of it.
pub fn recovered_run_message(card: &LibraryCard) -> String {
    let saved = match (card.kind, card.measured_s) {
        (LibraryCardKind::Experiment, _) => "its finished pairs are in Runs".to_string(),
        (LibraryCardKind::Run, s) if s <= 0.0 => "nothing was measured until then".to_string(),
        (LibraryCardKind::Run, s) => {
            format!(
                "its first {} can be found in Runs",
                format_planned_duration(Micros::from_secs(s.round()))
            )
        }
    };
    format!("“{}” was cut off: {saved}.", card.name)
}

/// Says that these runs are only in memory.
pub fn describe_unsaved_runs(count: usize) -> String {
    format!(
        "{} could not be stored, and will be lost when this page closes.",
        run_count_label(count)
    )
}

/// How long the browser keeps the page's data.
pub fn describe_storage_persistence(
    is_persistent: Option<bool>,
    is_secure_context: bool,
) -> &'static str {
    match (is_persistent, is_secure_context) {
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

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    fn sample_card() -> LibraryCard {
        LibraryCard { nodes: 3, ..LibraryCard::from_run(&sample_run_view("a", 1.0), 2_000_000) }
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
        assert_eq!(selected_count_label(2), "2 selected");
        assert_eq!(deleted_message(&[sample_card()]), "“run a” was deleted.");
        assert_eq!(
            deleted_message(&[sample_card(), sample_card(), sample_card()]),
            "3 runs deleted."
        );
    }

    #[test]
    fn describes_storage_with_available_details() {
        let cards = [sample_card(), sample_card()];
        assert_eq!(describe_library(&cards, 2), "2 runs · 4.00 MB");
        assert!(describe_storage_persistence(Some(false), true).contains("may delete"));
        assert!(describe_storage_persistence(None, false).contains("https"));
        assert_ne!(persistence_request_message(Some(false)), persistence_request_message(None));
    }

    #[test]
    fn recovery_message_states_what_was_saved() {
        let mut card =
            LibraryCard::from_run(&fwit_analysis::run::sample::sample_run_view("a", 1.0), 9);
        assert_eq!(
            recovered_run_message(&card),
            "“run a” was cut off: its first 20 s can be found in Runs."
        );
        card.measured_s = 0.0;
        assert!(recovered_run_message(&card).ends_with("nothing was measured until then."));
        card.kind = LibraryCardKind::Experiment;
        assert!(recovered_run_message(&card).contains("finished pairs"));
    }
}
