//! Numbers the distinct sets of headers of a protocol, so that transports can cache them.

use super::request_headers::RequestHeaders;

/// Each set is at the position of its [`RequestHeaders::index`]. The empty one is first.
pub(super) struct HeaderSets(Vec<RequestHeaders>);

impl Default for HeaderSets {
    fn default() -> HeaderSets {
        HeaderSets(vec![RequestHeaders::new(Some(0), Vec::new())])
    }
}

impl HeaderSets {
    /// `captured` are the response headers that the transport must return.
    pub fn intern(&mut self, list: Vec<(String, String)>, captured: Vec<String>) -> RequestHeaders {
        if let Some(known) = self.0.iter().find(|set| set.list == list && set.captured == captured)
        {
            return known.clone();
        }
        let index = self.0.len() as u16;
        let set = RequestHeaders { captured, ..RequestHeaders::new(Some(index), list) };
        self.0.push(set.clone());
        set
    }
}
