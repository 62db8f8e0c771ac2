//! Decides where a data request is processed: here, or at the leader after a redirect or by
//! forwarding.

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{
    ACCEPT_RANGES, CONTENT_RANGE, CONTENT_TYPE, HOST, HeaderName, LOCATION, RANGE,
};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};

use super::MAX_BODY_BYTES;
use super::blobs::{BLOB_EXISTS_HEADER, TOMBSTONE_EXISTS_HEADER};
use super::namespace::{NAMESPACE_HEADER, Namespace};
use super::request::host_without_port;
use super::responses::{
    self, CONTENT_TYPE_OPTIONS_HEADER, SERVED_BY, catching_up_response, consensus_stopped_response,
    leader_unreachable_response, no_leader_response, no_majority_response,
};
use crate::flags::{FollowerReadMode, FollowerWriteMode};
use crate::metrics::RejectionReason;
use crate::node::ClusterNode;
use crate::raft::NodeId;
use crate::raft::leader::LeadershipView;
use crate::route::DataRouteKind;

/// Where a request goes.
#[derive(Debug)]
pub enum RequestDispatch {
    /// It is processed by this node.
    Local,
    /// It gets this response, and is not processed.
    Respond(Box<Response>),
    /// It is forwarded to the leader.
    Forward(NodeId),
}

/// Where a request can be processed, as far as this node knows the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RoutingTarget {
    /// This node can process the request.
    Local,
    /// The leader can. It is never this node.
    Leader(NodeId),
    /// This node's consensus has stopped.
    Stopped,
    /// This node leads, but no majority follows.
    NoMajority,
    /// No leader is known, or this node is transferring its leadership.
    NoLeader,
    /// The leader's process is gone.
    LeaderGone,
}

fn choose_routing_target(
    view: LeadershipView,
    is_transferring: bool,
    kind: DataRouteKind,
    reads: FollowerReadMode,
) -> RoutingTarget {
    if view.stopped {
        return RoutingTarget::Stopped;
    }
    let is_active_leader = view.leading && !is_transferring;
    let serves_reads = is_active_leader || reads != FollowerReadMode::Forward;
    if kind == DataRouteKind::Read && serves_reads {
        return RoutingTarget::Local;
    }
    match view.leader {
        None => RoutingTarget::NoLeader,
        Some(_) if view.leading && is_transferring => RoutingTarget::NoLeader,
        Some(_) if view.leading && !view.has_quorum => RoutingTarget::NoMajority,
        Some(_) if view.leading => RoutingTarget::Local,
        Some(_) if !view.leader_alive => RoutingTarget::LeaderGone,
        Some(leader) => RoutingTarget::Leader(leader),
    }
}

fn current_routing_target(
    node: &ClusterNode,
    kind: DataRouteKind,
    reads: FollowerReadMode,
) -> RoutingTarget {
    choose_routing_target(node.leadership(), node.is_transferring_leadership(), kind, reads)
}

/// Decides where a request of `kind` goes.
pub fn route_request(
    node: &ClusterNode,
    kind: DataRouteKind,
    request: &Request,
) -> RequestDispatch {
    let rejection = match current_routing_target(node, kind, node.flags.reads) {
        RoutingTarget::Local if kind == DataRouteKind::Read && !node.is_caught_up() => {
            catching_up_response(node)
        }
        RoutingTarget::Local => return RequestDispatch::Local,
        RoutingTarget::Leader(id)
            if kind == DataRouteKind::Read || node.flags.writes == FollowerWriteMode::Forward =>
        {
            return RequestDispatch::Forward(id);
        }
        RoutingTarget::Leader(id) => redirect_to_leader(node, id, request),
        RoutingTarget::Stopped => consensus_stopped_response(node),
        RoutingTarget::NoMajority => no_majority_response(node),
        RoutingTarget::NoLeader => no_leader_response(node),
        RoutingTarget::LeaderGone => {
            node.metrics.record_rejection(RejectionReason::LeaderDead);
            leader_unreachable_response()
        }
    };
    RequestDispatch::Respond(Box::new(rejection))
}

