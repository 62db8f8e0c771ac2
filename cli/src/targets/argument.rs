//! Decides whether an argument is a URL or a path.

use std::path::Path;

use fwit_plan::plan::preset_plan;

/// Whether an argument is a path. A sweep's folder does not hide the preset that it is named after.
pub fn names_file(arg: &str) -> bool {
    let path = Path::new(arg);
    path.exists() && !(path.is_dir() && preset_plan(arg).is_some())
}

/// An existing file is never a URL.
pub fn is_url(arg: &str) -> bool {
    fwit_request_import::is_url(arg) && !Path::new(arg).exists()
}

pub fn is_url_list(args: &[String]) -> bool {
    !args.is_empty() && args.iter().all(|arg| is_url(arg))
}
