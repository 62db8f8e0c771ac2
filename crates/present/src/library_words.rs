//! Texts in the list of runs, about one or several of them.

use crate::figure;
use crate::library::{Card, CardKind};
use crate::sentence;
use fwit_quantities::units::Micros;

/// A summary of the plan: clients, nodes, duration; for an experiment, its variants.
pub fn plan(card: &Card) -> String {
    if card.kind == CardKind::Experiment {
        return card.about.clone();
    }
    if card.measured_s <= 0.0 && !card.tool.is_empty() {
        return String::new();
    }
    let span = sentence::span(Micros::from_secs(card.measured_s.round()));
    match (card.tool.is_empty(), card.clients) {
        (false, 0) => span,
        (false, n) => format!("{n} clients, {span}"),
        (true, n) => {
            let sticky = if card.sticky { "sticky" } else { "not sticky" };
            let nodes = if card.nodes == 1 { "node" } else { "nodes" };
            format!("{n} clients, {} {nodes}, {span}, {sticky}", card.nodes)
        }
    }
}

/// The failed requests and their share.
pub fn errors(card: &Card) -> String {
    match card.errors {
        0 => "0".to_string(),
        n => format!("{} ({})", figure::count(n), figure::percent(card.error_share)),
    }
}

/// `1 run`, `2 runs`.
pub fn runs(n: usize) -> String {
    if n == 1 { "1 run".into() } else { format!("{n} runs") }
}

/// How many of all runs are shown.
pub fn shown(shown: usize, all: usize) -> String {
    match (shown, all) {
        (0, _) => "None found".into(),
        _ if shown == all => runs(all),
        _ => format!("{shown} of {}", runs(all)),
    }
}

/// How many runs are selected, and how many of them the search hides.
pub fn chosen(chosen: usize, hidden: usize) -> String {
    match hidden {
        0 => format!("{chosen} chosen"),
        _ => format!("{chosen} chosen, {hidden} of them not shown"),
    }
}

/// The message after runs were deleted.
pub fn deleted(cards: &[Card]) -> String {
    match cards {
        [one] => format!("“{}” was deleted.", one.name),
        many => format!("{} deleted.", runs(many.len())),
    }
}

/// What the browser reports about the page's storage.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Storage {
    /// Bytes used by the page's data.
    pub usage: Option<f64>,
    /// Most bytes that the page may use.
    pub quota: Option<f64>,
    /// Whether the browser keeps the data until the user deletes it; `None` if unknown.
    pub persistent: Option<bool>,
}

/// The size of the runs, and the limit that the browser sets for the page.
pub fn storage(cards: &[Card], storage: Storage) -> String {
    let sum = cards.iter().fold(0_u64, |sum, card| sum.saturating_add(card.bytes));
    let summary = format!("{}, {}", runs(cards.len()), figure::bytes(sum));
    match (storage.usage, storage.quota) {
        (Some(usage), Some(quota)) if quota > 0.0 => {
            let text = |bytes: f64| figure::bytes(bytes as u64);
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
pub fn lasts(storage: Storage, secure: bool) -> &'static str {
    match (storage.persistent, secure) {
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

/// The browser's answer to the request to keep the page's data.
pub fn answer(kept: Option<bool>) -> &'static str {
    match kept {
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
    use super::*;
    use fwit_report::run::sample::sample;

    fn card() -> Card {
        Card { nodes: 3, ..Card::of(&sample("a", 1.0), 2_000_000) }
    }

    #[test]
    fn a_card_is_told_in_short() {
        let run = card();
        assert_eq!(plan(&run), "50 clients, 3 nodes, 20 s, sticky");
        let tool = Card { tool: "k6".into(), clients: 0, ..run.clone() };
        assert_eq!(plan(&tool), "20 s");
        let experiment = Card { kind: CardKind::Experiment, about: "A / B".into(), ..run.clone() };
        assert_eq!(plan(&experiment), "A / B");
        assert_eq!(errors(&Card { errors: 0, ..run.clone() }), "0");
        let failed = errors(&Card { errors: 12, error_share: 0.05, ..run });
        assert_eq!(failed, format!("12 ({})", figure::percent(0.05)));
    }

    #[test]
    fn counts_are_told_as_people_say_them() {
        assert_eq!((shown(0, 3), shown(3, 3)), ("None found".into(), "3 runs".into()));
        assert_eq!((shown(1, 1), shown(1, 3)), ("1 run".into(), "1 of 3 runs".into()));
        assert_eq!(
            (chosen(2, 0), chosen(2, 1)),
            ("2 chosen".into(), "2 chosen, 1 of them not shown".into())
        );
        assert_eq!(deleted(&[card()]), "“run a” was deleted.");
        assert_eq!(deleted(&[card(), card(), card()]), "3 runs deleted.");
    }

    #[test]
    fn storage_is_told_with_what_is_known_of_it() {
        let cards = [card(), card()];
        assert_eq!(storage(&cards, Storage::default()), "2 runs, 4.00 MB.");
        let known = Storage { usage: Some(5e6), quota: Some(1e10), persistent: Some(false) };
        let text = storage(&cards, known);
        assert!(text.contains("5.00 MB stored, of 10.0 GB at most"), "{text}");
        assert!(lasts(known, true).contains("may delete"));
        assert!(lasts(Storage::default(), false).contains("https"));
        assert_ne!(answer(Some(false)), answer(None));
    }
}
