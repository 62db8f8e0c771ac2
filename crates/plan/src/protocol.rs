//! Protocols: how operations become requests for one system, and how its responses are classified.
//! A protocol is data (docs/reference/protocols.md), which this module interprets. It uses no time or
//! randomness, and sends nothing.
//!
//! A [`Protocol`] is compiled once. Building a request only fills templates and parses nothing.
//!
//! tests/e2e runs each built-in protocol against its real system.

mod built_in;
mod capture;
mod capture_pattern;
mod classification;
mod client_steps;
mod compile;
pub mod edit;
mod effect;
mod encoding;
mod events;
mod expectation;
mod faults;
mod features;
pub mod file;
mod flow;
mod forwarded_reads;
mod generated;
mod graphql;
mod headers;
mod hints;
mod http_method;
mod id_source;
mod json_lookup;
mod leader;
mod login;
mod login_headers;
mod login_requests;
mod login_stage;
mod metric_selector;
mod migration;
mod operation;
mod operation_kind;
mod path_parts;
mod placeholder;
mod pool_operations;
mod provenance;
mod record_access;
mod record_target;
mod request;
mod request_effect;
mod request_fields;
mod response_rules;
#[cfg(test)]
mod sent_requests;
mod server_metrics;
mod setup_values;
mod shared_records;
mod status_set;
mod step_state;
mod step_switch;
pub mod stream_splitter;
mod subscription;
mod teardown;
mod template;
mod template_text;
mod text_body;

use std::fmt;

use self::compile::cleanup::NamedPools;
use self::events::EventStreamConfig;
use self::file::ProtocolFile;
use self::leader::LeaderDiscovery;
use self::request::{RequestTemplate, is_connection_close};
use self::response_rules::ResponseBody;

pub use self::built_in::{
    BUILT_IN_PROTOCOLS, LEADERLESS_PROTOCOLS, built_in_protocol, with_key_per_client,
};
pub use self::capture::{CapturedValues, SET_COOKIE, ValueExtractor, decode_html};
pub use self::classification::outcome_for_http_status;
pub use self::client_steps::ClientSteps;
pub use self::compile::request::MULTIPART_BOUNDARY;
pub use self::compile::{MAX_OPERATIONS, compile_protocol, parse_protocol};
pub use self::effect::list_action_names;
pub use self::encoding::{
    encode_form_template, encode_form_value, encode_query_value, is_unsafe_path_segment,
    is_url_safe_char, percent_decode,
};
pub use self::events::{PublishedEvent, StreamPosition};
pub use self::expectation::{Expectation, MissedExpectation};
pub use self::faults::{ProtocolFault, validate_fault_name};
pub use self::features::{DataFileUse, ProtocolFeature};
pub use self::flow::{Flow, FlowStep, MAX_FLOW_STEPS, Retry, ThinkTime};
pub use self::forwarded_reads::ForwardedRead;
pub use self::generated::GeneratedValue;
pub(crate) use self::headers::plain_basic_credentials;
pub use self::headers::{BASIC_SCHEME, NODE_PLACEHOLDER, header_problems, is_forbidden_header};
pub use self::hints::list_protocol_hints;
pub use self::http_method::HttpMethod;
pub use self::id_source::{IdPosition, find_ids_of_items_with};
pub use self::json_lookup::with_json_encoders;
pub use self::leader::NodeStatus;
pub use self::login::{Login, LoginCredentials};
pub use self::login_headers::copy_shared_headers_to_login;
pub use self::login_stage::LoginStage;
pub use self::metric_selector::{MetricReading, MetricSelector};
pub use self::operation::{
    CleanupRule, CreateTraits, KeyPool, KeySelection, Operation, OperationArgs,
};
pub use self::operation_kind::OperationKind;
pub use self::path_parts::is_login_path;
pub use self::placeholder::{
    CLIENT_KEY_NAME, CLIENT_PLACEHOLDER, DataCell, DynamicValues, PASSWORD_PLACEHOLDER,
    RUN_PLACEHOLDER, USER_PLACEHOLDER, ValueText, is_identifier, is_reserved_name,
};
pub use self::provenance::{CapturedId, find_steps_with_foreign_ids};
pub use self::record_access::{RecordAccess, RecordGuard, SetupId};
pub use self::record_target::{ID_WORDS, is_token_field};
pub(crate) use self::request::MAX_RENDERED_MIB;
pub use self::request::{ProtocolRequest, ProtocolResponse, RequestHeaders};
pub use self::request_effect::RequestEffect;
pub use self::server_metrics::PROCESS_METRIC_COUNT;
pub use self::status_set::HttpStatusSet;
pub use self::step_state::StepState;
pub use self::step_switch::{switch_off_dependent_steps, switch_steps};
pub use self::subscription::{EventStreamKind, EventSubscription};
pub use self::teardown::TeardownStep;
pub use self::template::is_request_placeholder;
pub use self::template_text::{KEY_PLACEHOLDER_START, placeholder_names};
pub use crate::id_forms::is_random_id;

