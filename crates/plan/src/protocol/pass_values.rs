//! The values that a pass through a flow has at one of its steps, with where each comes from.

use super::file::{CaptureSpec, OperationSpec, ProtocolFile};
use super::operation_kind::OperationKind;
use super::request_verbs::is_delete_request;
use super::template_text::placeholder_names;
use crate::json::to_compact_string;
use crate::secret::{is_csrf_name, is_secret_name};

#[derive(Clone, Debug)]
pub(super) enum Origin {
    Read,
    Write(usize),
    /// From `set`. `writer` is the first write that sends it.
    Fixed {
        template: String,
        writer: Option<usize>,
    },
}

/// Each name appears once, unless several requests of the setups capture it. The latest is last.
#[derive(Default)]
pub(super) struct KnownValues(Vec<(String, Origin)>);

impl KnownValues {
    /// The values that the reads of a setup capture, except tokens.
    pub fn read_in_setup(file: &ProtocolFile) -> KnownValues {
        let reads = file
            .setup
            .iter()
            .chain(&file.client_setup)
            .filter(|step| !step.request.method.has_body());
        let names = reads.flat_map(|step| step.capture.keys());
        let names = names.filter(|name| !is_csrf_name(name) && !is_secret_name(name));
        KnownValues(names.map(|name| (name.clone(), Origin::Read)).collect())
    }

    pub fn names(&self) -> impl Iterator<Item = &String> {
        self.0.iter().map(|(name, _)| name)
    }

    pub fn origin_of(&self, name: &str) -> Option<&Origin> {
        self.0.iter().find(|(other, _)| other == name).map(|(_, origin)| origin)
    }

    pub fn learn(&mut self, name: &str, origin: Origin) {
        self.0.retain(|(other, _)| other != name);
        self.0.push((name.to_string(), origin));
    }

    /// Notes the values that an operation captures, and the fixed values that it writes first.
    pub fn learn_from_operation(&mut self, op: usize, spec: &OperationSpec) {
        let is_write = spec.kind == OperationKind::Write;
        if is_write && !is_delete_request(spec) {
            let text = to_compact_string(&spec.request);
            for (name, origin) in &mut self.0 {
                if let Origin::Fixed { writer, .. } = origin
                    && placeholder_names(&text).any(|used| used == name.as_str())
                {
                    writer.get_or_insert(op);
                }
            }
        }
        for (name, place) in &spec.capture {
            // A write may return a list with older records. Two picks from it differ by chance, so
            // they are no evidence for a new ID.
            let is_from_list =
                matches!(place, CaptureSpec::Pointer(pointer) if pointer.contains("/*"));
            let may_be_new = is_write && (spec.always_creates || !is_from_list);
            self.learn(name, if may_be_new { Origin::Write(op) } else { Origin::Read });
        }
    }
}
