//! Searches the library. A query consists of terms, which must all match, and filters, as in
//! `sticky tag:"base line" is:experiment`. Case and accents are ignored.

use fwit_analysis::run::view::RunEndReason;

use super::card::{LibraryCard, LibraryCardKind};
use super::groups::fold_case_and_accents;
use super::labels;

/// A parsed search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LibraryQuery {
    /// Free-text terms that must all match.
    terms: Vec<String>,
    /// Tags that the run must have.
    tags: Vec<String>,
    /// Parts of the tool's name.
    tools: Vec<String>,
    properties: Vec<CardProperty>,
}

impl LibraryQuery {
    /// Terms are separated by spaces, and quotes group several words into one term. `tag:`, `tool:`
    /// and `is:` are filters.
    pub fn parse(text: &str) -> LibraryQuery {
        let mut search = LibraryQuery::default();
        for term in split_query_terms(text) {
            let term = fold_case_and_accents(&term);
            match term.split_once(':') {
                Some(("tag", tag)) if !tag.is_empty() => search.tags.push(tag.into()),
                Some(("tool", tool)) if !tool.is_empty() => search.tools.push(tool.into()),
                Some(("is", keyword)) => match CardProperty::from_keyword(keyword) {
                    Some(property) => search.properties.push(property),
                    None => search.terms.push(term),
                },
                _ => search.terms.push(term),
            }
        }
        search
    }

    /// Terms may also match `context`, which has what the list shows besides the card, such as the
    /// run's folder and its local time.
    pub fn matches(&self, card: &LibraryCard, context: &str) -> bool {
        let tags =
            || card.labels.tags.iter().map(|tag| fold_case_and_accents(&tag.replace('"', "")));
        let tool = fold_case_and_accents(card.imported_from().unwrap_or("fwit"));
        self.tags.iter().all(|required| tags().any(|tag| tag == *required))
            && self.tools.iter().all(|required| tool.contains(required))
            && self.properties.iter().all(|property| property.applies_to(card))
            && has_all_terms(card, context, &self.terms)
    }
}

/// Adds a filter for this tag to a search.
pub fn add_tag_filter(search: &str, tag: &str) -> String {
    let tag = tag.replace('"', "");
    if LibraryQuery::parse(search).tags.contains(&fold_case_and_accents(&tag)) {
        return search.to_string();
    }
    let quoted = if tag.contains(char::is_whitespace) { format!("\"{tag}\"") } else { tag };
    format!("{search} tag:{quoted}").trim().to_string()
}

/// The properties that the filter `is:` selects by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CardProperty {
    Experiment,
    Run,
    Simulated,
    Imported,
    Doubtful,
    Stopped,
    Recovered,
}

impl CardProperty {
    const ALL: [Self; 7] = [
        Self::Experiment,
        Self::Run,
        Self::Simulated,
        Self::Imported,
        Self::Doubtful,
        Self::Stopped,
        Self::Recovered,
    ];

    fn from_keyword(keyword: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|property| property.keyword() == keyword)
    }

    /// What follows `is:`.
    fn keyword(self) -> &'static str {
        match self {
            Self::Experiment => "experiment",
            Self::Run => "run",
            Self::Simulated => "simulated",
            Self::Imported => "imported",
            Self::Doubtful => "doubtful",
            Self::Stopped => "stopped",
            Self::Recovered => "recovered",
        }
    }

    fn applies_to(self, card: &LibraryCard) -> bool {
        match self {
            Self::Experiment => card.kind == LibraryCardKind::Experiment,
            Self::Run => card.kind == LibraryCardKind::Run,
            Self::Simulated => card.simulated,
            Self::Imported => card.imported_from().is_some(),
            Self::Doubtful => card.warning_count > 0,
            Self::Stopped => card.ended == RunEndReason::Stopped,
            Self::Recovered => card.ended == RunEndReason::Recovered,
        }
    }
}

/// Splits at spaces outside quotes, and removes the quotes.
fn split_query_terms(text: &str) -> Vec<String> {
    let mut terms = Vec::new();
    let mut term = String::new();
    let mut quoted = false;
    for c in text.chars().chain([' ']) {
        match c {
            '"' => quoted = !quoted,
            c if c.is_whitespace() && !quoted => terms.push(std::mem::take(&mut term)),
            c => term.push(c),
        }
    }
    // A quote that is not closed extends to the end.
    terms.push(term.trim_end().to_string());
    terms.retain(|term| !term.is_empty());
    terms
}

