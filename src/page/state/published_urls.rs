//! Remembers the URLs that runs were opened from, so that links need not embed these runs.

use fwit_plan::plan::BaseUrl;
use fwit_run_file::format::RunFile;

use crate::browser::{document, location, prefs};

/// The times tell the run from another one that later gets its id.
pub(super) fn preference_name(run: &RunFile) -> String {
    format!("url.{}.{}.{}", run.id, run.started_at, run.finished_at)
}

pub fn published_url(run: &RunFile) -> Option<String> {
    prefs::get_preference(&preference_name(run)).filter(|url| !is_served_by_fwit_open(url))
}

/// `fwit open` serves `./files/INDEX/NAME` on loopback until it exits. The index is not a folder.
fn is_served_by_fwit_open(url: &str) -> bool {
    let index_and_name = url.strip_prefix("./files/").and_then(|rest| rest.split_once('/'));
    index_and_name.is_some_and(|(index, _)| index.parse::<usize>().is_ok())
        && BaseUrl::parse(&location::page_origin()).is_ok_and(|origin| origin.is_loopback())
}

/// Ignores URLs that others can't use or should not see: those with a query or user name may
/// contain credentials, and relative ones last only on a hosted page.
pub fn remember_published_url(run: &RunFile, url: &str) {
    let is_absolute = url.starts_with("https://") || url.starts_with("http://");
    let is_hosted_file = !url.contains(':') && document::published_index_url().is_some();
    if (is_absolute || is_hosted_file) && !url.contains(['?', '@', '#']) {
        prefs::set_preference(&preference_name(run), Some(url));
    }
}
