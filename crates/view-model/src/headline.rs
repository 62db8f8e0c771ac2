//! The sentences at the top of a result.

/// The sentences of the ranked findings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Headline {
    /// Of the first finding.
    pub text: String,
    /// One entry for each further finding.
    pub further: Vec<String>,
    /// Whether the first finding is a failed check.
    pub is_failure: bool,
}

impl Headline {
    /// Begins the sentence of a failed check, and is set in red.
    pub const FAILED: &str = "Failed:";

    pub fn new(text: impl Into<String>) -> Headline {
        Headline { text: text.into(), ..Headline::default() }
    }

    /// The second line.
    pub fn reason(&self) -> String {
        self.further.join(" ")
    }

    /// Both lines as one.
    pub fn to_line(&self) -> String {
        format!("{} {}", self.text, self.reason()).trim_end().into()
    }

    /// The text after [`Headline::FAILED`]. `None` unless a check has failed.
    pub fn failure(&self) -> Option<&str> {
        self.text.strip_prefix(Headline::FAILED).filter(|_| self.is_failure)
    }

    #[must_use]
    pub(crate) fn map(self, convert: impl Fn(&str) -> String) -> Headline {
        let further = self.further.iter().map(|sentence| convert(sentence)).collect();
        Headline { text: convert(&self.text), further, ..self }
    }
}

impl FromIterator<String> for Headline {
    fn from_iter<I: IntoIterator<Item = String>>(sentences: I) -> Headline {
        let mut sentences = sentences.into_iter();
        let text = sentences.next().unwrap_or_default();
        Headline { text, further: sentences.collect(), is_failure: false }
    }
}
