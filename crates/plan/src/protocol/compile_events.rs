//! Compiles the event stream section of a protocol file.

use super::compiler::ProtocolCompiler;
use super::encoding::PlaceholderEncoding;
use super::events::{EventStreamConfig, StreamResumeConfig};
use super::file::{EventStreamSpec, StreamResumeSpec, ValueEncoding, ValueExtractorSpec};
use super::json_pointer::JsonPointer;
use super::placeholder::TemplateVariable;
use super::subscription::EventStreamKind;
use super::template::TextTemplate;
use super::value_extractor::ValueExtractor;

impl ProtocolCompiler {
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
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::{Protocol, StreamPosition, parse_protocol};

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
}
