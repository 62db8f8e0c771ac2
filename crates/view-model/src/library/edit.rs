//! Edits the name, tags and note of a saved run, in both its file and its card.

use fwit_run_file::labels::UserLabels;
use fwit_run_file::relabel::{replace_labels_in_json, replace_name_in_json};

use super::card::LibraryCard;

/// Fields that are `None` stay unchanged. Editing a recovered run saves it permanently.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LibraryEdit {
    /// The new name.
    pub name: Option<String>,
    /// The new tags and note.
    pub labels: Option<UserLabels>,
    /// The labels that the edit is based on. If they have changed since, the edit is not applied.
    pub expected_labels: Option<UserLabels>,
}

impl LibraryEdit {
    /// An edit that sets the name and labels to those of `card`.
    pub fn from_card(card: &LibraryCard) -> LibraryEdit {
        LibraryEdit {
            name: Some(card.name.clone()),
            labels: Some(card.labels.clone()),
            expected_labels: None,
        }
    }

    /// The card's current labels, if they differ from `expected_labels`.
    pub fn conflicting_labels<'c>(&self, card: &'c LibraryCard) -> Option<&'c UserLabels> {
        self.expected_labels
            .as_ref()
            .filter(|expected| **expected != card.labels)
            .map(|_| &card.labels)
    }

    /// The run's file after the change. `None` if the name can't be changed.
    pub fn apply_to_run_json(&self, json: &str) -> Option<String> {
        let named = match &self.name {
            Some(name) => replace_name_in_json(json, name)?,
            None => json.to_string(),
        };
        match &self.labels {
            Some(labels) => replace_labels_in_json(&named, labels),
            None => Some(named),
        }
    }

    /// The card after the change. `file_size_bytes`: size of the file.
    pub fn apply_to_card(&self, mut card: LibraryCard, file_size_bytes: usize) -> LibraryCard {
        if let Some(name) = &self.name {
            card.name.clone_from(name);
        }
        if let Some(labels) = &self.labels {
            card.labels.clone_from(labels);
        }
        card.bytes = file_size_bytes as u64;
        card.expires_at.clear();
        card
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    #[test]
    fn edit_updates_file_and_card_consistently() {
        let json = r#"{"format":"fwit-run","name":"a","plan":{}}"#;
        let card = LibraryCard {
            expires_at: "2026-12-01".into(),
            ..LibraryCard::from_run(&sample_run_view("r", 1.0), 9)
        };
        let labels = UserLabels::from_user_input("x", "y").unwrap();
        let edit = LibraryEdit { labels: Some(labels.clone()), ..LibraryEdit::default() };
        let file = edit.apply_to_run_json(json).unwrap();
        assert_eq!(
            file,
            r#"{"format":"fwit-run","name":"a","labels":{"tags":["x"],"note":"y"},"plan":{}}"#
        );
        let changed = edit.apply_to_card(card, file.len());
        assert_eq!((changed.name.as_str(), &changed.labels), ("run r", &labels));
        assert_eq!((changed.bytes, changed.expires_at.as_str()), (file.len() as u64, ""));
        // A change of the name must not affect the labels, and vice versa.
        let renamed = LibraryEdit { name: Some("b".into()), ..LibraryEdit::default() };
        let file = renamed.apply_to_run_json(&file).unwrap();
        assert!(file.contains(r#""name":"b""#) && file.contains(r#""tags":["x"]"#));
        let changed = renamed.apply_to_card(changed, 1);
        assert_eq!(
            LibraryEdit::from_card(&changed),
            LibraryEdit { name: Some("b".into()), labels: Some(labels), expected_labels: None }
        );
        assert_eq!(LibraryEdit::default().apply_to_run_json(json).unwrap(), json);
        assert_eq!(renamed.apply_to_run_json("{}"), None);
    }

    #[test]
    fn labels_that_another_tab_has_changed_are_a_conflict() {
        let labels = |tags: &str| UserLabels::from_user_input(tags, "").unwrap();
        let card = LibraryCard {
            labels: labels("theirs"),
            ..LibraryCard::from_run(&sample_run_view("r", 1.0), 9)
        };
        let edit = |expected| LibraryEdit {
            labels: Some(labels("mine")),
            expected_labels: expected,
            ..LibraryEdit::default()
        };
        assert_eq!(edit(Some(labels("before"))).conflicting_labels(&card), Some(&labels("theirs")));
        assert_eq!(edit(Some(labels("theirs"))).conflicting_labels(&card), None);
        assert_eq!(edit(None).conflicting_labels(&card), None);
    }
}
