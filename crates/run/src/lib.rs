//! The saved run: every type in a run file, the encoding of histograms, and how files are read,
//! validated and upgraded.
//!
//! The fields of these types are the file format. Views, whose fields may be renamed freely, are
//! out of scope.
//!
//! Files of every version can be read. They are untrusted input and are validated before use.
//! crates/runner/tests/ has files of every version.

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
