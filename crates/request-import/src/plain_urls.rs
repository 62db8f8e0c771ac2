//! Builds a protocol that sends exactly the given URLs, as `fwit run URL` does.

use std::collections::BTreeSet;

use fwit_plan::protocol::edit::unique_operation_name;
use fwit_plan::protocol::file::{OperationSpec, ProtocolFile, RequestSpec};

/// One operation for each path. `request` has the method, the body and its type.
pub fn protocol_for_paths(paths: &[&str], request: &RequestSpec) -> ProtocolFile {
    let mut names = BTreeSet::new();
    let operations = paths.iter().map(|path| {
        let request = RequestSpec { path: path.to_string(), ..request.clone() };
        OperationSpec::without_key(unique_operation_name("", &request, &mut names), request)
    });
    ProtocolFile { no_status_requests: true, ..ProtocolFile::new("HTTP", operations.collect()) }
}
