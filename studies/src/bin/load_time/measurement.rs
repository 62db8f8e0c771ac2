//! Measures one load of a page in a new browser.

use std::time::Duration;

use anyhow::{Context as _, Result};
use fwit_e2e::Browser;
use serde_json::json;

/// Maximum time for a page to load. A slower page is an error.
const LOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// A network between browser and host, emulated by Chromium.
pub(crate) struct NetworkProfile {
    pub(crate) name: &'static str,
    /// `None` for loopback without limits.
    limits: Option<NetworkLimits>,
}

#[derive(Clone, Copy)]
struct NetworkLimits {
    bits_per_s: u32,
    latency_ms: u32,
}

pub(crate) const NETWORK_PROFILES: [NetworkProfile; 2] = [
    NetworkProfile { name: "loopback", limits: None },
    NetworkProfile {
        name: "10 Mbit/s, 40 ms",
        limits: Some(NetworkLimits { bits_per_s: 10_000_000, latency_ms: 40 }),
    },
];

pub(crate) struct PageLoad {
    /// From navigation until the page can be used.
    pub(crate) ready_after_ms: f64,
    /// In the files that were complete by then.
    pub(crate) received_bytes: f64,
}

pub(crate) fn measure_load(
    url: &str,
    ready_condition: &str,
    network: &NetworkProfile,
) -> Result<PageLoad> {
    let browser = Browser::start()?;
    if let Some(NetworkLimits { bits_per_s, latency_ms }) = network.limits {
        browser.send_devtools_command("Network.enable", &json!({}))?;
        let speed = f64::from(bits_per_s) / 8.0;
        let limits = json!({
            "offline": false, "latency": latency_ms,
            "downloadThroughput": speed, "uploadThroughput": speed,
        });
        browser.send_devtools_command("Network.emulateNetworkConditions", &limits)?;
    }
    // Checks the condition whenever the document changes.
    let watch = format!(
        "{{
            const observer = new MutationObserver(() => {{
                if (!({ready_condition})) return;
                observer.disconnect();
                // A message from a frame's callback arrives after that frame was painted.
                const {{ port1, port2 }} = new MessageChannel();
                port1.onmessage = () => (window.readyAfter = performance.now());
                requestAnimationFrame(() => port2.postMessage(0));
            }});
            observer.observe(document, {{ childList: true, attributes: true, subtree: true }});
        }}"
    );
    browser.send_devtools_command(
        "Page.addScriptToEvaluateOnNewDocument",
        &json!({ "source": watch }),
    )?;
    browser.open(url)?;
    let time = browser.wait_for("window.readyAfter", LOAD_TIMEOUT)?.as_f64().context("no time")?;
    let received = browser.eval(
        "const entries = performance.getEntries().filter((entry) => entry.transferSize > 0 && entry.responseEnd <= readyAfter);
         return entries.reduce((sum, entry) => sum + entry.transferSize, 0);",
        &[],
    )?;
    Ok(PageLoad { ready_after_ms: time, received_bytes: received.as_f64().context("no size")? })
}
