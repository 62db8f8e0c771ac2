//! The sentences that tell the user what an import has changed or left out.

use std::collections::BTreeSet;

use fwit_plan::secret::Redactor;

use crate::placeholders::hide_marker_signs;

/// What a note is about, so that a later step of the import can withdraw it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoteKind {
    AsksForCredentials,
    /// A variable has become this placeholder.
    NewPlaceholder(&'static str),
    AboutOperation,
    RemovedSecret,
    CookieFile,
    Other,
}

/// Identifies the notes of one call of [`Notes::append_group`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NoteGroup(usize);

#[derive(Debug)]
struct Note {
    kind: NoteKind,
    text: String,
    group: Option<NoteGroup>,
}

#[derive(Debug, Default)]
pub(crate) struct Notes {
    /// In the order in which they are shown.
    list: Vec<Note>,
    /// The names of the headers that a browser sets by itself. They share the last sentence.
    omitted_headers: BTreeSet<String>,
    group_count: usize,
}

impl Notes {
    pub fn push(&mut self, text: String) {
        self.push_with_kind(NoteKind::Other, text);
    }

    pub fn push_with_kind(&mut self, kind: NoteKind, text: String) {
        self.list.push(Note { kind, text, group: None });
    }

    pub fn push_front(&mut self, kind: NoteKind, text: String) {
        self.list.insert(0, Note { kind, text, group: None });
    }

    pub fn extend(&mut self, texts: impl IntoIterator<Item = String>) {
        texts.into_iter().for_each(|text| self.push(text));
    }

    pub fn record_omitted_header(&mut self, name: &str) {
        self.omitted_headers.insert(name.to_ascii_lowercase());
    }

    pub fn append(&mut self, other: Notes) {
        self.list.extend(other.list);
        self.omitted_headers.extend(other.omitted_headers);
    }

    pub fn prepend(&mut self, other: Notes) {
        self.list.splice(0..0, other.list);
        self.omitted_headers.extend(other.omitted_headers);
    }

    /// Appends notes that [`Notes::take_group`] can take out again.
    pub fn append_group(&mut self, mut other: Notes) -> NoteGroup {
        let group = NoteGroup(self.group_count);
        self.group_count += 1;
        for note in &mut other.list {
            note.group = Some(group);
        }
        self.append(other);
        group
    }

    pub fn take_group(&mut self, group: NoteGroup) -> Notes {
        let list = self.list.extract_if(.., |note| note.group == Some(group)).collect();
        Notes { list, ..Notes::default() }
    }

    pub fn withdraw(&mut self, kind: NoteKind) {
        self.list.retain(|note| note.kind != kind);
    }

    pub fn withdraw_all_new_placeholders(&mut self) {
        self.list.retain(|note| !matches!(note.kind, NoteKind::NewPlaceholder(_)));
    }

    /// In order, without duplicates, and without the secrets in what they quote.
    pub fn texts(&self) -> Vec<String> {
        let about_headers = self.describe_omitted_headers();
        let texts = self.list.iter().map(|note| &note.text).chain(&about_headers);
        let mut seen = BTreeSet::new();
        // A quoted path may have had the marker of a reference at the time.
        texts
            .filter(|text| seen.insert(*text))
            .map(|text| Redactor::default().redact(&hide_marker_signs(text).into()))
            .collect()
    }

    fn describe_omitted_headers(&self) -> Option<String> {
        let names = Vec::from_iter(self.omitted_headers.iter().map(String::as_str));
        (!names.is_empty()).then(|| {
            format!(
                "Headers that a browser sets by itself were left out: {}. With --native, you can add them.",
                names.join(", ")
            )
        })
    }
}
