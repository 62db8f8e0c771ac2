//! What else the reader of a result should know: one title and one line for each cause.

mod cause;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use self::cause::Cause;
use super::evidence::Reason;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caveats(BTreeMap<Cause, String>);

impl Caveats {
    /// A cause keeps its first line.
    pub fn add(&mut self, cause: Cause, line: impl Into<Option<String>>) {
        if let Some(line) = line.into() {
            self.0.entry(cause).or_insert(line);
        }
    }

    pub fn extend(&mut self, other: Caveats) {
        other.0.into_iter().for_each(|(cause, line)| self.add(cause, line));
    }

    pub fn remove(&mut self, cause: Cause) {
        self.0.remove(&cause);
    }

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

    /// Removes the line that explains why a comparison has no verdict.
    pub fn take_explanation(&mut self, reason: Reason) -> Option<String> {
        match reason {
            Reason::Responses(_) => {
                self.0.remove(&Cause::OtherResponses);
                self.0.remove(&Cause::LeftoverKeys)
            }
            Reason::Mix => self.0.remove(&Cause::Mix),
            Reason::UnsentLoad => self.0.remove(&Cause::UnsentLoad),
            Reason::FailuresInLatency => self.0.remove(&Cause::FailuresInLatency),
            _ => None,
        }
    }
}