/// With `--reads newest`, waits until this node has the newest values.
pub async fn wait_for_fresh_read(node: &ClusterNode) -> Result<(), Response> {
    if node.flags.reads != FollowerReadMode::Newest || node.wait_until_up_to_date().await {
        return Ok(());
    }
    Err(no_leader_response(node))
}

/// The rejection of a request that another node forwarded, if this node can't process it. Such a
/// request is not forwarded again.
pub fn reject_forwarded_if_unservable(node: &ClusterNode, kind: DataRouteKind) -> Option<Response> {
    match current_routing_target(node, kind, FollowerReadMode::Forward) {
        RoutingTarget::Local => None,
        RoutingTarget::Stopped => Some(consensus_stopped_response(node)),
        RoutingTarget::NoMajority => Some(no_majority_response(node)),
        RoutingTarget::Leader(_) | RoutingTarget::NoLeader | RoutingTarget::LeaderGone => {
            Some(no_leader_response(node))
        }
    }
}

/// The rejection of a subscriber that would get old events, or none at all.
pub fn reject_subscriber_if_not_ready(node: &ClusterNode) -> Option<Response> {
    if node.leadership().stopped {
        return Some(consensus_stopped_response(node));
    }
    (!node.is_caught_up()).then(|| catching_up_response(node))
}

/// 307 to the leader, with the host name that the client used. Pages use several host names to get
/// more connections, so a redirect must keep the name.
fn redirect_to_leader(node: &ClusterNode, leader: NodeId, request: &Request) -> Response {
    let host =
        request.headers().get(HOST).and_then(|host| host.to_str().ok()).unwrap_or("127.0.0.1");
    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    let location =
        format!("http://{}:{}{path}", host_without_port(host), node.flags.public_port(leader));
    match HeaderValue::try_from(location) {
        Ok(location) => {
            ([(LOCATION, location)], responses::empty_response(StatusCode::TEMPORARY_REDIRECT))
                .into_response()
        }
        Err(_) => responses::bad_request("The path cannot be put into a Location header"),
    }
}

const FORWARDED_BY: HeaderName = HeaderName::from_static("x-forwarded-by");

/// The headers of the client's request that the data routes read.
const FORWARDED_REQUEST_HEADERS: [HeaderName; 2] = [CONTENT_TYPE, RANGE];
/// The headers of the leader's response that the client gets.
const FORWARDED_RESPONSE_HEADERS: [HeaderName; 7] = [
    CONTENT_TYPE,
    ACCEPT_RANGES,
    CONTENT_RANGE,
    SERVED_BY,
    CONTENT_TYPE_OPTIONS_HEADER,
    BLOB_EXISTS_HEADER,
    TOMBSTONE_EXISTS_HEADER,
];

