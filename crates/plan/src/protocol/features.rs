//! Finds the features that a protocol uses, and that not every way of running a plan supports.

use std::collections::BTreeSet;

use super::Protocol;
use super::file::ProtocolFile;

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
                self.file.requests().any(|spec| !spec.multipart.is_empty()),
            ),
        ];
        used.into_iter().filter_map(|(feature, is_used)| is_used.then_some(feature)).collect()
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
