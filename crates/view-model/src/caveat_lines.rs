//! The caveats of a document, as the reader sees them.

use std::collections::BTreeMap;

use fwit_analysis::judgement::caveat::Cause;

/// One line for each cause, the most serious first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Caveats(BTreeMap<Cause, String>);

impl Caveats {
    pub fn line(&self, cause: Cause) -> Option<&String> {
        self.0.get(&cause)
    }

    pub fn causes(&self) -> impl Iterator<Item = Cause> {
        self.0.keys().copied()
    }

    pub fn iter(&self) -> impl Iterator<Item = (Cause, &String)> {
        self.0.iter().map(|(cause, line)| (*cause, line))
    }

    pub fn lines(&self) -> Vec<String> {
        self.0.values().cloned().collect()
    }

    pub(crate) fn remove(&mut self, cause: Cause) {
        self.0.remove(&cause);
    }
}

impl FromIterator<(Cause, String)> for Caveats {
    fn from_iter<I: IntoIterator<Item = (Cause, String)>>(lines: I) -> Caveats {
        Caveats(lines.into_iter().collect())
    }
}
