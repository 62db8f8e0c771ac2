//! Asks a node for its status, which includes what it knows about the leader.

use super::capture::ValueExtractor;
use super::request::{ProtocolRequest, RequestTemplate};
use super::response_rules::{BodyCondition, ResponseBody};
use super::{CUSTOM_PROTOCOL, Protocol};

/// What a node reports about itself and its leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeStatus {
    /// Its own name.
    pub name: Option<String>,
    /// Whether it leads; `None` if it does not report this.
    pub is_leader: Option<bool>,
    /// Whether it reports a connection to a leader, without naming it.
    pub is_following: bool,
    /// Whether the node does not offer the protocol's faults.
    pub lacks_faults: bool,
    /// Whether it has no role and no term, although the members of its protocol report them.
    pub is_non_member: bool,
    /// A name of the leader that can only be compared with those from other nodes.
    pub leader_id: Option<String>,
    /// The leader's URL, if reported.
    pub leader_url: Option<String>,
    /// An address of the leader with another port, if reported. Only its host is used.
    pub leader_host: Option<String>,
    /// Its term, if reported.
    pub term: Option<u64>,
    /// Its ID, as the requests of faults need it, if reported.
    pub id: Option<String>,
    /// The ID of its cluster, if reported.
    pub cluster_id: Option<String>,
}

impl NodeStatus {
    /// Whether the node leads, follows or names a leader.
    pub fn shows_a_leader(&self) -> bool {
        let names = [&self.leader_id, &self.leader_url, &self.leader_host];
        self.is_leader == Some(true) || self.is_following || names.iter().any(|name| name.is_some())
    }
}

/// A compiled [`LeaderDiscoverySpec`](super::file::LeaderDiscoverySpec), which describes the fields.
#[derive(Clone, Debug)]
pub(super) struct LeaderDiscovery {
    pub request: RequestTemplate,
    pub recognized: Option<BodyCondition>,
    pub name: Option<ValueExtractor>,
    pub is_leader: Option<BodyCondition>,
    pub is_following: Option<BodyCondition>,
    pub offers_faults: Option<BodyCondition>,
    pub leader_id: Option<ValueExtractor>,
    pub url: Option<ValueExtractor>,
    pub host: Option<ValueExtractor>,
    pub term: Option<ValueExtractor>,
    pub id: Option<ValueExtractor>,
    pub cluster_id: Option<ValueExtractor>,
    pub redirect_probe: Option<RequestTemplate>,
}

impl LeaderDiscovery {
    /// Only shows whether a node responds.
    pub(super) fn without_leader(request: RequestTemplate) -> LeaderDiscovery {
        LeaderDiscovery {
            request,
            recognized: None,
            name: None,
            is_leader: None,
            is_following: None,
            offers_faults: None,
            leader_id: None,
            url: None,
            host: None,
            term: None,
            id: None,
            cluster_id: None,
            redirect_probe: None,
        }
    }

    pub(super) fn reports_node_ids(&self) -> bool {
        self.id.is_some()
    }
}

impl Protocol {
    /// Whether nodes report the leader. If not, fwit does not search for it.
    pub fn supports_leader_discovery(&self) -> bool {
        self.file.has_leader()
    }

    /// Whether a node's status has the ID of its cluster.
    pub fn reports_cluster_id(&self) -> bool {
        self.leader.cluster_id.is_some()
    }

    /// Whether a node can send a request on to a leader: by its status, or by a hint in a rejection.
    pub fn names_leader(&self) -> bool {
        self.supports_leader_discovery() || self.file.hint.is_some()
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
        let is_web_page = self.name != CUSTOM_PROTOCOL && text.is_some_and(is_html);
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
        let cluster_id = extract_field(&leader.cluster_id);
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
            cluster_id,
        })
    }

    /// The leader named in the body of a `not_leader` response: a URL, or host and port.
    pub fn extract_leader_hint(&self, text: Option<&str>) -> Option<String> {
        self.leader_hint.as_ref()?.extract(&mut ResponseBody::new(0, Some(text?)))
    }

    /// The header that names the leader in a `not_leader` response.
    pub fn leader_hint_header(&self) -> Option<&str> {
        self.file.hint.as_ref()?.header.as_deref()
    }
}

fn is_html(text: &str) -> bool {
    let text = text.trim_start();
    let begins_with =
        |tag: &str| text.get(..tag.len()).is_some_and(|start| start.eq_ignore_ascii_case(tag));
    begins_with("<!doc") || begins_with("<html")
}
