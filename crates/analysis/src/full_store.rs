//! Recognizes a store that has run out of space.

use crate::run::view::RunFile;

const INSUFFICIENT_STORAGE: u16 = 507;

/// etcd sends it with the status 429, which otherwise means a rate limit.
const ETCD_FULL_MESSAGE: &str = "database space exceeded";

/// The store's report that it is full, with the next step. More load would only fail.
pub fn describe_full_store(run: &RunFile) -> Option<String> {
    const ADVICE: &str = "Free space in it before you send more load.";
    const ETCD_ADVICE: &str = "etcd refuses writes until you run `etcdctl compact REVISION`, `etcdctl defrag --cluster` and `etcdctl alarm disarm`.";
    let mut messages = run.errors.iter().map(|group| group.text.as_str());
    let (message, advice) = match messages.clone().find(|text| text.contains(ETCD_FULL_MESSAGE)) {
        Some(message) => (message, ETCD_ADVICE),
        // The number of distinct messages in a run is limited.
        None if run.statuses.contains_key(&INSUFFICIENT_STORAGE) => {
            (messages.find(|text| text.starts_with("HTTP 507")).unwrap_or("HTTP 507"), ADVICE)
        }
        None => return None,
    };
    Some(format!("The store is full: “{message}”. {advice}"))
}
