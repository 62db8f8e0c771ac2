//! Chooses names for an archive's entries that are unique and safe on every operating system.

use std::collections::BTreeSet;

/// Maximum length of an entry's name without its extension.
const MAX_NAME_CHARS: usize = 150;

/// The names that are taken, in lower case.
#[derive(Default)]
pub(super) struct EntryNames(BTreeSet<String>);

impl EntryNames {
    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns a safe name that no other entry has, ignoring case.
    pub(super) fn reserve_unique_name(&mut self, name: &str) -> String {
        let safe = |c: char| if c.is_alphanumeric() || "-_.".contains(c) { c } else { '-' };
        // Files whose names begin with a dot are hidden.
        let name: String = name.trim_start_matches('.').chars().map(safe).collect();
        let (stem, extension) = name.split_once('.').unwrap_or((&name, "json"));
        let stem: String = stem.chars().take(MAX_NAME_CHARS).collect();
        let stem = if stem.is_empty() { "run" } else { &stem };
        let mut candidate = format!("{stem}.{extension}");
        for n in 2.. {
            if self.0.insert(candidate.to_lowercase()) {
                break;
            }
            candidate = format!("{stem}-{n}.{extension}");
        }
        candidate
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entry_names_are_safe_and_unique() {
        let mut names = EntryNames::default();
        let mut name = |name: &str| names.reserve_unique_name(name);
        assert_eq!(name("a/b\\c:d é.json"), "a-b-c-d-é.json");
        assert_eq!(name("a/../b"), "a-..-b");
        assert_eq!(name("...x.fwit.json"), "x.fwit.json");
        assert_eq!(name("X.fwit.json"), "X-2.fwit.json");
        assert_eq!(name("x.FWIT.json"), "x-3.FWIT.json");
        assert_eq!(name("..."), "run.json");
        assert!(name(&"é".repeat(900)).chars().count() <= MAX_NAME_CHARS + 5);
    }
}
