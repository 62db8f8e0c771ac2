//! Remembers the URLs that runs were opened from, so that links can name them instead of embedding
//! the runs.

use fwit_run_file::format::RunFile;

use crate::browser::{document, prefs};

/// The times tell the run from another one that later gets its id.
fn preference_name(run: &RunFile) -> String {
    format!("url.{}.{}.{}", run.id, run.started_at, run.finished_at)
}

pub fn published_url(run: &RunFile) -> Option<String> {
    prefs::get_preference(&preference_name(run))
}

/// Ignores URLs that others can't use or should not see: those with a query or user name may
/// contain credentials, and relative ones last only on a hosted page.
pub fn remember_published_url(run: &RunFile, url: &str) {
    let is_absolute = url.starts_with("https://") || url.starts_with("http://");
    let is_hosted_file = !url.contains(':') && document::meta_content("fwit-runs").is_some();
    if (is_absolute || is_hosted_file) && !url.contains(['?', '@', '#']) {
        prefs::set_preference(&preference_name(run), Some(url));
    }
}