/// The protocol name in files for a plan that embeds its own protocol.
pub const CUSTOM_PROTOCOL: &str = "custom";
/// The protocol name in files for the simulated cluster, which responds like insi.
pub const SIMULATED_PROTOCOL: &str = "sim";

/// One system's protocol, ready for use.
pub struct Protocol {
    name: String,
    file: ProtocolFile,
    operations: Vec<Operation>,
    login: Option<Login>,
    setup: Vec<Operation>,
    teardown: Vec<TeardownStep>,
    client_steps: ClientSteps,
    flows: Vec<Flow>,
    cleanup_requests: Vec<Operation>,
    named_pools: NamedPools,
    is_dynamic: bool,
    leader_hint: Option<ValueExtractor>,
    leader: LeaderDiscovery,
    events: Option<EventStreamConfig>,
    faults: Vec<ProtocolFault>,
    metrics_request: Option<RequestTemplate>,
    browser_problems: Vec<(String, String)>,
}

impl fmt::Debug for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Protocol").field(&self.name).finish()
    }
}

impl PartialEq for Protocol {
    fn eq(&self, other: &Self) -> bool {
        // All other fields follow from these two.
        self.name == other.name && self.file == other.file
    }
}

impl Eq for Protocol {}

impl Protocol {
    /// Its name in plans: its own if it is built in, otherwise [`CUSTOM_PROTOCOL`].
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The file that it was compiled from.
    pub fn source_file(&self) -> &ProtocolFile {
        &self.file
    }

    /// What a browser can't send: field paths and messages.
    pub(crate) fn browser_problems(&self) -> &[(String, String)] {
        &self.browser_problems
    }

    /// Whether nodes get requests besides the operations, to see whether they respond.
    pub fn sends_status_requests(&self) -> bool {
        !self.file.no_status_requests
    }

    /// Whether any operation has `Connection: close`.
    pub fn has_closing_requests(&self) -> bool {
        self.headers_of_operations().any(|(name, value)| is_connection_close(name, value))
    }

    fn headers_of_operations(&self) -> impl Iterator<Item = (&String, &String)> {
        let of_operations = self.file.operations.iter().flat_map(|spec| &spec.request.headers);
        self.file.headers.iter().chain(of_operations)
    }

    /// Those of the load, the cleanup, the setups and the teardowns.
    fn all_operations(&self) -> impl Iterator<Item = &Operation> {
        let client_teardown = self.client_steps.teardown.iter().map(|step| &step.operation);
        self.operations
            .iter()
            .chain(&self.cleanup_requests)
            .chain(&self.setup)
            .chain(self.teardown.iter().map(|step| &step.operation))
            .chain(&self.client_steps.setup)
            .chain(client_teardown)
    }

    /// The requests that may have dynamic placeholders, with their names.
    fn dynamic_requests(&self) -> impl Iterator<Item = (&str, &RequestTemplate)> {
        let operations = self.all_operations();
        let login = self.login.iter().map(|login| ("login", &login.request));
        operations.map(|operation| (operation.name.as_str(), &operation.request)).chain(login)
    }

