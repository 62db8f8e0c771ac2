//! Advice for known errors of servers.
//!
//! A run has only the text of a server's response, so messages are recognized by a substring.

use fwit_analysis::run::view::{ErrorGroup, RunFile};

/// Substrings of known error messages, each with an explanation and a fix.
const KNOWN_ERROR_ADVICE: [(&str, &str); 5] = [
    (
        "HTTP 403: AccessDenied",
        "S3 also denies a read of a missing key unless the credentials have s3:ListBucket. If only some reads fail, grant that.",
    ),
    (
        "database space exceeded",
        "etcd's database has reached its quota. Compact and defragment it, then disarm the alarm \
         (etcdctl alarm disarm), or raise --quota-backend-bytes.",
    ),
    (
        "invalid auth token",
        "The API key is an etcd token that has expired. Get a new one from /v3/auth/authenticate, \
         or start etcd with a longer --auth-token-ttl.",
    ),
    (
        "\"MOVED ",
        "These nodes are a Redis Cluster, and webdis does not follow it from node to node. Use a \
         Redis without cluster mode.",
    ),
    (
        "NOREPLICAS",
        "Redis refuses writes because too few replicas are connected (min-replicas-to-write).",
    ),
];

const UNAUTHORIZED: u16 = 401;
const CREDENTIALS_ADVICE: &str = "Every response was a 401, so the credentials are missing or wrong. Pass an API key in the form, or with --key-env VARIABLE.";

pub fn advice_for_run(file: &RunFile) -> Vec<&'static str> {
    let mut advice = advice_for_errors(&file.errors);
    // fwit's flags don't help with another tool's run.
    if advice.is_empty() && file.source.is_none() && file.statuses.keys().eq([&UNAUTHORIZED]) {
        advice.push(CREDENTIALS_ADVICE);
    }
    advice
}

/// Advice for the messages in these groups, without duplicates.
fn advice_for_errors(groups: &[ErrorGroup]) -> Vec<&'static str> {
    let occurs = |(part, _): &&(&str, &str)| groups.iter().any(|group| group.text.contains(part));
    KNOWN_ERROR_ADVICE.iter().filter(occurs).map(|(_, advice)| *advice).collect()
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;

    use super::*;

    fn sample_error_group(
        outcome: RequestOutcome,
        node: &str,
        count: u64,
        from_s: u64,
        to_s: u64,
    ) -> ErrorGroup {
        ErrorGroup {
            last_node: None,
            outcome,
            op: "get".into(),
            node: node.into(),
            text: String::new(),
            count,
            first_us: from_s * 1_000_000,
            last_us: to_s * 1_000_000,
            samples: Vec::new(),
        }
    }

    #[test]
    fn known_messages_come_with_advice() {
        let with = |text: &str| ErrorGroup {
            text: text.into(),
            ..sample_error_group(RequestOutcome::Rejected, "n1", 1, 0, 1)
        };
        let moved = with(r#"HTTP 200: {"SET":[false,"MOVED 866 127.0.0.1:7002"]}"#);
        let full = with("HTTP 429: etcdserver: mvcc: database space exceeded");
        let messages = advice_for_errors(&[moved.clone(), moved, full]);
        assert_eq!(messages.len(), 2);
        assert!(messages[0].contains("defragment") && messages[1].contains("Redis Cluster"));
        assert!(advice_for_errors(&[with("HTTP 500")]).is_empty());
    }

    #[test]
    fn credentials_are_blamed_only_if_no_request_was_authorized() {
        let mut file = fwit_run_file::fixtures::sample_run();
        file.statuses = [(401, 50)].into();
        assert!(advice_for_run(&file).concat().contains("--key-env"));
        file.statuses.insert(200, 1);
        assert!(advice_for_run(&file).is_empty());
    }
}
