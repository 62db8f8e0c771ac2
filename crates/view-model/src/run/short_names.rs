//! Shortens a long name of a request for a sentence.

/// A name up to this length is never shortened.
const MAX_WHOLE_CHARS: usize = 48;
/// The lengths to try, until a name differs from the others.
const SHORT_LENGTHS: [usize; 3] = [36, 60, 90];
const SEPARATORS: [char; 4] = ['/', ' ', '?', '&'];

/// `GET /…/machines/{id}/sizes`. The result fits no other name of `all`.
pub(super) fn shorten_distinctly(name: &str, all: &[&str]) -> String {
    let length = name.chars().count();
    if length <= MAX_WHOLE_CHARS {
        return name.into();
    }
    for short_length in SHORT_LENGTHS.into_iter().filter(|short| *short < length) {
        let (start, end) = ends_of(name, short_length);
        let fits =
            |other: &&str| *other != name && other.starts_with(start) && other.ends_with(end);
        if !all.iter().any(fits) {
            return format!("{start}…{end}");
        }
    }
    name.into()
}

/// Whole words if possible, with at most `length` bytes together. The end of a path says more.
fn ends_of(name: &str, length: usize) -> (&str, &str) {
    let start_length = length / 3;
    let start = &name[..name.floor_char_boundary(start_length)];
    let end = &name[name.ceil_char_boundary(name.len() - (length - start_length))..];
    (
        start.rfind(SEPARATORS).map_or(start, |last| &start[..=last]),
        end.trim_end_matches(SEPARATORS).find(SEPARATORS).map_or(end, |first| &end[first..]),
    )
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_stay_distinct_wherever_they_differ() {
        let name_with_mark_at = |position| {
            String::from_iter(
                (0..20).map(|index| if index == position { "/größe" } else { "/änderung" }),
            )
        };
        let names = Vec::from_iter((0..20).map(name_with_mark_at));
        let all = Vec::from_iter(names.iter().map(String::as_str));
        let short = BTreeSet::from_iter(all.iter().map(|name| shorten_distinctly(name, &all)));
        assert_eq!(short.len(), names.len());
        assert!(short.contains("/änderung/…/änderung/größe"), "{short:?}");
    }
}
