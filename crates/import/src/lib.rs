//! Imports the result files of other load testers as fwit runs. The input is streamed, and may be a
//! single file, an archive, or a file that contains several runs.
//!
//! This crate detects formats by content, unpacks archives, has one importer per tool, and builds
//! the run file with its source and warnings. It also writes archives of fwit's own files that can
//! be imported again. It does not depend on the browser, and has no views or statistics.
//!
//! Invariant: every file is untrusted. An import returns either runs or an error that says what is
//! wrong and where. It never panics, and its memory use is bounded.
//!
//! The integration tests in `tests/` use fixtures that the real tools produced.

pub mod benchmark;
mod csv_normalization;
pub mod csv_rows;
pub mod detection;
pub mod draft;
mod encoding;
pub mod error;
pub mod file_groups;
mod importer;
pub mod input;
mod json_extraction;
mod log_cleanup;
mod open;
mod overrides;
mod own_outputs;
mod quotation;
mod request_classification;
mod script_results;
pub mod skipped_files;
mod time_span;
pub mod tools;
pub mod units;
mod unpack;
mod unsupported_formats;
mod url;
pub mod zip_export;

pub use self::error::{ImportError, MAX_RESULT_FILES};
pub use self::open::{
    ImportEntry, ImportedItem, MAX_IMPORTED_ITEMS, begins_like_own_data, begins_like_result,
    import_file, import_file_with_overrides,
};
pub use self::overrides::{ImportOverrides, ValueInterpretation};
pub use self::unpack::MAX_SCANNED_FILES;
