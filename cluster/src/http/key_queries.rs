//! The query parameters with which a read selects keys.

use axum::response::Response;
use serde::Deserialize;

use super::responses;

/// `?key=`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct KeyQuery {
    pub key: String,
}

/// `?prefix=&offset=&limit=`. The numbers are text, so that an error can name the wrong parameter.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct PrefixQuery {
    prefix: String,
    offset: String,
    limit: String,
}

/// Selects a page of keys.
#[derive(Debug, PartialEq, Eq)]
pub struct KeyPageRequest {
    /// The prefix of the keys, without a `*` at its end.
    pub prefix: String,
    /// How many keys are skipped.
    pub offset: usize,
    /// Maximum number of keys in the result.
    pub limit: usize,
}

const DEFAULT_PAGE_SIZE: usize = 100;
const MAX_PAGE_SIZE: usize = 1000;

impl PrefixQuery {
    /// The page. Both numbers are required.
    pub fn try_into_page_request(self) -> Result<KeyPageRequest, Box<Response>> {
        let offset: i64 = self
            .offset
            .parse()
            .map_err(|_| Box::new(responses::bad_request("Invalid offset parameter")))?;
        let limit: i64 = self
            .limit
            .parse()
            .map_err(|_| Box::new(responses::bad_request("Invalid limit parameter")))?;
        Ok(clamped_page_request(self.prefix, offset, limit))
    }

    /// The page. A missing or invalid number gives the default.
    pub fn into_page_with_defaults(self) -> KeyPageRequest {
        clamped_page_request(
            self.prefix,
            self.offset.parse().unwrap_or(0),
            self.limit.parse().unwrap_or(0),
        )
    }
}

fn clamped_page_request(mut prefix: String, offset: i64, limit: i64) -> KeyPageRequest {
    if prefix.ends_with('*') {
        prefix.pop();
    }
    let limit = usize::try_from(limit)
        .ok()
        .filter(|limit| *limit > 0)
        .unwrap_or(DEFAULT_PAGE_SIZE)
        .min(MAX_PAGE_SIZE);
    KeyPageRequest { prefix, offset: usize::try_from(offset).unwrap_or(0), limit }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_have_defaults_and_bounds() {
        let page = |offset, limit| clamped_page_request("p*".to_owned(), offset, limit);
        assert_eq!(
            page(-1, 0),
            KeyPageRequest { prefix: "p".to_owned(), offset: 0, limit: DEFAULT_PAGE_SIZE }
        );
        assert_eq!(page(2, 5000).limit, MAX_PAGE_SIZE);
    }
}
