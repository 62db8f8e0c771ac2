//! An HTTP proxy. It forwards plain HTTP/1.1 requests, and opens a tunnel for everything else.

use std::fmt;
use std::io::Cursor;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_engine::environment::TransportError;
use fwit_plan::protocol::percent_decode;
use fwit_plan::url_parts::split_scheme;
use http::HeaderValue;
use http::header::{HOST, PROXY_AUTHORIZATION};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use url::Url;

use crate::byte_stream::SocketStream;
use crate::http1::Http1Connection;

const AUTHENTICATION_REQUIRED: u16 = 407;

#[derive(Clone)]
pub struct Proxy {
    /// With the brackets of IPv6.
    host: String,
    port: u16,
    authorization: Option<HeaderValue>,
}

/// Its URL without the credentials.
impl fmt::Display for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "http://{}:{}", self.host, self.port)
    }
}

impl fmt::Debug for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Proxy {
    /// The host has no brackets.
    pub fn host_and_port(&self) -> (&str, u16) {
        (self.host.trim_matches(['[', ']']), self.port)
    }

    /// The value of `Proxy-Authorization`, which results must mask.
    pub fn authorization(&self) -> Option<&str> {
        self.authorization.as_ref()?.to_str().ok()
    }

    pub(crate) fn authorization_header(&self) -> Option<&HeaderValue> {
        self.authorization.as_ref()
    }

    /// `problem` continues the sentence “the proxy …”.
    pub(crate) fn error(&self, problem: &str) -> TransportError {
        TransportError::Proxy(format!("the proxy {self} {problem}"))
    }

    /// Asks the proxy at the other end of `socket` for a tunnel to `HOST:PORT`.
    pub(crate) async fn open_tunnel(
        &self,
        mut socket: TcpStream,
        target: &str,
    ) -> Result<impl SocketStream + use<>, TransportError> {
        let failed = |error: &dyn fmt::Display| {
            self.error(&format!("opened no tunnel to {target}: {error}"))
        };
        let host = HeaderValue::from_str(target).map_err(|error| failed(&error))?;
        let mut connection = Http1Connection::new(&mut socket);
        connection.write_request_line("CONNECT", [target, ""]);
        connection.write_header(&HOST, &host);
        if let Some(authorization) = &self.authorization {
            connection.write_header(&PROXY_AUTHORIZATION, authorization);
        }
        connection.write_body(&[]);
        let status = connection.read_head(&|head| head.status).await;
        match status.map_err(|error| failed(&error))? {
            200..300 => {}
            status => return Err(self.refusal(status, target)),
        }
        // A server with HTTP/2 may speak first.
        let received = Cursor::new(connection.unread_bytes().to_vec());
        let (reader, writer) = socket.into_split();
        Ok(tokio::io::join(received.chain(reader), writer))
    }

    /// The error for a status which proves that the request was not passed on. Any other error of the
    /// proxy may be the node's fault, whoever wrote the response.
    pub(crate) fn own_error(&self, status: u16, target: &str) -> Option<TransportError> {
        (status == AUTHENTICATION_REQUIRED).then(|| self.refusal(status, target))
    }

    fn refusal(&self, status: u16, target: &str) -> TransportError {
        let advice = match (status, &self.authorization) {
            (AUTHENTICATION_REQUIRED, None) => ". Write --proxy http://USER:PASSWORD@HOST:PORT",
            (AUTHENTICATION_REQUIRED, Some(_)) => ". Check its user and password",
            _ => "",
        };
        self.error(&format!("did not connect to {target}: HTTP {status}{advice}"))
    }
}

/// As in curl.
const DEFAULT_PORT: u16 = 1080;

/// An error never quotes the text, which may contain a password.
impl FromStr for Proxy {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Proxy, &'static str> {
        const FORM: &str = "write http://HOST:PORT or http://USER:PASSWORD@HOST:PORT. In a password, percent-encode #, / and ?";
        let rest = match split_scheme(text) {
            (Some(scheme), rest) if scheme.eq_ignore_ascii_case("http") => rest,
            (Some(_), _) => {
                return Err("fwit supports only http:// proxies. They also carry https requests");
            }
            (None, rest) => rest,
        };
        // The parser would drop port 80 from an http URL.
        let url =
            Url::parse(&format!("proxy://{}", rest.trim_end_matches('/'))).map_err(|_| FORM)?;
        if !url.path().is_empty() || url.query().is_some() || url.fragment().is_some() {
            return Err(FORM);
        }
        let host = url.host_str().filter(|host| !host.is_empty()).ok_or(FORM)?;
        let has_credentials = !url.username().is_empty() || url.password().is_some();
        let user = percent_decode(url.username());
        let password = percent_decode(url.password().unwrap_or_default());
        let authorization = format!("Basic {}", BASE64.encode(format!("{user}:{password}")));
        let authorization = HeaderValue::try_from(authorization).map_err(|_| FORM)?;
        Ok(Proxy {
            host: host.into(),
            port: url.port().unwrap_or(DEFAULT_PORT),
            authorization: has_credentials.then_some(authorization),
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn reads_urls_as_curl_does() {
        for (text, shown, authorization) in [
            ("p.test", "http://p.test:1080", None),
            ("HTTP://p.test:80/", "http://p.test:80", None),
            ("http://me:a%40b@[::1]:3128", "http://[::1]:3128", Some("Basic bWU6YUBi")),
        ] {
            let proxy: Proxy = text.parse().unwrap();
            assert_eq!((proxy.to_string().as_str(), proxy.authorization()), (shown, authorization));
        }
        assert!("socks5://p.test:1".parse::<Proxy>().unwrap_err().contains("only http://"));
    }

    proptest! {
        #[test]
        fn no_text_shows_the_password(password in "[0-9#/?@:%a]{0,4}secret[#/?@:a]{0,2}") {
            let parsed = format!("http://me:{password}@p.test:3128").parse::<Proxy>();
            let shown = format!("{parsed:?}");
            prop_assert!(!shown.contains("secret"), "{}", shown);
        }
    }
}
