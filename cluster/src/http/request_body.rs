//! Receives a request's whole body, within limits of size and time.

use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::Response;

use super::{MAX_BODY_BYTES, responses};

/// Time limit for receiving the body of a request.
pub const BODY_READ_TIMEOUT: Duration = Duration::from_secs(30);

/// Reads the whole body of a request. The error is the response to one that is too large or too
/// slow.
pub async fn buffer_body(request: Request, time_limit: Duration) -> Result<Request, Response> {
    let (parts, body) = request.into_parts();
    match tokio::time::timeout(time_limit, axum::body::to_bytes(body, MAX_BODY_BYTES)).await {
        Ok(Ok(bytes)) => Ok(Request::from_parts(parts, Body::from(bytes))),
        Ok(Err(_)) => Err(responses::text_response(
            StatusCode::PAYLOAD_TOO_LARGE,
            "The body is too large, or incomplete",
        )),
        Err(_) => {
            let message = format!("The body did not arrive within {} s", time_limit.as_secs());
            Err(responses::text_response(StatusCode::REQUEST_TIMEOUT, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Bytes;
    use futures_util::{StreamExt, stream};

    use super::*;

    type BodyChunk = Result<Bytes, std::io::Error>;

    #[tokio::test]
    async fn buffers_complete_bodies_and_rejects_slow_or_large_ones() {
        let read = async |body: Body, time_limit| {
            let reading = buffer_body(Request::new(body), time_limit);
            tokio::time::timeout(BODY_READ_TIMEOUT, reading).await.expect("it comes to an end")
        };
        let first = || stream::once(async { BodyChunk::Ok(Bytes::from_static(b"ab")) });

        let buffered = read(Body::from_stream(first()), BODY_READ_TIMEOUT).await.unwrap();
        let bytes = axum::body::to_bytes(buffered.into_body(), MAX_BODY_BYTES).await.unwrap();
        assert_eq!(bytes, "ab");

        let stalled = first().chain(stream::pending());
        let slow = read(Body::from_stream(stalled), Duration::from_millis(1)).await.unwrap_err();
        assert_eq!(slow.status(), StatusCode::REQUEST_TIMEOUT);
        // The limit also applies if chunks keep trickling in.
        let trickle = stream::repeat(()).then(|()| async {
            tokio::time::sleep(Duration::from_millis(1)).await;
            BodyChunk::Ok(Bytes::from_static(b"a"))
        });
        let time_limit = Duration::from_millis(50);
        let slow = read(Body::from_stream(trickle), time_limit).await.unwrap_err();
        assert_eq!(slow.status(), StatusCode::REQUEST_TIMEOUT);

        let large =
            read(Body::from(vec![0; MAX_BODY_BYTES + 1]), BODY_READ_TIMEOUT).await.unwrap_err();
        assert_eq!(large.status(), StatusCode::PAYLOAD_TOO_LARGE);
        let broken = first().chain(stream::once(async { Err(std::io::Error::other("gone")) }));
        assert!(read(Body::from_stream(broken), BODY_READ_TIMEOUT).await.is_err());
    }
}
