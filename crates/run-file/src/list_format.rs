//! Formats lists for messages.

/// `a, b and c`
pub fn join_with_and(items: &[impl AsRef<str>]) -> String {
    let mut items = Vec::from_iter(items.iter().map(AsRef::as_ref));
    let last = items.pop().unwrap_or_default();
    if items.is_empty() { last.into() } else { format!("{} and {last}", items.join(", ")) }
}

/// `a, b and 3 more`, if there are more than `limit` items.
pub fn join_some_with_and(items: &[impl AsRef<str>], limit: usize) -> String {
    if items.len() <= limit {
        return join_with_and(items);
    }
    let listed = Vec::from_iter(items[..limit - 1].iter().map(AsRef::as_ref));
    format!("{} and {} more", listed.join(", "), items.len() - listed.len())
}
