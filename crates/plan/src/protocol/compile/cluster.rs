//! Compiles what a protocol says about the cluster: its events, faults and leader.

use super::ProtocolCompiler;
use crate::protocol::capture::ValueExtractor;
use crate::protocol::encoding::PlaceholderEncoding;
use crate::protocol::events::{EventStreamConfig, StreamResumeConfig};
use crate::protocol::faults::{ProtocolFault, validate_fault_name};
use crate::protocol::file::{
    EventStreamSpec, FaultSpec, LeaderDiscoverySpec, LeaderHintSpec, ProtocolFile, RequestSpec,
    ServerMetricsSpec, StreamResumeSpec, ValueEncoding, ValueExtractorSpec,
};
use crate::protocol::http_method::HttpMethod;
use crate::protocol::json_lookup::JsonPointer;
use crate::protocol::leader::LeaderDiscovery;
use crate::protocol::placeholder::TemplateVariable;
use crate::protocol::request::RequestTemplate;
use crate::protocol::subscription::EventStreamKind;
use crate::protocol::template::TextTemplate;

const MAX_FAULTS: usize = 16;

impl ProtocolCompiler {
    /// Compiles the event stream section of a protocol file.
    pub(super) fn compile_event_stream(
        &mut self,
        spec: &EventStreamSpec,
    ) -> Option<EventStreamConfig> {
        let path = self.compile_path("events.path", &spec.path);
        let with_key = TextTemplate::parse(&spec.path_with_key, PlaceholderEncoding::Url);
        let path_with_key = self.ok_or_report("events.path_with_key", with_key);
        let send = self.compile_body("events.send", spec.send.as_ref(), PlaceholderEncoding::Raw);
        if spec.stream == EventStreamKind::Sse && spec.send.is_some() {
            self.add_problem(
                "events.send",
                "server-sent events are requested with GET: leave it out",
            );
        }
        let pointer =
            self.ok_or_report("events.event.pointer", JsonPointer::parse(&spec.event.pointer));
        let headers = self.common_headers();
        let resume = spec.resume.as_ref().map(|resume| {
            self.with_variable(TemplateVariable::Position, |compiler| {
                compiler.compile_stream_resume(spec, resume)
            })
        });
        Some(EventStreamConfig {
            resume,
            kind: spec.stream,
            headers,
            path: path?,
            path_with_key: path_with_key?,
            send: send?,
            event: pointer.and_then(|_| ValueExtractor::compile(&spec.event).ok())?,
        })
    }

    /// Checks that the fields of `resume` fit each other and the kind of stream.
    fn check_stream_resume(&mut self, stream_spec: &EventStreamSpec, resume: &StreamResumeSpec) {
        let kind = stream_spec.stream;
        let poll = kind == EventStreamKind::Poll;
        if resume.send.is_some() && stream_spec.send.is_none() {
            self.add_problem("events.resume.send", "is sent instead of “send”: write that too");
        }
        if resume.send.is_none() && resume.path.is_none() && kind != EventStreamKind::Sse {
            let text = "needs a “path” or a “send” that says where to resume";
            self.add_problem("events.resume", text);
        }
        match (&resume.position_at, &resume.position_header) {
            (None, None) if kind != EventStreamKind::Sse => {
                let more = if poll { " or “position_header”" } else { "" };
                let text = format!("needs “position_at”{more}: where an event's position is");
                self.add_problem("events.resume", text);
            }
            (Some(_), Some(_)) => {
                self.add_problem(
                    "events.resume.position_header",
                    "can't be used with “position_at”: choose one",
                );
            }
            (None, Some(_)) if !poll => {
                let text =
                    "applies to a “poll” only: other streams send no headers with each event";
                self.add_problem("events.resume.position_header", text);
            }
            _ => {}
        }
        if let Some(header) = &resume.position_header {
            self.check_header("events.resume.position_header", header, "");
        }
    }

