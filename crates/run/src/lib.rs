//! The saved run: its file format, how files are read, checked and upgraded.
//!
//! Owns: every type in a run file, the upgrade steps, and the encoding of histograms.
//! May not enter: views. The fields of views may be renamed; the fields of the types here are the
//! file format.
//! Invariant: files of every version can be read. Files are untrusted input and are validated
//! before use.
//! Tests: next to the code; files of every version in crates/runner/tests/.

pub mod browsers;
pub mod capacity;
pub mod checks;
pub mod counted;
pub mod faults;
pub mod gzip;
pub mod hist;
pub mod labels;
pub mod latencies;
pub mod leadership;
pub mod measurements;
pub mod moment;
pub mod parts;
pub mod percentiles;
pub mod plausible;
mod read;
pub mod rename;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
pub mod slowest;
pub mod source;
pub mod subscribers;
pub mod timeline;
pub mod times;
mod upgrade;
pub mod verdict;
pub mod verification;
pub mod vitals;
pub mod warning;
pub mod wire;

pub use read::{
    MAX_RUN_FILE_BYTES, RunFileError, decompress_and_decode, into_validated_run, parse_run,
    read_run_file,
};
pub use upgrade::upgrade_run;
