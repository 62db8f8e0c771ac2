//! Finds the location of the value in responses, if the protocol does not specify it. It searches
//! the response to a read for the value that was written last.

use std::collections::{BTreeMap, HashMap};

use fwit_plan::protocol::ValueExtractor;

/// Maximum number and total size of the written values that are kept for the search.
const MAX_KNOWN_VALUES: usize = 256;
const MAX_KNOWN_VALUE_BYTES: usize = 2 * 1024 * 1024;
/// How many responses of an operation are searched. Another client may have replaced the value.
const MAX_SEARCH_ATTEMPTS: u32 = 500;

/// The locations that were found, and the values to search for.
#[derive(Debug, Default)]
pub struct ResponseValueLocator {
    /// Key and value of recent acknowledged writes.
    written: HashMap<String, String>,
    bytes: usize,
    /// By operation.
    locations: BTreeMap<usize, LocationSearch>,
}

#[derive(Debug)]
enum LocationSearch {
    Found(ValueExtractor),
    /// This many responses were searched in vain.
    Failed(u32),
}

impl ResponseValueLocator {
    /// Records an acknowledged write.
    pub(crate) fn record_write(&mut self, key: &str, value: &str) {
        self.forget_key(key);
        let fits = self.written.len() < MAX_KNOWN_VALUES
            && self.bytes + value.len() <= MAX_KNOWN_VALUE_BYTES;
        if fits && !value.is_empty() {
            self.bytes += value.len();
            self.written.insert(key.into(), value.into());
        }
    }

    /// Records that a key is being written, so its value is not certain.
    pub(super) fn forget_key(&mut self, key: &str) {
        if let Some(old) = self.written.remove(key) {
            self.bytes -= old.len();
        }
    }

    /// Some keys whose value is known.
    pub(super) fn known_keys(&self) -> impl Iterator<Item = &String> {
        self.written.keys()
    }

    /// Whether the value's location is known for an operation.
    pub(super) fn has_location(&self, op: usize) -> bool {
        matches!(self.locations.get(&op), Some(LocationSearch::Found(_)))
    }

    /// Whether the texts of an operation's responses are needed.
    pub(super) fn needs_response_text(&self, op: usize) -> bool {
        !matches!(self.locations.get(&op), Some(LocationSearch::Failed(MAX_SEARCH_ATTEMPTS..)))
    }

    /// The value in the response to a read. Finds its location first, if that is not known.
    pub(super) fn extract_value(&mut self, op: usize, key: &str, text: &str) -> Option<String> {
        let location = self.locations.entry(op).or_insert(LocationSearch::Failed(0));
        if let LocationSearch::Failed(tries) = location
            && *tries < MAX_SEARCH_ATTEMPTS
            && let Some(written) = self.written.get(key)
        {
            match ValueExtractor::infer_from_example(written, text) {
                Some(found) => *location = LocationSearch::Found(found),
                None => *tries += 1,
            }
        }
        let LocationSearch::Found(extractor) = location else { return None };
        extractor.extract_from_text(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locates_value_by_searching_for_last_write() {
        let mut locator = ResponseValueLocator::default();
        let response = |value: &str| format!(r#"{{"meta":{{"n":1}},"data":{{"v":"{value}"}}}}"#);
        assert_eq!(locator.extract_value(3, "k", &response("one")), None);
        locator.record_write("k", "one");
        // Another client has replaced it.
        assert_eq!(locator.extract_value(3, "k", &response("two")), None);
        assert_eq!(locator.extract_value(3, "k", &response("one")), Some("one".into()));
        assert_eq!(locator.extract_value(3, "other", &response("three")), Some("three".into()));
        assert!(locator.has_location(3) && !locator.has_location(4));
        assert_eq!(locator.extract_value(3, "k", "{}"), None, "the response has no value there");
    }

    #[test]
    fn search_attempts_and_memory_are_bounded() {
        let mut locator = ResponseValueLocator::default();
        locator.record_write("k", "one");
        (0..MAX_SEARCH_ATTEMPTS)
            .for_each(|_| assert_eq!(locator.extract_value(0, "k", "nothing"), None));
        assert!(!locator.needs_response_text(0) && locator.needs_response_text(1));
        for key in 0..10_000 {
            locator.record_write(&key.to_string(), &"x".repeat(100_000));
        }
        assert!(
            locator.bytes <= MAX_KNOWN_VALUE_BYTES && locator.written.len() <= MAX_KNOWN_VALUES
        );
        locator.forget_key("k");
        assert!(!locator.known_keys().any(|key| key == "k"));
    }
}