    fn compile_stream_resume(
        &mut self,
        stream_spec: &EventStreamSpec,
        resume: &StreamResumeSpec,
    ) -> StreamResumeConfig {
        self.check_stream_resume(stream_spec, resume);
        let header = resume.position_header.clone();
        // As with events, `*` matches all items of a list.
        let position = resume.position_at.as_ref().and_then(|at| {
            let extract = ValueExtractorSpec { pointer: at.clone(), decode: ValueEncoding::Plain };
            self.ok_or_report("events.resume.position_at", ValueExtractor::compile(&extract))
        });
        let begins =
            self.compile_pointer_extractor("events.resume.begins_at", resume.begins_at.as_ref());
        let send = resume.send.as_ref();
        let send = send.and_then(|send| {
            self.compile_body("events.resume.send", Some(send), PlaceholderEncoding::Raw)
        });
        let path = resume.path.as_ref();
        let path = path.and_then(|path| self.compile_path("events.resume.path", path));
        StreamResumeConfig { position, header, initial_position: begins, send, path }
    }

    /// Compiles the faults. `has_node_ids`: whether nodes report their IDs.
    pub(super) fn compile_faults(
        &mut self,
        specs: &[FaultSpec],
        has_node_ids: bool,
    ) -> Vec<ProtocolFault> {
        if specs.len() > MAX_FAULTS {
            self.add_problem("faults", format!("has more than {MAX_FAULTS}"));
        }
        let mut list: Vec<ProtocolFault> = Vec::new();
        for (i, spec) in specs.iter().enumerate().take(MAX_FAULTS) {
            let field_path = format!("faults.{i}");
            if let Err(text) = validate_fault_name(&spec.name) {
                self.add_problem(&format!("{field_path}.name"), text);
            }
            if list.iter().any(|fault| fault.name == spec.name) {
                self.add_problem(
                    &format!("{field_path}.name"),
                    format!("“{}” appears twice", spec.name),
                );
            }
            let request =
                self.compile_fault_request(&format!("{field_path}.request"), &spec.request);
            let undo = spec.undo.as_ref();
            let undo =
                undo.map(|undo| self.compile_fault_request(&format!("{field_path}.undo"), undo));
            let Some(request) = request else { continue };
            let fault = ProtocolFault {
                name: spec.name.clone(),
                at_leader: spec.at_leader,
                expects_no_response: spec.unanswered,
                request,
                undo: undo.flatten(),
                duration_parameter: spec.duration_parameter.clone(),
            };
            let is_unreserved = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
            let is_invalid = |name: &String| name.is_empty() || !name.bytes().all(is_unreserved);
            if spec.duration_parameter.as_ref().is_some_and(is_invalid) {
                self.add_problem(
                    &format!("{field_path}.duration_parameter"),
                    "must be a name of letters, digits, “-”, “.” and “_”",
                );
            }
            if fault.needs_second_node() && !has_node_ids {
                self.add_problem(
                    &format!("{field_path}.request"),
                    "${target} needs “id_at” in “leader”",
                );
            }
            let others =
                [TemplateVariable::Key, TemplateVariable::Value, TemplateVariable::Version];
            let requests = [&fault.request].into_iter().chain(&fault.undo);
            let keyed = requests
                .flat_map(|r| [&r.path, &r.body])
                .any(|template| others.iter().any(|v| template.uses_variable(*v)));
            if keyed {
                self.add_problem(
                    &field_path,
                    "a fault has no key and no value: ${target} is its only placeholder",
                );
            }
            list.push(fault);
        }
        list
    }

    fn compile_fault_request(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
    ) -> Option<RequestTemplate> {
        self.with_variable(TemplateVariable::Target, |compiler| {
            compiler.compile_request(field_path, spec)
        })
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
            cluster_id: self
                .compile_pointer_extractor("leader.cluster_at", spec.cluster_at.as_ref()),
            redirect_probe: redirected.flatten(),
        };
        let requests = [&leader.request].into_iter().chain(&leader.redirect_probe);
        if requests.flat_map(|r| [&r.path, &r.body]).any(TextTemplate::has_placeholders) {
            self.add_problem("leader", "its requests have no key and no value: write them out");
        }
        Some(leader)
    }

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

    /// Compiles the request for a node's metrics.
    pub(super) fn compile_metrics_request(
        &mut self,
        spec: &ServerMetricsSpec,
    ) -> Option<RequestTemplate> {
        let request = RequestSpec::new(HttpMethod::Get, &spec.path);
        let compiled = self.compile_request("vitals", &request)?;
        if compiled.path.has_placeholders() {
            self.add_problem("vitals.path", "has no key and no value: write it out");
        }
        for (field, text) in spec.selectors() {
            if let Err(message) = text.parse::<crate::protocol::MetricSelector>() {
                self.add_problem(&format!("vitals.{field}"), message);
            }
        }
        if spec.metrics.len() > MAX_FURTHER_METRICS {
            self.add_problem(
                "vitals.metrics",
                format!("has too many: keep at most {MAX_FURTHER_METRICS}"),
            );
        }
        Some(compiled)
    }
}

