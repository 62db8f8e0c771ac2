//! The protocol file format: JSON, described in docs/reference/protocols.md.

mod cluster;
mod flow_step;
mod responses;
mod written_request;

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::http_method::HttpMethod;
use super::operation_kind::OperationKind;
use super::request_effect::RequestEffect;

pub use self::cluster::{
    EventStreamSpec, FaultSpec, LeaderDiscoverySpec, LeaderHintSpec, ServerMetricsSpec,
    StreamResumeSpec,
};
pub use self::flow_step::{FailureAction, FlowStepOptions, FlowStepSpec, RetrySpec};
pub use self::responses::{
    BodyConditionSpec, CaptureSpec, ExpectationList, ExpectationSpec, ResponseRuleSpec,
    ValueEncoding, ValueExtractorSpec,
};
pub(crate) use self::written_request::WrittenRequest;
pub use self::written_request::{FORM_CONTENT_TYPE, decode_form};
pub use super::capture_pattern::CapturePattern;

/// The current version of the format.
pub(super) const PROTOCOL_FORMAT_VERSION: u32 = 7;
pub(super) const MAX_TITLE_CHARS: usize = 60;
/// The names of the pools that every protocol has.
pub const VALUES_POOL: &str = "values";
pub(super) const BLOBS_POOL: &str = "blobs";
pub const NO_POOL: &str = "none";

/// A protocol as stored in a file, not yet compiled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "ProtocolFile"))]
// `migration.rs` implements the traits with the derived functions.
#[serde(deny_unknown_fields, remote = "Self")]
pub struct ProtocolFile {
    /// Always `fwit-dialect`.
    #[serde(default = "protocol_format_name")]
    pub format: String,
    /// Version of the format. By default, the current one.
    #[serde(default = "default_version")]
    pub version: u32,
    /// Its name, as shown to users.
    pub title: String,
    /// The version that it was tested with; empty if it was not tested.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub tested: String,
    /// Notes for its users: how to start the nodes, what fwit does not support.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub notes: String,
    /// Headers of every request.
    #[serde(deserialize_with = "super::headers::deserialize_headers")]
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth: Option<AuthSpec>,
    /// The request that obtains the token, which is then sent as `auth` describes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<LoginSpec>,
    /// Requests that are sent once before the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub setup: Vec<StepSpec>,
    /// Requests that are sent once after the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub teardown: Vec<StepSpec>,
    /// If true, each client has a cookie jar of its own. If false, no cookies are kept. By default,
    /// each pass of a flow has its own jar, except in a browser.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cookies: Option<bool>,
    /// Requests that each client sends once before the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub client_setup: Vec<StepSpec>,
    /// Requests that each client sends once after the load.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub client_teardown: Vec<StepSpec>,
    /// A query parameter that the nodes ignore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spare_parameter: Option<String>,
    pub operations: Vec<OperationSpec>,
    /// Operations in a fixed order, by the names that a plan's mix gives a weight.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub flows: BTreeMap<String, Vec<FlowStepSpec>>,
    /// Rules that apply to all operations, after their own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "answers")]
    pub response_rules: Vec<ResponseRuleSpec>,
    /// Where a `not_leader` response has the leader's address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<LeaderHintSpec>,
    /// The response header with the request's ID; `X-Request-Id` if omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request_id: Option<String>,
    /// How to find the leader; left out if the protocol has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<LeaderDiscoverySpec>,
    /// The nodes get only the operations, and no request that asks whether they respond.
    #[serde(default, skip_serializing_if = "is_false")]
    pub no_status_requests: bool,
    /// How to subscribe to events.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub events: Option<EventStreamSpec>,
    /// Where nodes report their metrics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vitals: Option<ServerMetricsSpec>,
    /// Faults that can be injected at a node, to see how the cluster reacts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<FaultSpec>,
}

