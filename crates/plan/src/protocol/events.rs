//! Event subscriptions of a protocol: how to subscribe, and how to resume after an interruption.

use serde::Deserialize;

use super::Protocol;
use super::capture::ValueExtractor;
use super::request::RequestHeaders;
use super::response_rules::ResponseBody;
use super::subscription::{EventStreamKind, EventSubscription};
use super::template::{TemplateValues, TextTemplate};

/// The compiled definition of a protocol's event stream.
#[derive(Clone, Debug)]
pub(super) struct EventStreamConfig {
    pub(super) kind: EventStreamKind,
    pub(super) headers: RequestHeaders,
    pub(super) path: TextTemplate,
    pub(super) path_with_key: TextTemplate,
    pub(super) send: TextTemplate,
    pub(super) event: ValueExtractor,
    pub(super) resume: Option<StreamResumeConfig>,
}

/// How to resume a subscription.
#[derive(Clone, Debug)]
pub(super) struct StreamResumeConfig {
    /// Where messages have the position. `None` if the stream has it outside its messages.
    pub(super) position: Option<ValueExtractor>,
    /// The response header that has the position.
    pub(super) header: Option<String>,
    pub(super) initial_position: Option<ValueExtractor>,
    pub(super) send: Option<TextTemplate>,
    pub(super) path: Option<TextTemplate>,
}

/// The position up to which an event stream was received: a whole number, or any text from a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamPosition(String);

impl StreamPosition {
    /// Returns `None` if the text is empty, or can't be sent in a header.
    pub fn new(text: &str) -> Option<StreamPosition> {
        let is_header_char = |c: char| !c.is_control() && u32::from(c) <= 0xff;
        (!text.is_empty() && text.chars().all(is_header_char))
            .then(|| StreamPosition(text.to_string()))
    }

    fn as_number(&self) -> Option<u64> {
        self.0.parse().ok()
    }

    /// The position after this one, if it is a whole number. Otherwise empty.
    fn next_position_text(&self) -> String {
        self.as_number().map(|n| n.saturating_add(1).to_string()).unwrap_or_default()
    }
}

impl EventStreamConfig {
    /// The position from which to resume after this message, if the protocol has positions. If
    /// positions are whole numbers, the highest one seen is used. With long polling the last one is
    /// used, because a node may start counting again.
    fn next_resume_position(
        &self,
        previous: Option<StreamPosition>,
        message: &str,
    ) -> Option<StreamPosition> {
        let Some(resume) = &self.resume else { return previous };
        let Some(position) = &resume.position else { return previous };
        let body = &mut ResponseBody::new(message.len() as u64, Some(message));
        let positions: Vec<StreamPosition> = position
            .extract_all(body)
            .iter()
            .filter_map(|text| StreamPosition::new(text))
            .collect();
        let begins = |body: &mut ResponseBody| {
            StreamPosition::new(&resume.initial_position.as_ref()?.extract(body)?)
        };
        let newest = |a: StreamPosition, b: StreamPosition| match (a.as_number(), b.as_number()) {
            (Some(old), Some(new)) if new < old => a,
            _ => b,
        };
        let last = positions.into_iter().reduce(newest);
        match (previous, last) {
            (Some(previous), Some(last)) if self.kind != EventStreamKind::Poll => {
                Some(newest(previous, last))
            }
            (_, Some(last)) => Some(last),
            (Some(previous), None) => Some(previous),
            (None, None) => begins(body),
        }
    }

    /// Whether the stream has positions outside its messages.
    fn has_out_of_band_position(&self) -> bool {
        self.resume.as_ref().is_some_and(|resume| resume.position.is_none())
    }

    /// The subscription to a topic that resumes from a position.
    fn resumed_subscription(
        &self,
        topic: &str,
        api_key: Option<&str>,
        position: &StreamPosition,
    ) -> EventSubscription {
        let mut stream = self.subscription(topic, api_key);
        let Some(resume) = self.resume.as_ref() else { return stream };
        let next = position.next_position_text();
        let values = TemplateValues {
            key: topic,
            version: &next,
            position: &position.0,
            api_key: api_key.unwrap_or_default(),
            ..TemplateValues::default()
        };
        if let Some(path) = &resume.path {
            stream.path = self.render_path_with_api_key(path, &values, api_key);
        } else if self.kind == EventStreamKind::Sse {
            stream.last_event_id.clone_from(&position.0);
        }
        if let Some(send) = &resume.send {
            stream.send = send.render(&values).into_owned();
        }
        stream
    }

    /// The subscription to a topic.
    fn subscription(&self, topic: &str, api_key: Option<&str>) -> EventSubscription {
        let values = TemplateValues {
            key: topic,
            api_key: api_key.unwrap_or_default(),
            ..TemplateValues::default()
        };
        EventSubscription {
            kind: self.kind,
            path: self.render_path_with_api_key(&self.path, &values, api_key),
            headers: self.headers.clone(),
            send: self.send.render(&values).into_owned(),
            position_header: self
                .resume
                .as_ref()
                .and_then(|resume| resume.header.clone())
                .unwrap_or_default(),
            last_event_id: String::new(),
        }
    }

    /// The events published by fwit that a stream message contains.
    fn extract_published_events(&self, message: &str) -> Vec<PublishedEvent> {
        let texts =
            self.event.extract_all(&mut ResponseBody::new(message.len() as u64, Some(message)));
        texts.iter().filter_map(|text| crate::json::parse_json(text.as_bytes()).ok()).collect()
    }

    fn render_path_with_api_key(
        &self,
        path: &TextTemplate,
        values: &TemplateValues,
        api_key: Option<&str>,
    ) -> String {
        let mut path = path.render(values).into_owned();
        if api_key.is_some() {
            path.push_str(&self.path_with_key.render(values));
        }
        path
    }
}

/// The content of an event: `{"run": …, "publisher": …, "seq": …, "sent_us": …}`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PublishedEvent {
    /// The run's id.
    pub run: String,
    /// The client that sent it.
    pub publisher: u32,
    /// Its number among that client's events, starting at 1.
    pub seq: u64,
    /// When it was sent, on the run's clock.
    pub sent_us: u64,
}

impl Protocol {
    /// Whether the protocol supports event subscriptions.
    pub fn supports_event_subscriptions(&self) -> bool {
        self.events.is_some()
    }

    /// Whether a run with a key receives events as a JSON stream instead of over a WebSocket.
    pub fn stream_uses_http_with_key(&self) -> bool {
        self.file.events.as_ref().is_some_and(|events| events.http_with_key)
    }

    /// Whether a subscription that has the key in a header needs it nowhere else.
    pub fn stream_accepts_key_header(&self) -> bool {
        self.file.events.as_ref().is_some_and(|events| events.accepts_key_header)
    }

    /// Whether a subscriber occupies one of the browser's few connections to an origin. WebSockets
    /// do not.
    pub fn stream_occupies_connection(&self) -> bool {
        self.events.as_ref().is_some_and(|events| events.kind != EventStreamKind::Websocket)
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
