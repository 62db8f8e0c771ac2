//! Detects that all operations address the same record, which makes a load unrealistic.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::edit::is_literal_id;
use fwit_plan::protocol::file::{NO_POOL, OperationSpec};

use crate::urls::last_path_segment;

/// The apparent hard-coded key, if no operation has a key placeholder: the last segment of a path
/// that ends in a number, or that several methods use.
pub(super) fn find_hard_coded_item_key(operations: &[OperationSpec]) -> Option<&str> {
    if operations.iter().any(|operation| operation.pool != NO_POOL) {
        return None;
    }
    // GET and POST share the URL of a collection.
    let item_operations = operations.iter().filter(|o| o.request.method != HttpMethod::Post);
    let paths: Vec<&str> = item_operations.map(|o| o.request.path.as_str()).collect();
    let is_key = |path: &&&str| {
        let last = last_path_segment(path);
        let is_version = last.starts_with('v') && last.len() < 4;
        let is_numbered =
            is_literal_id(last) || last.ends_with(|c: char| c.is_ascii_digit()) && !is_version;
        let is_shared = paths.iter().filter(|other| *other == *path).count() > 1;
        let depth = path.matches('/').count();
        !last.is_empty() && depth > 1 && (is_numbered || is_shared)
    };
    paths.iter().find(is_key).map(|path| last_path_segment(path))
}
