//! Tags several items of the library at once.

use fwit_run_file::labels::UserLabels;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::LibraryEdit;

use super::PageActions;

impl PageActions {
    /// Adds the tags that the user typed to runs and experiments. Stops at the first failure.
    pub async fn add_tags(self, cards: Vec<LibraryCard>, tags: &str) -> Result<(), String> {
        for LibraryCard { id, name, labels, .. } in cards {
            let error_message = |error: String| format!("“{name}” was not tagged. {error}");
            let tagged = UserLabels::from_user_input(
                &format!("{},{tags}", labels.comma_separated_tags()),
                &labels.note,
            )
            .map_err(error_message)?;
            let edit =
                LibraryEdit { name: None, labels: Some(tagged), expected_labels: Some(labels) };
            self.library
                .edit_name_or_labels(&id, edit)
                .await
                .map_err(|error| error_message(error.to_string()))?;
        }
        Ok(())
    }
}
