//! Reads a response into the reply that the engine gets.

use fwit_engine::environment::{MAX_BODY_BYTES, TransportError, TransportResponse};
use fwit_plan::protocol;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;
use hyper::Response;
use hyper::header::HeaderMap;

use super::ThreadHttpClient;
use super::lease::LeasedConnection;
use crate::body::{BodyTextReader, BudgetedBuffer, DecodedBytes, ExceededBodyLimit};
use crate::connection::ResponseBody;
use crate::headers::{self, ResponseHeaders};

/// A response whose body has not been read yet, with its times.
pub(super) struct UnreadResponse {
    pub(super) response: Response<ResponseBody>,
    pub(super) lease: LeasedConnection,
    /// When the first attempt was sent.
    pub(super) sent_at: Micros,
    /// How long that attempt waited for a free stream.
    pub(super) queue_time: Micros,
    pub(super) first_byte_at: Micros,
}

impl UnreadResponse {
    /// `connect_start` is set if the latency includes the connection's setup.
    pub(super) fn network_timing(
        &self,
        connect_start: Option<Micros>,
        response_end: Micros,
        server_time: Option<Micros>,
    ) -> NetworkTiming {
        NetworkTiming {
            request_start: connect_start.unwrap_or(self.sent_at),
            queue: self.queue_time,
            response_start: Some(self.first_byte_at),
            response_end,
            connect: self.lease.connect_time.unwrap_or_default(),
            new_connection: self.lease.connect_time.is_some(),
            from_cache: false,
            server: server_time,
            http_version: self.lease.connection.http_version(),
        }
    }
}

/// A response that was read to its end. It is returned in a box, because each of the nested futures
/// would copy it.
#[derive(Debug, Default)]
pub(crate) struct CompletedResponse {
    pub(crate) reply: TransportResponse,
    /// Counts the text against the memory budget.
    memory_guard: Option<BudgetedBuffer>,
    /// There was no memory for the text.
    pub(crate) is_out_of_memory: bool,
    /// The absolute URL to which the response redirects.
    pub(crate) redirect_url: Option<String>,
}

impl CompletedResponse {
    /// Takes the text of a complete body, or records the limit that it exceeded.
    pub(super) fn set_text(&mut self, reader: &mut BodyTextReader) -> Result<(), TransportError> {
        reader.finish()?;
        match reader.exceeded_limit() {
            Some(ExceededBodyLimit::TooLong) => self.reply.too_long = true,
            Some(ExceededBodyLimit::Memory) => self.is_out_of_memory = true,
            None => {
                let DecodedBytes { bytes, memory_guard } = reader.take_decoded();
                self.reply.bytes = bytes.len() as u64;
                self.reply.is_compressed = false;
                let text = String::from_utf8(bytes)
                    .unwrap_or_else(|invalid| String::from_utf8_lossy(invalid.as_bytes()).into());
                self.reply.text = Some(text);
                self.memory_guard = Some(memory_guard);
            }
        }
        Ok(())
    }
}

impl ThreadHttpClient {
    /// Copies the headers that the engine needs for the reply's status.
    pub(super) fn copy_response_headers(
        &self,
        headers: &HeaderMap,
        found: &ResponseHeaders<'_>,
        request: &protocol::ProtocolRequest<'_>,
        reply: &mut TransportResponse,
    ) {
        let header_text = |name: &str| headers::header_as_string(headers, name);
        if reply.status >= 400 {
            reply.leader = header_text("fwit-leader");
        }
        if matches!(reply.status, 429 | 503) {
            reply.retry_after = headers::parse_retry_after(headers);
        }
        reply.leader_hint = self.settings.leader_hint_header.as_deref().and_then(header_text);
        reply.served_by = found.served_by.map(str::to_owned);
        if reply.id.is_none() {
            reply.id = found.request_id.map(str::to_owned);
        }
        for name in &request.headers.captured {
            let values = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
            reply.headers.extend(values.map(|value| (name.clone(), value.to_owned())));
        }
    }
}

/// Reads a body to its end, or until its text exceeds [`MAX_BODY_BYTES`]. Returns the number of bytes.
pub(super) async fn read_body(
    body: &mut ResponseBody,
    mut text: Option<&mut BodyTextReader>,
) -> Result<u64, TransportError> {
    let mut bytes = 0_u64;
    while let Some(data) = body.next_chunk().await {
        let data = data?;
        bytes += data.len() as u64;
        match &mut text {
            Some(_) if bytes > MAX_BODY_BYTES => break,
            Some(text) => text.push_chunk(&data)?,
            None => {}
        }
    }
    Ok(bytes)
}
