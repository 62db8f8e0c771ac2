//! The progress of a search, which is saved so that it can resume.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::Result;
use fwit_plan::json;
use fwit_stats::version_search::VersionTestResult;
use serde::{Deserialize, Serialize};

use super::effect::CommitEffect;
use super::slowdown::Slowdown;
use crate::files;

const FILE_NAME: &str = "known.json";

/// The results so far.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SavedBisectProgress {
    /// The slowdown of the newest commit relative to the good one.
    pub slowdown: Option<Slowdown>,
    /// Verdicts by commit hash.
    #[serde(rename = "judged")]
    verdicts: BTreeMap<String, CommitVerdict>,
    /// The commits whose verdict is statistically significant, not just the more likely one.
    proven: BTreeSet<String>,
    /// The commit that was found, compared with its parent.
    pub step: Option<CommitEffect>,
}

impl SavedBisectProgress {
    /// If the file can't be read, the search starts again.
    pub fn load(folder: &Path) -> SavedBisectProgress {
        let text = fs::read(folder.join(FILE_NAME)).unwrap_or_default();
        json::parse_json(&text).unwrap_or_default()
    }

    pub fn save(&self, folder: &Path) -> Result<()> {
        files::write_output(&folder.join(FILE_NAME), &json::to_compact_string(self))
    }

    pub fn is_tested(&self, hash: &str) -> bool {
        self.verdicts.contains_key(hash)
    }

    /// `None` for a commit that was skipped, or is not tested yet.
    pub fn result_of(&self, hash: &str) -> Option<VersionTestResult> {
        let has_change = match self.verdicts.get(hash)? {
            CommitVerdict::Slow => true,
            CommitVerdict::Fast => false,
            CommitVerdict::Skipped => return None,
        };
        Some(VersionTestResult { has_change, is_proven: self.proven.contains(hash) })
    }

    /// `result` is `None` for a commit that is skipped.
    pub fn record(&mut self, hash: &str, result: Option<VersionTestResult>) {
        let verdict = match result {
            Some(result) if result.has_change => CommitVerdict::Slow,
            Some(_) => CommitVerdict::Fast,
            None => CommitVerdict::Skipped,
        };
        self.verdicts.insert(hash.to_owned(), verdict);
        if result.is_some_and(|result| result.is_proven) {
            self.proven.insert(hash.to_owned());
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum CommitVerdict {
    Fast,
    Slow,
    /// The commit does not build or start, or it can't be measured.
    Skipped,
}
