//! Compiles the requests that ask a node for its status.

use super::compiler::ProtocolCompiler;
use super::file::{LeaderDiscoverySpec, ProtocolFile, RequestSpec};
use super::http_method::HttpMethod;
use super::leader::LeaderDiscovery;
use super::template::TextTemplate;

impl ProtocolCompiler {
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
