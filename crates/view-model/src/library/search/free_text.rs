//! Matches the terms of a query that are not filters.

use crate::library::card::{LibraryCard, LibraryCardKind};
use crate::library::folding::fold_case_and_accents;
use crate::library::labels;

const MAX_SHORT_NUMBER_DIGITS: usize = 3;

/// Whether the card or the path of its folder has each of the terms, which must be folded.
pub(super) fn has_all_terms(card: &LibraryCard, folder: &str, terms: &[String]) -> bool {
    if terms.is_empty() {
        return true;
    }
    let text = searchable_text(card) + "\n" + &fold_case_and_accents(folder);
    terms.iter().all(|term| contains_term(&text, term))
}

/// A short number matches only as a word, because IDs, times and figures have every digit.
fn contains_term(text: &str, term: &str) -> bool {
    let is_short_number =
        term.len() <= MAX_SHORT_NUMBER_DIGITS && term.bytes().all(|byte| byte.is_ascii_digit());
    if is_short_number {
        text.split(|c: char| c.is_whitespace() || ",/=_".contains(c)).any(|word| word == term)
    } else {
        text.contains(term)
    }
}

/// The text in which terms are searched. Its parts are separated by line breaks, so that no match
/// spans two of them.
fn searchable_text(card: &LibraryCard) -> String {
    let parts = [
        card.name.as_str(),
        &card.labels.tags.join("\n"),
        &card.labels.note,
        &card.tool,
        &card.search_text,
        &labels::card_plan_summary(card),
        &card.id,
        &card.headline,
        &card.started_at,
        // The badges.
        if card.kind == LibraryCardKind::Experiment { "experiment" } else { "" },
        if card.simulated { "simulated" } else { "" },
        if card.warning_count > 0 { "warnings" } else { "" },
    ];
    fold_case_and_accents(&parts.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_numbers_match_only_whole_words() {
        assert!(contains_term("a, 8 clients", "8") && !contains_term("18 clients, 4.8 ms", "8"));
    }
}
