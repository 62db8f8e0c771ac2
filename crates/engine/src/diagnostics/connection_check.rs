//! The connection check: the findings for each node, with advice for each problem.
//!
//! Does not send requests (the worker does). Invariant: every finding that is not good has advice
//! that a user can follow.

use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::{Micros, capitalize};
use serde::{Deserialize, Serialize};

/// What the connection check observed at one address of a node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AddressProbeResult {
    /// The address (base URL).
    pub url: String,
    /// Path of the status request that the check sends.
    pub path: String,
    /// The check sends a `traceparent` header, as the plan's requests do.
    pub traceparent: bool,
    /// The protocol has a login, which the check does not send.
    pub has_login: bool,
    /// The native engine sent the requests, so the rules of browsers do not apply.
    pub is_native: bool,
    /// The origin that the node must allow.
    pub page_origin: String,
    /// The page was loaded over https.
    pub page_is_secure: bool,
    /// The page was loaded from this machine.
    pub page_is_loopback: bool,
    /// Something responded, even if the page could not read the response.
    pub reachable: bool,
    /// The page may read the responses (CORS).
    pub readable: bool,
    /// HTTP status of the response, if it is readable.
    pub status: Option<u16>,
    /// It sends `Timing-Allow-Origin`, so the browser reports exact service times.
    pub timing_header: bool,
    /// HTTP version (only with the timing header).
    #[serde(rename = "protocol")]
    pub http_version: String,
    /// Shortest round trip of a few small requests on an open connection, µs.
    pub round_trip_us: Option<u64>,
    /// The node's role in its status response: `leader` or `follower`.
    pub role: Option<String>,
    /// Its status shows that it leads, or that another node does.
    pub knows_leader: bool,
    /// The node's own name, if its status has one.
    pub node: Option<String>,
    /// A fingerprint of the ID of its cluster, if its status has one.
    pub cluster: Option<String>,
    /// The response fits the protocol.
    #[serde(rename = "dialect_fits")]
    pub protocol_fits: bool,
    /// The URL that responded after a redirect.
    pub redirects_to: Option<String>,
    /// It redirects, but the browser hides the target or can't reach it.
    pub hidden_redirect: bool,
    /// How long the check waited for a response that did not come, µs.
    pub waited_us: Option<u64>,
    /// The transport's error message.
    pub failure: Option<String>,
}

/// How serious a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum FindingSeverity {
    /// No problem.
    Good,
    /// It works, with a limitation.
    Limited,
    /// The node can't be tested.
    Bad,
}

/// One line of the check's report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionFinding {
    pub grade: FindingSeverity,
    /// What was found: `reachable`, `CORS` …
    #[serde(rename = "what")]
    pub subject: String,
    /// What it means and what to change. Empty if there is no problem.
    pub advice: String,
}

impl ConnectionFinding {
    fn good(subject: &str) -> ConnectionFinding {
        ConnectionFinding {
            grade: FindingSeverity::Good,
            subject: subject.into(),
            advice: String::new(),
        }
    }

    fn limited(subject: &str, advice: impl Into<String>) -> ConnectionFinding {
        ConnectionFinding {
            grade: FindingSeverity::Limited,
            subject: subject.into(),
            advice: advice.into(),
        }
    }

    fn bad(subject: &str, advice: impl Into<String>) -> ConnectionFinding {
        ConnectionFinding {
            grade: FindingSeverity::Bad,
            subject: subject.into(),
            advice: advice.into(),
        }
    }
}

/// The connection check's results for one node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeConnectionCheck {
    /// The node's name.
    pub name: String,
    /// Its own address, then its extra addresses.
    pub addresses: Vec<AddressProbeResult>,
}

impl AddressProbeResult {
    /// The findings, in the order in which a user would fix them.
    pub fn findings(&self) -> Vec<ConnectionFinding> {
        let mut findings = Vec::new();
        if self.reachable || self.readable {
            findings.push(ConnectionFinding::good("reachable"));
        }
        if !self.readable {
            findings.push(self.diagnose_unreadable_response());
            return findings;
        }

        if !self.is_native {
            findings.push(ConnectionFinding::good("CORS"));
        }
        if let Some(to) = &self.redirects_to {
            findings.push(ConnectionFinding::limited("redirects", self.redirect_advice(to)));
        }
        if let Some(waited) = self.waited_us.map(Micros) {
            let advice = format!(
                "One of a few small requests got no response within {waited}, the plan's timeout: \
                 is the node overloaded, or the timeout short?"
            );
            findings.push(ConnectionFinding::limited("slow", advice));
        }
        findings.extend(self.status_finding());
        if !self.is_native {
            findings.push(self.timing_finding());
        }
        findings
    }

