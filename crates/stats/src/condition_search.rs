//! Finds the condition on one or two attributes that sets the marked requests of a weighted sample
//! apart. Half of the run suggests it, and the other half must confirm it.

use std::collections::{BTreeMap, BTreeSet};

use crate::distributions::binomial_cdf;

/// A condition names at most so many values of an attribute.
const MAX_VALUES: usize = 3;
/// Each further value, and each later attribute, must explain this much more.
const COST_OF_VALUE: f64 = 0.05;
const COST_OF_RANK: f64 = 0.03;
/// A condition covers at least this share of the marked requests.
const MIN_COVERAGE: f64 = 0.6;
/// A second term keeps this share of those that the first covers.
const MIN_KEPT_BY_SECOND_TERM: f64 = 0.9;
/// Among the other requests, a term is at most this many times as common.
const MAX_RELATIVE_SHARE: f64 = 0.7;
const SIGNIFICANCE_LEVEL: f64 = 0.005;
/// A request is compared with so many before it, and after it.
const NEIGHBOURS: usize = 15;
/// The marked requests are divided into so many times, which the two halves get in turn.
const TIME_BLOCKS: usize = 4;

/// In the order of time.
#[derive(Clone, Copy, Debug)]
pub struct Observation {
    pub weight: f64,
    pub is_marked: bool,
}

#[derive(Clone, Debug)]
pub struct AttributeValues {
    /// One for each observation; `None` if it is unknown. A category is a small number.
    pub values: Vec<Option<u64>>,
    /// Whether the values are sizes, and not categories.
    pub is_ordered: bool,
    /// Of attributes that explain about as much, the one with the lowest rank is named.
    pub rank: u8,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ValueTest {
    OneOf(Vec<u64>),
    AtLeast(u64),
    Below(u64),
}

impl ValueTest {
    fn matches(&self, value: u64) -> bool {
        match self {
            ValueTest::OneOf(values) => values.contains(&value),
            ValueTest::AtLeast(limit) => value >= *limit,
            ValueTest::Below(limit) => value < *limit,
        }
    }
}

/// The index of an attribute, and its test.
pub type FoundTerm = (usize, ValueTest);

/// How common a term is among the marked requests, and among the others.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Shares {
    pub of_marked: f64,
    pub of_others: f64,
}

#[derive(Clone, Copy, Debug)]
pub struct ConditionSearch<'a> {
    pub observations: &'a [Observation],
    pub attributes: &'a [AttributeValues],
}

struct Candidate {
    term: FoundTerm,
    shares: Shares,
    score: f64,
}

