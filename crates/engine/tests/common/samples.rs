//! Requests as the engine records them, spread evenly over a run of ten minutes.

use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_quantities::sample::{
    BodyByteCounts, HttpVersion, NetworkTiming, RequestOutcome, RequestSample,
};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

/// Length of the run: ten minutes, as in the default plan.
const RUN_DURATION: Micros = Micros(600_000_000);

/// A recorder of nine operations, three nodes and 50 clients.
pub fn ten_minute_recorder() -> Recorder {
    let names = |count: u32| (0..count).map(|i| i.to_string()).collect();
    Recorder::new(
        names(9),
        names(3),
        50,
        RunWindows { measured_to: RUN_DURATION, ..RunWindows::default() },
    )
}

/// Records this many random requests.
pub fn record_random_requests(recorder: &mut Recorder, rng: &mut RandomStream, samples: u64) {
    for n in 0..samples {
        let due = Micros(n * RUN_DURATION.0 / samples);
        let roll = rng.next_u64();
        let node = (roll % 3) as u16;
        let op = (roll / 3 % 9) as u8;
        let client = (roll / 27 % 50) as u32;
        // 1 to 8.2 ms.
        let service = Micros(1_000 << (roll >> 60 & 3) | roll >> 32 & 0xfff);
        let issued = due + Micros(roll >> 20 & 0xff);
        recorder.record_connection_wait_start(due);
        recorder.record_connection_wait_end(issued);
        recorder.record_request_issued(op, node, issued);
        let sample = RequestSample {
            client,
            op,
            first_node: node,
            is_expected_refusal: false,
            responding_node: Some(node),
            redirected: false,
            due,
            issued,
            sent: issued,
            redirect: Micros::ZERO,
            redirect_overhead: Micros::ZERO,
            earlier_tries: Micros::ZERO,
            done: issued + service,
            outcome: RequestOutcome::Ok,
            bytes: BodyByteCounts { sent: 18, received: Some(120), transferred: None },
        };
        recorder.record_request_outcome(sample, Some(node), None, Some(n));
        let wire = NetworkTiming {
            request_start: issued + Micros(200),
            response_start: Some(issued + service - Micros(150)),
            response_end: issued + service - Micros(100),
            connect: Micros::ZERO,
            queue: Micros::ZERO,
            new_connection: false,
            from_cache: false,
            server: Some(service - Micros(500)),
            http_version: HttpVersion::Http1,
        };
        recorder.record_network_timing(n, Some(&wire));
    }
}

/// Resident memory of this process, bytes.
#[cfg(target_os = "linux")]
pub fn resident_memory_bytes() -> u64 {
    let statm = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    let pages = statm.split(' ').nth(1).and_then(|pages| pages.parse::<u64>().ok());
    pages.unwrap_or_default() * 4_096
}
