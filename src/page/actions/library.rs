//! Actions on several runs of the library: delete, tag and export.

use leptos::prelude::*;

use super::Actions;
use crate::browser::document;
use crate::browser::environment::now_rfc3339;
use crate::browser::save::PieceByPiece;
use crate::page::state::UNDO;
use fwit_import::FILES_MAX;
use fwit_import::pack::{PackError, Packer};
use fwit_present::library::{Card, file_name};
use fwit_present::library_edit::Edit;
use fwit_present::library_words;
use fwit_run::labels::Labels;

impl Actions {
    /// Deletes runs and experiments, all or none, and offers to restore them.
    pub fn delete_all(self, cards: Vec<Card>) {
        let Actions { library, notices, .. } = self;
        if cards.is_empty() {
            return;
        }
        leptos::task::spawn_local(async move {
            let Some(number) = notices.check(library.delete(&cards).await) else { return };
            let undo = Callback::new(move |()| {
                leptos::task::spawn_local(async move {
                    let Some(ids) = notices.check(library.restore(number).await) else { return };
                    if let Some(id) = ids.first() {
                        // If the list is shown. Otherwise the focus does not move.
                        document::focus_soon(&format!("delete-{id}"));
                    }
                });
            });
            notices.done_with(library_words::deleted(&cards), (UNDO.into(), undo));
        });
    }

    /// Adds typed tags to runs and experiments. Ends at the first one that can't take them.
    pub async fn tag_all(self, cards: Vec<Card>, tags: &str) -> Result<(), String> {
        for Card { id, name, labels, .. } in cards {
            let named = |error: String| format!("“{name}” was not tagged. {error}");
            let tagged = Labels::typed(&format!("{},{tags}", labels.tag_text()), &labels.note)
                .map_err(named)?;
            let edit = Edit { name: None, labels: Some(tagged), was: Some(labels) };
            self.library.edit(&id, edit).await.map_err(|error| named(error.to_string()))?;
        }
        Ok(())
    }

    /// Saves runs and experiments as one zip file. `progress` shows how many are packed; setting it
    /// to `None` cancels the export. Only one run at a time is in the page's memory, and the
    /// browser holds the packed data.
    pub fn export(self, cards: Vec<Card>, progress: RwSignal<Option<[usize; 2]>>) {
        let notices = self.notices;
        if cards.is_empty() || progress.get_untracked().is_some() {
            return;
        }
        if cards.len() > FILES_MAX {
            return notices.wrong(PackError::TooMany.to_string());
        }
        progress.set(Some([0, cards.len()]));
        // A cancelled export ends, even if another one began before it noticed.
        let number = self.exports.try_update_value(|exports| {
            *exports += 1;
            *exports
        });
        let goes_on =
            move || number == self.exports.try_get_value() && progress.get_untracked().is_some();
        leptos::task::spawn_local(async move {
            let packed = self.packed(&cards, progress, &goes_on).await;
            let cancelled = !goes_on();
            if !cancelled {
                progress.set(None);
            }
            let Some((pieces, missing)) = notices.check(packed) else { return };
            if cancelled {
                return notices.done("The export was cancelled: nothing was saved.");
            }
            let name = format!("fwit-runs-{}.zip", now_rfc3339().get(..10).unwrap_or_default());
            if let Err(error) = pieces.save(&name, "application/zip") {
                let why = crate::browser::describe(&error);
                return notices.wrong(format!("The browser could not save “{name}”: {why}."));
            }
            let kept = library_words::runs(cards.len() - missing.len());
            notices.done(format!("{kept} in “{name}”. Open it here or in another browser."));
            if !missing.is_empty() {
                notices.wrong(format!("Not exported: {}", missing.join(" ")));
            }
        });
    }

    /// The archive, and the names of the runs that could not be read.
    async fn packed(
        self,
        cards: &[Card],
        progress: RwSignal<Option<[usize; 2]>>,
        goes_on: &impl Fn() -> bool,
    ) -> Result<(PieceByPiece, Vec<String>), String> {
        let (pieces, mut missing) = (PieceByPiece::default(), Vec::new());
        let mut packer = Packer::new();
        for (i, card) in cards.iter().enumerate() {
            if !goes_on() {
                break;
            }
            match self.library.file(&card.id).await {
                Ok(json) => {
                    let packed = packer.add(&file_name(&card.name, &card.id), json.as_bytes());
                    pieces.push(&packed.map_err(|error| error.to_string())?);
                }
                Err(error) => missing.push(format!("“{}”: {error}", card.name)),
            }
            if goes_on() {
                progress.set(Some([i + 1, cards.len()]));
            }
        }
        pieces.push(&packer.finish().map_err(|error| error.to_string())?);
        Ok((pieces, missing))
    }
}