/// How the API key is sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct AuthSpec {
    /// Name of the header.
    #[serde(default = "default_auth_header")]
    pub header: String,
    /// Text before the key: `Bearer `.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub prefix: String,
    /// The key is `user:password`, sent as HTTP Basic.
    #[serde(default, skip_serializing_if = "is_false")]
    pub basic: bool,
    /// The key is `ACCESS_KEY:SECRET`, and requests get an AWS Signature Version 4 for S3.
    #[serde(default, skip_serializing_if = "is_false")]
    pub sigv4: bool,
}

impl AuthSpec {
    pub fn bearer() -> AuthSpec {
        AuthSpec {
            header: default_auth_header(),
            prefix: "Bearer ".into(),
            basic: false,
            sigv4: false,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct OperationSpec {
    pub name: String,
    pub kind: OperationKind,
    #[serde(default)]
    pub key: KeySelectionSpec,
    /// The pool of keys that it uses.
    #[serde(default = "default_pool", skip_serializing_if = "is_default_pool")]
    pub pool: String,
    pub request: RequestSpec,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "answers")]
    pub response_rules: Vec<ResponseRuleSpec>,
    /// Any other response is an error.
    #[serde(default, skip_serializing_if = "ExpectationList::is_empty")]
    pub expect: ExpectationList,
    /// Where a successful response has the value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<ValueExtractorSpec>,
    /// Whether a read returns the newest value at every node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub linearizable: bool,
    /// Whether a node answers this read from its own copy of the data.
    #[serde(default, skip_serializing_if = "is_false")]
    pub local: bool,
    /// Whether a follower serves this read after confirming with the leader that its copy is current.
    /// A read that is neither `local` nor `confirmed` may be forwarded to the leader.
    #[serde(default, skip_serializing_if = "is_false")]
    pub confirmed: bool,
    /// Where a successful response has the key's version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version_at: Option<String>,
    /// Where a successful response has the key, such as the ID of a new item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_from: Option<CaptureSpec>,
    /// What it does to its record. By default, its method and the verbs in it decide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<RequestEffect>,
    /// The user's statement that it never returns the ID of an existing record.
    #[serde(default, skip_serializing_if = "is_false")]
    pub always_creates: bool,
    /// Allows it to update or delete records that the run has not created.
    #[serde(default, skip_serializing_if = "is_false")]
    pub changes_listed_records: bool,
    /// Values of the response, by the names of their placeholders. They stay with the key of a pool,
    /// and with the pass of a flow.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub capture: BTreeMap<String, CaptureSpec>,
    /// By the name of a capture, a value of `set`. The capture is taken from the item of a list that
    /// shows the UUID in this value.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub find_by: BTreeMap<String, String>,
    /// The operation with which cleanup deletes this one's keys, if they are in no pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_by: Option<String>,
    /// The request with which cleanup deletes its keys, or in a flow the records that it creates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleanup: Option<RequestSpec>,
    /// Why its weight is 0, unless a plan's mix gives it another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub off_by_default: Option<String>,
}

impl OperationSpec {
    /// An operation without rules and captures.
    pub fn new(
        name: String,
        kind: OperationKind,
        key: KeySelectionSpec,
        pool: &str,
        request: RequestSpec,
    ) -> OperationSpec {
        OperationSpec {
            name,
            kind,
            key,
            pool: pool.into(),
            request,
            response_rules: Vec::new(),
            expect: ExpectationList::default(),
            value: None,
            linearizable: false,
            version_at: None,
            key_from: None,
            effect: None,
            always_creates: false,
            changes_listed_records: false,
            capture: BTreeMap::new(),
            find_by: BTreeMap::new(),
            deleted_by: None,
            cleanup: None,
            local: false,
            confirmed: false,
            off_by_default: None,
        }
    }

    /// Also makes it the read or the write that the effect says.
    pub fn declare_effect(&mut self, effect: RequestEffect) {
        self.effect = Some(effect);
        self.kind = match (effect, self.kind) {
            (RequestEffect::Logout, kind) | (_, kind @ OperationKind::Publish) => kind,
            (RequestEffect::Read, _) => OperationKind::Read,
            _ => OperationKind::Write,
        };
    }

