//! Builds each of a protocol's sets of headers only once for an address.

use std::cell::RefCell;
use std::collections::BTreeMap;

use fwit_engine::environment::TransportError;
use fwit_plan::protocol::RequestHeaders;
use hyper::header::HeaderMap;

use crate::address::OriginAddress;
use crate::headers::build_request_headers;

#[derive(Debug, Default)]
pub(super) struct HeaderCache(RefCell<BTreeMap<CacheKey, HeaderMap>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct CacheKey {
    set_index: u16,
    with_key: bool,
}

impl HeaderCache {
    /// The headers of a set, and the credentials if `with_key`. Cached ones are copied into the map
    /// that `empty_map` returns. A set without an index is built each time.
    pub(super) fn get_or_build(
        &self,
        address: &OriginAddress,
        set: &RequestHeaders,
        with_key: bool,
        empty_map: impl FnOnce() -> HeaderMap,
    ) -> Result<HeaderMap, TransportError> {
        let cache_key = set.index.map(|set_index| CacheKey { set_index, with_key });
        if let Some(key) = cache_key
            && let Some(known) = self.0.borrow().get(&key)
        {
            let mut headers = empty_map();
            for (name, value) in known {
                headers.append(name, value.clone());
            }
            return Ok(headers);
        }
        let credentials = if with_key { &address.settings.credentials[..] } else { &[] };
        let new = build_request_headers(set, &address.base, &address.authority, credentials)?;
        self.0.borrow_mut().extend(cache_key.map(|key| (key, new.clone())));
        Ok(new)
    }
}
