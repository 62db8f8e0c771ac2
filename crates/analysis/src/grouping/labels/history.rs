//! Recognizes the labels of a history of runs.

use crate::grouping::levels::distinct_count;
use crate::grouping::names::without_timestamps_and_seeds;

/// Whether the labels differ only in dates, commits and one number, as those of a history do.
pub(in crate::grouping) fn are_counted(labels: &[String]) -> bool {
    let (texts, numbers): (Vec<_>, Vec<_>) =
        labels.iter().map(|label| split_text_and_numbers(label)).unzip();
    let count = numbers.iter().map(Vec::len).max().unwrap_or_default();
    let varies = |position: &usize| {
        numbers.iter().any(|own| own.get(*position) != numbers[0].get(*position))
    };
    distinct_count(&texts) == 1 && (0..count).filter(varies).count() <= 1
}

/// Dates and commits are in neither.
fn split_text_and_numbers(label: &str) -> (String, Vec<String>) {
    let undated = without_timestamps_and_seeds(label);
    let words = undated.split(|c: char| !c.is_alphanumeric() && c != '.');
    let text = Vec::from_iter(words.filter(|word| !is_commit(word))).join(" ");

    let is_in_number = |c: char| c.is_ascii_digit() || c == '.';
    let numbers = text.split(|c| !is_in_number(c)).filter(|number| !number.is_empty());
    let numbers = Vec::from_iter(numbers.map(String::from));
    (text.replace(is_in_number, "").trim().to_owned(), numbers)
}

fn is_commit(word: &str) -> bool {
    /// The length to which git abbreviates a hash by default.
    const MIN_HASH_DIGITS: usize = 7;
    word.len() >= MIN_HASH_DIGITS && word.bytes().all(|byte| byte.is_ascii_hexdigit())
}