    /// Its `cleanup`, as an operation without a key.
    pub(super) fn cleanup_operation(&self) -> Option<OperationSpec> {
        let request = self.cleanup.clone()?;
        let (name, key) = (request.label(), KeySelectionSpec::Any);
        let delete = OperationSpec::new(name, OperationKind::Write, key, NO_POOL, request);
        Some(OperationSpec { effect: Some(RequestEffect::Delete), ..delete })
    }

    /// Its weight in a plan without a mix, unless it is a step of a flow.
    pub fn default_weight(&self) -> u32 {
        self.off_by_default.is_none().into()
    }

    /// Whether its pool has a name that the protocol chose.
    pub fn has_named_pool(&self) -> bool {
        ![VALUES_POOL, BLOBS_POOL, NO_POOL].contains(&self.pool.as_str())
    }

    /// Whether it adds keys to a named pool.
    pub fn fills_named_pool(&self) -> bool {
        self.has_named_pool() && (self.key_from.is_some() || self.key == KeySelectionSpec::Fresh)
    }
}

/// How to obtain a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct LoginSpec {
    /// The origin of the login server, if that is not a node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<String>,
    pub request: RequestSpec,
    /// May be left out if the login sets a cookie.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<CaptureSpec>,
    #[serde(default, rename = "answers", skip_serializing_if = "Vec::is_empty")]
    pub response_rules: Vec<ResponseRuleSpec>,
    /// How long a token is valid, if neither the response nor the token says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lifetime_s: Option<u32>,
    /// It is only sent if the key has the form `user:password`. Any other key is the token.
    #[serde(default, skip_serializing_if = "is_false")]
    pub optional: bool,
    /// The responses besides 401 that mean that the token is no longer valid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub renew_on: Vec<TokenRejectionSpec>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct TokenRejectionSpec {
    /// As in a [`ResponseRuleSpec`].
    pub status: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<BodyConditionSpec>,
}

/// A request of the setup or the teardown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct StepSpec {
    /// In `client_setup`, the flow whose own clients send it. They skip the requests without a flow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flow: Option<String>,
    /// The address of the node that it is sent to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<StepAddress>,
    pub request: RequestSpec,
    #[serde(default, rename = "answers", skip_serializing_if = "Vec::is_empty")]
    pub response_rules: Vec<ResponseRuleSpec>,
    /// Any other response is an error.
    #[serde(default, skip_serializing_if = "ExpectationList::is_empty")]
    pub expect: ExpectationList,
    /// Values of the response that all later requests may use.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub capture: BTreeMap<String, CaptureSpec>,
    /// What it does to its record. By default, its method and the verbs in it decide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<RequestEffect>,
    /// The user's statement that it never returns the ID of an existing record.
    #[serde(default, skip_serializing_if = "is_false")]
    pub always_creates: bool,
    /// Allows a request of a teardown to update or delete a record that the setup has not created.
    #[serde(default, skip_serializing_if = "is_false")]
    pub changes_listed_records: bool,
}

impl StepSpec {
    /// A step without rules and captures.
    pub fn new(request: RequestSpec) -> StepSpec {
        StepSpec {
            flow: None,
            at: None,
            expect: ExpectationList::default(),
            request,
            response_rules: Vec::new(),
            capture: BTreeMap::new(),
            effect: None,
            always_creates: false,
            changes_listed_records: false,
        }
    }

    /// It loses the operation's name, key and pool.
    pub fn from_operation(spec: OperationSpec) -> StepSpec {
        let OperationSpec {
            request, response_rules, expect, capture, effect, always_creates, ..
        } = spec;
        let plain = StepSpec::new(request);
        StepSpec { response_rules, expect, capture, effect, always_creates, ..plain }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum StepAddress {
    /// The node's `admin` address, or its own if it has none.
    Admin,
}

/// A part of a `multipart/form-data` body.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct MultipartSpec {
    pub name: String,
    /// A template, such as `${file(photo)}`.
    pub value: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub filename: Option<String>,
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
}

/// The key that an operation uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum KeySelectionSpec {
    #[default]
    Any,
    Known,
    Forget,
    Fresh,
    Counter,
    Topic,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(try_from = "WrittenRequest")]
