//! Opens files of other load testers as runs: a file, an archive of files, or several runs in one
//! file, read piece by piece.
//!
//! Owns: recognizing files by their content, unpacking them, one importer per tool, and the run's
//! file that results, with its source and its warnings; also archives of fwit's own files, which
//! can be opened again (`pack`).
//! May not enter: the browser, views, statistics.
//! Invariant: every file is treated as hostile. It gives runs, or an error that has what is wrong
//! and where. It never causes a panic, nor takes more memory than its limits.
//! Tests: beside the code; tests/ over fixtures that the real tools made.

mod decoded;
mod documents;
pub mod draft;
pub mod error;
mod finish;
pub mod input;
pub mod joined_files;
mod logged;
mod open;
pub mod pack;
mod planned;
mod reading;
mod request_rules;
pub mod rows;
mod seconds;
mod slowest;
mod table;
pub mod tools;
pub mod units;
mod unpack;

pub use error::ImportError;
pub use reading::{ImportOverrides, Interpretation};
pub use unpack::MAX_ARCHIVE_FILES;

pub use open::{
    ImportEntry, ImportedItem, MAX_IMPORTED_ITEMS, import_file, import_file_with_overrides,
};