const MAX_SHORT_NUMBER_DIGITS: usize = 3;

/// Whether the card or its context has each of the terms, which must be folded.
fn has_all_terms(card: &LibraryCard, context: &str, terms: &[String]) -> bool {
    if terms.is_empty() {
        return true;
    }
    let text = searchable_text(card) + "\n" + &fold_case_and_accents(context);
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
        &Some(card.test.number)
            .filter(|number| *number > 0)
            .map(|number| format!("Run {number}"))
            .unwrap_or_default(),
        // The badges.
        if card.kind == LibraryCardKind::Experiment { "experiment" } else { "" },
        if card.simulated { "simulated" } else { "" },
        if card.warning_count > 0 { "warnings" } else { "" },
    ];
    fold_case_and_accents(&parts.join("\n"))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::RunEndReason;
    use fwit_run_file::labels::UserLabels;

    use super::*;
    use crate::library::card::LibraryCardKind;

    fn sample_card() -> LibraryCard {
        let labels =
            UserLabels::from_user_input("Base line, größe", "After the\nupdate to 1.2").unwrap();
        LibraryCard {
            name: "Señor Sticky".into(),
            labels,
            warning_count: 0,
            ..LibraryCard::from_run(&sample_run_view("r1", 1.0), 1)
        }
    }

    fn matches_sample_card(text: &str) -> bool {
        LibraryQuery::parse(text).matches(&sample_card(), "")
    }

    #[test]
    fn every_term_must_match_some_field() {
        for text in [
            "",
            "  ",
            "sticky",
            "SEN stick",
            "senor",
            "base",
            "GRÖSSE",
            "update 1.2",
            "r1",
            "\"after the\"",
            "n1",
            "127.0.0.1",
            "insi",
            "50 clients",
            "sen\u{303}or",
        ] {
            assert!(matches_sample_card(text), "{text}");
        }
        for text in ["stucky", "sticky nothing", "\"sticky base\"", "\"the update\""] {
            assert!(!matches_sample_card(text), "{text}");
        }
    }

    #[test]
    fn filters_by_tag_tool_and_kind() {
        for text in
            ["tag:\"base line\"", "tag:grosse", "is:run", "is:run tag:GRÖßE sticky", "TAG:größe"]
        {
            assert!(matches_sample_card(text), "{text}");
        }
        for text in ["tag:base", "is:experiment", "is:simulated", "tool:k6", "is:nothing", "tag:x"]
        {
            assert!(!matches_sample_card(text), "{text}");
        }
        let k6 =
            LibraryCard { tool: "k6".into(), simulated: true, warning_count: 1, ..sample_card() };
        for text in ["tool:K6", "is:imported", "is:simulated is:doubtful", "k6"] {
            assert!(LibraryQuery::parse(text).matches(&k6, ""), "{text}");
        }
        let all = |kind: &str| {
            let card = LibraryCard {
                ended: RunEndReason::Stopped,
                kind: LibraryCardKind::Experiment,
                ..sample_card()
            };
            LibraryQuery::parse(&format!("is:{kind}")).matches(&card, "")
        };
        assert_eq!(
            CardProperty::ALL.map(CardProperty::keyword).map(all),
            [true, false, false, false, false, true, false]
        );
        // A URL is not a filter, and an incomplete filter is a plain term.
        assert!(
            matches_sample_card("http://127.0.0.1")
                && !matches_sample_card("tag:")
                && !matches_sample_card("is:")
        );
    }

    #[test]
    fn adds_tag_filter_only_once() {
        let search = add_tag_filter("sticky", "Base line");
        assert_eq!(search, "sticky tag:\"Base line\"");
        assert_eq!(add_tag_filter(&search, "base LINE"), search);
        assert_eq!(add_tag_filter("", "größe"), "tag:größe");
        assert!(matches_sample_card(&search));
        let quotes = LibraryCard {
            labels: UserLabels::from_user_input("a\"b", "").unwrap(),
            ..sample_card()
        };
        assert!(LibraryQuery::parse(&add_tag_filter("", "a\"b")).matches(&quotes, ""));
    }

    #[test]
    fn short_numbers_match_only_whole_words() {
        assert!(contains_term("a, 8 clients", "8") && !contains_term("18 clients, 4.8 ms", "8"));
    }
}
