//! The sentences that tell the user what an import has changed or left out.

/// Later steps of an import replace the notes of some kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoteKind {
    AsksForCredentials,
    NewPlaceholder,
    /// The form has a row for each operation instead.
    AboutOperation,
    RemovedSecret,
    CookieFile,
    /// The text is only the header's name.
    OmittedHeader,
    Other,
}

#[derive(Debug, Default)]
pub(crate) struct Notes(pub Vec<(NoteKind, String)>);

impl Notes {
    pub fn add(&mut self, kind: NoteKind, text: String) {
        self.0.push((kind, text));
    }

    pub fn push(&mut self, text: String) {
        self.add(NoteKind::Other, text);
    }

    pub fn push_front(&mut self, text: String) {
        self.add_front(NoteKind::Other, text);
    }

    pub fn add_front(&mut self, kind: NoteKind, text: String) {
        self.0.insert(0, (kind, text));
    }

    pub fn extend(&mut self, texts: impl IntoIterator<Item = String>) {
        texts.into_iter().for_each(|text| self.push(text));
    }

    /// Removes the notes of a kind, and returns them.
    pub fn take(&mut self, kind: NoteKind) -> Vec<String> {
        self.0.extract_if(.., |note| note.0 == kind).map(|note| note.1).collect()
    }

    /// Removes the notes that say that a variable became this placeholder.
    pub fn remove_about_placeholder(&mut self, placeholder: &str) {
        self.0.retain(|(kind, text)| {
            *kind != NoteKind::NewPlaceholder || !text.contains(placeholder)
        });
    }

    /// In order, without duplicates.
    pub fn texts(&self) -> Vec<String> {
        let mut seen = std::collections::BTreeSet::new();
        let texts = self.0.iter().map(|note| &note.1).filter(|text| seen.insert(*text));
        // A quoted path may have had the marker of a reference at the time.
        texts.map(|text| text.replace("${~", "${").replace("~}", "}")).collect()
    }
}
