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
mod compile_cleanup;
mod compile_client_steps;
mod compile_events;
mod compile_login;
mod compile_operation;
mod compile_request;
mod compile_workflow;
pub mod edit;
mod encoding;
mod events;
mod faults;
mod features;
pub mod file;
mod flow;
mod flow_file;
mod flow_records;
mod generated;
mod headers;
mod json_lookup;
mod json_text;
mod leader;
mod login;
mod operation;
mod placeholder;
mod record_ids;
mod request;
mod response_rules;
mod server_metrics;
mod shared_records;
pub mod stream_splitter;
mod template;
mod types;

use std::fmt;

pub use built_in::{
    BUILT_IN_PROTOCOLS, LEADERLESS_PROTOCOLS, built_in_protocol, with_key_per_client,
};
pub use capture::{CapturedValues, SET_COOKIE};
pub use classification::outcome_for_http_status;
pub use client_steps::{ClientSteps, ClientTeardownStep};
use compile::NamedPool;
pub use compile::{MAX_OPERATIONS, compile_protocol, parse_protocol};
pub use compile_request::MULTIPART_BOUNDARY;
pub use encoding::{
    encode_form_value, encode_query_value, is_unsafe_path_segment, is_url_safe_char, percent_decode,
};
use events::EventStreamConfig;
pub use events::StreamPosition;
pub use faults::{ProtocolFault, validate_fault_name};
pub use features::{DataFileUse, ProtocolFeature};
use file::{AuthSpec, ProtocolFile};
pub use flow::{Flow, FlowStep, MAX_FLOW_STEPS};
pub use flow_records::existing_records_of_steps;
pub use generated::GeneratedValue;
pub use headers::{header_problems, is_forbidden_header};
pub use json_text::with_json_encoders;
use leader::LeaderDiscovery;
pub use login::{Login, LoginCredentials};
pub use operation::{CleanupRule, CreateTraits, Operation};
pub use placeholder::{
    CLIENT_KEY_NAME, CLIENT_PLACEHOLDER, DataCell, DynamicValues, PASSWORD_PLACEHOLDER,
    RUN_PLACEHOLDER, USER_PLACEHOLDER, is_identifier, is_reserved_name,
};
pub use record_ids::{ExistingRecords, changes_selected_records, existing_records_addressed_by};
use request::RequestTemplate;
use response_rules::ResponseBody;
pub use response_rules::ValueExtractor;
pub use server_metrics::DEFAULT_SERVER_METRIC_NAMES;
pub use template::is_request_placeholder;
use template::{TemplateValues, TextTemplate};
pub use types::{
    EventStreamKind, EventSubscription, HttpMethod, HttpStatusSet, KeyPool, KeySelection,
    NodeStatus, OperationArgs, OperationKind, ProtocolRequest, ProtocolResponse, PublishedEvent,
    RequestHeaders,
};

