//! Describes the trial of a protocol's operations.

/// `count` includes the logins, the setup and each step of a flow.
pub fn describe_trial(count: usize, failed: usize, not_found: usize) -> String {
    let all = if count == 1 { "The request".into() } else { format!("All {count} requests") };
    match (failed, not_found) {
        (0, 0) => format!("{all} received the response that the protocol expects."),
        (0, _) => format!("{all} received a response, {not_found} of them with “not found”."),
        _ if count == 1 => "The request failed.".into(),
        _ => format!("{failed} of {count} requests failed."),
    }
}
