//! Advice for an address whose responses could not be read.

use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::{Micros, capitalize};

use super::{AddressProbeResult, ConnectionFinding};

impl AddressProbeResult {
    /// Why the page can't read the responses, and what to change.
    pub(super) fn diagnose_unreadable_response(&self) -> ConnectionFinding {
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
                     the node send “Access-Control-Allow-Origin: *” on every response (errors and \
                     redirects too) and respond to OPTIONS with 204, or put a proxy that adds \
                     these headers in front of it. If it sends them, it redirects to a place that \
                     does not: {curl_command} shows both.{}",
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
