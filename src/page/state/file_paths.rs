//! Remembers the paths that runs were opened from, by which comparisons group them.

use fwit_analysis::grouping::source_path;
use fwit_run_file::format::RunFile;

use super::published_urls::{preference_name, published_url};
use crate::browser::prefs;

/// Empty if it is not known.
pub fn file_path(run: &RunFile) -> String {
    let remembered =
        || prefs::get_preference(&path_preference_name(run)).filter(|_| run.left_out.is_empty());
    source_path(run, &published_url(run).or_else(remembered).unwrap_or_default()).into()
}

pub fn remember_file_path(run: &RunFile, opened: &str) {
    prefs::set_preference(&path_preference_name(run), Some(source_path(run, opened)));
}

fn path_preference_name(run: &RunFile) -> String {
    format!("path.{}", preference_name(run))
}
