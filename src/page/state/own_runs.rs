//! Remembers which runs this browser has executed. Only their plans start without the form, because
//! a file or a link may name hosts that this user does not want to load.

use fwit_engine::workload::interrupted::InterruptedRun;
use fwit_plan::digest::sha256_hex;
use fwit_plan::json::to_compact_string;
use fwit_run_file::format::RunFile;

use crate::browser::prefs;

const OWN_RUNS_KEY: &str = "own-runs";
/// The plan of an older run opens in the form.
const MAX_REMEMBERED_RUNS: usize = 2_000;

/// It includes the plan and its source, because a stranger can reuse the ID of a shared run.
fn digest(file: &RunFile) -> String {
    let source = file.plan_source.as_ref().map(to_compact_string).unwrap_or_default();
    sha256_hex((to_compact_string(&(&file.id, &file.plan)) + &source).as_bytes())
}

pub fn add(file: &RunFile) {
    let known = prefs::get_preference(OWN_RUNS_KEY).unwrap_or_default();
    let all = known
        .split_whitespace()
        .take(MAX_REMEMBERED_RUNS - 1)
        .fold(digest(file), |all, next| all + " " + next);
    prefs::set_preference(OWN_RUNS_KEY, Some(&all));
}

pub fn contains(file: &RunFile) -> bool {
    prefs::get_preference(OWN_RUNS_KEY).is_some_and(|known| known.contains(&digest(file)))
}

/// The value of a [`CleanupRecord`] until its keys are deleted.
const PENDING: &str = "pending";

/// Whether the keys of a run that this browser has recovered were deleted since.
#[derive(Clone)]
pub struct CleanupRecord {
    preference: String,
}

impl CleanupRecord {
    /// It covers all that decides which keys are deleted and where, so an altered file has no record.
    fn for_run(file: &RunFile) -> Option<CleanupRecord> {
        let target = to_compact_string(&(InterruptedRun::from_file(file)?, &file.plan));
        Some(CleanupRecord { preference: format!("cleanup.{}", sha256_hex(target.as_bytes())) })
    }

    pub fn add(file: &RunFile) {
        if let Some(record) = CleanupRecord::for_run(file).filter(|it| it.read().is_none()) {
            prefs::set_preference(&record.preference, Some(PENDING));
        }
    }

    pub fn find(file: &RunFile) -> Option<CleanupRecord> {
        CleanupRecord::for_run(file).filter(|record| record.read().is_some())
    }

    fn read(&self) -> Option<String> {
        prefs::get_preference(&self.preference)
    }

    /// The description of the deletes, once all have succeeded.
    pub fn success(&self) -> Option<String> {
        self.read().filter(|text| text != PENDING)
    }

    pub fn save_success(&self, description: &str) {
        prefs::set_preference(&self.preference, Some(description));
    }
}