/// Forwards a request to the leader's peer port, and returns the response. A failed request is not
/// repeated, because the leader may have processed it.
pub async fn forward_to_leader(node: &ClusterNode, leader: NodeId, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let Ok(body) = axum::body::to_bytes(body, MAX_BODY_BYTES).await else {
        return responses::text_response(StatusCode::PAYLOAD_TOO_LARGE, "The body is too large");
    };
    let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
    let url = format!("http://{}{path}", node.peers.peer_address(leader));
    let mut call = node.peers.client.request(parts.method, url).body(body);
    if let Some(id) = parts.extensions.get().and_then(Namespace::header_value) {
        call = call.header(NAMESPACE_HEADER, id);
    }
    for name in FORWARDED_REQUEST_HEADERS {
        if let Some(value) = parts.headers.get(&name) {
            call = call.header(name, value);
        }
    }
    let exchange = async {
        node.peers.wait_one_hop().await;
        let leader_response = call.send().await?;
        let status = leader_response.status();
        let headers = leader_response.headers().clone();
        let body = leader_response.bytes().await?;
        node.peers.wait_one_hop().await;
        Ok::<_, reqwest::Error>((status, headers, body))
    };
    let mut view = node.leadership_changes();
    let leader_changed = view.wait_for(|view| view.leader != Some(leader) || !view.leader_alive);
    let (status, headers, body) = tokio::select! {
        exchange = exchange => match exchange {
            Ok(exchange) => exchange,
            Err(_) => return leader_unreachable_response(),
        },
        _ = leader_changed => return leader_unreachable_response(),
    };
    let mut response = (status, Body::from(body)).into_response();
    for name in FORWARDED_RESPONSE_HEADERS {
        if let Some(value) = headers.get(&name) {
            response.headers_mut().insert(name, value.clone());
        }
    }
    response.headers_mut().insert(FORWARDED_BY, node.name_header.clone());
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN_ID: NodeId = 1;

    fn view_as_leader() -> LeadershipView {
        LeadershipView {
            leader: Some(OWN_ID),
            leader_alive: true,
            leading: true,
            has_quorum: true,
            ..LeadershipView::default()
        }
    }

    fn view_as_follower() -> LeadershipView {
        LeadershipView { leader: Some(2), leader_alive: true, ..LeadershipView::default() }
    }

    #[test]
    fn writes_go_to_the_leader_or_are_rejected_with_a_reason() {
        let write = |view| {
            choose_routing_target(view, false, DataRouteKind::Write, FollowerReadMode::Local)
        };
        assert_eq!(write(view_as_leader()), RoutingTarget::Local);
        assert_eq!(
            write(LeadershipView { has_quorum: false, ..view_as_leader() }),
            RoutingTarget::NoMajority
        );
        assert_eq!(
            choose_routing_target(
                view_as_leader(),
                true,
                DataRouteKind::Write,
                FollowerReadMode::Local
            ),
            RoutingTarget::NoLeader
        );
        assert_eq!(write(view_as_follower()), RoutingTarget::Leader(2));
        assert_eq!(
            write(LeadershipView { leader_alive: false, ..view_as_follower() }),
            RoutingTarget::LeaderGone
        );
        assert_eq!(write(LeadershipView::default()), RoutingTarget::NoLeader);
        assert_eq!(
            write(LeadershipView { stopped: true, ..LeadershipView::default() }),
            RoutingTarget::Stopped
        );
    }

    #[test]
    fn reads_are_served_locally_unless_forwarding_is_on() {
        let read = |view, reads| choose_routing_target(view, false, DataRouteKind::Read, reads);
        for view in [
            view_as_leader(),
            view_as_follower(),
            LeadershipView { has_quorum: false, ..view_as_leader() },
        ] {
            assert_eq!(read(view, FollowerReadMode::Local), RoutingTarget::Local, "{view:?}");
        }
        assert_eq!(read(view_as_leader(), FollowerReadMode::Forward), RoutingTarget::Local);
        assert_eq!(
            read(
                LeadershipView { has_quorum: false, ..view_as_leader() },
                FollowerReadMode::Forward
            ),
            RoutingTarget::Local
        );
        assert_eq!(read(view_as_follower(), FollowerReadMode::Forward), RoutingTarget::Leader(2));
        let stopped = LeadershipView { stopped: true, ..LeadershipView::default() };
        assert_eq!(
            read(stopped, FollowerReadMode::Local),
            RoutingTarget::Stopped,
            "it would be stale for ever"
        );
    }

    #[test]
    fn leader_never_forwards_to_itself() {
        let both = [false, true];
        for (is_transferring, followed, stopped) in
            both.iter().flat_map(|a| both.iter().flat_map(move |b| both.map(|c| (*a, *b, c))))
        {
            let view = LeadershipView { has_quorum: followed, stopped, ..view_as_leader() };
            for kind in [DataRouteKind::Read, DataRouteKind::Write, DataRouteKind::Event] {
                for reads in [FollowerReadMode::Local, FollowerReadMode::Forward] {
                    let choice = choose_routing_target(view, is_transferring, kind, reads);
                    assert!(
                        !matches!(choice, RoutingTarget::Leader(_)),
                        "{view:?} {kind:?}: {choice:?}"
                    );
                }
            }
        }
    }
}
