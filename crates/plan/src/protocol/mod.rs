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
mod client_steps;
mod compile;
mod compile_client_steps;
mod compile_events;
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

use crate::secret::{LiteralSecret, redact_plan_secrets};
use std::fmt;

use fwit_quantities::sample::RequestOutcome;

pub use built_in::{
    BUILT_IN_PROTOCOLS, LEADERLESS_PROTOCOLS, built_in_protocol, with_key_per_client,
};
pub use capture::{CapturedValues, SET_COOKIE};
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
pub use login::{Login, LoginCredentials};
pub use operation::{CleanupRule, CreateTraits, Operation};
pub use placeholder::{
    CLIENT_KEY_NAME, CLIENT_PLACEHOLDER, DataCell, DynamicValues, PASSWORD_PLACEHOLDER,
    RUN_PLACEHOLDER, USER_PLACEHOLDER, is_identifier, is_reserved_name,
};
pub use record_ids::{ExistingRecords, changes_selected_records, existing_records_addressed_by};
use request::RequestTemplate;
pub use response_rules::ValueExtractor;
use response_rules::{BodyCondition, ResponseBody};
pub use server_metrics::DEFAULT_SERVER_METRIC_NAMES;
pub use template::is_request_placeholder;
use template::{TemplateValues, TextTemplate};
pub use types::{
    EventStreamKind, EventSubscription, HttpMethod, HttpStatusSet, KeyPool, KeySelection,
    NodeStatus, OperationArgs, OperationKind, ProtocolRequest, ProtocolResponse, PublishedEvent,
    RequestHeaders,
};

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

#[derive(Clone, Debug)]
struct LeaderDiscovery {
    request: RequestTemplate,
    recognized: Option<BodyCondition>,
    name: Option<ValueExtractor>,
    is_leader: Option<BodyCondition>,
    is_following: Option<BodyCondition>,
    offers_faults: Option<BodyCondition>,
    leader_id: Option<ValueExtractor>,
    url: Option<ValueExtractor>,
    host: Option<ValueExtractor>,
    term: Option<ValueExtractor>,
    id: Option<ValueExtractor>,
    redirect_probe: Option<RequestTemplate>,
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

    /// Whether the body text is needed to classify a response with this status.
    pub fn needs_body_text(&self, operation: &Operation, status: u16) -> bool {
        let checks_markup =
            (200..300).contains(&status) && self.forbids_html_or_xml_response(operation);
        status >= 400 || checks_markup || operation.statuses_needing_body.contains(status)
    }

    /// Classifies a response: by the operation's rules, then by the protocol's, then by the
    /// standard meaning of the HTTP status.
    pub fn classify_response(
        &self,
        operation: Option<&Operation>,
        response: &ProtocolResponse,
    ) -> RequestOutcome {
        let mut body = ResponseBody::of_response(response);
        let rules = operation.map(|o| o.rules.as_slice()).unwrap_or_default();
        let plain = || match outcome_for_http_status(response.status) {
            // The operation needs no existing key, so it is the path that does not exist.
            RequestOutcome::NotFound
                if operation.is_some_and(|op| op.is_404_an_error || op.may_create_key()) =>
            {
                RequestOutcome::Rejected
            }
            outcome => outcome,
        };
        let outcome = rules
            .iter()
            .find_map(|rule| rule.classify(response.status, &mut body))
            .unwrap_or_else(plain);
        match (outcome, operation) {
            (RequestOutcome::Ok, Some(operation))
                if self.is_unexpected_body(operation, &mut body) =>
            {
                RequestOutcome::WrongAnswer
            }
            _ => outcome,
        }
    }

    /// The class that a rule gives a redirect, in a protocol without a leader. The status 0 stands
    /// for any of 301 to 303, because a browser hides it.
    pub fn classify_redirect(
        &self,
        operation: &Operation,
        response: &ProtocolResponse,
    ) -> Option<RequestOutcome> {
        let statuses =
            if response.status == 0 { 301..=303 } else { response.status..=response.status };
        let mut body = ResponseBody::of_response(response);
        let mut rules = operation
            .rules
            .iter()
            .filter(|rule| rule.names_statuses() && !self.supports_leader_discovery());
        rules.find_map(|rule| statuses.clone().find_map(|status| rule.classify(status, &mut body)))
    }

    /// Whether a response with a success status is not from this protocol: the value is missing, or
    /// a write returned a web page.
    fn is_unexpected_body(&self, operation: &Operation, body: &mut ResponseBody) -> bool {
        let Some(text) = body.text() else { return false };
        match &operation.value {
            Some(value) => value.extract(body).is_none(),
            None => {
                self.forbids_html_or_xml_response(operation) && text.trim_start().starts_with('<')
            }
        }
    }

