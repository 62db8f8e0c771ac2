//! Parses the URL of a proxy, as curl does.

use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::protocol::percent_decode;
use hyper::header::HeaderValue;
use url::Url;

use super::Proxy;

/// As in curl.
const DEFAULT_PORT: u16 = 1080;

/// An error never quotes the text, which may contain a password.
impl FromStr for Proxy {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Proxy, &'static str> {
        const FORM: &str = "write http://HOST:PORT or http://USER:PASSWORD@HOST:PORT. In a password, percent-encode #, / and ?";
        let rest = match text.split_once("://") {
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("http") => rest,
            Some(_) => {
                return Err("fwit supports only http:// proxies. They also carry https requests");
            }
            None => text,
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
