//! How nodes report their status and their leader: compiles those requests, and reads the responses.

use super::compile::ProtocolCompiler;
use super::file::{
    BodyConditionSpec, LeaderDiscoverySpec, LeaderHintSpec, ProtocolFile, RequestSpec,
};
use super::request::RequestTemplate;
use super::response_rules::{BodyCondition, ResponseBody, ValueExtractor};
use super::template::TextTemplate;
use super::types::{HttpMethod, NodeStatus, ProtocolRequest};
use super::{CUSTOM_PROTOCOL, Protocol};

/// A compiled [`LeaderDiscoverySpec`], which describes the fields.
#[derive(Clone, Debug)]
pub(super) struct LeaderDiscovery {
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

impl LeaderDiscovery {
    /// Only shows whether a node responds.
    fn without_leader(request: RequestTemplate) -> LeaderDiscovery {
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
            redirect_probe: None,
        }
    }

    pub(super) fn reports_node_ids(&self) -> bool {
        self.id.is_some()
    }
}

impl ProtocolCompiler {
    /// `None` for a hint in a header, which needs no extractor.
    pub(super) fn compile_leader_hint(&mut self, hint: &LeaderHintSpec) -> Option<ValueExtractor> {
        match (&hint.pointer, &hint.header) {
            (Some(pointer), None) => {
                return self.compile_pointer_extractor("hint.pointer", Some(pointer));
            }
            (None, Some(header)) => self.check_header("hint.header", header, ""),
            _ => self.add_problem("hint", "needs a pointer or a header"),
        }
        None
    }

    /// For a protocol without a leader, a request for `/` shows whether a node responds.
    pub(super) fn compile_status_requests(
        &mut self,
        file: &ProtocolFile,
    ) -> Option<LeaderDiscovery> {
        let Some(spec) = &file.leader else {
            let root = RequestSpec::new(HttpMethod::Get, "/");
            return self
                .compile_request("leader.request", &root)
                .map(LeaderDiscovery::without_leader);
        };
        if file.no_status_requests {
            self.add_problem(
                "no_status_requests",
                "“leader” needs status requests: remove one of them",
            );
        }
        self.compile_leader_discovery(spec)
    }

    fn compile_leader_discovery(&mut self, spec: &LeaderDiscoverySpec) -> Option<LeaderDiscovery> {
        let request = self.compile_request("leader.request", &spec.request);
        let redirected = spec.redirected.as_ref();
        let redirected = redirected.map(|r| self.compile_request("leader.redirected", r));
        let leader_at = leader_id_pointer(spec);
        let leader = LeaderDiscovery {
            request: request?,
            is_following: self.compile_body_condition("leader.follows", spec.follows.as_ref()),
            offers_faults: self
                .compile_body_condition("leader.faults_when", spec.faults_when.as_ref()),
            leader_id: self.compile_pointer_extractor("leader.leader_at", leader_at),
            recognized: self.compile_body_condition("leader.recognized", spec.recognized.as_ref()),
            name: self.compile_pointer_extractor("leader.name_at", spec.name_at.as_ref()),
            is_leader: self.compile_body_condition("leader.leads", spec.leads.as_ref()),
            url: self.compile_pointer_extractor("leader.url_at", spec.url_at.as_ref()),
            host: self.compile_pointer_extractor("leader.host_at", spec.host_at.as_ref()),
            term: self.compile_pointer_extractor("leader.term_at", spec.term_at.as_ref()),
            id: self.compile_pointer_extractor("leader.id_at", spec.id_at.as_ref()),
            redirect_probe: redirected.flatten(),
        };
        let requests = [&leader.request].into_iter().chain(&leader.redirect_probe);
        if requests.flat_map(|r| [&r.path, &r.body]).any(TextTemplate::has_placeholders) {
            self.add_problem("leader", "its requests have no key and no value: write them out");
        }
        Some(leader)
    }

    fn compile_body_condition(
        &mut self,
        field_path: &str,
        spec: Option<&BodyConditionSpec>,
    ) -> Option<BodyCondition> {
        spec.and_then(|spec| self.ok_or_report(field_path, BodyCondition::compile(spec)))
    }
}

/// A pointer to a name of the leader. A condition that compares two values has one at either side.
fn leader_id_pointer(spec: &LeaderDiscoverySpec) -> Option<&String> {
    if let Some(pointer) = &spec.leader_at {
        return Some(pointer);
    }
    let comparison = spec.leads.as_ref().filter(|leads| leads.same_as.is_some())?;
    let mut sides = comparison.pointer.iter().chain(&comparison.same_as);
    sides.find(|pointer| pointer.to_ascii_lowercase().contains("leader"))
}

impl Protocol {
    /// The leader named in the body of a `not_leader` response: a URL, or host and port.
    pub fn extract_leader_hint(&self, text: Option<&str>) -> Option<String> {
        self.leader_hint.as_ref()?.extract(&mut ResponseBody::new(0, Some(text?)))
    }

    /// The header that names the leader in a `not_leader` response.
    pub fn leader_hint_header(&self) -> Option<&str> {
        self.file.hint.as_ref()?.header.as_deref()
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
}
