//! Guesses the domain that a host belongs to.

const COUNTRY_CODE_BYTES: usize = 2;
/// Some countries have two-level suffixes such as `co.uk` and `com.au`.
const MAX_SECOND_LEVEL_BYTES: usize = 3;

/// The name without subdomains: `shop.test` for `api.shop.test`.
pub(crate) fn registrable_domain(host: &str) -> &str {
    if host.parse::<std::net::IpAddr>().is_ok() {
        return host;
    }
    let suffix_labels = if has_two_level_suffix(host) { 2 } else { 1 };
    match host.rmatch_indices('.').nth(suffix_labels) {
        Some((at, dot)) => &host[at + dot.len()..],
        None => host,
    }
}

fn has_two_level_suffix(host: &str) -> bool {
    let labels = Vec::from_iter(host.split('.'));
    let [.., _, second_level, top_level] = labels[..] else { return false };
    top_level.len() == COUNTRY_CODE_BYTES && second_level.len() <= MAX_SECOND_LEVEL_BYTES
}
