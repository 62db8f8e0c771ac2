//! Which features a protocol uses, and which data files it needs.

use std::collections::BTreeSet;

use serde_json::Value;

use super::Protocol;
use super::file::{CaptureSpec, ProtocolFile, RequestSpec};
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, TemplateVariable, parse_dynamic};
use super::request::{MAX_RENDERED_BYTES, RequestTemplate};
use super::template::parse_repetition;
use super::types::HttpMethod;

/// Version 1 allows this many operations.
const MAX_VERSION_1_OPERATIONS: usize = 64;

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
        }
    }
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
            (ProtocolFeature::Cookies, self.file.cookies),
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
                requests().any(|request| !request.header_templates.is_empty()),
            ),
            (
                ProtocolFeature::MultipartBody,
                request_specs(&self.file).any(|spec| !spec.multipart.is_empty()),
            ),
        ];
        used.into_iter().filter_map(|(feature, is_used)| is_used.then_some(feature)).collect()
    }

    pub fn data_file_uses(&self) -> Vec<DataFileUse<'_>> {
        let mut uses = Vec::new();
        for (name, request) in self.dynamic_requests() {
            let headers =
                request.header_templates.iter().map(|(_, template)| ("a header", template));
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
                        is_typed: encoder == super::encoding::PlaceholderEncoding::Typed
                            && self.source_file().version >= 3,
                        place: format!("{part} of “{name}”"),
                    });
                }
            }
        }
        uses
    }

    /// The name of a request that would be longer than 64 MiB, with values of this size and the
    /// mean size of each file's column.
    pub fn find_oversized_request(
        &self,
        value_bytes: u32,
        cell_bytes: &dyn Fn(&str, &str) -> Option<u64>,
    ) -> Option<&str> {
        let length_of = |placeholder: &Placeholder| match placeholder {
            Placeholder::Variable(TemplateVariable::Value) => Some(value_bytes.into()),
            Placeholder::Column { file, column } => cell_bytes(file, column),
            _ => None,
        };
        let is_oversized = |request: &RequestTemplate| {
            request
                .head_templates()
                .chain([&request.body])
                .any(|template| template.estimated_length(&length_of) > MAX_RENDERED_BYTES)
        };
        self.dynamic_requests().find(|(_, request)| is_oversized(request)).map(|(name, _)| name)
    }

    /// The names of the data files that it needs.
    pub fn data_file_names(&self) -> BTreeSet<&str> {
        self.data_file_uses().into_iter().map(|found| found.file).collect()
    }

    /// The requests that may have dynamic placeholders, with their names.
    fn dynamic_requests(&self) -> impl Iterator<Item = (&str, &RequestTemplate)> {
        let client_teardown = self.client_steps.teardown.iter().map(|step| &step.operation);
        let operations = self
            .operations
            .iter()
            .chain(&self.cleanup_requests)
            .chain(&self.setup)
            .chain(&self.teardown)
            .chain(&self.client_steps.setup)
            .chain(client_teardown);
        let login = self.login.iter().map(|login| ("login", &login.request));
        operations.map(|operation| (operation.name.as_str(), &operation.request)).chain(login)
    }
}

fn request_specs(file: &ProtocolFile) -> impl Iterator<Item = &RequestSpec> {
    let steps = file.steps().map(|step| &step.request);
    file.operations.iter().map(|operation| &operation.request).chain(steps)
}

/// Whether a protocol has anything that version 1 lacks. Only version 2 has placeholders in
/// headers, so `${key}` in a header of version 1 stays text.
pub(super) fn needs_version_2(file: &ProtocolFile) -> bool {
    let is_new_request = |request: &RequestSpec| {
        request.method == HttpMethod::Options
            || !request.multipart.is_empty()
            || request
                .headers
                .values()
                .chain([&request.path])
                .any(|text| has_dynamic_placeholder(text))
            || request.body.as_ref().is_some_and(is_dynamic_body)
    };
    file.login.is_some()
        || file.auth.as_ref().is_some_and(|auth| auth.sigv4)
        || file
            .events
            .as_ref()
            .is_some_and(|events| events.accepts_key_header || events.http_with_key)
        || !file.setup.is_empty()
        || !file.teardown.is_empty()
        || file.operations.len() > MAX_VERSION_1_OPERATIONS
        || file.operations.iter().any(|spec| spec.has_named_pool() || spec.deleted_by.is_some())
        || file.headers.values().any(|text| has_dynamic_placeholder(text))
        || request_specs(file).any(is_new_request)
}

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

/// Whether a protocol has anything that version 3 lacks.
pub(super) fn needs_version_4(file: &ProtocolFile) -> bool {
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
    let mut names =
        text.split("${").skip(1).filter_map(|rest| rest.split(['}', '|']).next()).map(str::trim);
    names.any(|name| name == RUN_PLACEHOLDER || parse_dynamic(name).is_some())
}

#[cfg(test)]
mod tests {
    use crate::protocol::compile::parse_protocol;

    #[test]
    fn a_data_file_in_a_cleanup_request_counts_as_used() {
        let json = r#"{"version": 3, "title": "t", "key": "k${n}", "operations": [{
            "name": "put", "kind": "write", "key": "any", "pool": "none",
            "request": {"method": "PUT", "path": "/${key}"},
            "cleanup": {"method": "DELETE", "path": "/${key}?by=${users.name}"}}]}"#;
        let protocol = parse_protocol("custom", json).unwrap();
        assert_eq!(protocol.data_file_uses().len(), 1);
    }
}