impl ConditionSearch<'_> {
    /// Empty if no condition is confirmed.
    pub fn find_condition(self) -> Vec<FoundTerm> {
        let mut scope = Vec::from_iter(0..self.observations.len());
        let mut terms = Vec::<FoundTerm>::new();
        for min_coverage in [MIN_COVERAGE, MIN_KEPT_BY_SECOND_TERM] {
            let Some(term) = self.find_confirmed_term(&scope, min_coverage, terms.first()) else {
                break;
            };
            scope.retain(|row| self.matches(&term, *row) == Some(true));
            terms.push(term);
        }
        terms
    }

    /// The best term of each attribute that sets the marked requests apart, the best first. They are
    /// descriptions, and are not confirmed.
    pub fn rank_terms(self) -> Vec<(FoundTerm, Shares)> {
        let rows = Vec::from_iter(0..self.observations.len());
        let best =
            (0..self.attributes.len()).filter_map(|attribute| self.best_term(attribute, &rows));
        let mut best = Vec::from_iter(best.filter(|it| self.is_significant(&it.term, &rows)));
        best.sort_by(|a, b| b.score.total_cmp(&a.score));
        best.into_iter().map(|it| (it.term, it.shares)).collect()
    }

    fn find_confirmed_term(
        self,
        scope: &[usize],
        min_coverage: f64,
        named: Option<&FoundTerm>,
    ) -> Option<FoundTerm> {
        let [suggesting, confirming] = self.split_by_time(scope);
        let others = (0..self.attributes.len()).filter(|it| named.is_none_or(|term| term.0 != *it));
        let suggested = others
            .filter_map(|attribute| self.best_term(attribute, &suggesting))
            .filter(|it| it.shares.of_marked >= min_coverage)
            .min_by(|a, b| b.score.total_cmp(&a.score))?;
        if !self.exceeds_neighbours(&suggested.term, &confirming) {
            return None;
        }
        // All requests give its values or its limit more exactly.
        let refined = self.best_term(suggested.term.0, scope)?;
        (refined.shares.of_marked >= min_coverage).then_some(refined.term)
    }

    /// Each block of time has equally many marked requests.
    fn split_by_time(self, scope: &[usize]) -> [Vec<usize>; 2] {
        let is_marked = |row: usize| self.observations[row].is_marked;
        let marked = scope.iter().filter(|row| is_marked(**row)).count().max(1);
        let mut halves = [Vec::new(), Vec::new()];
        let mut earlier = 0;
        for row in scope {
            halves[(earlier * TIME_BLOCKS / marked).min(TIME_BLOCKS - 1) % 2].push(*row);
            earlier += usize::from(is_marked(*row));
        }
        halves
    }

    fn matches(self, (attribute, test): &FoundTerm, row: usize) -> Option<bool> {
        self.attributes[*attribute].values[row].map(|value| test.matches(value))
    }

    /// The share of the `rows` with a known value that match.
    fn share_in(self, term: &FoundTerm, rows: impl Iterator<Item = usize>) -> f64 {
        let (mut matching, mut known) = (0.0, f64::MIN_POSITIVE);
        for row in rows {
            let Some(matches) = self.matches(term, row) else { continue };
            known += self.observations[row].weight;
            matching += if matches { self.observations[row].weight } else { 0.0 };
        }
        matching / known
    }

    /// Whether the marked requests match more often than those that were sent around them, beyond
    /// chance and by much. What only changes with the time does not.
    fn exceeds_neighbours(self, term: &FoundTerm, rows: &[usize]) -> bool {
        let is_marked = |row: &usize| self.observations[*row].is_marked;
        let around = |at: usize| {
            rows[at.saturating_sub(NEIGHBOURS)..rows.len().min(at + NEIGHBOURS + 1)].iter().copied()
        };
        let (mut own, mut of_others) = (0.0, 0.0);
        for (at, row) in rows.iter().enumerate().filter(|(_, row)| is_marked(row)) {
            let others = || around(at).filter(|row| !is_marked(row));
            if let (Some(matches), Some(_)) = (self.matches(term, *row), others().next()) {
                own += f64::from(u8::from(matches));
                of_others += self.share_in(term, others());
            }
        }
        of_others <= MAX_RELATIVE_SHARE * own
            && self.p_value(term, rows, &|at| self.share_in(term, around(at))) < SIGNIFICANCE_LEVEL
    }

    /// It allows for the choice among the attribute's values.
    fn is_significant(self, term: &FoundTerm, rows: &[usize]) -> bool {
        let share = self.share_in(term, rows.iter().copied());
        let values = BTreeSet::from_iter(self.attributes[term.0].values.iter().flatten()).len();
        let named = if let ValueTest::OneOf(named) = &term.1 { named.len() } else { 1 };
        let choices: f64 =
            (0..named).map(|index| (values - index) as f64 / (index + 1) as f64).product();
        self.p_value(term, rows, &|_| share) * choices < SIGNIFICANCE_LEVEL
    }

    /// `chance` is the probability of a match, by the position in `rows`.
    fn p_value(self, term: &FoundTerm, rows: &[usize], chance: &dyn Fn(usize) -> f64) -> f64 {
        let (mut count, mut misses, mut expected) = (0, 0, 0.0);
        for (at, row) in
            rows.iter().enumerate().filter(|(_, row)| self.observations[**row].is_marked)
        {
            let Some(matches) = self.matches(term, *row) else { continue };
            count += 1;
            misses += u64::from(!matches);
            expected += chance(at);
        }
        if count == 0 { 1.0 } else { binomial_cdf(misses, count, 1.0 - expected / count as f64) }
    }

    fn best_term(self, attribute: usize, rows: &[usize]) -> Option<Candidate> {
        let AttributeValues { values, is_ordered, rank } = &self.attributes[attribute];
        let cells =
            tally(rows.iter().filter_map(|row| Some((values[*row]?, self.observations[*row]))));
        let all = cells.iter().fold([0.0; 2], |sum, (_, cell)| add(sum, *cell));
        let candidate = |(test, inside): (ValueTest, Weights)| {
            let shares = Shares { of_marked: inside[0] / all[0], of_others: inside[1] / all[1] };
            let values = if let ValueTest::OneOf(values) = &test { values.len() - 1 } else { 0 };
            let cost = COST_OF_VALUE * values as f64 + COST_OF_RANK * f64::from(*rank);
            let outside = [all[0] - inside[0], all[1] - inside[1]];
            let explained = 1.0 - (entropy(inside) + entropy(outside)) / entropy(all);
            let is_apart = shares.of_others <= MAX_RELATIVE_SHARE * shares.of_marked;
            let score = explained * (1.0 - cost);
            (is_apart && score > 0.0).then_some(Candidate {
                term: (attribute, test),
                shares,
                score,
            })
        };
        let tests =
            if *is_ordered { list_ranges(&cells, all) } else { list_value_sets(cells, all) };
        tests.into_iter().filter_map(candidate).min_by(|a, b| b.score.total_cmp(&a.score))
    }
}

