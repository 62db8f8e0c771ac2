//! The saved run: every type in a run file, the encoding of histograms, and how files are read,
//! validated and upgraded.
//!
//! These types are the file format: a field that is renamed must keep its name in files through
//! `#[serde(rename)]`. Computed views are out of scope (see `fwit-analysis`).
//!
//! Files of every version can be read. They are untrusted input and are validated before use.
//! crates/runner/tests/ has files of every version.

pub mod added_requests;
pub mod browsers;
pub mod capacity;
pub mod checks;
pub mod client_pauses;
pub mod connection_settings;
mod eviction;
pub mod explanation;
pub mod faults;
#[cfg(any(test, feature = "sample"))]
pub mod fixtures;
pub mod flows;
pub mod format;
pub mod gzip;
pub mod health;
pub mod histogram_codec;
pub mod import_source;
pub mod labels;
pub mod latencies;
pub mod latency_breakdown;
pub mod latency_histograms;
pub mod leadership;
mod lifecycle;
pub mod measurements;
pub mod membership;
pub mod other_pages;
pub mod parts;
pub mod percentiles;
mod read;
pub mod relabel;
mod rounding;
pub mod routed_reads;
pub mod run_id;
pub mod sampled_requests;
mod second_percentiles;
pub mod server_metrics;
pub mod shared_view;
pub mod slowest;
pub mod subscribers;
pub mod text_format;
mod thresholds;
pub mod timeline;
pub mod timestamp;
pub mod traffic;
pub mod traffic_notes;
pub mod unsent_load;
mod upgrade;
pub mod validation;
pub mod verification;
pub mod warning;
pub mod workload;

pub use self::read::{
    MAX_RUN_FILE_BYTES, RunFileError, decompress_and_decode, into_validated_run,
    parse_and_upgrade_run, read_run_file,
};
pub use self::upgrade::upgrade_run;
