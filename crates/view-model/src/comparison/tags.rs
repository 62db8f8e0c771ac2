//! Interprets the tags that users give their runs.

use std::collections::BTreeMap;

use fwit_analysis::run::view::UserLabels;

const SHORT_HASH_CHARS: usize = 7;
/// The length of a SHA-256 hash.
const MAX_HASH_CHARS: usize = 64;
pub(super) const COMMIT: &str = "commit";
const COMMIT_TAG_KEYS: [&str; 5] = [COMMIT, "sha", "rev", "revision", "git"];
/// They only count or date the runs.
const IGNORED_TAG_KEYS: [&str; 7] = ["seed", "date", "time", "run", "repeat", "rep", "round"];

/// A hash has both letters and digits, which tells it from a word and from a date.
fn is_commit_hash(text: &str) -> bool {
    (SHORT_HASH_CHARS..=MAX_HASH_CHARS).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_hexdigit())
        && text.contains(|c: char| c.is_ascii_digit())
        && text.contains(|c: char| c.is_ascii_alphabetic())
}

/// The values of a run's tags by their keys. Tags without a key have `tag`, or `commit` if they are
/// hashes.
pub(super) fn tags_by_key(labels: &UserLabels) -> BTreeMap<String, String> {
    let mut tags = BTreeMap::<String, String>::new();
    for tag in &labels.tags {
        let plain_key = if is_commit_hash(tag) { COMMIT } else { "tag" };
        let (key, value) = tag
            .split_once('=')
            .map_or((plain_key, &**tag), |(key, value)| (key.trim(), value.trim()));
        let key = if COMMIT_TAG_KEYS.contains(&&*key.to_lowercase()) { COMMIT } else { key };
        let value =
            if key == COMMIT && is_commit_hash(value) { &value[..SHORT_HASH_CHARS] } else { value };
        tags.entry(key.into())
            .and_modify(|all| *all += &format!(" {value}"))
            .or_insert(value.into());
    }
    tags.retain(|key, _| !IGNORED_TAG_KEYS.contains(&key.as_str()));
    tags
}

/// The commit that a run is tagged with.
pub fn commit_of(labels: &UserLabels) -> Option<String> {
    tags_by_key(labels).remove(COMMIT)
}
