//! Derives the ID of an imported run from its content.
//!
//! The fields that are hashed, and their order, must not change: a file would get another ID.

use std::hash::{Hash, Hasher};

use fwit_run_file::format::RunFile;

/// An ID that is the same whenever the same file is opened.
pub(super) fn stable_run_id(run: &RunFile, started_us: i64) -> String {
    // The standard library's default algorithm may change with Rust's version.
    let mut hash = siphasher::sip::SipHasher13::new();
    for entry in &run.latency {
        (&entry.op, &entry.node, entry.count, entry.hist.as_encoded_text()).hash(&mut hash);
    }
    for (op, counts) in &run.totals {
        (op, counts.counts_by_outcome()).hash(&mut hash);
    }
    for summary in &run.reported {
        (&summary.op, summary.count, summary.max_us).hash(&mut hash);
        summary.percentiles.iter().for_each(|(p, us)| (p.to_bits(), us).hash(&mut hash));
    }
    for client in &run.clients {
        client.name.hash(&mut hash);
        client
            .ops
            .values()
            .for_each(|stats| (stats.count, stats.mean_us.to_bits()).hash(&mut hash));
    }
    (run.window.measured_s.to_bits(), started_us).hash(&mut hash);
    let tool = run.source.as_ref().map_or("run", |s| s.tool.as_str()).to_ascii_lowercase();
    let tool: String = tool.chars().filter(char::is_ascii_alphanumeric).collect();
    format!("{tool}-{:012x}", hash.finish() & 0xffff_ffff_ffff)
}
