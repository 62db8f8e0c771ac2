//! Describes the trial of a protocol's operations.

/// The result of sending one request of each operation.
pub fn describe_trial(count: usize, failed: usize, not_found: usize) -> String {
    let all = if count == 1 { "The operation".into() } else { format!("All {count} operations") };
    match (failed, not_found) {
        (0, 0) => format!("{all} received the response that the protocol expects."),
        (0, _) => format!("{all} received a response, {not_found} of them with “not found”."),
        _ => format!("{failed} of {count} operations failed."),
    }
}
