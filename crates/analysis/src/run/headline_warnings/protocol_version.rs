//! Warns of problems that a newer version of the protocol format would avoid.

use fwit_plan::protocol::file::{OperationSpec, ProtocolFile};
use fwit_run_file::format::RunFile;

use crate::run::useless_responses::is_create;

const UNSUPPORTED_MEDIA_TYPE: u16 = 415;

pub(super) fn protocol_version_hints(file: &RunFile) -> Vec<String> {
    let Some(protocol) = file.plan.cluster.custom.as_ref().filter(|protocol| protocol.version < 3)
    else {
        return Vec::new();
    };
    let hint = |spec: &OperationSpec, problem: &str| {
        format!(r#"“{}” {problem}. Write "version": 3 in the protocol to change that."#, spec.name)
    };
    let mut hints = Vec::new();
    if let Some(spec) = find_conflicting_uuid(file, protocol) {
        hints.push(hint(spec, "had conflicts, and its ${uuid} repeats in every run"));
    }
    if let Some(spec) = find_refused_json(file, protocol) {
        hints.push(hint(spec, "got status 415, and its JSON was sent as text/plain"));
    }
    hints
}

fn find_conflicting_uuid<'a>(
    file: &RunFile,
    protocol: &'a ProtocolFile,
) -> Option<&'a OperationSpec> {
    protocol.operations.iter().find(|spec| {
        is_create(spec)
            && spec.request.mentions("uuid")
            && file.totals.get(&spec.name).is_some_and(|counts| counts.conflict > 0)
    })
}

fn find_refused_json<'a>(file: &RunFile, protocol: &'a ProtocolFile) -> Option<&'a OperationSpec> {
    protocol.operations.iter().find(|spec| {
        let errors = file.errors.iter().filter(|group| group.op == spec.name);
        let mut samples = errors.flat_map(|group| &group.samples);
        spec.request.has_untyped_json(&protocol.headers)
            && samples.any(|sample| sample.status == UNSUPPORTED_MEDIA_TYPE)
    })
}
