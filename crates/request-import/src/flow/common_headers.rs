//! Moves the headers that all requests share to the protocol's own headers.

use fwit_plan::protocol::file::ProtocolFile;

use crate::placeholders::Placeholders;

/// Writes the literal headers that all requests have only once.
pub(super) fn share_common_headers(file: &mut ProtocolFile) {
    let operations = file.operations.iter_mut().map(|operation| &mut operation.request.headers);
    let setup = file.client_setup.iter_mut().map(|step| &mut step.request.headers);
    let all = Vec::from_iter(operations.chain(setup));
    let [first, others @ ..] = &all[..] else { return };
    let is_common = |(name, value): &(&String, &String)| {
        !value.has_placeholder() && others.iter().all(|headers| headers.get(*name) == Some(value))
    };
    file.headers =
        first.iter().filter(is_common).map(|(name, value)| (name.clone(), value.clone())).collect();
    for headers in all {
        headers.retain(|name, _| !file.headers.contains_key(name));
    }
}
