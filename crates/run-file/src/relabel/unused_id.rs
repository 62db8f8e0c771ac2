//! Finds an id for a run whose own id is taken.

/// Leaves room for a number within the 100 characters that an id may have.
const MAX_ID_STEM_CHARS: usize = 90;
/// A longer number at the end of an id is part of its name, and does not count copies.
const MAX_COPY_NUMBER_DIGITS: usize = 2;

/// A similar id that is not taken: `r1-2`, `r1-3`, …
pub fn unused_run_id(id: &str, taken: impl Fn(&str) -> bool) -> String {
    // A copy of a copy is numbered like a copy of the original.
    let is_copy_number = |text: &str| {
        text.len() <= MAX_COPY_NUMBER_DIGITS && text.parse::<u32>().is_ok_and(|number| number > 1)
    };
    let stem = match id.rsplit_once('-') {
        Some((stem, number)) if is_copy_number(number) && taken(stem) => stem,
        _ => id,
    };
    let stem: String = stem.chars().take(MAX_ID_STEM_CHARS).collect();
    let free = (2_u32..).map(|n| format!("{stem}-{n}")).find(|id| !taken(id));
    free.unwrap_or(stem)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_taken_id_gets_the_next_suffix() {
        let taken = ["r1", "r1-2", "run-9"];
        let free = |id| unused_run_id(id, |id| taken.contains(&id));
        assert_eq!(
            (free("r1"), free("r1-2"), free("run-9")),
            ("r1-3".into(), "r1-3".into(), "run-9-2".into())
        );
        assert!(free(&"x".repeat(100)).len() <= 100);
    }
}
