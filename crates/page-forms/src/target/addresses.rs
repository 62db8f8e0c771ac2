//! Reads the addresses in the box.

use fwit_plan::plan::BaseUrl;
use fwit_plan::plan::address_list::{AddressListEntry, parse_address_list};

/// A list in any form. The path and the query of a URL may contain its separators.
pub(super) fn parse_addresses(text: &str) -> Vec<AddressListEntry> {
    let entries_of = |word: &str| {
        let address = word.trim_end_matches([',', ';']);
        let is_one_url = address.starts_with("http")
            && address.matches("://").count() == 1
            && address.matches(['/', '?']).count() > 2;
        // A lone word such as `localhost` has neither a dot nor a colon.
        let is_lone_word = address == text.trim() && address.chars().all(char::is_alphanumeric);
        if is_one_url || is_lone_word {
            return vec![AddressListEntry { name: None, address: address.into() }];
        }
        parse_address_list(word)
    };
    text.split_whitespace().flat_map(entries_of).collect()
}

pub(super) fn normalize(address: &str) -> String {
    BaseUrl::parse(address).map_or_else(|_| address.into(), |url| url.to_string())
}

pub(super) fn normalized_addresses(text: &str) -> Vec<String> {
    parse_addresses(text).iter().map(|entry| normalize(&entry.address)).collect()
}
