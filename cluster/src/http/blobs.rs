//! `/db/api/v1/blob/{set,get,delete,iterate/prefix}`.
//!
//! Unlike in insi, there are no tombstones: a deleted blob is gone immediately, and its key can be
//! set again.

use axum::body::{Body, Bytes};
use axum::extract::multipart::MultipartError;
use axum::extract::{Multipart, Query, State};
use axum::http::header::{ACCEPT_RANGES, CONTENT_RANGE, CONTENT_TYPE, RANGE};
use axum::http::{HeaderMap, HeaderName, StatusCode};
use axum::response::{IntoResponse, Response};

use super::namespace::Namespace;
use super::request::{KeyQuery, PrefixQuery, parse_write_body};
use super::{MAX_VALUE_BYTES, responses};
use crate::node::ClusterNode;
use crate::raft::state::{CommandOutcome, WriteCommand};

pub const BLOB_EXISTS_HEADER: HeaderName = HeaderName::from_static("x-blob-already-exists");
pub const TOMBSTONE_EXISTS_HEADER: HeaderName = HeaderName::from_static("x-blob-tombstone-exists");

/// Stores the multipart file `blob` under the field `key`.
pub async fn handle_set(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    form: Result<Multipart, axum::extract::multipart::MultipartRejection>,
) -> Response {
    let form = match form {
        Ok(form) => form,
        Err(error) => return responses::bad_request(format!("Invalid multipart form: {error}")),
    };
    let BlobForm { key, blob } = match read_form(form).await {
        Ok(parts) => parts,
        Err(error) => {
            return responses::text_response(
                error.status(),
                format!("Invalid multipart form: {error}"),
            );
        }
    };
    let key = match key {
        Some(key) if !key.is_empty() => key,
        _ => return responses::bad_request("Missing key in form"),
    };
    let Some(blob) = blob else { return responses::bad_request("Missing blob in form") };
    if key.len() > MAX_VALUE_BYTES {
        return responses::bad_request("Key is too large");
    }
    if blob.len() > MAX_VALUE_BYTES {
        return responses::bad_request("Value is too large");
    }
    match node
        .submitter
        .submit(WriteCommand::BlobSet { key: namespace.stored_key(&key), blob })
        .await
    {
        Ok(CommandOutcome::Exists) => {
            ([(BLOB_EXISTS_HEADER, "true")], responses::bad_request("Blob already exists"))
                .into_response()
        }
        Ok(_) => (
            [(BLOB_EXISTS_HEADER, "false"), (TOMBSTONE_EXISTS_HEADER, "false")],
            responses::empty_response(StatusCode::OK),
        )
            .into_response(),
        Err(error) => responses::submit_error_response(&error),
    }
}

struct BlobForm {
    key: Option<String>,
    blob: Option<Bytes>,
}

async fn read_form(mut form: Multipart) -> Result<BlobForm, MultipartError> {
    let mut key = None;
    let mut blob = None;
    while let Some(field) = form.next_field().await? {
        match field.name() {
            Some("key") => key = Some(field.text().await?),
            Some("blob") => blob = Some(field.bytes().await?),
            _ => {}
        }
    }
    Ok(BlobForm { key, blob })
}

/// Returns the raw bytes, or the requested range of them.
pub async fn handle_get(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    Query(query): Query<KeyQuery>,
    headers: HeaderMap,
) -> Response {
    if query.key.is_empty() {
        return responses::bad_request("Missing key parameter");
    }
    let Some(blob) =
        node.machine.with_state(|state| state.get_blob(&namespace.stored_key(&query.key)))
    else {
        return responses::not_found_response();
    };
    let common = [(CONTENT_TYPE, "application/octet-stream"), (ACCEPT_RANGES, "bytes")];
    let length = blob.len();
    let range = headers.get(RANGE).and_then(|range| range.to_str().ok());
    match range.and_then(|range| parse_byte_range(range, length)) {
        None => (common, Body::from(blob)).into_response(),
        Some(ByteRange::Part { first, last }) => {
            let part = blob.slice(first..=last);
            let range = [(CONTENT_RANGE, format!("bytes {first}-{last}/{length}"))];
            (StatusCode::PARTIAL_CONTENT, common, range, Body::from(part)).into_response()
        }
        Some(ByteRange::Unsatisfiable) => {
            let range = [(CONTENT_RANGE, format!("bytes */{length}"))];
            let rejection = responses::text_response(
                StatusCode::RANGE_NOT_SATISFIABLE,
                "invalid range: failed to overlap",
            );
            (range, rejection).into_response()
        }
    }
}

/// Removes a blob.
pub async fn handle_delete(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    bytes: Bytes,
) -> Response {
    let key = match parse_write_body("delete", &bytes) {
        Ok(body) => body.key,
        Err(response) => return *response,
    };
    match node.submitter.submit(WriteCommand::BlobDelete { key: namespace.stored_key(&key) }).await
    {
        Ok(CommandOutcome::Missing) => responses::not_found_response(),
        Ok(_) => responses::empty_response(StatusCode::ACCEPTED),
        Err(error) => responses::submit_error_response(&error),
    }
}

/// Lists keys: `{"data":[…]}`, also when there are none.
pub async fn handle_list_keys(
    State(node): State<ClusterNode>,
    namespace: Namespace,
    Query(query): Query<PrefixQuery>,
) -> Response {
    let page = query.into_page_with_defaults();
    let keys = node.machine.with_state(|state| {
        state.list_blob_keys(&namespace.stored_key(&page.prefix), page.offset, page.limit)
    });
    responses::data_response(namespace.own_keys(&keys))
}

/// What a `Range` header selects.
#[derive(Debug, PartialEq, Eq)]
enum ByteRange {
    /// Both offsets are included.
    Part { first: usize, last: usize },
    /// The blob has none of the requested bytes.
    Unsatisfiable,
}

/// Parses a `Range` header (RFC 9110, 14.2) for a blob of this length. `None` if the header is
/// invalid or has several ranges. The whole blob is sent then.
fn parse_byte_range(text: &str, length: usize) -> Option<ByteRange> {
    let (first, last): (usize, usize) = match text.strip_prefix("bytes=")?.split_once('-')? {
        ("", suffix) => (length.saturating_sub(suffix.parse().ok()?), usize::MAX),
        (first, "") => (first.parse().ok()?, usize::MAX),
        (first, last) => (first.parse().ok()?, last.parse().ok()?),
    };
    if last < first {
        return None;
    }
    if first >= length {
        return Some(ByteRange::Unsatisfiable);
    }
    Some(ByteRange::Part { first, last: last.min(length - 1) })
}

#[cfg(test)]
mod tests {
    use super::{ByteRange, parse_byte_range};

    #[test]
    fn parses_byte_ranges() {
        assert_eq!(parse_byte_range("bytes=2-4", 10), Some(ByteRange::Part { first: 2, last: 4 }));
        assert_eq!(parse_byte_range("bytes=2-", 10), Some(ByteRange::Part { first: 2, last: 9 }));
        assert_eq!(parse_byte_range("bytes=-3", 10), Some(ByteRange::Part { first: 7, last: 9 }));
        assert_eq!(parse_byte_range("bytes=5-99", 10), Some(ByteRange::Part { first: 5, last: 9 }));
        assert_eq!(parse_byte_range("bytes=10-", 10), Some(ByteRange::Unsatisfiable));
        assert_eq!(parse_byte_range("bytes=0-0", 0), Some(ByteRange::Unsatisfiable));
        assert_eq!(parse_byte_range("bytes=1-2,4-5", 10), None);
        assert_eq!(parse_byte_range("lines=1-2", 10), None);
    }
}
