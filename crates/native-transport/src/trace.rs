//! New trace contexts (W3C Trace Context, `traceparent`).

use std::hash::{BuildHasher as _, RandomState};

use http::HeaderValue;

/// The id of a new trace, and the header that starts it.
pub(crate) fn new_trace_context() -> (String, HeaderValue) {
    // Each `RandomState` has its own random keys.
    let random = || RandomState::new().hash_one(0_u8) | 1;
    let trace = format!("{:016x}{:016x}", random(), random());
    let header = format!("00-{trace}-{:016x}-01", random());
    // This can't fail: the text has only hexadecimal digits and dashes.
    let header = HeaderValue::from_str(&header).unwrap_or_else(|_| HeaderValue::from_static(""));
    (trace, header)
}

#[cfg(test)]
mod tests {
    #[test]
    fn trace_ids_are_unique_and_well_formed() {
        let all: std::collections::BTreeSet<String> =
            (0..1_000).map(|_| super::new_trace_context().0).collect();
        assert_eq!(all.len(), 1_000);
        let (id, header) = super::new_trace_context();
        let header = header.to_str().unwrap();
        assert!(id.len() == 32 && header.len() == 55 && header.starts_with(&format!("00-{id}-")));
    }
}
