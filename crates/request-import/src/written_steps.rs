//! Writes imported requests as people write them: a flow as steps, and a mix in the long form.

use std::collections::BTreeSet;

use fwit_plan::plan::PlanDocument;
use fwit_plan::protocol::edit::{FLOW_NAME, unique_operation_name};
use fwit_plan::protocol::file::{
    CaptureSpec, FORM_CONTENT_TYPE, FlowStepSpec, ProtocolFile, RequestSpec, StepSpec, decode_form,
};
use serde_json::{Map, Value, json};

type Fields = Map<String, Value>;

const JSON_CONTENT_TYPE: &str = "application/json";

/// The fields of a plan with an import's requests, and no nodes yet.
pub(crate) fn write_requests(file: &ProtocolFile) -> PlanDocument {
    write_flow(file).filter(|short| has_requests_of(short, file)).unwrap_or_else(|| {
        let mut long = PlanDocument::default();
        // It is in the long form already.
        drop(long.set_protocol_file(file));
        long
    })
}

fn write_flow(file: &ProtocolFile) -> Option<PlanDocument> {
    let steps = file.flows.get(FLOW_NAME)?.iter().map(|step| write_step(file, step));
    let setup = |steps: &[StepSpec]| Value::from_iter(steps.iter().map(write_setup_step));
    let fields = [
        ("headers", json!(file.headers)),
        ("cookies", json!(file.cookies)),
        ("auth", json!(file.auth)),
        ("login", json!(file.login)),
        ("setup", setup(&file.setup)),
        ("client_setup", setup(&file.client_setup)),
        ("steps", steps.collect::<Option<_>>()?),
    ];
    let given =
        fields.into_iter().filter(|(_, it)| ![Value::Null, json!([]), json!({})].contains(it));
    let all = [("url", json!([]))].into_iter().chain(given);
    Some(Fields::from_iter(all.map(|(name, value)| (name.into(), value))).into())
}

/// A step of one of the file's flows. Repeated steps share their operation by its name.
pub fn write_step(file: &ProtocolFile, step: &FlowStepSpec) -> Option<Value> {
    let operation = file.find_operation(step.operation())?;
    let uses = file.flows.values().flatten().filter(|it| it.operation() == operation.name);
    let generated_name = unique_operation_name("", &operation.request, &mut BTreeSet::new());
    let mut fields = write_request(&operation.request);
    if operation.name != generated_name || uses.count() > 1 {
        fields.insert("name".into(), json!(operation.name));
    }
    let implied = ["name", "kind", "key", "pool", "off_by_default", "do"];
    add_other_fields(&mut fields, json!(operation), &implied);
    add_other_fields(&mut fields, json!(step.to_options()), &implied);
    if let Some(request) = &operation.cleanup {
        fields.insert("cleanup".into(), write_request(request).into());
    }
    Some(fields.into())
}

/// Only the long spelling has rules for responses.
pub fn write_setup_step(step: &StepSpec) -> Value {
    if !step.response_rules.is_empty() || step.at.is_some() {
        return json!(step);
    }
    let mut fields = write_request(&step.request);
    add_other_fields(&mut fields, json!(step), &[]);
    fields.into()
}

fn add_other_fields(fields: &mut Fields, spec: Value, implied: &[&str]) {
    let Value::Object(spec) = spec else { return };
    for (name, mut value) in spec {
        if name == "capture" {
            for place in value.as_object_mut().into_iter().flat_map(Map::values_mut) {
                *place = place.get("pointer").unwrap_or(place).clone();
            }
        }
        if name != "request" && !implied.contains(&name.as_str()) {
            fields.insert(name, value);
        }
    }
}

/// A JSON pointer needs no field of its own.
pub fn write_capture(place: &CaptureSpec) -> Value {
    match place {
        CaptureSpec::Pointer(pointer) => json!(pointer),
        place => json!(place),
    }
}

/// The method with the path, the headers and the body.
pub fn write_request(request: &RequestSpec) -> Fields {
    let mut request = request.clone();
    move_type_to_headers(&mut request);
    let RequestSpec { method, path, body, content_type, headers, multipart } = request;
    let mut fields = Fields::from_iter([(method.name().to_ascii_lowercase(), path.into())]);
    if !headers.is_empty() {
        fields.insert("headers".into(), json!(headers));
    }
    let form = content_type.and_then(|_| decode_form(body.as_ref()?.as_str()?));
    let body = match (form, body) {
        (Some(form), _) => Some(("form", form.into())),
        (None, body) => body.map(|body| (if body.is_string() { "body" } else { "json" }, body)),
    };
    let parts = (!multipart.is_empty()).then(|| ("multipart", json!(multipart)));
    fields.extend(body.into_iter().chain(parts).map(|(name, value)| (name.into(), value)));
    fields
}

/// A step has no `type`. It stays only where `form` gives it, and JSON needs none.
fn move_type_to_headers(request: &mut RequestSpec) {
    let text = request.body.as_ref().and_then(Value::as_str);
    let is_form = |kind: &str| kind == FORM_CONTENT_TYPE && text.and_then(decode_form).is_some();
    let stated = request.content_type.take_if(|kind| !is_form(kind));
    let needed = stated.filter(|kind| text.is_some() || kind != JSON_CONTENT_TYPE);
    request.headers.extend(needed.map(|kind| ("Content-Type".into(), kind)));
}

/// Whether a document sends the requests of `file`, and evaluates their responses alike.
pub fn has_requests_of(document: &PlanDocument, file: &ProtocolFile) -> bool {
    let normalize = |mut file: ProtocolFile| {
        let setups = [&mut file.setup, &mut file.client_setup].into_iter().flatten();
        let operations = file.operations.iter_mut().map(|spec| &mut spec.request);
        operations.chain(setups.map(|step| &mut step.request)).for_each(move_type_to_headers);
        // In the short form, an operation exists only as long as its step does.
        file.operations.iter_mut().for_each(|spec| spec.off_by_default = None);
        file.operations.sort_by(|a, b| a.name.cmp(&b.name));
        file.client_setup.sort_by(|a, b| a.flow.cmp(&b.flow));
        ProtocolFile { title: String::new(), auth: None, no_status_requests: true, ..file }
    };
    let written = document.expand().ok().and_then(|plan| plan.cluster.custom);
    written.map(normalize) == Some(normalize(file.clone()))
}
