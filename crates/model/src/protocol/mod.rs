//! Dialects: how operations become requests of one system's protocol, and how its answers are
//! judged. A protocol is data (docs/dialects.md), which this module interprets.
//!
//! May not enter: time, randomness, sending.
//! Invariant: a [`Protocol`] is compiled once. Making a request only fills templates, and parses
//! nothing.
//! Tests: beside the code; each built-in protocol against its own system in tests/e2e.

mod answers;
mod built_in;
mod compile;
mod events;
mod faults;
pub mod file;
mod headers;
pub mod import;
mod listen;
pub mod split;
mod template;
mod vitals;
mod words;

use std::fmt;

use fwit_quantities::sample::Outcome;

pub use answers::Extract;
use answers::{Body, Condition, Rule};
pub use built_in::{BUILT_IN, built_in};
pub use compile::{compile, read};
use events::Events;
pub use events::Position;
pub use faults::{Fault, check_name as check_fault_name};
use file::{AuthFile, ProtocolFile};
pub use template::encode_query;
use template::{Filling, Template};
pub use vitals::VITALS;
pub use words::{
    Answer, Choice, HeaderSet, KeyUse, Kind, Method, NodeStatus, Pool, Published, Request,
    StatusSet, Stream, StreamKind,
};

/// In files, the protocol of a plan that contains its own.
pub const CUSTOM: &str = "custom";
/// In files, the protocol of the simulated cluster. It answers like insi.
pub const SIMULATED: &str = "sim";

/// One system's protocol, ready for use.
pub struct Protocol {
    name: String,
    file: ProtocolFile,
    operations: Vec<Operation>,
    hint: Option<Extract>,
    leader: Leader,
    events: Option<Events>,
    faults: Vec<Fault>,
    vitals: Option<RequestTemplate>,
}

/// One operation of a protocol.
#[derive(Clone, Debug)]
pub struct Operation {
    /// Name in plans, files and tables.
    pub name: String,
    /// Read, write or publish.
    pub kind: Kind,
    /// Which key it uses.
    pub key: KeyUse,
    /// Whether its request contains a value.
    pub takes_value: bool,
    /// Whether its request or its answer contains the key's version.
    pub has_version: bool,
    /// Whether its request contains the key's version.
    pub sends_version: bool,
    /// Whether it reads the newest value at every node. Other reads are only expected to do so at
    /// the leader.
    pub linearizable: bool,
    request: RequestTemplate,
    rules: Vec<Rule>,
    /// Statuses whose answers can only be judged with their text.
    texts: StatusSet,
    value: Option<Extract>,
    version: Option<Extract>,
}

#[derive(Clone, Debug)]
struct RequestTemplate {
    method: Method,
    path: Template,
    body: Template,
    headers: HeaderSet,
}

#[derive(Clone, Debug)]
struct Leader {
    request: RequestTemplate,
    recognized: Option<Condition>,
    name: Option<Extract>,
    leads: Option<Condition>,
    url: Option<Extract>,
    host: Option<Extract>,
    term: Option<Extract>,
    id: Option<Extract>,
    redirected: Option<RequestTemplate>,
}

impl fmt::Debug for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Dialect").field(&self.name).finish()
    }
}

impl PartialEq for Protocol {
    fn eq(&self, other: &Self) -> bool {
        // All other fields follow from these two.
        self.name == other.name && self.file == other.file
    }
}

impl Eq for Protocol {}

impl Operation {
    /// The pool of the keys in which it stores a value. `None` for reads, deletes and counters.
    pub fn stored_pool(&self) -> Option<Pool> {
        match (self.kind, self.key) {
            (Kind::Write, KeyUse::Any(pool) | KeyUse::Known(pool) | KeyUse::Fresh(pool)) => {
                Some(pool)
            }
            _ => None,
        }
    }

    /// The pool of the keys that it reads.
    pub fn read_pool(&self) -> Option<Pool> {
        match (self.kind, self.key) {
            (Kind::Read, KeyUse::Any(pool) | KeyUse::Known(pool)) => Some(pool),
            _ => None,
        }
    }

    /// Whether it writes to a key that need not exist.
    fn creates(&self) -> bool {
        self.kind != Kind::Read
            && self.request.method != Method::Delete
            && !matches!(self.key, KeyUse::Known(_) | KeyUse::Forget(_))
    }
}

impl RequestTemplate {
    fn fill(&self, filling: &Filling) -> Request<'_> {
        Request {
            method: self.method,
            path: self.path.fill(filling),
            body: self.body.fill(filling),
            headers: &self.headers,
            safe: false,
        }
    }

    /// The request, if it asks for something that needs no key.
    fn ask(&self) -> Request<'_> {
        Request { safe: true, ..self.fill(&Filling::default()) }
    }
}

impl Protocol {
    /// Its name in plans: its own if it is built in, otherwise [`CUSTOM`].
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The file that it was compiled from.
    pub fn file(&self) -> &ProtocolFile {
        &self.file
    }

