//! Sorting of the library list.

use std::cmp::Ordering;

use super::card::LibraryCard;
use super::groups::fold_case_and_accents;

/// A column that the list can be sorted by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LibrarySortColumn {
    Name,
    StartTime,
    /// Successful requests per second.
    Rate,
    /// The median.
    P50,
    /// Failed requests.
    Errors,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LibrarySortOrder {
    /// The column that the list is sorted by.
    pub column: LibrarySortColumn,
    /// Largest or newest first.
    pub descending: bool,
}

impl Default for LibrarySortOrder {
    /// Newest first.
    fn default() -> LibrarySortOrder {
        LibrarySortOrder { column: LibrarySortColumn::StartTime, descending: true }
    }
}

impl LibrarySortOrder {
    /// The order after a column is chosen in the menu. If it was sorted by this column, the order is
    /// reversed. Otherwise the largest comes first, but names are sorted from A to Z.
    pub fn after_choosing(self, column: LibrarySortColumn) -> LibrarySortOrder {
        let descending = if self.column == column {
            !self.descending
        } else {
            column != LibrarySortColumn::Name
        };
        LibrarySortOrder { column, descending }
    }

    /// `None` if the list is not sorted by this column.
    pub fn direction_of(self, column: LibrarySortColumn) -> Option<&'static str> {
        let direction = if self.descending { "descending" } else { "ascending" };
        (self.column == column).then_some(direction)
    }

    /// Sorts the cards. Runs without a value come last in both directions, and equal ones keep
    /// their order.
    pub fn sort_cards(self, cards: &mut [&LibraryCard]) {
        match self.column {
            LibrarySortColumn::Name => {
                self.sort_cards_by_key(cards, |c| Some(fold_case_and_accents(&c.name)));
            }
            LibrarySortColumn::StartTime => {
                self.sort_cards_by_key(cards, |c| {
                    (!c.started_at.is_empty()).then(|| c.started_at.clone())
                });
            }
            LibrarySortColumn::Rate => {
                self.sort_cards_by_key(cards, |c| Some(TotalOrderF64(c.rate_per_s)));
            }
            LibrarySortColumn::P50 => self.sort_cards_by_key(cards, |c| c.p50_us),
            LibrarySortColumn::Errors => {
                self.sort_cards_by_key(cards, |c| {
                    c.error_count().unless_unknown(TotalOrderF64(c.error_share))
                });
            }
        }
    }

    fn sort_cards_by_key<K: Ord>(
        self,
        cards: &mut [&LibraryCard],
        value_of: impl Fn(&LibraryCard) -> Option<K>,
    ) {
        cards.sort_by(|a, b| match (value_of(a), value_of(b)) {
            (Some(a), Some(b)) if self.descending => b.cmp(&a),
            (Some(a), Some(b)) => a.cmp(&b),
            (a, b) => b.is_some().cmp(&a.is_some()),
        });
    }
}

struct TotalOrderF64(f64);

impl Ord for TotalOrderF64 {
    fn cmp(&self, other: &TotalOrderF64) -> Ordering {
        self.0.total_cmp(&other.0)
    }
}

impl PartialOrd for TotalOrderF64 {
    fn partial_cmp(&self, other: &TotalOrderF64) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for TotalOrderF64 {
    fn eq(&self, other: &TotalOrderF64) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for TotalOrderF64 {}

/// Sorts by start, newest first. Runs with the same start are sorted by ID, so that the order is
/// stable.
pub fn sort_newest_first(cards: &mut [LibraryCard]) {
    cards.sort_by(|a, b| b.started_at.cmp(&a.started_at).then_with(|| a.id.cmp(&b.id)));
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    fn sample_cards() -> Vec<LibraryCard> {
        let card = |id: &str, name: &str, p50_us, started_at: &str| LibraryCard {
            name: name.into(),
            p50_us,
            started_at: started_at.into(),
            ..LibraryCard::from_run(&sample_run_view(id, 1.0), 0)
        };
        vec![
            card("a", "Émile", Some(5), "2026-01-02"),
            card("b", "zoe", None, ""),
            card("c", "Eva", Some(90), "2026-01-03"),
            card("d", "anna", Some(7), "2026-01-01"),
        ]
    }

    fn sorted_ids(column: LibrarySortColumn, descending: bool) -> String {
        let cards = sample_cards();
        let mut list: Vec<&LibraryCard> = cards.iter().collect();
        LibrarySortOrder { column, descending }.sort_cards(&mut list);
        list.iter().map(|c| c.id.as_str()).collect()
    }

    #[test]
    fn sorts_missing_values_last_in_both_directions() {
        assert_eq!(sorted_ids(LibrarySortColumn::P50, true), "cdab");
        assert_eq!(sorted_ids(LibrarySortColumn::P50, false), "adcb");
        assert_eq!(sorted_ids(LibrarySortColumn::StartTime, true), "cadb");
        assert_eq!(sorted_ids(LibrarySortColumn::StartTime, false), "dacb");
    }

    #[test]
    fn sort_ignores_case_and_accents_and_is_stable() {
        assert_eq!(sorted_ids(LibrarySortColumn::Name, false), "dacb");
        assert_eq!(sorted_ids(LibrarySortColumn::Rate, false), "abcd");
    }

    #[test]
    fn click_sorts_descending_and_second_click_reverses() {
        let order = LibrarySortOrder::default();
        let rate = order.after_choosing(LibrarySortColumn::Rate);
        assert_eq!(rate.direction_of(LibrarySortColumn::Rate), Some("descending"));
        assert_eq!(
            rate.after_choosing(LibrarySortColumn::Rate).direction_of(LibrarySortColumn::Rate),
            Some("ascending")
        );
        assert_eq!(rate.direction_of(LibrarySortColumn::StartTime), None);
        assert_eq!(
            rate.after_choosing(LibrarySortColumn::Name).direction_of(LibrarySortColumn::Name),
            Some("ascending")
        );
        assert_eq!(
            order
                .after_choosing(LibrarySortColumn::StartTime)
                .direction_of(LibrarySortColumn::StartTime),
            Some("ascending")
        );
    }

    #[test]
    fn the_newest_run_comes_first() {
        let card = |id: &str, at: &str| LibraryCard {
            started_at: at.into(),
            ..LibraryCard::from_run(&sample_run_view(id, 1.0), 0)
        };
        let mut cards =
            vec![card("b", "2026-01-01"), card("a", "2026-01-01"), card("c", "2026-01-02")];
        sort_newest_first(&mut cards);
        assert_eq!(cards.into_iter().map(|c| c.id).collect::<Vec<_>>(), ["c", "a", "b"]);
    }
}