pub struct RequestSpec {
    pub method: HttpMethod,
    /// Path and query.
    pub path: String,
    /// A text, or JSON, which is sent as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<Value>,
    /// Content type of the body.
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// The parts of a multipart body, instead of `body`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub multipart: Vec<MultipartSpec>,
}

impl RequestSpec {
    /// A request without a body or headers.
    pub fn new(method: HttpMethod, path: impl Into<String>) -> RequestSpec {
        RequestSpec {
            method,
            path: path.into(),
            body: None,
            content_type: None,
            headers: BTreeMap::new(),
            multipart: Vec::new(),
        }
    }

    /// Method and path, without secrets: `GET /items/${key}`.
    pub fn label(&self) -> String {
        format!("{} {}", self.method.name(), crate::secret::redact_path(&self.path))
    }

    /// Whether it has a JSON body, and neither it nor the protocol's headers name a content type.
    pub fn has_untyped_json(&self, common_headers: &BTreeMap<String, String>) -> bool {
        self.body.as_ref().is_some_and(|body| !body.is_string())
            && self.content_type.is_none()
            && !self
                .headers
                .keys()
                .chain(common_headers.keys())
                .any(|name| name.eq_ignore_ascii_case("content-type"))
    }

    /// Its `type`, or else that of its own headers or of the protocol's. Empty if there is none.
    pub(super) fn content_type_among<'a>(
        &'a self,
        common_headers: &'a BTreeMap<String, String>,
    ) -> &'a str {
        let mut headers = self.headers.iter().chain(common_headers);
        let header = headers.find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
        self.content_type.as_ref().or(header.map(|(_, value)| value)).map_or("", String::as_str)
    }

    /// Whether its path, headers or body contain this text.
    pub fn contains(&self, text: &str) -> bool {
        crate::json::to_compact_string(self).contains(text)
    }
}

impl ProtocolFile {
    pub(super) fn key_header(&self) -> Option<&str> {
        self.auth.as_ref().map(|auth| auth.header.as_str())
    }

    /// A protocol with only these operations.
    pub fn new(title: &str, operations: Vec<OperationSpec>) -> ProtocolFile {
        ProtocolFile {
            format: protocol_format_name(),
            version: PROTOCOL_FORMAT_VERSION,
            title: title.chars().take(MAX_TITLE_CHARS).collect(),
            tested: String::new(),
            notes: String::new(),
            headers: BTreeMap::new(),
            auth: None,
            login: None,
            setup: Vec::new(),
            teardown: Vec::new(),
            cookies: None,
            client_setup: Vec::new(),
            client_teardown: Vec::new(),
            spare_parameter: None,
            operations,
            flows: BTreeMap::new(),
            response_rules: Vec::new(),
            hint: None,
            request_id: None,
            leader: None,
            no_status_requests: false,
            events: None,
            vitals: None,
            faults: Vec::new(),
        }
    }

    /// Whether each client has a cookie jar of its own.
    pub fn keeps_cookies(&self) -> bool {
        self.cookies == Some(true)
    }

    /// Whether the passes of its flows keep cookies, and begin with those of the login and the client's
    /// setup. A page can't read them.
    pub fn keeps_cookies_in_passes(&self) -> bool {
        self.cookies.unwrap_or(cfg!(not(target_arch = "wasm32")))
    }

    pub fn find_operation(&self, name: &str) -> Option<&OperationSpec> {
        self.operations.iter().find(|spec| spec.name == name)
    }

    pub fn is_in_flow(&self, operation: &str) -> bool {
        self.flows.values().flatten().any(|step| step.operation() == operation)
    }

    /// Whether an operation is a step whose `cleanup` names its records by a value of the pass.
    pub fn is_step_with_cleanup(&self, spec: &OperationSpec) -> bool {
        spec.cleanup.as_ref().is_some_and(|cleanup| !cleanup.mentions_key())
            && self.is_in_flow(&spec.name)
    }