/// A run keeps up to 2,000 readings of each, for every node.
const MAX_FURTHER_METRICS: usize = 100;

/// A pointer to a name of the leader. A condition that compares two values has one at either side.
fn leader_id_pointer(spec: &LeaderDiscoverySpec) -> Option<&String> {
    if let Some(pointer) = &spec.leader_at {
        return Some(pointer);
    }
    let comparison = spec.leads.as_ref().filter(|leads| leads.same_as.is_some())?;
    let mut sides = comparison.pointer.iter().chain(&comparison.same_as);
    sides.find(|pointer| pointer.to_ascii_lowercase().contains("leader"))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::protocol::{
        Protocol, StreamPosition, built_in_protocol, compile_protocol, parse_protocol,
    };

    fn protocol_with_events(events: &Value) -> Result<Protocol, Vec<String>> {
        let file = json!({
            "title": "x",
            "operations": [{ "name": "say", "kind": "publish", "key": "topic",
                "request": { "method": "POST", "path": "/say/${key}", "body": "${value}" } }],
            "events": events,
        });
        parse_protocol("custom", &file.to_string()).map_err(|list| {
            list.into_iter().map(|(field, text)| format!("{field}: {text}")).collect()
        })
    }

    fn stream_position(text: &str) -> StreamPosition {
        StreamPosition::new(text).unwrap()
    }

    #[test]
    fn server_sent_events_resume_after_last_id() {
        let events = json!({ "stream": "sse", "path": "/hear/${key}", "event": { "pointer": "" },
            "resume": {} });
        let protocol = protocol_with_events(&events).unwrap();
        // The stream has positions outside its messages, so a message has none.
        assert_eq!(
            protocol.next_resume_position(Some(stream_position("7-1")), "{\"id\":9}"),
            Some(stream_position("7-1"))
        );
        let after = protocol.resumed_subscription("t", None, &stream_position("7-1")).unwrap();
        assert_eq!((after.path.as_str(), after.last_event_id.as_str()), ("/hear/t", "7-1"));
        assert_eq!(protocol.subscription("t", None).unwrap().last_event_id, "");
        assert!(StreamPosition::new("").is_none() && StreamPosition::new("a\nb").is_none());
    }

    #[test]
    fn long_poll_resumes_from_last_response() {
        let events = json!({ "stream": "poll", "path": "/hear/${key}", "path_with_key": "&k=${api_key}",
            "event": { "pointer": "/items/*" },
            "resume": { "position_at": "/index",
                "path": "/hear/${key}?index=${position}&from=${version}" } });
        let protocol = protocol_with_events(&events).unwrap();
        let position_after = |before: Option<&str>, message| {
            protocol.next_resume_position(before.map(stream_position), message)
        };
        assert_eq!(
            position_after(None, r#"{"index": 12, "items": []}"#),
            Some(stream_position("12"))
        );
        // If a node starts counting again, its position is used.
        assert_eq!(position_after(Some("12"), r#"{"index": 3}"#), Some(stream_position("3")));
        assert_eq!(position_after(Some("12"), "no JSON"), Some(stream_position("12")));
        let after = protocol.resumed_subscription("t", Some("s3"), &stream_position("12")).unwrap();
        assert_eq!(after.path, "/hear/t?index=12&from=13&k=s3");
        assert!(after.send.is_empty() && after.last_event_id.is_empty());
    }

    #[test]
    fn position_may_come_from_a_header() {
        let events = json!({ "stream": "poll", "path": "/v1/kv/${key}", "event": { "pointer": "/0" },
            "resume": { "position_header": "X-Consul-Index", "path": "/v1/kv/${key}?index=${position}" } });
        let protocol = protocol_with_events(&events).unwrap();
        assert_eq!(protocol.subscription("t", None).unwrap().position_header, "X-Consul-Index");
        assert_eq!(
            protocol.resumed_subscription("t", None, &stream_position("5")).unwrap().path,
            "/v1/kv/t?index=5"
        );
    }

    #[test]
    fn reports_invalid_resume_settings() {
        let with = |kind: &str, resume: Value| {
            let events = json!({ "stream": kind, "path": "/hear?at=${key}",
                "event": { "pointer": "" }, "resume": resume });
            protocol_with_events(&events).unwrap_err().join("; ")
        };
        for (kind, resume, expected) in [
            ("poll", json!({ "position_at": "/i" }), "needs a “path” or a “send”"),
            ("poll", json!({ "path": "/a" }), "needs “position_at” or “position_header”"),
            ("json", json!({ "path": "/a" }), "needs “position_at”: where"),
            ("json", json!({ "position_at": "/i", "send": "x" }), "is sent instead of “send”"),
            ("sse", json!({ "position_header": "X-I" }), "applies to a “poll” only"),
            (
                "poll",
                json!({ "position_at": "/i", "position_header": "X-I", "path": "/a" }),
                "choose one",
            ),
            (
                "poll",
                json!({ "position_header": "X I", "path": "/a" }),
                "is not a valid header name",
            ),
        ] {
            let found = with(kind, resume);
            assert!(found.contains(expected), "{expected}: {found}");
        }
        let events = json!({ "stream": "poll", "path": "/a?at=${position}",
            "event": { "pointer": "" } });
        let found = protocol_with_events(&events).unwrap_err().join("; ");
        assert!(found.contains("events.path: ${position} is for “resume”"), "{found}");
    }

    #[test]
    fn validates_fault_definitions() {
        let with = |faults: serde_json::Value| {
            let mut file =
                serde_json::to_value(built_in_protocol("insi").unwrap().source_file()).unwrap();
            file["faults"] = faults;
            match compile_protocol("custom", serde_json::from_value(file).unwrap()) {
                Ok(protocol) => protocol.faults().iter().map(|f| f.name.clone()).collect(),
                Err(problems) => problems.into_iter().map(|(field, _)| field).collect::<Vec<_>>(),
            }
        };
        let post = |path: &str| json!({"method": "POST", "path": path});
        let fault = |name: &str, path: &str| json!({"name": name, "request": post(path)});
        assert_eq!(with(json!([fault("stop", "/stop")])), ["stop"]);
        assert_eq!(with(json!([fault("Stop it", "/stop")])), ["faults.0.name"]);
        assert_eq!(with(json!([fault("say", "/stop")])), ["faults.0.name"]);
        let twice = json!([fault("stop", "/stop"), fault("stop", "/halt")]);
        assert_eq!(with(twice), ["faults.1.name"]);
        assert_eq!(with(json!([fault("stop", "/${key}")])), ["faults.0"]);
        assert_eq!(with(json!([fault("move", "/${target}")])), ["faults.0.request"]);
        assert_eq!(with(json!([fault("move", "stop")])), ["faults.0.request.path"]);
    }

    #[test]
    fn etcd_leader_transfer_targets_a_node_id() {
        let etcd = built_in_protocol("etcd").unwrap();
        let request = etcd.fault_request(0, "8689540491507038461", None).unwrap();
        assert_eq!(request.path, "/v3/maintenance/transfer-leadership");
        assert_eq!(request.body, r#"{"targetID":"8689540491507038461"}"#);
        assert!(etcd.undo_fault_request(0).is_none() && etcd.faults()[0].needs_second_node());
        let insi = built_in_protocol("insi").unwrap();
        assert_eq!(insi.undo_fault_request(0).unwrap().path, "/fault/resume");
        let pause = |duration| insi.fault_request(0, "", duration).unwrap().path;
        assert_eq!(pause(None), "/fault/pause");
        assert_eq!(
            pause(Some(fwit_quantities::units::Micros(5_000_000))),
            "/fault/pause?for_ms=5000"
        );
        // An operation must not refer to another node.
        let mut file = insi.source_file().clone();
        file.operations[0].request.path = "/${target}".into();
        let problems = compile_protocol("custom", file).unwrap_err();
        assert_eq!(problems[0].0, "operations.0.request.path");
    }
}
