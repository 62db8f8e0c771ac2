//! What a user may change of a saved result, in both its file and its card.

use fwit_run_file::labels::{EditTimes, UserLabels};
use fwit_run_file::membership::TestMembership;
use fwit_run_file::relabel::{
    replace_edit_times_in_json, replace_labels_in_json, replace_name_in_json, replace_test_in_json,
};

use super::card::LibraryCard;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditableFields {
    pub name: String,
    pub labels: UserLabels,
    pub test: TestMembership,
    pub edited: EditTimes,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LibraryEdit {
    Rename(String),
    /// It is not applied if the labels are no longer the `expected` ones.
    Label {
        labels: UserLabels,
        expected: UserLabels,
    },
    MoveToTest(String),
    /// Takes over the later edits in another copy of the result.
    Merge(Box<EditableFields>),
}

impl EditableFields {
    pub fn from_card(card: &LibraryCard) -> EditableFields {
        EditableFields {
            name: card.name.clone(),
            labels: card.labels.clone(),
            test: card.test.clone(),
            edited: card.edited.clone(),
        }
    }

    /// `now` is RFC 3339 in UTC.
    ///
    /// # Errors
    /// The current labels, if they are not those that the edit expects.
    pub fn apply(&mut self, edit: &LibraryEdit, now: &str) -> Result<(), UserLabels> {
        let EditableFields { name, labels, test, edited } = self;
        match edit {
            LibraryEdit::Rename(new) => set_field(name, &mut edited.name, new, now),
            LibraryEdit::Label { expected, .. } if expected != labels => return Err(labels.clone()),
            LibraryEdit::Label { labels: new, .. } => {
                set_field(&mut labels.tags, &mut edited.tags, &new.tags, now);
                set_field(&mut labels.note, &mut edited.note, &new.note, now);
            }
            LibraryEdit::MoveToTest(id) if *id == test.id => {}
            LibraryEdit::MoveToTest(id) => {
                set_field(test, &mut edited.test, &TestMembership::new(id.clone()), now);
            }
            LibraryEdit::Merge(other) => self.merge(other),
        }
        Ok(())
    }

    /// Of each field, the later edit wins. A value without a time only fills an empty field.
    pub fn merge(&mut self, other: &EditableFields) {
        let EditableFields { name, labels, test, edited } = self;
        merge_field(name, &mut edited.name, &other.name, &other.edited.name);
        merge_field(&mut labels.tags, &mut edited.tags, &other.labels.tags, &other.edited.tags);
        merge_field(&mut labels.note, &mut edited.note, &other.labels.note, &other.edited.note);
        merge_field(test, &mut edited.test, &other.test, &other.edited.test);
        if test.id == other.test.id && test.number == 0 {
            test.number = other.test.number;
        }
    }

    /// `None` if the file has no name.
    pub fn write_to_json(&self, json: &str) -> Option<String> {
        let json = replace_name_in_json(json, &self.name)?;
        let json = replace_test_in_json(&json, &self.test)?;
        let json = replace_edit_times_in_json(&json, &self.edited)?;
        replace_labels_in_json(&json, &self.labels)
    }

    pub fn write_to_card(&self, card: LibraryCard, file_size_bytes: usize) -> LibraryCard {
        let EditableFields { name, labels, test, edited } = self.clone();
        LibraryCard { name, labels, test, edited, bytes: file_size_bytes as u64, ..card }
    }
}

fn set_field<T: Clone + PartialEq>(value: &mut T, time: &mut String, new: &T, now: &str) {
    if value != new {
        value.clone_from(new);
        *time = now.into();
    }
}

/// Times in UTC sort like their texts.
fn merge_field<T: Clone + Default + PartialEq>(
    value: &mut T,
    time: &mut String,
    other: &T,
    other_time: &str,
) {
    if other_time > time.as_str() || (time.is_empty() && *value == T::default()) {
        value.clone_from(other);
        *time = other_time.into();
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_run_file::relabel::is_same_run_ignoring_labels;

    use super::*;

    fn sample_fields() -> EditableFields {
        EditableFields::from_card(&LibraryCard::from_run(&sample_run_view("r", 1.0), 9))
    }

    fn label(fields: &EditableFields, tags: &str, note: &str) -> LibraryEdit {
        let labels = UserLabels::from_user_input(tags, note).unwrap();
        LibraryEdit::Label { labels, expected: fields.labels.clone() }
    }

    #[test]
    fn the_file_gets_all_edits_and_stays_the_same_run() {
        let mut fields = sample_fields();
        for edit in [
            LibraryEdit::Rename("b".into()),
            label(&fields, "x", ""),
            LibraryEdit::MoveToTest("t".into()),
        ] {
            fields.apply(&edit, "9").unwrap();
        }
        let json = r#"{"name":"a","plan":{}}"#;
        let edited = fields.write_to_json(json).unwrap();
        assert_eq!(
            edited,
            r#"{"name":"b","labels":{"tags":["x"],"note":""},"edited":{"name":"9","tags":"9","note":"","test":"9"},"test":{"id":"t","number":0},"plan":{}}"#
        );
        assert!(is_same_run_ignoring_labels(json, &edited));
        assert_eq!(fields.write_to_json("{}"), None);
    }

    #[test]
    fn labels_that_another_tab_has_changed_are_a_conflict() {
        let mut fields = sample_fields();
        let [theirs, mine] = ["theirs", "mine"].map(|tag| label(&fields, tag, ""));
        fields.apply(&theirs, "1").unwrap();
        assert_eq!(fields.apply(&mine, "2").unwrap_err().tags, ["theirs"]);
    }

    #[test]
    fn copies_merge_to_the_same_fields_in_any_order() {
        let unedited = EditableFields {
            labels: UserLabels::from_user_input("from the cli", "").unwrap(),
            ..sample_fields()
        };
        let [mut first, mut second] = [unedited.clone(), unedited.clone()];
        first.apply(&LibraryEdit::Rename("early".into()), "1").unwrap();
        second.apply(&LibraryEdit::Rename("late".into()), "2").unwrap();
        second.apply(&label(&second, "other", "a note"), "3").unwrap();
        first.apply(&label(&first, "", ""), "4").unwrap();
        first.apply(&LibraryEdit::MoveToTest("t".into()), "5").unwrap();

        let copies = [sample_fields(), unedited, first, second];
        let orders = (0..256_usize).map(|n| [0, 2, 4, 6].map(|shift| (n >> shift) % 4));
        for order in orders.filter(|order| (0..4).all(|copy| order.contains(&copy))) {
            let mut merged = copies[order[0]].clone();
            order.iter().chain(&order).for_each(|copy| merged.merge(&copies[*copy]));
            let EditableFields { name, labels, test, .. } = merged;
            assert_eq!(
                [name, labels.tags.concat(), labels.note, test.id],
                ["late", "", "a note", "t"]
            );
        }

        let mut empty = copies[0].clone();
        empty.merge(&EditableFields { name: "untimed".into(), ..copies[1].clone() });
        assert_eq!((empty.name, empty.labels), ("run r".into(), copies[1].labels.clone()));
    }
}
