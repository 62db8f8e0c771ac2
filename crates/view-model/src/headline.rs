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

    /// 0 is its text.
    pub(crate) fn sentence_mut(&mut self, index: usize) -> Option<&mut String> {
        [&mut self.text].into_iter().chain(&mut self.further).nth(index)
    }
}

impl FromIterator<String> for Headline {
    fn from_iter<I: IntoIterator<Item = String>>(sentences: I) -> Headline {
        let mut sentences = sentences.into_iter();
        let text = sentences.next().unwrap_or_default();
        Headline { text, further: sentences.collect(), is_failure: false }
    }
}

/// In brackets, before the full stop.
pub(crate) fn add_remark(sentence: &str, remark: &str) -> String {
    format!("{} ({remark}).", sentence.trim_end_matches('.'))
}
