//! Parses requests to the simulated cluster, which use insi's protocol.

use fwit_plan::protocol::ProtocolRequest;

use super::operation::SimOperation;
use super::store::{self, StoredValue};

/// A parsed request to the simulated cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SimRequest {
    /// The node's role.
    Ping,
    /// An unknown route.
    Unknown,
    /// A read of a key.
    Read(u64),
    Write(SimWrite),
}

/// What a write changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SimWrite {
    /// Sets a key. With `fresh`, only if it does not exist.
    Set { name: u64, value: StoredValue, fresh: bool },
    /// Deletes a key.
    Delete(u64),
    /// Increments a counter by one.
    Count(u64),
    /// No stored change: the value goes to the cache, which is never read.
    Nothing,
    /// An event is sent to subscribers.
    Publish,
}

#[derive(Clone, Copy, Debug)]
pub struct ParsedRequest {
    pub request: SimRequest,
    /// `None` for a ping or an unknown route, which take no service time.
    pub operation: Option<SimOperation>,
}

pub fn parse_request(request: &ProtocolRequest) -> ParsedRequest {
    let path = request.path.strip_prefix("/db/api/v1/").unwrap_or_default();
    let (path, query) = path.split_at(path.bytes().position(|b| b == b'?').unwrap_or(path.len()));
    let body = &*request.body;
    // The rest of the body has the same length for all values, so the body's length without the key
    // represents the value's.
    let set = |kind, key: &str, fresh| SimWrite::Set {
        name: store::hash_key(kind, key),
        value: StoredValue::new(
            body.len().saturating_sub(key.len()).min(u32::MAX as usize) as u32,
            if fresh {
                multipart_file_text(body)
            } else {
                substring_between(body, "\"value\":\"", b'"')
            },
        ),
        fresh,
    };
    let json_key = || substring_between(body, "{\"key\":\"", b'"');
    let query_key = || substring_between(query, "?key=", b'&');
    let blob_key = || substring_between(body, "name=\"key\"\r\n\r\n", b'\r');
    let read = |kind, key: &str| SimRequest::Read(store::hash_key(kind, key));
    let delete = |kind| SimRequest::Write(SimWrite::Delete(store::hash_key(kind, json_key())));
    let write = SimRequest::Write;
    let of = |operation, request| ParsedRequest { request, operation: Some(operation) };
    match path {
        "set" => of(SimOperation::Set, write(set("value", json_key(), false))),
        "get" => of(SimOperation::Get, read("value", query_key())),
        "delete" => of(SimOperation::Delete, delete("value")),
        "cache/set" | "cache/delete" => of(SimOperation::CacheSet, write(SimWrite::Nothing)),
        "events" => of(SimOperation::Publish, write(SimWrite::Publish)),
        "bump" => {
            let counter = store::hash_key("value", json_key());
            of(SimOperation::Bump, write(SimWrite::Count(counter)))
        }
        "blob/set" => of(SimOperation::BlobSet, write(set("blob", blob_key(), true))),
        "blob/get" => of(SimOperation::BlobGet, read("blob", query_key())),
        "blob/delete" => of(SimOperation::BlobDelete, delete("blob")),
        "ping" => ParsedRequest { request: SimRequest::Ping, operation: None },
        _ => ParsedRequest { request: SimRequest::Unknown, operation: None },
    }
}

/// The topic in the body of a request that publishes an event.
pub fn published_topic(body: &str) -> &str {
    substring_between(body, "{\"topic\":\"", b'"')
}

/// The topic in the path of a request that opens an event stream.
pub fn subscribed_topic(path: &str) -> &str {
    substring_between(path, "topic=", b'&')
}

/// The file in a multipart body: the text of its last part.
fn multipart_file_text(body: &str) -> &str {
    let part = body.rsplit_once("\r\n\r\n").map_or("", |(_, part)| part);
    part.split_once("\r\n").map_or("", |(file, _)| file)
}

/// The text after `start` and before the ASCII character `end` (or to the end of the text).
fn substring_between<'a>(text: &'a str, start: &str, end: u8) -> &'a str {
    // `start` is nearly always at the beginning of the text, which is faster to check.
    let rest = text.strip_prefix(start).or_else(|| text.split_once(start).map(|(_, rest)| rest));
    let rest = rest.unwrap_or_default();
    let length = rest.bytes().position(|b| b == end);
    length.and_then(|length| rest.get(..length)).unwrap_or(rest)
}

#[cfg(test)]
mod tests {
    use fwit_plan::protocol::{
        OperationArgs, OperationKind, SIMULATED_PROTOCOL, built_in_protocol,
    };

    use super::*;

    #[test]
    fn parses_every_operation_of_the_protocol() {
        let protocol = built_in_protocol(SIMULATED_PROTOCOL).unwrap();
        let choice = OperationArgs { key: "stress-key-7", value: "\"some value\"", version: "" };
        for (op, operation) in protocol.operations().iter().enumerate() {
            let ParsedRequest { request: parsed, operation: found } =
                parse_request(&protocol.build_request(op, &choice));
            let found = found.unwrap();
            assert_eq!((found.index(), found.name()), (op, operation.name.as_str()));
            assert_eq!(SimOperation::ALL[op], found);
            assert_eq!(
                matches!(parsed, SimRequest::Read(_)),
                operation.kind == OperationKind::Read
            );
            assert_eq!(
                parsed == SimRequest::Write(SimWrite::Publish),
                operation.kind == OperationKind::Publish
            );
        }
        assert_eq!(parse_request(&protocol.status_request()).request, SimRequest::Ping);
        assert_eq!(parse_request(&ProtocolRequest::get("/elsewhere")).request, SimRequest::Unknown);
    }

    #[test]
    fn set_get_and_delete_address_the_same_key() {
        let protocol = built_in_protocol(SIMULATED_PROTOCOL).unwrap();
        let parse = |op| {
            parse_request(
                &protocol.build_request(op, &OperationArgs { key: "k-1", value: "v", version: "" }),
            )
            .request
        };
        for (set, get, delete) in [(0, 1, 2), (6, 7, 8)] {
            let (SimRequest::Write(SimWrite::Set { name, fresh, .. }), SimRequest::Read(read)) =
                (parse(set), parse(get))
            else {
                panic!("{:?}", (parse(set), parse(get)));
            };
            assert_eq!((name, fresh), (read, set == 6));
            assert_eq!(parse(delete), SimRequest::Write(SimWrite::Delete(name)));
        }
        assert_ne!(parse(1), parse(7));
    }
}
