//! A user's labels of a run or an experiment: tags to find it by, and a note.
//!
//! Their size is limited, also in files ([`UserLabels::exceeded_limit_message`]). User input is
//! normalized first. The module `relabel` tests labels in files.

use serde::{Deserialize, Serialize};

pub const MAX_TAGS: usize = 20;
pub const MAX_TAG_CHARS: usize = 40;
pub const MAX_NOTE_CHARS: usize = 2_000;

/// Tags and a note. They are sent between worker and page, so each field is always serialized. A
/// file omits empty labels as a whole.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UserLabels {
    /// Tags, each once, in the user's order.
    #[serde(default)]
    pub tags: Vec<String>,
    /// The note, of any number of lines.
    #[serde(default)]
    pub note: String,
}

impl UserLabels {
    /// From typed text: tags are separated by commas or line breaks. Spaces are normalized, and
    /// duplicate tags are removed, ignoring case.
    pub fn from_user_input(tags: &str, note: &str) -> Result<UserLabels, String> {
        let mut labels = UserLabels { tags: Vec::new(), note: note.trim().to_string() };
        for tag in tags.split([',', '\n']) {
            let tag = tag.split_whitespace().collect::<Vec<_>>().join(" ");
            let known = |other: &String| other.to_lowercase() == tag.to_lowercase();
            if !tag.is_empty() && !labels.tags.iter().any(known) {
                labels.tags.push(tag);
            }
        }
        match labels.exceeded_limit_message() {
            Some(problem) => Err(problem),
            None => Ok(labels),
        }
    }

    /// Whether there are neither tags nor a note. A file omits them then.
    pub fn is_empty(&self) -> bool {
        self.tags.is_empty() && self.note.is_empty()
    }

    pub fn comma_separated_tags(&self) -> String {
        self.tags.join(", ")
    }

    /// A message about the limit that the labels exceed, if any.
    pub fn exceeded_limit_message(&self) -> Option<String> {
        if self.tags.len() > MAX_TAGS {
            return Some(format!("{} tags: up to {MAX_TAGS} are possible.", self.tags.len()));
        }
        if let Some(tag) = self.tags.iter().find(|tag| tag.chars().count() > MAX_TAG_CHARS) {
            let start: String = tag.chars().take(MAX_TAG_CHARS).collect();
            return Some(format!(
                "The tag “{start}…” has {} characters: up to {MAX_TAG_CHARS} are possible.",
                tag.chars().count()
            ));
        }
        let chars = self.note.chars().count();
        (chars > MAX_NOTE_CHARS).then(|| {
            format!("The note has {chars} characters: up to {MAX_NOTE_CHARS} are possible.")
        })
    }
}

/// When the user last changed each of these fields, RFC 3339 in UTC. Empty if never.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EditTimes {
    pub name: String,
    pub tags: String,
    pub note: String,
    pub test: String,
}

impl EditTimes {
    pub fn is_empty(&self) -> bool {
        *self == EditTimes::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn normalizes_user_input() {
        let labels =
            UserLabels::from_user_input(" base  line, Base line,\nn1 ,,", " a\nb ").unwrap();
        assert_eq!(
            labels,
            UserLabels { tags: vec!["base line".into(), "n1".into()], note: "a\nb".into() }
        );
        assert_eq!(labels.comma_separated_tags(), "base line, n1");
        assert!(UserLabels::from_user_input(" , ", "\n").unwrap().is_empty());
    }

    #[test]
    fn limit_violations_have_clear_messages() {
        let many: Vec<String> = (0..21).map(|n| format!("t{n}")).collect();
        let error = UserLabels::from_user_input(&many.join(","), "").unwrap_err();
        assert_eq!(error, "21 tags: up to 20 are possible.");
        assert!(UserLabels::from_user_input(&many[..20].join(","), "").is_ok());
        // The limits count characters, not bytes.
        assert!(UserLabels::from_user_input(&"é".repeat(40), &"é".repeat(2_000)).is_ok());
        let error = UserLabels::from_user_input(&"é".repeat(41), "").unwrap_err();
        assert!(error.starts_with("The tag “é") && error.contains("41 characters"), "{error}");
        let error = UserLabels::from_user_input("", &"x".repeat(2_001)).unwrap_err();
        assert_eq!(error, "The note has 2001 characters: up to 2000 are possible.");
    }
}
