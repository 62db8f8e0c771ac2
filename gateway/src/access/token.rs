//! The secret path prefix of `--token`.

use axum::http::uri::PathAndQuery;

/// `/` and the token. Every path must begin with it.
#[derive(Debug, Clone)]
pub struct PathToken(pub(super) String);

impl PathToken {
    /// A token of 128 random bits.
    pub fn generate() -> anyhow::Result<Self> {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes)
            .map_err(|error| anyhow::anyhow!("no random numbers: {error}"))?;
        Ok(Self(bytes.iter().fold("/".to_owned(), |text, byte| format!("{text}{byte:02x}"))))
    }

    pub fn as_path_prefix(&self) -> &str {
        &self.0
    }

    /// The path without the token, or `None` if it does not begin with the token.
    pub(super) fn strip_from(&self, path: &PathAndQuery) -> Option<PathAndQuery> {
        let token = self.as_path_prefix();
        let (prefix, rest) = path.as_str().split_at_checked(token.len())?;
        // Constant time, so that the duration reveals nothing about the token.
        let differs = prefix.bytes().zip(token.bytes()).fold(0, |sum, (a, b)| sum | (a ^ b));
        if differs != 0 {
            return None;
        }
        match rest.bytes().next() {
            Some(b'/') => rest.parse().ok(),
            None | Some(b'?') => format!("/{rest}").parse().ok(),
            Some(_) => None,
        }
    }
}
