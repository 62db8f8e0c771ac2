//! Explains which views an imported file has no data for.

use fwit_analysis::run::view::{LatencyDetail, RunView};

/// Views that the file has no data for, each with the reason.
pub fn unavailable_views(view: &RunView) -> Vec<(&'static str, String)> {
    let Some(source) = &view.file.source else { return Vec::new() };
    let file = "This file";
    let mut list = vec![(
        "Where the time goes",
        format!("{file} does not split waiting, redirects and service as fwit does."),
    )];
    if view.seconds.is_empty() {
        list.push(("Over time", format!("{file} has no times of single requests or seconds.")));
    } else if view.seconds.iter().all(|s| s.cluster_us.is_none()) {
        list.push(("Latency over time", format!("{file} has counts by second, no latencies.")));
    }
    match source.carries {
        LatencyDetail::Samples | LatencyDetail::Histogram => {}
        LatencyDetail::Percentiles => {
            list.push(("Histogram and heat map", format!("{file} has percentiles only.")));
        }
        LatencyDetail::Means => {
            list.push((
                "Percentiles, histogram and heat map",
                format!("{file} has counts and means only."),
            ));
        }
    }
    if view.clients.is_empty() {
        list.push(("Clients", format!("{file} does not say who sent a request.")));
    }
    if view.total.issued == 0 {
        list.push(("Throughput and errors", format!("{file} does not count requests.")));
    }
    list.push((
        "Load generator health",
        format!("{} does not say whether it was itself the bottleneck.", source.tool),
    ));
    list
}
