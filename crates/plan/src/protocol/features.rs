//! Finds the features that a protocol uses, and that not every way of running a plan supports.

use std::collections::BTreeSet;

use serde_json::Value;

use super::encoding::PlaceholderEncoding;
use super::file::{CaptureSpec, FlowStepSpec, ProtocolFile, RequestSpec};
use super::headers::path_on_node;
use super::http_method::HttpMethod;
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, parse_dynamic};
use super::template::parse_repetition;
use super::template_text::placeholder_names;
use super::{CUSTOM_PROTOCOL, Protocol};

/// A feature that not every way of running a plan supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProtocolFeature {
    Login,
    SignedRequests,
    SetupOrTeardown,
    ClientSteps,
    Cookies,
    Flows,
    HeaderOrSizeRules,
    NamedPools,
    DataFiles,
    RepeatedItems,
    HeaderPlaceholders,
    MultipartBody,
    Expectations,
    ShortUniqueValues,
}

impl ProtocolFeature {
    pub fn label(self) -> &'static str {
        match self {
            ProtocolFeature::Login => "a login",
            ProtocolFeature::SignedRequests => "signed requests",
            ProtocolFeature::SetupOrTeardown => "setup or teardown requests",
            ProtocolFeature::ClientSteps => "a setup or teardown for each client",
            ProtocolFeature::Cookies => "cookies",
            ProtocolFeature::Flows => "flows or their captures",
            ProtocolFeature::HeaderOrSizeRules => "rules for headers or sizes",
            ProtocolFeature::NamedPools => "IDs from responses (named pools)",
            ProtocolFeature::DataFiles => "data files",
            ProtocolFeature::RepeatedItems => "repeated items ($repeat)",
            ProtocolFeature::HeaderPlaceholders => "placeholders in headers",
            ProtocolFeature::MultipartBody => "multipart bodies",
            ProtocolFeature::Expectations => "expectations",
            ProtocolFeature::ShortUniqueValues => "the placeholder unique",
        }
    }
}

impl Protocol {
    pub fn features(&self) -> BTreeSet<ProtocolFeature> {
        let requests = || self.dynamic_requests().map(|(_, request)| request);
        let used = [
            (ProtocolFeature::Login, self.login().is_some()),
            (ProtocolFeature::SignedRequests, self.signs_requests()),
            (ProtocolFeature::SetupOrTeardown, !self.setup.is_empty() || !self.teardown.is_empty()),
            (
                ProtocolFeature::ClientSteps,
                !self.file.client_setup.is_empty() || !self.file.client_teardown.is_empty(),
            ),
            (ProtocolFeature::Cookies, self.file.keeps_cookies()),
            (ProtocolFeature::Expectations, has_expectations(&self.file)),
            (ProtocolFeature::ShortUniqueValues, has_short_unique_value(&self.file)),
            (ProtocolFeature::Flows, has_flows(&self.file)),
            (ProtocolFeature::HeaderOrSizeRules, tests_header_or_size(&self.file)),
            (
                ProtocolFeature::NamedPools,
                self.file.operations.iter().any(|spec| spec.has_named_pool()),
            ),
            (ProtocolFeature::DataFiles, !self.data_file_uses().is_empty()),
            (
                ProtocolFeature::RepeatedItems,
                requests().any(|request| request.body.has_repetition()),
            ),
            (
                ProtocolFeature::HeaderPlaceholders,
                requests().any(|request| {
                    !request.header_templates.is_empty() || !request.paths_on_node.is_empty()
                }),
            ),
            (
                ProtocolFeature::MultipartBody,
                self.file.requests().any(|spec| !spec.multipart.is_empty()),
            ),
        ];
        used.into_iter().filter_map(|(feature, is_used)| is_used.then_some(feature)).collect()
    }