    /// What is wrong with the response to the status request.
    fn status_finding(&self) -> Option<ConnectionFinding> {
        let finding = match self.status? {
            401 | 403 if self.has_login => return None,
            401 | 403 if self.redirects_to.is_some() => ConnectionFinding::bad(
                "not authorized",
                "The API key is not sent to the target of a redirect.",
            ),
            401 | 403 => ConnectionFinding::bad(
                "not authorized",
                "The node requires a valid API key: type it into the API key field.",
            ),
            status @ 500.. => ConnectionFinding::bad(
                &format!("HTTP {status}"),
                "The node responds but can't serve requests: does the cluster have a leader?",
            ),
            status @ 300..=399 if self.redirects_to.is_none() => ConnectionFinding::bad(
                "redirects",
                format!(
                    "It responds with {status} but gives no redirect target: “curl -i {}{}” shows \
                     it. Give this node an address that does not redirect.",
                    self.url, self.path
                ),
            ),
            _ if !self.protocol_fits => ConnectionFinding::bad(
                "another protocol",
                "The status response does not match the selected protocol: check the address, the \
                 port and the protocol.",
            ),
            _ => return None,
        };
        Some(finding)
    }

    fn timing_finding(&self) -> ConnectionFinding {
        if self.timing_header {
            return ConnectionFinding::good("timing header");
        }
        ConnectionFinding::limited(
            "JavaScript timing",
            "No “Timing-Allow-Origin: *”: service times use JavaScript timing and include browser \
             overhead. Let the node (or a proxy) send it on every response.",
        )
    }

    /// The worst grade of the findings.
    pub fn worst_severity(&self) -> FindingSeverity {
        self.findings().iter().map(|f| f.grade).max().unwrap_or(FindingSeverity::Bad)
    }

    /// Advice for an address that redirects.
    fn redirect_advice(&self, redirect_url: &str) -> String {
        match BaseUrl::from_response_url(redirect_url, &self.path) {
            Ok(Some(base)) => format!(
                "It redirects to {base}: write that for this node. A redirect costs time, and \
                 only the other address is checked here."
            ),
            _ => format!(
                "It redirects to {redirect_url}, which is not a node's status endpoint: check the \
                 address; is a login or a proxy in front of the node?"
            ),
        }
    }

    /// Why the page can't read the responses, and what to change.
    fn diagnose_unreadable_response(&self) -> ConnectionFinding {
        let curl_command = format!("“curl -i {}{}”", self.url, self.path);
        let waited = self.waited_us.map(Micros);
        if self.hidden_redirect {
            let advice = format!(
                "It redirects to somewhere that fwit cannot see or reach: {curl_command} shows \
                 where. Give this node an address that does not redirect."
            );
            return ConnectionFinding::bad("redirects", advice);
        }
        let (subject, advice) = match (self.reachable, waited) {
            (true, Some(waited)) => (
                "no response in time",
                format!(
                    "It responds, but not within {waited}, the plan's timeout: increase the \
                     timeout."
                ),
            ),
            (true, None) => (
                "no CORS",
                format!(
                    "It responds, but the browser blocks this page from reading the response. Let \
                     the node send “Access-Control-Allow-Origin: {}” on every response (errors and \
                     redirects too) and respond to OPTIONS with 204, or put a proxy that adds \
                     these headers in front of it. If it sends them, it redirects to a place that \
                     does not allow the origin “null”: {curl_command} shows both.{}",
                    self.page_origin,
                    if self.traceparent {
                        " This plan sends the header traceparent: the response to OPTIONS must \
                         name it in “Access-Control-Allow-Headers”."
                    } else {
                        ""
                    }
                ),
            ),
            (false, Some(waited)) => (
                "not reachable",
                format!(
                    "{} The check waited {waited}, the plan's timeout: a slower node needs a \
                     longer one.",
                    self.unreachable_advice()
                ),
            ),
            (false, None) => ("not reachable", self.unreachable_advice()),
        };
        ConnectionFinding::bad(subject, advice)
    }

    fn unreachable_advice(&self) -> String {
        let insecure = self.url.starts_with("http://");
        if self.is_native {
            self.failure.as_ref().map_or(
                "No response. Is the node running, and are host and port right?".into(),
                |error| format!("{}.", capitalize(error.trim_end_matches('.'))),
            )
        } else if self.page_is_secure && insecure && !is_loopback(&self.url) {
            "This page uses https, so the browser blocks requests to http addresses. \
             Open the page from this machine (cargo xtask demo), or give the node an https \
             address."
                .into()
        } else if !self.page_is_loopback && is_loopback(&self.url) {
            "No response. The browser asks for permission before a page from the network may \
             reach programs on this machine: allow it (the icon at the address bar), or open the \
             page from this machine (cargo xtask demo)."
                .into()
        } else if self.url.contains(".localhost") {
            "No response. Is the node running? Safari does not resolve names under .localhost: \
             use 127.0.0.1 there."
                .into()
        } else if self.url.starts_with("https://") {
            "No response. If the node speaks http, begin its address with http://. Otherwise: is \
             it running, and does the browser trust its certificate? Open the address in a tab of \
             its own and accept the certificate there."
                .into()
        } else {
            "No response. Is the node running, and are host and port right?".into()
        }
    }
}

