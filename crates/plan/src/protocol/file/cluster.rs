//! The parts of a protocol file that are about nodes: their leader, metrics, faults and events.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{BodyConditionSpec, RequestSpec, ValueExtractorSpec, is_false};
use crate::protocol::EventStreamKind;

/// Where a response has the leader's address. Exactly one field is set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct LeaderHintSpec {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pointer: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<String>,
}

/// How a node reports the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct LeaderDiscoverySpec {
    /// The request for a node's status.
    pub request: RequestSpec,
    /// A condition that only responses of this system meet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recognized: Option<BodyConditionSpec>,
    /// A pointer to the node's own name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name_at: Option<String>,
    /// A condition that the leader's response meets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leads: Option<BodyConditionSpec>,
    /// A condition that a follower's response meets only while it is connected to a leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows: Option<BodyConditionSpec>,
    /// A condition that a status meets if its node offers the protocol's faults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub faults_when: Option<BodyConditionSpec>,
    /// A pointer to any name of the leader that is the same at all nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_at: Option<String>,
    /// A pointer to the leader's URL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url_at: Option<String>,
    /// A pointer to an address of the leader with another port. Its host shows which node leads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_at: Option<String>,
    /// A pointer to the node's ID, as the requests of faults need it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id_at: Option<String>,
    /// A pointer to the ID of the node's cluster. Nodes with different ones are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_at: Option<String>,
    /// A pointer to the node's term: a whole number, also as a string.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term_at: Option<String>,
    /// A request that followers redirect to the leader, and that changes nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redirected: Option<RequestSpec>,
}

/// A Prometheus endpoint, and the names of its metrics. Names that are left out are those of
/// Prometheus's own process collector.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct ServerMetricsSpec {
    /// Path and query.
    pub path: String,
    /// A counter of CPU seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cpu_seconds: Option<String>,
    /// A gauge of resident bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory_bytes: Option<String>,
    /// A gauge of threads or goroutines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tasks: Option<String>,
    /// A gauge of open files, sockets among them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_files: Option<String>,
    /// Further metrics, by the names that results show. Each is a selector, such as
    /// `grpc_server_handled_total{grpc_code!="OK"}`.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub metrics: std::collections::BTreeMap<String, String>,
}

/// A fault that can be injected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct FaultSpec {
    pub name: String,
    /// The request goes to the current leader.
    #[serde(default, skip_serializing_if = "is_false")]
    pub at_leader: bool,
    /// The node does not respond to this request.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unanswered: bool,
    /// Sent to the node. `${target}` is the ID of another node.
    pub request: RequestSpec,
    /// Undoes the fault.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<RequestSpec>,
    /// A query parameter of `request`, for a node that can end the fault by itself. It gets the
    /// duration of a timed fault, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration_parameter: Option<String>,
}

/// How to subscribe to events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct EventStreamSpec {
    pub stream: EventStreamKind,
    /// Path and query; `${key}` is the topic.
    pub path: String,
    /// Added to the path if there is an API key, because a WebSocket can't send it in a header.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub path_with_key: String,
    /// The nodes also read the key from the header, so clients that can send it omit
    /// `path_with_key`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub accepts_key_header: bool,
    /// The WebSocket can't be authenticated, so a run with a key uses the stream `json` instead.
    #[serde(default, skip_serializing_if = "is_false")]
    pub http_with_key: bool,
    /// For `websocket` the first message, otherwise the body of a POST.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub send: Option<Value>,
    /// Where a message has the event's JSON. `*` in the pointer matches all items of a list.
    pub event: ValueExtractorSpec,
    /// How to get missed events after an interruption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resume: Option<StreamResumeSpec>,
}

/// How to resume listening after an interruption. `${position}` is the last position seen, and
/// `${version}` the one after it, if positions are whole numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct StreamResumeSpec {
    /// A pointer to the positions of the events in a message. Left out if the stream has them
    /// outside its messages: server-sent events in their `id`, long polling in `position_header`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position_at: Option<String>,
    /// `poll`: the response header that has the position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position_header: Option<String>,
    /// A pointer to the stream's current position in the first message, which has no events.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub begins_at: Option<String>,
    /// Sent instead of `send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub send: Option<Value>,
    /// Requested instead of `path`. Without it, server-sent events are requested with the header
    /// `Last-Event-ID`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
}
