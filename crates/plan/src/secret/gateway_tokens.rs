//! The tokens of gateways. A printed address has one as the first segment of its path. The page takes
//! it out, and adds it only to the requests, so that no plan or result contains it.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::plan::BaseUrl;

/// 32 hexadecimal digits follow it.
pub const GATEWAY_TOKEN_PREFIX: &str = "/fwit-token-";
const TOKEN_DIGITS: usize = 32;

/// The path segment with the token, by [`address_key`].
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GatewayTokens(BTreeMap<String, String>);

impl fmt::Debug for GatewayTokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.keys()).finish()
    }
}

impl GatewayTokens {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a text without the tokens of its addresses, and keeps them.
    pub fn take_from(&mut self, text: &str) -> String {
        let mut pieces = text.split(GATEWAY_TOKEN_PREFIX);
        let mut rest = String::from(pieces.next().unwrap_or_default());
        for piece in pieces {
            let split = piece.split_at_checked(TOKEN_DIGITS);
            let Some((digits, after)) =
                split.filter(|(digits, _)| digits.bytes().all(|b| b.is_ascii_hexdigit()))
            else {
                rest.extend([GATEWAY_TOKEN_PREFIX, piece]);
                continue;
            };
            let is_in_authority = |c: char| c.is_ascii_alphanumeric() || ".-:[]".contains(c);
            let authority = rest.rsplit(|c| !is_in_authority(c)).next().unwrap_or_default();
            let key = address_key(authority);
            self.0.extend(key.map(|key| (key, format!("{GATEWAY_TOKEN_PREFIX}{digits}"))));
            rest += after;
        }
        rest
    }

    /// The address with its token, if it is that of a gateway.
    pub fn add_to(&self, url: &str) -> String {
        let with_token = || {
            let (scheme, rest) = url.split_once("://")?;
            let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
            let token = self.0.get(&address_key(authority)?)?;
            (!path.starts_with(GATEWAY_TOKEN_PREFIX))
                .then(|| format!("{scheme}://{authority}{token}{path}"))
        };
        with_token().unwrap_or_else(|| url.into())
    }
}

pub fn without_gateway_tokens(text: &str) -> String {
    GatewayTokens::default().take_from(text)
}

/// The loopback addresses of a port share a token, because they are a gateway's extra addresses.
fn address_key(authority: &str) -> Option<String> {
    let url = BaseUrl::parse(&format!("http://{authority}")).ok()?;
    Some(format!("{}:{}", if url.is_loopback() { "localhost" } else { url.host() }, url.port()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOKEN: &str = "/fwit-token-0123456789abcdef0123456789abcdef";

    #[test]
    fn a_token_goes_only_to_its_gateway() {
        let mut tokens = GatewayTokens::default();
        let link = format!("nodes=a=http://127.0.0.1:7201{TOKEN},b=10.0.0.1:7202{TOKEN}/x");
        assert_eq!(tokens.take_from(&link), "nodes=a=http://127.0.0.1:7201,b=10.0.0.1:7202/x");
        for origin in ["http://127.0.0.2:7201", "ws://l1.localhost:7201", "http://10.0.0.1:7202"] {
            let url = format!("{origin}{TOKEN}/a");
            assert_eq!(tokens.add_to(&format!("{origin}/a")), url);
            assert_eq!(tokens.add_to(&url), url);
        }
        for url in ["http://127.0.0.1:7202", "http://10.0.0.2:7202/a", "http://a.test:7201"] {
            assert_eq!(tokens.add_to(url), url);
        }
    }

    #[test]
    fn a_token_that_is_still_being_typed_stays() {
        let text = format!("http://127.0.0.1:7201{}ü", &TOKEN[..TOKEN.len() - 1]);
        assert_eq!(without_gateway_tokens(&text), text);
    }
}
