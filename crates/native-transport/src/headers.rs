//! The headers of HTTP messages.

mod request;
mod response;

pub(crate) use self::request::{TEXT_CONTENT_TYPE, build_request_headers};
pub(crate) use self::response::{ResponseHeaders, header_as_string, parse_retry_after};
