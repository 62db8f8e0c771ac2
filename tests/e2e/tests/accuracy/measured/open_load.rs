//! Open load: requests are sent and counted when they are due, even if the server does not respond.

use std::time::Duration;

use fwit_analysis::run::view::Measure;
use fwit_analysis::run::view::Percentile;
use fwit_e2e::server::{LatencyProfile, MockServerOptions, RequestRecord};
use serde_json::json;

use super::super::{RELATIVE_TOLERANCE, percentile, run_against_mock_server};

/// Requests per second. This is low enough for a busy machine.
const RATE_PER_S: f64 = 60.0;
const DURATION_S: f64 = 5.0;
/// Far below the stall, so that a wrong service time can't excuse a missing wait.
const MAX_BROWSER_DELAY_MS: f64 = 150.0;

/// The server stalls for 1.5 of 5 seconds. Waiting times are compared with the server's records:
/// the k-th request was due k intervals after the first one, and the server recorded its arrival
/// and its response.
#[test]
fn server_stall_delays_every_request_due_during_it() {
    let pace = LatencyProfile::Stall {
        usual: Duration::from_millis(5),
        after: Duration::from_secs(2),
        length: Duration::from_millis(1_500),
    };
    let load = json!({ "load": { "model": "open", "rate_per_s": RATE_PER_S, "arrivals": "constant", "entities": 50,
        "think_ms": null, "think_jitter_ms": null, "warmup_s": 0, "duration_s": DURATION_S } });
    let (recorded, _) = run_against_mock_server(MockServerOptions::with_latency(pace), 0, load);
    let total = &recorded.view.total;
    // No request is issued before it is due. On a busy machine, the last few may still wait for a
    // connection when the run ends. `run_against_mock_server` has already checked that the server
    // recorded all issued requests, except for those aborted at the end.
    let due = recorded.file.concurrency.due.unwrap();
    let all = (RATE_PER_S * DURATION_S) as u64;
    assert!((all - 10..=all).contains(&due), "{due} due");
    assert!(total.issued <= due, "{} issued, {due} due", total.issued);
    println!("{due} due, {} issued", total.issued);
    let mut records = recorded.all_records.0.clone();
    records.sort_by_key(|r| r.arrived);
    // The start of the schedule, estimated from the request with the smallest delay.
    let began = |(k, r): (usize, &RequestRecord)| r.arrived.as_secs_f64() - k as f64 / RATE_PER_S;
    let first = records.iter().enumerate().map(began).fold(f64::INFINITY, f64::min);
    let since_due =
        |at: Duration, k: usize| 1e3 * (at.as_secs_f64() - first - k as f64 / RATE_PER_S);
    let expected_ms = |measure: Measure| -> Vec<f64> {
        let times = records.iter().enumerate().map(|(k, r)| match measure {
            Measure::Cluster | Measure::Service | Measure::FirstByte => {
                1e3 * r.response_time().as_secs_f64()
            }
            Measure::Wait => since_due(r.arrived, k),
            Measure::Response => since_due(r.responded, k),
        });
        times.collect()
    };
    // The server does not see how long the browser takes to send a request and deliver its response.
    let browser_delay_ms = total.service.at_us[Percentile::P95] as f64 / 1e3
        - percentile(&expected_ms(Measure::Service), 0.95);
    let browser_delay_ms = browser_delay_ms.clamp(0.0, MAX_BROWSER_DELAY_MS);
    for measure in Measure::ALL {
        let ours = total.latency(measure);
        let theirs = expected_ms(measure);
        for column in [Percentile::P90, Percentile::P95, Percentile::P99] {
            let p = column.quantile();
            let ours = ours.at_us[column] as f64 / 1e3;
            let theirs = percentile(&theirs, p);
            println!(
                "{}, p{}: {ours:.1} ms, by the server's books {theirs:.1} ms",
                measure.name(),
                100.0 * p
            );
            // Three of ten requests became due during the stall, and waited until it ended.
            if matches!(measure, Measure::Wait | Measure::Response) {
                assert!(
                    (ours - theirs).abs() < RELATIVE_TOLERANCE * theirs + browser_delay_ms,
                    "{ours} ms, not {theirs} ms"
                );
            }
        }
    }
    // When the server stopped, it had six requests. Only their service times include the pause.
    let longest = percentile(&expected_ms(Measure::Service), 1.0);
    let ours = total.service.max_us as f64 / 1e3;
    assert!(
        (ours / longest - 1.0).abs() < RELATIVE_TOLERANCE,
        "at most {ours} ms, not {longest} ms"
    );
    let first_byte = total.first_byte;
    assert!(first_byte.count > 0 && first_byte.max_us <= total.service.max_us, "{first_byte:?}");
}