    pub fn has_step_with_cleanup(&self) -> bool {
        self.operations.iter().any(|spec| self.is_step_with_cleanup(spec))
    }

    /// The weights of a plan without a mix: those of the operations, then those of the flows.
    pub fn default_mix(&self) -> Vec<(String, u32)> {
        let weight = |spec: &OperationSpec| {
            if self.is_in_flow(&spec.name) { 0 } else { spec.default_weight() }
        };
        let operations = self.operations.iter().map(|spec| (spec.name.clone(), weight(spec)));
        operations.chain(self.flows.keys().map(|name| (name.clone(), 1))).collect()
    }

    /// Whether the clients of this flow have requests of their own in `client_setup`.
    pub fn has_own_client_setup(&self, flow: &str) -> bool {
        self.client_setup.iter().any(|step| step.flow.as_deref() == Some(flow))
    }

    /// The indices in `client_setup` of what the clients of a flow send, or without a flow those of
    /// the shared load.
    pub fn client_setup_range(&self, flow: Option<&str>) -> Range<usize> {
        let owner = flow.filter(|flow| self.has_own_client_setup(flow));
        let is_sent = |step: &&StepSpec| step.flow.as_deref() == owner;
        let start = self.client_setup.iter().take_while(|step| !is_sent(step)).count();
        start..start + self.client_setup[start..].iter().take_while(is_sent).count()
    }

    pub(crate) fn client_setup_of(&self, flow: Option<&str>) -> &[StepSpec] {
        &self.client_setup[self.client_setup_range(flow)]
    }

    /// The names that `client_setup` captures, but not for the clients of this flow.
    pub(crate) fn values_of_other_clients(&self, flow: Option<&str>) -> Vec<&String> {
        let own = || self.setup.iter().chain(self.client_setup_of(flow));
        let all = self.client_setup.iter().flat_map(|step| step.capture.keys());
        all.filter(|name| !own().any(|step| step.capture.contains_key(*name))).collect()
    }

    /// The requests of all setups and teardowns.
    pub fn steps(&self) -> impl Iterator<Item = &StepSpec> {
        [&self.setup, &self.client_setup, &self.client_teardown, &self.teardown]
            .into_iter()
            .flatten()
    }

    /// The operations, then the requests of setups and teardowns.
    pub(super) fn all_as_operations(&self) -> impl Iterator<Item = OperationSpec> {
        self.operations.iter().cloned().chain(self.steps().map(StepSpec::to_operation))
    }

    /// The requests of all operations, setups and teardowns.
    pub(super) fn requests(&self) -> impl Iterator<Item = &RequestSpec> {
        let steps = self.steps().map(|step| &step.request);
        self.operations.iter().map(|operation| &operation.request).chain(steps)
    }

    /// Whether each client has cookies or requests of its own.
    pub fn has_client_state(&self) -> bool {
        self.keeps_cookies() || !self.client_setup.is_empty() || !self.client_teardown.is_empty()
    }

    /// Of the run, or of its clients.
    pub fn has_teardown(&self) -> bool {
        !self.teardown.is_empty() || !self.client_teardown.is_empty()
    }

    /// Whether nodes report the leader.
    pub fn has_leader(&self) -> bool {
        let names_leader = |spec: &LeaderDiscoverySpec| {
            spec.leads.is_some() || spec.url_at.is_some() || spec.host_at.is_some()
        };
        self.leader.as_ref().is_some_and(names_leader)
    }
}

pub(super) fn protocol_format_name() -> String {
    "fwit-dialect".into()
}
fn default_version() -> u32 {
    PROTOCOL_FORMAT_VERSION
}
fn default_auth_header() -> String {
    "Authorization".into()
}
fn default_pool() -> String {
    VALUES_POOL.into()
}
fn is_default_pool(pool: &str) -> bool {
    pool == VALUES_POOL
}
#[allow(clippy::trivially_copy_pass_by_ref, reason = "as serde calls it")]
fn is_false(flag: &bool) -> bool {
    !*flag
}