    /// Its operations. Elsewhere, an operation is referred to by its index in this list.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// The request of an operation. For an invalid index it is the status request, which changes
    /// nothing.
    pub fn build_request(&self, op: usize, args: &OperationArgs) -> ProtocolRequest<'_> {
        self.operations
            .get(op)
            .map_or_else(|| self.status_request(), |operation| operation.build_request(args, None))
    }

    /// Whether its operations need [`DynamicValues`], or its responses may have values to capture.
    pub fn is_dynamic(&self) -> bool {
        self.is_dynamic
    }

    /// The requests that are sent once before the load.
    pub fn setup_requests(&self) -> &[Operation] {
        &self.setup
    }

    /// The requests that are sent once after the load.
    pub fn teardown_requests(&self) -> &[TeardownStep] {
        &self.teardown
    }

    /// Those of a client, then those of the run.
    pub fn all_teardown_steps(&self) -> impl Iterator<Item = &TeardownStep> {
        self.client_steps().teardown.iter().chain(&self.teardown)
    }

    pub fn flows(&self) -> &[Flow] {
        &self.flows
    }

    /// The first step of an operation that is on. Its fields also apply if the mix names the operation.
    pub fn step_of(&self, op: usize) -> Option<&FlowStep> {
        self.flows.iter().flat_map(|flow| &flow.steps).find(|step| step.op == op)
    }

    pub fn client_steps(&self) -> &ClientSteps {
        &self.client_steps
    }

    /// What the own clients of the flow with this index send before the load, or without a flow
    /// those of the shared load.
    pub fn client_setup_of(&self, flow: Option<usize>) -> &[Operation] {
        let flow = flow.map(|flow| self.flows[flow].name.as_str());
        &self.client_steps.setup[self.file.client_setup_range(flow)]
    }

    pub fn keeps_cookies(&self) -> bool {
        self.file.keeps_cookies()
    }

    /// Whether it is a built-in protocol [with a key for each client](with_key_per_client).
    pub fn has_key_per_client(&self) -> bool {
        self.name != CUSTOM_PROTOCOL && !self.file.client_setup.is_empty()
    }

    /// The operation or cleanup request of a [`CleanupRule::DeleteWith`].
    pub fn delete_operation(&self, index: usize) -> &Operation {
        self.operations
            .get(index)
            .unwrap_or_else(|| &self.cleanup_requests[index - self.operations.len()])
    }

    /// Whether it is the `cleanup` request of an operation.
    pub fn is_cleanup_request(&self, operation: &Operation) -> bool {
        self.cleanup_requests.contains(operation)
    }

    /// All pools in which keys are remembered.
    pub fn key_pools(&self) -> impl Iterator<Item = KeyPool> + use<> {
        let named = self.named_pools.key_pools();
        [KeyPool::Values, KeyPool::Blobs].into_iter().chain(named)
    }

    /// Whether a read of this pool can be expected to return the `${value}` of the last write.
    pub fn has_comparable_values(&self, pool: KeyPool) -> bool {
        match pool {
            KeyPool::Named(index) => {
                self.named_pools.get(index).is_some_and(|pool| pool.has_comparable_values)
            }
            _ => true,
        }
    }

    /// Whether a successful response to the operation contains the value.
    pub fn response_has_value(&self, op: usize) -> bool {
        self.operations.get(op).is_some_and(|o| o.value.is_some())
    }

    /// The value in a successful response, if the operation has one.
    pub fn extract_value(&self, op: usize, text: &str) -> Option<String> {
        self.operations.get(op)?.value.as_ref()?.extract_from_text(text)
    }

    /// The key's version in a successful response, if the operation has one.
    pub fn extract_version(&self, op: usize, text: Option<&str>) -> Option<String> {
        let version = self.operations.get(op)?.version.as_ref()?;
        version.extract(&mut ResponseBody::new(0, Some(text?)))
    }

    /// The response header with the request's ID.
    pub fn request_id_header(&self) -> &str {
        self.file.request_id.as_deref().unwrap_or("X-Request-Id")
    }

    /// A query parameter that nodes ignore, if there is one. It makes the URLs of simultaneous
    /// requests different; the browser's cache would otherwise send identical ones one after
    /// another.
    pub fn cache_busting_parameter(&self) -> Option<&str> {
        self.file.spare_parameter.as_deref()
    }
}
