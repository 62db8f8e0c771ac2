//! Reads the parameters of the query in a URL fragment.

use fwit_plan::protocol::percent_decode;

/// All values of a parameter in a query.
pub(super) fn query_values(query: &str, key: &str) -> Vec<String> {
    let pairs = form_urlencoded::parse(query.as_bytes());
    pairs.filter(|(name, _)| name == key).map(|(_, value)| value.into()).collect()
}

/// The items of a comma-separated parameter. Commas within an item are percent-encoded.
pub(super) fn query_list_values(query: &str, key: &str) -> Vec<String> {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let matching = pairs.filter(|(name, _)| *name == key);
    matching.flat_map(|(_, value)| value.split(',')).map(percent_decode).collect()
}
