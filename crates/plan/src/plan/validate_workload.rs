//! Checks that a plan fits what the requests of its protocol need.

use super::BaseUrl;
use super::file::PlanFile;
use super::problem::ProblemCollector;
use crate::protocol::{CUSTOM_PROTOCOL, MAX_RENDERED_MIB, Protocol};

/// A larger preload is probably a mistake, and could fill the disks of a shared system.
const MAX_PRELOAD_GIB: u64 = 256;
const BYTES_PER_GIB: u64 = 1 << 30;

/// Checks the login's origin, the preloading and the data files against the protocol.
pub(super) fn validate_workload(
    file: &PlanFile,
    protocol: &Protocol,
    problems: &mut ProblemCollector,
) {
    if let Some(Err(message)) =
        protocol.login().and_then(|login| login.origin()).map(BaseUrl::parse)
    {
        problems.add("cluster.custom.login.origin", message);
    }
    if file.keys.preload && protocol.preload_operation().is_none() {
        problems.add("keys.preload", "needs a write that stores a value under ${key}, and this protocol has none. Use “setup” requests instead");
    }
    let preload_gib =
        (u64::from(file.keys.space) * u64::from(file.keys.value_bytes)) / BYTES_PER_GIB;
    if file.keys.preload && preload_gib > MAX_PRELOAD_GIB {
        problems.add("keys.preload", format!("would write {preload_gib} GiB, and the limit is {MAX_PRELOAD_GIB} GiB: use fewer keys or smaller values"));
    }
    if let Some(name) = protocol
        .find_oversized_request(file.keys.value_bytes, &|_, _| None)
        .filter(|_| protocol.name() == CUSTOM_PROTOCOL)
    {
        problems.add("keys.value_bytes", format!("makes the request “{name}” longer than {MAX_RENDERED_MIB} MiB: use smaller values, or repeat fewer items"));
    }
    let used = protocol.data_file_names();
    for name in file.data.keys().filter(|name| !used.contains(name.as_str())) {
        problems.add(
            &format!("data.{name}"),
            format!(
                "no request uses it: write ${{{name}.COLUMN}} in the protocol, or leave it out"
            ),
        );
    }
}
