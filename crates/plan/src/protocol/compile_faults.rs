//! Compiles the faults of a protocol.

use super::compiler::ProtocolCompiler;
use super::faults::{ProtocolFault, validate_fault_name};
use super::file::{FaultSpec, RequestSpec};
use super::placeholder::TemplateVariable;
use super::request::RequestTemplate;

const MAX_FAULTS: usize = 16;

impl ProtocolCompiler {
    /// Compiles the faults. `has_node_ids`: whether nodes report their IDs.
    pub(super) fn compile_faults(
        &mut self,
        specs: &[FaultSpec],
        has_node_ids: bool,
    ) -> Vec<ProtocolFault> {
        if specs.len() > MAX_FAULTS {
            self.add_problem("faults", format!("has more than {MAX_FAULTS}"));
        }
        let mut list: Vec<ProtocolFault> = Vec::new();
        for (i, spec) in specs.iter().enumerate().take(MAX_FAULTS) {
            let field_path = format!("faults.{i}");
            if let Err(text) = validate_fault_name(&spec.name) {
                self.add_problem(&format!("{field_path}.name"), text);
            }
            if list.iter().any(|fault| fault.name == spec.name) {
                self.add_problem(
                    &format!("{field_path}.name"),
                    format!("“{}” appears twice", spec.name),
                );
            }
            let request =
                self.compile_fault_request(&format!("{field_path}.request"), &spec.request);
            let undo = spec.undo.as_ref();
            let undo =
                undo.map(|undo| self.compile_fault_request(&format!("{field_path}.undo"), undo));
            let Some(request) = request else { continue };
            let fault = ProtocolFault {
                name: spec.name.clone(),
                at_leader: spec.at_leader,
                expects_no_response: spec.unanswered,
                request,
                undo: undo.flatten(),
            };
            if fault.needs_second_node() && !has_node_ids {
                self.add_problem(
                    &format!("{field_path}.request"),
                    "${target} needs “id_at” in “leader”",
                );
            }
            let others =
                [TemplateVariable::Key, TemplateVariable::Value, TemplateVariable::Version];
            let requests = [&fault.request].into_iter().chain(&fault.undo);
            let keyed = requests
                .flat_map(|r| [&r.path, &r.body])
                .any(|template| others.iter().any(|v| template.uses_variable(*v)));
            if keyed {
                self.add_problem(
                    &field_path,
                    "a fault has no key and no value: ${target} is its only placeholder",
                );
            }
            list.push(fault);
        }
        list
    }

    fn compile_fault_request(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
    ) -> Option<RequestTemplate> {
        self.with_variable(TemplateVariable::Target, |compiler| {
            compiler.compile_request(field_path, spec)
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::{built_in_protocol, compile_protocol};

    #[test]
    fn validates_fault_definitions() {
        let with = |faults: serde_json::Value| {
            let mut file =
                serde_json::to_value(built_in_protocol("insi").unwrap().source_file()).unwrap();
            file["faults"] = faults;
            match compile_protocol("custom", serde_json::from_value(file).unwrap()) {
                Ok(protocol) => protocol.faults().iter().map(|f| f.name.clone()).collect(),
                Err(problems) => problems.into_iter().map(|(field, _)| field).collect::<Vec<_>>(),
            }
        };
        let post = |path: &str| json!({"method": "POST", "path": path});
        let fault = |name: &str, path: &str| json!({"name": name, "request": post(path)});
        assert_eq!(with(json!([fault("stop", "/stop")])), ["stop"]);
        assert_eq!(with(json!([fault("Stop it", "/stop")])), ["faults.0.name"]);
        assert_eq!(with(json!([fault("say", "/stop")])), ["faults.0.name"]);
        let twice = json!([fault("stop", "/stop"), fault("stop", "/halt")]);
        assert_eq!(with(twice), ["faults.1.name"]);
        assert_eq!(with(json!([fault("stop", "/${key}")])), ["faults.0"]);
        assert_eq!(with(json!([fault("move", "/${target}")])), ["faults.0.request"]);
        assert_eq!(with(json!([fault("move", "stop")])), ["faults.0.request.path"]);
    }

    #[test]
    fn etcd_leader_transfer_targets_a_node_id() {
        let etcd = built_in_protocol("etcd").unwrap();
        let request = etcd.fault_request(0, "8689540491507038461").unwrap();
        assert_eq!(request.path, "/v3/maintenance/transfer-leadership");
        assert_eq!(request.body, r#"{"targetID":"8689540491507038461"}"#);
        assert!(etcd.undo_fault_request(0).is_none() && etcd.faults()[0].needs_second_node());
        let insi = built_in_protocol("insi").unwrap();
        assert_eq!(insi.undo_fault_request(0).unwrap().path, "/fault/resume");
        // An operation must not refer to another node.
        let mut file = insi.source_file().clone();
        file.operations[0].request.path = "/${target}".into();
        let problems = compile_protocol("custom", file).unwrap_err();
        assert_eq!(problems[0].0, "operations.0.request.path");
    }
}