fn is_loopback(url: &str) -> bool {
    BaseUrl::parse(url).is_ok_and(|u| u.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn healthy_probe_result() -> AddressProbeResult {
        AddressProbeResult {
            url: "http://127.0.0.1:7101".into(),
            path: "/db/api/v1/ping".into(),
            page_is_loopback: true,
            reachable: true,
            readable: true,
            status: Some(200),
            timing_header: true,
            protocol_fits: true,
            ..AddressProbeResult::default()
        }
    }

    #[test]
    fn healthy_address_needs_no_advice() {
        assert_eq!(healthy_probe_result().worst_severity(), FindingSeverity::Good);
        assert!(healthy_probe_result().findings().iter().all(|f| f.advice.is_empty()));
    }

    #[test]
    fn each_problem_has_severity_and_advice() {
        for (change, grade, keyword) in [
            (
                AddressProbeResult { timing_header: false, ..healthy_probe_result() },
                FindingSeverity::Limited,
                "Timing-Allow-Origin",
            ),
            (
                AddressProbeResult { readable: false, ..healthy_probe_result() },
                FindingSeverity::Bad,
                "Access-Control-Allow-Origin",
            ),
            (
                AddressProbeResult { status: Some(401), ..healthy_probe_result() },
                FindingSeverity::Bad,
                "API key",
            ),
            (
                AddressProbeResult { status: Some(503), ..healthy_probe_result() },
                FindingSeverity::Bad,
                "leader",
            ),
            (
                AddressProbeResult { protocol_fits: false, ..healthy_probe_result() },
                FindingSeverity::Bad,
                "protocol",
            ),
            (
                AddressProbeResult { readable: false, reachable: false, ..healthy_probe_result() },
                FindingSeverity::Bad,
                "running",
            ),
            (
                AddressProbeResult {
                    readable: false,
                    reachable: false,
                    page_is_loopback: false,
                    ..healthy_probe_result()
                },
                FindingSeverity::Bad,
                "permission",
            ),
            (
                AddressProbeResult {
                    readable: false,
                    reachable: false,
                    page_is_secure: true,
                    url: "http://10.0.0.1:1".into(),
                    ..healthy_probe_result()
                },
                FindingSeverity::Bad,
                "https",
            ),
        ] {
            assert_eq!(change.worst_severity(), grade, "{keyword}");
            let advice: String = change.findings().into_iter().map(|f| f.advice).collect();
            assert!(advice.contains(keyword), "{keyword}: {advice}");
        }
    }

    #[test]
    fn redirect_advice_names_the_target() {
        let redirected = |to: &str| AddressProbeResult {
            redirects_to: Some(to.into()),
            ..healthy_probe_result()
        };
        let advice = |facts: &AddressProbeResult| {
            let lines = facts.findings().into_iter().map(|f| f.advice);
            lines.filter(|a| !a.is_empty()).collect::<Vec<_>>().join(" ")
        };
        let to_node = redirected("https://b/insi/db/api/v1/ping");
        assert_eq!(to_node.worst_severity(), FindingSeverity::Limited);
        assert!(advice(&to_node).starts_with("It redirects to https://b/insi: write that"));
        let to_login =
            AddressProbeResult { protocol_fits: false, ..redirected("https://b/login?x=1") };
        assert_eq!(to_login.worst_severity(), FindingSeverity::Bad);
        assert!(advice(&to_login).starts_with("It redirects to https://b/login?x=1, which is not"));
        let lost_key = AddressProbeResult { status: Some(401), ..to_node };
        assert!(
            lost_key.worst_severity() == FindingSeverity::Bad
                && !advice(&lost_key).contains("field")
        );
        let curl_command = "“curl -i http://127.0.0.1:7101/db/api/v1/ping” shows";
        let hidden =
            AddressProbeResult { readable: false, hidden_redirect: true, ..healthy_probe_result() };
        assert_eq!(hidden.worst_severity(), FindingSeverity::Bad);
        assert!(advice(&hidden).contains(&format!("cannot see or reach: {curl_command} where")));
        // Without CORS headers on the redirect itself, the two cases look the same.
        let blind = AddressProbeResult { readable: false, ..healthy_probe_result() };
        assert!(advice(&blind).contains(curl_command), "{}", advice(&blind));
    }

    #[test]
    fn distinguishes_slow_node_from_unreachable_node() {
        let slow = |reachable, readable| {
            let facts = AddressProbeResult {
                reachable,
                readable,
                waited_us: Some(4_500_000),
                ..healthy_probe_result()
            };
            facts.findings().pop().map(|f| (f.grade, f.subject, f.advice)).unwrap()
        };
        let (grade, label, advice) = slow(false, false);
        assert_eq!((grade, label.as_str()), (FindingSeverity::Bad, "not reachable"));
        assert!(advice.contains("running") && advice.contains("waited 4.5"), "{advice}");
        let (grade, label, advice) = slow(true, false);
        assert_eq!((grade, label.as_str()), (FindingSeverity::Bad, "no response in time"));
        assert!(advice.contains("not within 4.5"), "{advice}");
        let some = AddressProbeResult { waited_us: Some(4_500_000), ..healthy_probe_result() };
        assert_eq!(some.worst_severity(), FindingSeverity::Limited);
    }
}
