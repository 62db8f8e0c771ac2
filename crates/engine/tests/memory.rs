//! Checks that the recorder's memory grows with new values and seconds, not with the number of
//! samples. This file has only one test, because the test measures the memory of the whole process.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

#[path = "common/samples.rs"]
mod samples;

use fwit_stats::random::RandomStream;

#[test]
fn memory_does_not_grow_with_the_number_of_samples() {
    let mut recorder = samples::ten_minute_recorder();
    let mut rng = RandomStream::new(1, "samples", 0);
    let mut grown = Vec::new();
    for _ in 0..4 {
        let before = samples::resident_memory_bytes();
        samples::record_random_requests(&mut recorder, &mut rng, 250_000);
        grown.push(samples::resident_memory_bytes().saturating_sub(before));
    }
    assert_eq!(recorder.pending_timing_count(), 0);
    println!("grown by {grown:?} bytes in four turns");
    // Values that occur for the first time can still add a few buckets.
    assert!(grown[0] > 0 && grown[3] <= grown[0] / 2, "{grown:?}");
}
