//! Generates the service worker, with which a hosted page works offline.

use crate::FileMap;
use crate::hosting_files::{SECOND_SERVICE_WORKER_FILE, SERVICE_WORKER_TEMPLATE};

/// Returns the service worker that caches this build. `workers.js`, the second service worker
/// script, is not cached.
pub(super) fn render_service_worker(files: &FileMap, build: &str, path_segment: &str) -> String {
    let inside = files.keys().filter_map(|path| path.strip_prefix(build)?.strip_prefix('/'));
    let list = |paths: &mut dyn Iterator<Item = &str>| {
        let list: Vec<String> = paths.map(|path| format!("{path:?}")).collect();
        format!("[\n  {},\n]", list.join(",\n  "))
    };
    let mut manual = files.keys().map(String::as_str).filter(|path| path.starts_with("docs/"));
    SERVICE_WORKER_TEMPLATE
        .replace("@BUILD@", build)
        .replace("@AT@", path_segment)
        .replace("@FILES@", &list(&mut inside.filter(|path| *path != SECOND_SERVICE_WORKER_FILE)))
        .replace("@MANUAL@", &list(&mut manual))
}
