//! The type of everything that a server or an imported file has written.

use std::fmt;

/// It may contain secrets, so it has no `Display`, `Serialize` or `Deref`, and `Debug` hides it. A
/// [`Redactor`](super::Redactor) makes text of it that can be shown or saved.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Foreign<T>(T);

pub type ForeignText = Foreign<String>;

/// The names and values of a response's headers.
pub type ForeignHeaders = Foreign<Vec<(String, String)>>;

impl ForeignText {
    /// For parsing, comparing and sending. Whatever is taken from the result is foreign too.
    pub fn unmasked(&self) -> &str {
        &self.0
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl ForeignHeaders {
    /// See [`ForeignText::unmasked`].
    pub fn unmasked(&self) -> &[(String, String)] {
        &self.0
    }

    pub fn extend(&mut self, headers: impl IntoIterator<Item = (String, String)>) {
        self.0.extend(headers);
    }

    pub fn append(&mut self, other: &ForeignHeaders) {
        self.0.extend_from_slice(&other.0);
    }
}

impl<T> From<T> for Foreign<T> {
    fn from(value: T) -> Self {
        Foreign(value)
    }
}

impl From<&str> for ForeignText {
    fn from(text: &str) -> Self {
        Foreign(text.into())
    }
}

impl<T> fmt::Debug for Foreign<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Foreign(…)")
    }
}
