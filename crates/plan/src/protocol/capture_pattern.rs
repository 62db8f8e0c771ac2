//! The regular expression of a capture. Files have its text, and it is compiled on first use.

use std::ops::Range;
use std::sync::OnceLock;

use regex_lite::{Regex, RegexBuilder};
use serde::{Deserialize, Serialize};

/// Matching takes time in proportion to the compiled size, bytes.
const MAX_COMPILED_BYTES: usize = 100_000;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct CapturePattern {
    text: String,
    compiled: OnceLock<Result<Regex, String>>,
}

impl From<String> for CapturePattern {
    fn from(text: String) -> CapturePattern {
        CapturePattern { text, compiled: OnceLock::new() }
    }
}

impl From<CapturePattern> for String {
    fn from(pattern: CapturePattern) -> String {
        pattern.text
    }
}

impl PartialEq for CapturePattern {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for CapturePattern {}

impl CapturePattern {
    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub(super) fn regex(&self) -> Result<&Regex, String> {
        let compile = || {
            let regex = RegexBuilder::new(&self.text).size_limit(MAX_COMPILED_BYTES).build();
            let regex =
                regex.map_err(|error| format!("is no valid regular expression: {error}"))?;
            // The whole match counts as a group too.
            if regex.captures_len() < 2 {
                return Err("has no group: put the value in parentheses, as in id=([0-9]+)".into());
            }
            Ok(regex)
        };
        self.compiled.get_or_init(compile).as_ref().map_err(Clone::clone)
    }

    /// The first group of the first match.
    pub fn find<'a>(&self, text: &'a str) -> Option<&'a str> {
        Some(self.regex().ok()?.captures(text)?.get(1)?.as_str())
    }

    /// The first group of each match, and its range.
    pub fn find_all<'a>(&'a self, text: &'a str) -> impl Iterator<Item = (&'a str, Range<usize>)> {
        let matches = self.regex().into_iter().flat_map(|regex| regex.captures_iter(text));
        matches.filter_map(|found| found.get(1).map(|group| (group.as_str(), group.range())))
    }
}
