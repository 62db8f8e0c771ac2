//! The headline of a result.

use serde::{Deserialize, Serialize};

/// One sentence of at most 16 words, and an optional second line.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Headline {
    pub text: String,
    pub reason: String,
}

impl Headline {
    pub fn new(text: impl Into<String>) -> Headline {
        Headline { text: text.into(), reason: String::new() }
    }

    /// Begins the headline of a failed check, and is set in red.
    pub const FAILED: &str = "Failed:";

    /// The text after [`Headline::FAILED`]. `None` unless a check has failed.
    pub fn failure(&self) -> Option<&str> {
        self.text.strip_prefix(Headline::FAILED)
    }

    /// Adds a sentence to the second line.
    pub fn add_reason(&mut self, sentence: Option<String>) {
        if let Some(sentence) = sentence {
            self.reason = format!("{} {sentence}", self.reason).trim_start().into();
        }
    }

    /// This headline becomes the second line of a more important one, if there is one.
    #[must_use]
    pub fn below(self, text: Option<String>) -> Headline {
        match text {
            Some(text) => Headline { text, reason: self.text },
            None => self,
        }
    }
}
