//! Loads the API key that the flags name.

use anyhow::{Context, ensure};
use axum::http::{HeaderName, header};
use fwit_plan::protocol::{Protocol, built_in_protocol};

use super::GatewayFlags;
use crate::key::GatewayApiKey;

impl GatewayFlags {
    /// Reads the key from the environment. Call it first, so that the key can be redacted from
    /// later messages.
    ///
    /// # Errors
    /// The variable is not set, or its value is not a valid key.
    pub fn load_api_key(
        &self,
        env: impl Fn(&str) -> Option<String>,
    ) -> anyhow::Result<Option<GatewayApiKey>> {
        let Some(variable) = &self.key_env else { return Ok(None) };
        ensure!(
            !variable.is_empty()
                && variable.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_'),
            "--key-env takes the name of an environment variable, not the key itself: write the \
             key into INSI_KEY and give --key-env INSI_KEY"
        );
        let text = env(variable).with_context(|| {
            format!(
                "--key-env {variable}: there is no such variable; export it, or leave out the flag"
            )
        })?;
        self.key_for_protocol(&text).map(Some).with_context(|| format!("the key in {variable}"))
    }

    /// The key as the protocol sends it, unless the flags say otherwise.
    fn key_for_protocol(&self, text: &str) -> anyhow::Result<GatewayApiKey> {
        let protocol = self.protocol.as_deref().and_then(built_in_protocol);
        let protocol = protocol.as_deref().filter(|_| self.key_header.is_none());
        ensure!(
            !protocol.is_some_and(Protocol::signs_requests),
            "the gateway can't sign requests: use the page without it, or `fwit run --native`"
        );
        ensure!(
            protocol.and_then(|protocol| protocol.login_for_key(Some(text))).is_none(),
            "the gateway can't log in: leave out --key-env and type user:password into the page, or use a token"
        );
        let (name, value) = match protocol.and_then(|protocol| protocol.auth_header(text)) {
            Some((name, value)) => (HeaderName::try_from(name)?, value),
            None => match self.key_header.clone().unwrap_or(header::AUTHORIZATION) {
                header::AUTHORIZATION => (header::AUTHORIZATION, format!("Bearer {text}")),
                name => (name, text.to_owned()),
            },
        };
        let value = self.key_prefix.as_ref().map_or(value, |prefix| format!("{prefix}{text}"));
        GatewayApiKey::new(name, &value, text)
    }
}

#[cfg(test)]
mod tests {
    use crate::flags::parse_flags_with_token;

    #[test]
    fn the_key_comes_from_a_variable() {
        let env = |name: &str| (name == "K").then(|| "s3cret".to_owned());
        let key = |args: &[&str]| {
            let all: Vec<&str> = ["--node=a=http://h"].iter().chain(args).copied().collect();
            parse_flags_with_token(&all).load_api_key(env).map(|key| {
                let mut headers = axum::http::HeaderMap::new();
                if let Some(key) = key {
                    key.add_to_headers(&mut headers);
                }
                headers
                    .iter()
                    .map(|(n, v)| format!("{n}: {}", v.to_str().unwrap()))
                    .collect::<String>()
            })
        };
        assert_eq!(key(&[]).unwrap(), "");
        assert_eq!(key(&["--key-env=K"]).unwrap(), "authorization: Bearer s3cret");
        assert_eq!(key(&["--key-env=K", "--key-header=X-Key"]).unwrap(), "x-key: s3cret");
        for (protocol, header) in [
            ("etcd", "authorization: s3cret"),
            ("vault-kv2", "x-vault-token: s3cret"),
            ("couchdb", "authorization: Basic czNjcmV0"),
            ("custom", "authorization: Bearer s3cret"),
        ] {
            assert_eq!(key(&["--key-env=K", "--protocol", protocol]).unwrap(), header);
        }
        assert!(key(&["--key-env=K", "--protocol=s3"]).is_err());
        assert_eq!(
            key(&["--key-env=K", "--key-prefix=Key "]).unwrap(),
            "authorization: Key s3cret"
        );
        assert!(key(&["--key-env=L"]).unwrap_err().to_string().contains("no such variable"));
        let pasted = key(&["--key-env=s3cret+/="]).unwrap_err().to_string();
        assert!(pasted.contains("not the key itself") && !pasted.contains("s3cret"));
    }
}
