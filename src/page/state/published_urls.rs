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

/// Whether others can use it and may see it. A URL with a query or user name may contain
/// credentials, and a relative one lasts only on a hosted page.
fn is_public(url: &str) -> bool {
    let is_absolute = url.starts_with("https://") || url.starts_with("http://");
    let is_hosted_file = !url.contains(':') && document::published_index_url().is_some();
    (is_absolute || is_hosted_file) && !url.contains(['?', '@', '#'])
}

/// Whether [`published_url`] would return it.
pub fn is_shareable_url(url: &str) -> bool {
    is_public(url) && !is_served_by_fwit_open(url)
}

pub fn remember_published_url(run: &RunFile, url: &str) {
    if is_public(url) {
        prefs::set_preference(&preference_name(run), Some(url));
    }
}
