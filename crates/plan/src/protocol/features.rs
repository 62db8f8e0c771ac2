//! Finds the features that a protocol uses, and that not every way of running a plan supports.

use std::collections::BTreeSet;

use super::Protocol;
use super::encoding::PlaceholderEncoding;
use super::file::{FlowStepSpec, ProtocolFile};
use super::headers::path_on_node;
use super::placeholder::Placeholder;
use super::template_text::placeholder_names;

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
                        is_typed: encoder == PlaceholderEncoding::Typed,
                        place: format!("{part} of “{name}”"),
                    });
                }
            }
        }
        for operation in self.all_operations() {
            for placeholder in operation.expected_placeholders() {
                let Placeholder::Column { file, column } = placeholder else { continue };
                uses.push(DataFileUse {
                    file,
                    column: Some(column),
                    is_in_path: false,
                    is_typed: false,
                    place: format!("the “expect” of “{}”", operation.name),
                });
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
pub(super) fn has_flows(file: &ProtocolFile) -> bool {
    !file.flows.is_empty()
        || file.operations.iter().any(|spec| !spec.has_named_pool() && !spec.capture.is_empty())
}

pub(super) fn tests_header_or_size(file: &ProtocolFile) -> bool {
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
    /// Whether it has the encoder `typed`.
    pub is_typed: bool,
    /// For messages: `the body of “create”`.
    pub place: String,
}

pub(super) fn has_expectations(file: &ProtocolFile) -> bool {
    file.operations.iter().any(|spec| !spec.expect.is_empty())
        || file.steps().any(|step| !step.expect.is_empty())
}

pub(super) fn has_short_unique_value(file: &ProtocolFile) -> bool {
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
