//! Caches the protocol's sets of headers with the run's API key added.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_plan::protocol::RequestHeaders;

/// The run's key never changes, so an entry stays valid for the whole session.
#[derive(Default)]
pub(crate) struct AuthorizedHeaderCache {
    /// By the index of the set without the key.
    sets: RefCell<BTreeMap<u16, Rc<RequestHeaders>>>,
}

impl AuthorizedHeaderCache {
    /// `headers` with the key. Those without an index can't be recognized, so `add_key` builds
    /// them each time.
    pub fn get_or_build(
        &self,
        headers: &RequestHeaders,
        add_key: impl FnOnce() -> Option<RequestHeaders>,
    ) -> Option<Rc<RequestHeaders>> {
        let mut known = self.sets.borrow_mut();
        if let Some(authorized) = headers.index.and_then(|index| known.get(&index)) {
            return Some(authorized.clone());
        }
        let authorized = Rc::new(add_key()?);
        known.extend(headers.index.map(|index| (index, authorized.clone())));
        Some(authorized)
    }
}