/// Of the marked requests, and of the others.
type Weights = [f64; 2];

fn add(a: Weights, b: Weights) -> Weights {
    [a[0] + b[0], a[1] + b[1]]
}

/// Of the mark, times the number of requests.
fn entropy(weights: Weights) -> f64 {
    let all = weights[0] + weights[1];
    weights.iter().filter(|it| **it > 0.0).map(|weight| weight * libm::log(all / weight)).sum()
}

/// By ascending value.
fn tally(values: impl Iterator<Item = (u64, Observation)>) -> Vec<(u64, Weights)> {
    let mut cells = BTreeMap::<u64, Weights>::new();
    for (value, Observation { weight, is_marked }) in values {
        cells.entry(value).or_default()[usize::from(!is_marked)] += weight;
    }
    cells.into_iter().collect()
}

/// The values with the most marked requests beyond their share.
fn list_value_sets(mut cells: Vec<(u64, Weights)>, all: Weights) -> Vec<(ValueTest, Weights)> {
    let excess = |(_, weights): &(u64, Weights)| weights[0] / all[0] - weights[1] / all[1];
    cells.sort_by(|a, b| excess(b).total_cmp(&excess(a)));
    let set = |size: usize| {
        let chosen = &cells[..size];
        let weights = chosen.iter().fold([0.0; 2], |sum, (_, cell)| add(sum, *cell));
        (ValueTest::OneOf(chosen.iter().map(|(value, _)| *value).collect()), weights)
    };
    (1..=cells.len().min(MAX_VALUES)).map(set).collect()
}

fn list_ranges(cells: &[(u64, Weights)], all: Weights) -> Vec<(ValueTest, Weights)> {
    let mut below = [0.0; 2];
    let mut ranges = Vec::new();
    for ((lower, weights), (higher, _)) in cells.iter().zip(cells.iter().skip(1)) {
        below = add(below, *weights);
        let limit = roundest_above(*lower, *higher);
        ranges.push((ValueTest::AtLeast(limit), [all[0] - below[0], all[1] - below[1]]));
        ranges.push((ValueTest::Below(limit), below));
    }
    ranges
}

/// The number with the fewest significant digits that is above `lower`, and at most `higher`.
fn roundest_above(lower: u64, higher: u64) -> u64 {
    let rounded =
        (0..=higher.max(1).ilog10()).rev().map(|digits| higher - higher % 10_u64.pow(digits));
    rounded.into_iter().find(|it| *it > lower).unwrap_or(higher)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    /// The attributes have 3, 4 and 2 values, the fourth is a size, and the last follows the time.
    fn find(is_marked: impl Fn(usize, [u64; 5]) -> bool) -> Vec<FoundTerm> {
        let mut random = RandomStream::new(3, "test", 0);
        let rows = Vec::from_iter((0..2_000).map(|row| {
            let [a, b, c, size] =
                [3, 4, 2, 9_000].map(|count| u64::from(random.uniform_below(count)));
            [a, b, c, size, row / 200]
        }));
        let observe = |(row, values): (usize, &[u64; 5])| Observation {
            weight: 1.0,
            is_marked: is_marked(row, *values),
        };
        let attribute = |index: usize| AttributeValues {
            values: rows.iter().map(|row| Some(row[index])).collect(),
            is_ordered: index == 3,
            rank: 0,
        };
        let observations = &Vec::from_iter(rows.iter().enumerate().map(observe));
        ConditionSearch { observations, attributes: &Vec::from_iter((0..5).map(attribute)) }
            .find_condition()
    }

    #[test]
    fn names_the_simplest_condition() {
        let one_of =
            |attribute: usize, values: &[u64]| (attribute, ValueTest::OneOf(values.into()));
        assert_eq!(find(|_, values| values[1] == 2), [one_of(1, &[2])]);
        assert_eq!(find(|row, values| values[2] == 0 && row % 9 == 0), [one_of(2, &[0])]);
        assert_eq!(find(|_, it| it[1] == 2 && it[2] == 1), [one_of(1, &[2]), one_of(2, &[1])]);
        assert_eq!(find(|_, values| values[3] >= 8_000), [(3, ValueTest::AtLeast(8_000))]);
    }

    #[test]
    fn names_nothing_for_chance_or_for_a_time() {
        assert_eq!(find(|row, _| row % 17 == 0), []);
        assert_eq!(find(|row, values| values[4] == 4 && row % 2 == 0), []);
    }
}