    /// Its operations. Elsewhere, an operation is referred to by its index in this list.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// The request of an operation. For an invalid index it is the status request, which changes
    /// nothing.
    pub fn request(&self, op: usize, choice: &Choice) -> Request<'_> {
        let Some(operation) = self.operations.get(op) else { return self.status_request() };
        let filling = Filling {
            key: choice.key,
            value: choice.value,
            version: choice.version,
            ..Filling::default()
        };
        Request { safe: operation.kind == Kind::Read, ..operation.request.fill(&filling) }
    }

    /// Whether the body's text is needed to judge an answer with this status.
    pub fn wants_text(&self, op: usize, status: u16) -> bool {
        let Some(operation) = self.operations.get(op) else { return status >= 400 };
        let judged = (200..300).contains(&status) && self.answers_no_markup(operation);
        status >= 400 || judged || operation.texts.contains(status)
    }

    /// The outcome of a request, from its answer: by the operation's rules, then by the protocol's,
    /// then by the meaning of the status in plain HTTP.
    pub fn judge(&self, op: usize, answer: &Answer) -> Outcome {
        let mut body = Body::new(answer.bytes, answer.text);
        let operation = self.operations.get(op);
        let rules = operation.map(|o| o.rules.as_slice()).unwrap_or_default();
        let plain = || match plain_outcome(answer.status) {
            // The operation needs no existing key, so it is the path that does not exist.
            Outcome::NotFound if operation.is_some_and(Operation::creates) => Outcome::Rejected,
            outcome => outcome,
        };
        let outcome = rules
            .iter()
            .find_map(|rule| rule.judge(answer.status, &mut body))
            .unwrap_or_else(plain);
        match (outcome, operation) {
            (Outcome::Ok, Some(operation)) if self.is_wrong(operation, &mut body) => {
                Outcome::WrongAnswer
            }
            _ => outcome,
        }
    }

    /// Whether an answer with a successful status is not of this protocol: the value is missing, or
    /// the answer to a write is a web page.
    fn is_wrong(&self, operation: &Operation, body: &mut Body) -> bool {
        let Some(text) = body.read() else { return false };
        match &operation.value {
            Some(value) => value.text(body).is_none(),
            None => self.answers_no_markup(operation) && text.trim_start().starts_with('<'),
        }
    }

    /// Whether an answer must not be HTML or XML: built-in protocols answer writes with JSON or
    /// plain text.
    fn answers_no_markup(&self, operation: &Operation) -> bool {
        self.name != CUSTOM && operation.kind != Kind::Read
    }

    /// Whether a successful answer of the operation has the value.
    pub fn has_value(&self, op: usize) -> bool {
        self.operations.get(op).is_some_and(|o| o.value.is_some())
    }

    /// The value in a successful answer, if the operation has one.
    pub fn value(&self, op: usize, text: &str) -> Option<String> {
        self.operations.get(op)?.value.as_ref()?.value_in(text)
    }

    /// The key's version in a successful answer, if the operation has one.
    pub fn version(&self, op: usize, text: Option<&str>) -> Option<String> {
        let version = self.operations.get(op)?.version.as_ref()?;
        version.text(&mut Body::new(0, Some(text?)))
    }

    /// The leader in the text of an answer of the class `not_leader`: a URL, or host and port.
    pub fn hint(&self, text: Option<&str>) -> Option<String> {
        self.hint.as_ref()?.text(&mut Body::new(0, Some(text?)))
    }

    /// The header that has the leader in such an answer.
    pub fn hint_header(&self) -> Option<&str> {
        self.file.hint.as_ref()?.header.as_deref()
    }

    /// The header that has the request's ID in an answer.
    pub fn id_header(&self) -> &str {
        self.file.request_id.as_deref().unwrap_or("X-Request-Id")
    }

    /// Whether nodes report the leader. If not, fwit does not search for it.
    pub fn finds_leader(&self) -> bool {
        let leader = &self.leader;
        leader.leads.is_some() || leader.url.is_some() || leader.host.is_some()
    }

    /// A request that changes nothing and that followers redirect to the leader. After the
    /// redirect, the URL of the answer shows the leader. It is sent without the API key, if the
    /// nodes' statuses do not show the leader. `None` if the protocol has no such request.
    pub fn learning(&self) -> Option<Request<'_>> {
        Some(self.leader.redirected.as_ref()?.ask())
    }

    /// The request that asks a node for its role and the leader.
    pub fn status_request(&self) -> Request<'_> {
        self.leader.request.ask()
    }

    /// Reads the answer to [`Protocol::status_request`]. `None` if it is not from this system.
    pub fn read_status(&self, text: &str) -> Option<NodeStatus> {
        let leader = &self.leader;
        let body = &mut Body::new(text.len() as u64, Some(text));
        match &leader.recognized {
            Some(recognized) if !recognized.holds(body) => return None,
            None if self.finds_leader() && body.json().is_none() => return None,
            _ => {}
        }
        let mut word = |extract: &Option<Extract>| {
            let text = extract.as_ref()?.text(body)?;
            // The whole body may be a string in quotes.
            Some(text.trim().trim_matches('"').to_string()).filter(|text| !text.is_empty())
        };
        let (name, leader_url, leader_host) =
            (word(&leader.name), word(&leader.url), word(&leader.host));
        let term = word(&leader.term).and_then(|term| term.parse().ok());
        let id = word(&leader.id);
        let leads = leader.leads.as_ref().and_then(|leads| leads.holds_if_present(body));
        Some(NodeStatus { name, leads, leader_url, leader_host, term, id })
    }

    /// The request for a node's metrics, if nodes report them.
    pub fn vitals_request(&self) -> Option<Request<'_>> {
        Some(self.vitals.as_ref()?.ask())
    }

    /// The names of the metrics, in the order of [`VITALS`].
    pub fn vital_names(&self) -> Option<[&str; VITALS.len()]> {
        Some(self.file.vitals.as_ref()?.names())
    }

    /// The faults that can be caused at a node.
    pub fn faults(&self) -> &[Fault] {
        &self.faults
    }

    /// The request that causes a fault. `target`: the ID of another node. `None` if there is no
    /// such fault.
    pub fn fault_request(&self, fault: usize, target: &str) -> Option<Request<'_>> {
        Some(self.faults.get(fault)?.request.fill(&Filling { target, ..Filling::default() }))
    }

    /// The request that undoes a fault, if it can be undone.
    pub fn undo_request(&self, fault: usize) -> Option<Request<'_>> {
        Some(self.faults.get(fault)?.undo.as_ref()?.fill(&Filling::default()))
    }

    /// A query parameter that nodes ignore, if there is one. It makes the URLs of simultaneous
    /// requests different; the browser's cache would otherwise send identical ones one after
    /// another.
    pub fn spare_parameter(&self) -> Option<&str> {
        self.file.spare_parameter.as_deref()
    }

    /// Name and value of the header with the API key. `None` if the protocol has none.
    pub fn auth_header(&self, key: &str) -> Option<(&str, String)> {
        let AuthFile { header, prefix, basic } = self.file.auth.as_ref()?;
        let value = if *basic {
            let credentials = Template::parse("Basic ${api_key|base64}", template::Encoder::Raw);
            credentials.ok()?.fill(&Filling { api_key: key, ..Filling::default() }).into_owned()
        } else {
            format!("{prefix}{key}")
        };
        Some((header, value))
    }

    /// Whether a listener uses one of the browser's few connections to an origin. WebSockets do
    /// not.
    pub fn stream_takes_a_connection(&self) -> bool {
        self.events.as_ref().is_some_and(|events| events.kind != StreamKind::Websocket)
    }

    /// The index of the operation with which `verify` reads the keys of a pool after the load.
    pub fn read_back_op(&self, pool: Pool) -> Option<usize> {
        self.operations.iter().position(|op| op.kind == Kind::Read && op.key == KeyUse::Known(pool))
    }

    /// Whether events can be listened to.
    pub fn has_events(&self) -> bool {
        self.events.is_some()
    }

    /// The position from which to resume after this message, if the protocol has positions. If
    /// positions are whole numbers, the highest one seen is used. With long polling the last one is
    /// used, because a node may start counting again.
    pub fn position(&self, before: Option<Position>, message: &str) -> Option<Position> {
        match &self.events {
            Some(events) => events.position(before, message),
            None => before,
        }
    }

    /// Whether an event stream has positions only outside its messages.
    pub fn position_is_beside(&self) -> bool {
        self.events.as_ref().is_some_and(Events::told_beside)
    }

    /// How to listen to a topic's events from a position on.
    pub fn stream_after(&self, topic: &str, key: Option<&str>, at: &Position) -> Option<Stream> {
        Some(self.events.as_ref()?.stream_after(topic, key, at))
    }

    /// How to listen to a topic's events.
    pub fn stream(&self, topic: &str, key: Option<&str>) -> Option<Stream> {
        Some(self.events.as_ref()?.stream(topic, key))
    }

    /// The events sent by fwit in a message of the stream.
    pub fn events(&self, message: &str) -> Vec<Published> {
        self.events.as_ref().map(|events| events.published(message)).unwrap_or_default()
    }
}

/// The outcome that a status means in plain HTTP, for answers that match no rule.
pub fn plain_outcome(status: u16) -> Outcome {
    match status {
        200..=299 => Outcome::Ok,
        404 => Outcome::NotFound,
        409 | 412 => Outcome::Conflict,
        421 => Outcome::NotLeader,
        429 => Outcome::RateLimited,
        400..=499 => Outcome::Rejected,
        500.. => Outcome::Unavailable,
        // Redirects that were not followed, and informational statuses: no node did the work.
        _ => Outcome::NotLeader,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statuses_of_plain_http() {
        for (status, outcome) in [
            (200, Outcome::Ok),
            (202, Outcome::Ok),
            (307, Outcome::NotLeader),
            (401, Outcome::Rejected),
            (404, Outcome::NotFound),
            (409, Outcome::Conflict),
            (429, Outcome::RateLimited),
            (502, Outcome::Unavailable),
        ] {
            assert_eq!(plain_outcome(status), outcome);
        }
    }
}