    /// Whether a response must not be HTML or XML. Built-in protocols respond to writes with JSON
    /// or plain text.
    fn forbids_html_or_xml_response(&self, operation: &Operation) -> bool {
        self.name != CUSTOM_PROTOCOL && operation.kind != OperationKind::Read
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

    /// The leader named in the body of a `not_leader` response: a URL, or host and port.
    pub fn extract_leader_hint(&self, text: Option<&str>) -> Option<String> {
        self.leader_hint.as_ref()?.extract(&mut ResponseBody::new(0, Some(text?)))
    }

    /// The header that names the leader in a `not_leader` response.
    pub fn leader_hint_header(&self) -> Option<&str> {
        self.file.hint.as_ref()?.header.as_deref()
    }

    /// The response header with the request's ID.
    pub fn request_id_header(&self) -> &str {
        self.file.request_id.as_deref().unwrap_or("X-Request-Id")
    }

    /// Whether nodes report the leader. If not, fwit does not search for it.
    pub fn supports_leader_discovery(&self) -> bool {
        self.file.has_leader()
    }

    /// A request that changes nothing and that followers redirect to the leader, so the response
    /// URL reveals the leader. It is sent without the API key, if the nodes' statuses do not show
    /// the leader. `None` if the protocol has no such request.
    pub fn leader_probe_request(&self) -> Option<ProtocolRequest<'_>> {
        Some(self.leader.redirect_probe.as_ref()?.render_read_only())
    }

    /// The request that asks a node for its role and the leader.
    pub fn status_request(&self) -> ProtocolRequest<'_> {
        self.leader.request.render_read_only()
    }

    /// Whether a response to the protocol's own status request must be from another system: the
    /// path does not exist there, or it is a web page.
    pub fn is_foreign_status_response(&self, status: u16, text: Option<&str>) -> bool {
        let start =
            text.unwrap_or_default().trim_start().get(..5).unwrap_or_default().to_ascii_lowercase();
        let is_web_page =
            self.name != CUSTOM_PROTOCOL && ["<!doc", "<html"].contains(&start.as_str());
        self.file.leader.is_some() && (matches!(status, 404 | 405 | 501) || is_web_page)
    }

    /// Parses the response to [`Protocol::status_request`]. `None` if it is not from this system.
    pub fn parse_node_status(&self, text: &str) -> Option<NodeStatus> {
        let leader = &self.leader;
        let body = &mut ResponseBody::new(text.len() as u64, Some(text));
        match &leader.recognized {
            Some(recognized) if !recognized.matches(body) => return None,
            None if self.supports_leader_discovery() && body.json().is_none() => return None,
            _ => {}
        }
        let mut extract_field = |extract: &Option<ValueExtractor>| {
            let text = extract.as_ref()?.extract(body)?;
            // The whole body may be a string in quotes.
            Some(text.trim().trim_matches('"').to_string()).filter(|text| !text.is_empty())
        };
        let name = extract_field(&leader.name);
        let leader_url = extract_field(&leader.url);
        let leader_host = extract_field(&leader.host);
        let term = extract_field(&leader.term).and_then(|term| term.parse().ok());
        let id = extract_field(&leader.id);
        let leader_id = extract_field(&leader.leader_id);
        let is_following =
            leader.is_following.as_ref().is_some_and(|follows| follows.matches(body));
        let leads = leader.is_leader.as_ref().and_then(|leads| leads.matches_if_present(body));
        let names_leader = leader_url.is_some() || leader_host.is_some() || leader_id.is_some();
        let has_role = leads.is_some() || is_following || names_leader;
        Some(NodeStatus {
            is_non_member: leader.term.is_some() && term.is_none() && !has_role,
            name,
            is_leader: leads,
            is_following,
            leader_id,
            lacks_faults: leader.offers_faults.as_ref().is_some_and(|offers| !offers.matches(body)),
            leader_url,
            leader_host,
            term,
            id,
        })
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

/// The standard meaning of an HTTP status, for responses that match no rule.
pub fn outcome_for_http_status(status: u16) -> RequestOutcome {
    match status {
        200..=299 | 304 => RequestOutcome::Ok,
        404 => RequestOutcome::NotFound,
        409 | 412 => RequestOutcome::Conflict,
        421 => RequestOutcome::NotLeader,
        429 => RequestOutcome::RateLimited,
        400..=499 => RequestOutcome::Rejected,
        500.. => RequestOutcome::Unavailable,
        // Redirects that were not followed, and informational statuses: no node did the work.
        _ => RequestOutcome::NotLeader,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_http_statuses_to_outcomes() {
        for (status, outcome) in [
            (200, RequestOutcome::Ok),
            (202, RequestOutcome::Ok),
            (307, RequestOutcome::NotLeader),
            (401, RequestOutcome::Rejected),
            (404, RequestOutcome::NotFound),
            (409, RequestOutcome::Conflict),
            (429, RequestOutcome::RateLimited),
            (502, RequestOutcome::Unavailable),
        ] {
            assert_eq!(outcome_for_http_status(status), outcome);
        }
    }
}
