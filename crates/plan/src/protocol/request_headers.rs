//! The headers of a request that is ready to be sent.

/// A request's headers, as far as the protocol sets them. If there is a body but no content type,
/// `text/plain;charset=UTF-8` is sent, as by a browser.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestHeaders {
    /// Identifies the set among those of its protocol. The empty set is 0. `None` if its
    /// values differ between requests, so that transports must not cache it.
    pub index: Option<u16>,
    /// Names and values.
    pub list: Vec<(String, String)>,
    /// Whether a browser sends these headers to another origin without a preflight (Fetch standard:
    /// CORS-safelisted request headers).
    pub simple: bool,
    /// The response headers that are captured, which the transport must return.
    pub captured: Vec<String>,
    /// The names of the headers with the sender's key and cookies. They take precedence over the
    /// headers that a transport adds to every request.
    pub credentials: Vec<String>,
}

impl RequestHeaders {
    /// `index`: the set's number among those of its protocol.
    pub fn new(index: Option<u16>, list: Vec<(String, String)>) -> RequestHeaders {
        let safe = |(name, value): &(String, String)| match name.to_ascii_lowercase().as_str() {
            "accept" | "accept-language" | "content-language" => true,
            "content-type" => {
                let kind = value.split(';').next().unwrap_or_default().trim();
                let kinds =
                    ["text/plain", "multipart/form-data", "application/x-www-form-urlencoded"];
                kinds.contains(&kind)
            }
            _ => false,
        };
        let simple = list.iter().all(safe);
        RequestHeaders { index, list, simple, captured: Vec::new(), credentials: Vec::new() }
    }

    /// Whether it has `Connection: close`.
    pub fn closes_connection(&self) -> bool {
        self.list.iter().any(|(name, value)| is_connection_close(name, value))
    }

    /// The set with one more header, which replaces one of the same name.
    pub fn with_header(&self, name: &str, value: String) -> RequestHeaders {
        let mut list = self.list.clone();
        list.retain(|(other, _)| !other.eq_ignore_ascii_case(name));
        list.push((name.into(), value));
        let captured = self.captured.clone();
        let credentials = self.credentials.clone();
        RequestHeaders { captured, credentials, ..RequestHeaders::new(None, list) }
    }

    /// Like [`RequestHeaders::with_header`], for one of its `credentials`.
    pub fn with_credential(&self, name: &str, value: String) -> RequestHeaders {
        let mut headers = self.with_header(name, value);
        headers.credentials.push(name.into());
        headers
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        let (_, value) = self.list.iter().find(|(other, _)| other.eq_ignore_ascii_case(name))?;
        Some(value)
    }
}

pub(super) fn is_connection_close(name: &str, value: &str) -> bool {
    name.eq_ignore_ascii_case("connection")
        && value.split(',').any(|option| option.trim().eq_ignore_ascii_case("close"))
}