    pub(crate) fn data_file_uses(&self) -> Vec<DataFileUse<'_>> {
        let mut uses = Vec::new();
        for (name, request) in self.dynamic_requests() {
            let headers = request
                .header_templates
                .iter()
                .chain(&request.paths_on_node)
                .map(|(_, template)| ("a header", template));
            for (part, template) in
                headers.chain([("the path", &request.path), ("the body", &request.body)])
            {
                for (placeholder, encoder) in template.placeholders() {
                    let (file, column) = match placeholder {
                        Placeholder::Column { file, column } => (file, Some(column.as_str())),
                        Placeholder::File(file) => (file, None),
                        _ => continue,
                    };
                    let is_in_path =
                        request.path.placeholders_before_query().any(|other| other == placeholder);
                    uses.push(DataFileUse {
                        file,
                        column,
                        is_in_path,
                        is_typed: encoder == PlaceholderEncoding::Typed
                            && self.file.version >= DECIMAL_COMMA_VERSION,
                        place: format!("{part} of “{name}”"),
                    });
                }
            }
        }
        uses
    }

    /// The names of the data files that it needs.
    pub fn data_file_names(&self) -> BTreeSet<&str> {
        self.data_file_uses().into_iter().map(|found| found.file).collect()
    }
}

/// A capture outside a named pool is for the later steps of a flow, so it counts too.
fn has_flows(file: &ProtocolFile) -> bool {
    !file.flows.is_empty()
        || file.operations.iter().any(|spec| !spec.has_named_pool() && !spec.capture.is_empty())
}

fn tests_header_or_size(file: &ProtocolFile) -> bool {
    let of_operations = file.operations.iter().flat_map(|spec| &spec.response_rules);
    let rules = file
        .steps()
        .flat_map(|step| &step.response_rules)
        .chain(of_operations)
        .chain(&file.response_rules);
    let renewals =
        file.login.iter().flat_map(|login| &login.renew_on).flat_map(|rejection| &rejection.when);
    let mut conditions = rules.flat_map(|rule| &rule.when).chain(renewals);
    conditions.any(|when| when.header.is_some() || when.larger_than.or(when.smaller_than).is_some())
}

/// One use of a data file by a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataFileUse<'a> {
    pub file: &'a str,
    /// `None` if the whole file is sent.
    pub column: Option<&'a str>,
    /// Whether the cell is in the path, before the query.
    pub is_in_path: bool,
    /// Whether it has the encoder `typed`, in a protocol that reads decimal commas.
    pub is_typed: bool,
    /// For messages: `the body of “create”`.
    pub place: String,
}

/// The first version with generated values, data files, logins and placeholders in headers.
pub(super) const DYNAMIC_VALUES_VERSION: u32 = 2;
/// The first version that adds the content type and the encoders of a JSON body by itself.
pub(super) const INFERRED_JSON_VERSION: u32 = 3;
/// The first version in which `typed` reads decimal commas.
const DECIMAL_COMMA_VERSION: u32 = 3;
/// The first version with flows, and with state for each client.
pub(crate) const FLOWS_VERSION: u32 = 4;

/// The first version with `changes_listed_records` in a teardown, `enabled` and `find_by`.
pub(crate) const RECORD_SAFETY_VERSION: u32 = 5;
/// The first version with `expect`, and with what the short form of a plan needs.
const EXPECTATIONS_VERSION: u32 = 6;
/// Version 1 allows this many operations.
const MAX_VERSION_1_OPERATIONS: usize = 64;

/// The file's version, raised to the one that its features need.
pub fn required_version(name: &str, file: &ProtocolFile) -> u32 {
    if needs_version_6(file) {
        return file.version.max(EXPECTATIONS_VERSION);
    }
    if needs_version_5(file) {
        return file.version.max(RECORD_SAFETY_VERSION);
    }
    // No plan contains a built-in protocol, and another version would change its requests.
    if needs_version_4(file) && name == CUSTOM_PROTOCOL {
        file.version.max(FLOWS_VERSION)
    } else if needs_version_2(file) {
        file.version.max(DYNAMIC_VALUES_VERSION)
    } else {
        file.version
    }
}

/// Whether a protocol has anything that version 1 lacks. Only version 2 has placeholders in
/// headers, so `${key}` in a header of version 1 stays text.
fn needs_version_2(file: &ProtocolFile) -> bool {
    let has_key_in_stream_header = file
        .events
        .as_ref()
        .is_some_and(|events| events.accepts_key_header || events.http_with_key);
    file.login.is_some()
        || file.auth.as_ref().is_some_and(|auth| auth.sigv4)
        || has_key_in_stream_header
        || !file.setup.is_empty()
        || !file.teardown.is_empty()
        || file.operations.len() > MAX_VERSION_1_OPERATIONS
        || file.operations.iter().any(|spec| spec.has_named_pool() || spec.deleted_by.is_some())
        || file.headers.values().any(|text| has_dynamic_placeholder(text))
        || file.requests().any(request_needs_version_2)
}