use crate::secret::{LiteralSecret, redact_plan_secrets};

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
    teardown: Vec<Operation>,
    client_steps: ClientSteps,
    flows: Vec<Flow>,
    cleanup_requests: Vec<Operation>,
    named_pools: Vec<NamedPool>,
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
    pub fn browser_problems(&self) -> &[(String, String)] {
        &self.browser_problems
    }

    /// Whether nodes get requests besides the operations, to see whether they respond.
    pub fn sends_status_requests(&self) -> bool {
        !self.file.no_status_requests
    }

    /// Whether any operation has `Connection: close`.
    pub fn has_closing_requests(&self) -> bool {
        self.headers_of_operations().any(|(name, value)| types::is_connection_close(name, value))
    }

    /// Whether its operations themselves have a cookie or another credential.
    pub fn has_credentials_in_requests(&self) -> bool {
        let mut names = self.headers_of_operations().map(|(name, _)| name);
        names.any(|name| crate::secret::is_secret_name(name) || name.eq_ignore_ascii_case("cookie"))
            || !self.literal_secrets().is_empty()
    }

    fn headers_of_operations(&self) -> impl Iterator<Item = (&String, &String)> {
        let of_operations = self.file.operations.iter().flat_map(|spec| &spec.request.headers);
        self.file.headers.iter().chain(of_operations)
    }

    /// Whether a delete only hides the newest version of its key, as in Vault's KV 2.
    pub fn delete_keeps_versions(&self, delete: &Operation) -> bool {
        let is_vault = self
            .file
            .auth
            .as_ref()
            .is_some_and(|auth| auth.header.eq_ignore_ascii_case("X-Vault-Token"));
        let mut specs = self.file.operations.iter();
        is_vault
            && specs.any(|spec| spec.name == delete.name && spec.request.path.contains("/data/"))
    }

    /// The credentials that are written into its requests.
    pub fn literal_secrets(&self) -> Vec<LiteralSecret> {
        if self.name != CUSTOM_PROTOCOL {
            return Vec::new();
        }
        let text = crate::json::to_compact_string(&self.file);
        redact_plan_secrets(&mut crate::json::parse_json(text.as_bytes()).unwrap_or_default())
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

    /// The login, unless it is optional.
    pub fn login(&self) -> Option<&Login> {
        self.login_for_key(None)
    }

    /// The login that a run with this key sends.
    pub fn login_for_key(&self, key: Option<&str>) -> Option<&Login> {
        let is_sent = || !self.has_optional_login() || key.is_some_and(|key| key.contains(':'));
        self.login.as_ref().filter(|_| is_sent())
    }

    pub fn has_optional_login(&self) -> bool {
        self.file.login.as_ref().is_some_and(|login| login.optional)
    }

    /// Whether the key is used for AWS Signature Version 4.
    pub fn signs_requests(&self) -> bool {
        self.file.auth.as_ref().is_some_and(|auth| auth.sigv4)
    }

    /// Whether a run with a key receives events as a JSON stream instead of over a WebSocket.
    pub fn stream_uses_http_with_key(&self) -> bool {
        self.file.events.as_ref().is_some_and(|events| events.http_with_key)
    }

    /// Whether a subscription that has the key in a header needs it nowhere else.
    pub fn stream_accepts_key_header(&self) -> bool {
        self.file.events.as_ref().is_some_and(|events| events.accepts_key_header)
    }

    /// The requests that are sent once before the load.
    pub fn setup_requests(&self) -> &[Operation] {
        &self.setup
    }

    /// The requests that are sent once after the load.
    pub fn teardown_requests(&self) -> &[Operation] {
        &self.teardown
    }

    pub fn flows(&self) -> &[Flow] {
        &self.flows
    }

    pub fn client_steps(&self) -> &ClientSteps {
        &self.client_steps
    }

    pub fn keeps_cookies(&self) -> bool {
        self.file.cookies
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

    /// The read that shows a node's own copy of a key.
    pub fn local_read_index(&self, pool: KeyPool) -> Option<usize> {
        self.operations.iter().zip(&self.file.operations).position(|(op, spec)| {
            spec.local && op.kind == OperationKind::Read && op.key == KeySelection::Known(pool)
        })
    }

    /// All pools in which keys are remembered.
    pub fn key_pools(&self) -> impl Iterator<Item = KeyPool> + use<> {
        let named = (0..self.named_pools.len()).map(|index| KeyPool::Named(index as u8));
        [KeyPool::Values, KeyPool::Blobs].into_iter().chain(named)
    }

    /// Whether a read of this pool can be expected to return the `${value}` of the last write.
    pub fn has_comparable_values(&self, pool: KeyPool) -> bool {
        match pool {
            KeyPool::Named(index) => self
                .named_pools
                .get(usize::from(index))
                .is_some_and(|pool| pool.has_comparable_values),
            _ => true,
        }
    }

    /// The index of the operation that preloads the key space, and the pool of these keys. Without
    /// a write to any key, as in CouchDB, it is one that creates blobs.
    pub fn preload_operation(&self) -> Option<(usize, KeyPool)> {
        let find = |key: KeySelection| {
            let stores = |op: &Operation| {
                op.kind == OperationKind::Write
                    && op.key == key
                    && op.pass_names.is_empty()
                    && op.request.uses_variable(placeholder::TemplateVariable::Key)
            };
            self.operations.iter().position(stores).zip(key.pool())
        };
        find(KeySelection::Any(KeyPool::Values))
            .or_else(|| find(KeySelection::Fresh(KeyPool::Blobs)))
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

    /// The request for a node's metrics, if nodes report them.
    pub fn server_metrics_request(&self) -> Option<ProtocolRequest<'_>> {
        Some(self.metrics_request.as_ref()?.render_read_only())
    }

    /// The names of the metrics, in the order of [`DEFAULT_SERVER_METRIC_NAMES`].
    pub fn server_metric_names(&self) -> Option<[&str; DEFAULT_SERVER_METRIC_NAMES.len()]> {
        Some(self.file.vitals.as_ref()?.metric_names())
    }

    /// The faults that can be injected at a node.
    pub fn faults(&self) -> &[ProtocolFault] {
        &self.faults
    }

    /// The request that injects a fault. `target` is the ID of another node. `None` if there is no
    /// such fault.
    pub fn fault_request(&self, fault_index: usize, target: &str) -> Option<ProtocolRequest<'_>> {
        Some(
            self.faults
                .get(fault_index)?
                .request
                .render(&TemplateValues { target, ..TemplateValues::default() }),
        )
    }

    /// The request that undoes a fault, if it can be undone.
    pub fn undo_fault_request(&self, fault_index: usize) -> Option<ProtocolRequest<'_>> {
        Some(self.faults.get(fault_index)?.undo.as_ref()?.render(&TemplateValues::default()))
    }

    /// A query parameter that nodes ignore, if there is one. It makes the URLs of simultaneous
    /// requests different; the browser's cache would otherwise send identical ones one after
    /// another.
    pub fn cache_busting_parameter(&self) -> Option<&str> {
        self.file.spare_parameter.as_deref()
    }

    /// Name and value of the header with the API key. `None` if the protocol has none, or
    /// if the key is only for its login or for signatures.
    pub fn auth_header(&self, api_key: &str) -> Option<(&str, String)> {
        self.token_header(api_key)
            .filter(|_| self.login_for_key(Some(api_key)).is_none() && !self.signs_requests())
    }

    /// Name and value of the header with a login's token, or with an API key.
    pub fn token_header(&self, api_key: &str) -> Option<(&str, String)> {
        let AuthSpec { header, prefix, basic, .. } = self.file.auth.as_ref()?;
        let value = if *basic {
            let credentials =
                TextTemplate::parse("Basic ${api_key|base64}", encoding::PlaceholderEncoding::Raw);
            credentials
                .ok()?
                .render(&TemplateValues { api_key, ..TemplateValues::default() })
                .into_owned()
        } else {
            format!("{prefix}{api_key}")
        };
        Some((header, value))
    }

    /// Whether a subscriber occupies one of the browser's few connections to an origin. WebSockets
    /// do not.
    pub fn stream_occupies_connection(&self) -> bool {
        self.events.as_ref().is_some_and(|events| events.kind != EventStreamKind::Websocket)
    }

    /// The index of the operation with which `verify` reads the keys of a pool after the load.
    pub fn read_back_operation_index(&self, pool: KeyPool) -> Option<usize> {
        self.operations.iter().position(|op| {
            op.kind == OperationKind::Read
                && op.key == KeySelection::Known(pool)
                && op.pass_names.is_empty()
        })
    }

    /// The reads that may stand in for that operation, because they send a key of the pool.
    pub fn any_key_reads(&self, pool: KeyPool) -> impl Iterator<Item = usize> {
        let is_candidate = move |op: &Operation| {
            op.key == KeySelection::Any(pool)
                && op.read_key_pool().is_some()
                && op.sends_key()
                && op.pass_names.is_empty()
        };
        (0..self.operations.len()).filter(move |index| is_candidate(&self.operations[*index]))
    }

    /// Whether the protocol supports event subscriptions.
    pub fn supports_event_subscriptions(&self) -> bool {
        self.events.is_some()
    }

    /// The position from which to resume after this message, if the protocol has positions. If
    /// positions are whole numbers, the highest one seen is used. With long polling the last one is
    /// used, because a node may start counting again.
    pub fn next_resume_position(
        &self,
        previous: Option<StreamPosition>,
        message: &str,
    ) -> Option<StreamPosition> {
        match &self.events {
            Some(events) => events.next_resume_position(previous, message),
            None => previous,
        }
    }

    /// Whether an event stream has positions only outside its messages.
    pub fn has_out_of_band_position(&self) -> bool {
        self.events.as_ref().is_some_and(EventStreamConfig::has_out_of_band_position)
    }

    /// The subscription to a topic that resumes from a position.
    pub fn resumed_subscription(
        &self,
        topic: &str,
        key: Option<&str>,
        position: &StreamPosition,
    ) -> Option<EventSubscription> {
        Some(self.events.as_ref()?.resumed_subscription(topic, key, position))
    }

    /// The subscription to a topic.
    pub fn subscription(&self, topic: &str, key: Option<&str>) -> Option<EventSubscription> {
        Some(self.events.as_ref()?.subscription(topic, key))
    }

    /// The events published by fwit that a stream message contains.
    pub fn extract_published_events(&self, message: &str) -> Vec<PublishedEvent> {
        self.events
            .as_ref()
            .map(|events| events.extract_published_events(message))
            .unwrap_or_default()
    }
}