fn request_needs_version_2(request: &RequestSpec) -> bool {
    let mut head = request.headers.values().chain([&request.path]);
    request.method == HttpMethod::Options
        || !request.multipart.is_empty()
        || head.any(|text| has_dynamic_placeholder(text))
        || request.body.as_ref().is_some_and(is_dynamic_body)
}

/// Whether a protocol has anything that version 3 lacks.
fn needs_version_4(file: &ProtocolFile) -> bool {
    let of_operations =
        file.operations.iter().flat_map(|spec| spec.key_from.iter().chain(spec.capture.values()));
    let of_steps = file.steps().flat_map(|step| step.capture.values());
    let mut captures =
        of_operations.chain(of_steps).chain(file.login.iter().flat_map(|login| &login.token));
    file.has_client_state()
        || has_flows(file)
        || tests_header_or_size(file)
        || file.steps().any(|step| step.at.is_some())
        || file.login.as_ref().is_some_and(|login| !login.response_rules.is_empty())
        || captures.any(|place| !matches!(place, CaptureSpec::Pointer(_) | CaptureSpec::Header(_)))
}

fn needs_version_5(file: &ProtocolFile) -> bool {
    file.steps().any(|step| step.changes_listed_records)
        || file.operations.iter().any(|spec| !spec.find_by.is_empty())
        || file.flows.values().flatten().any(|step| !step.is_enabled() || step.reason().is_some())
}

fn needs_version_6(file: &ProtocolFile) -> bool {
    let mut think_times =
        file.flows.values().flatten().filter_map(|step| step.options()?.think.as_ref()?.as_str());
    file.cookies_per_pass
        || file.typed_captures
        || file.decode_html
        || has_expectations(file)
        || has_short_unique_value(file)
        || uses_node_placeholder(file)
        || think_times.any(|text| text.contains(".."))
}

fn has_expectations(file: &ProtocolFile) -> bool {
    file.operations.iter().any(|spec| spec.expect.is_some())
        || file.steps().any(|step| step.expect.is_some())
}

fn has_short_unique_value(file: &ProtocolFile) -> bool {
    placeholder_names(&crate::json::to_compact_string(file)).any(|name| name.starts_with("unique("))
}

/// A value of the protocol's own with the name `node` takes precedence.
pub(super) fn uses_node_placeholder(file: &ProtocolFile) -> bool {
    let requests = file.requests().chain(file.login.iter().map(|login| &login.request));
    let mut headers = requests.flat_map(|request| &request.headers).chain(&file.headers);
    headers.any(|(name, value)| path_on_node(name, value).is_some())
        && !file.all_as_operations().any(|spec| spec.capture.contains_key("node"))
        && !file
            .flows
            .values()
            .flatten()
            .flat_map(FlowStepSpec::fixed_values)
            .any(|(name, _)| name == "node")
}

fn is_dynamic_body(body: &Value) -> bool {
    match body {
        Value::String(text) => has_dynamic_placeholder(text),
        Value::Array(items) => items.iter().any(is_dynamic_body),
        Value::Object(members) => {
            parse_repetition(members).is_some()
                || members
                    .iter()
                    .any(|(name, value)| has_dynamic_placeholder(name) || is_dynamic_body(value))
        }
        _ => false,
    }
}

fn has_dynamic_placeholder(text: &str) -> bool {
    placeholder_names(text).any(|name| name == RUN_PLACEHOLDER || parse_dynamic(name).is_some())
}

#[cfg(test)]
mod tests {
    use crate::protocol::compile::parse_protocol;

    #[test]
    fn a_data_file_in_a_cleanup_request_counts_as_used() {
        let json = r#"{"version": 3, "title": "t", "operations": [{
            "name": "put", "kind": "write", "key": "any", "pool": "none",
            "request": {"method": "PUT", "path": "/${key}"},
            "cleanup": {"method": "DELETE", "path": "/${key}?by=${users.name}"}}]}"#;
        let protocol = parse_protocol("custom", json).unwrap();
        assert_eq!(protocol.data_file_uses().len(), 1);
    }
}
