//! Reads a run file: untrusted bytes become a run, or an error that says what is wrong.

use std::borrow::Cow;

use fwit_plan::json::{self, JsonError};
use fwit_plan::text_encoding::to_utf8_without_bom;
use serde::Deserialize;
use serde_json::Value;

use crate::format::{RUN_FORMAT_NAME, RUN_FORMAT_VERSION, RunFile};
use crate::gzip::{self, GzipError};
use crate::validation::ImplausibleValueError;

/// Size limit of a run file after decompression.
pub const MAX_RUN_FILE_BYTES: usize = 256 * 1024 * 1024;

/// A damaged file counts as a run if it names the format within this many bytes.
const MAX_HEAD_BYTES: usize = 4096;
/// Messages may quote a file's text, which can have any length.
const MAX_QUOTED_CHARS: usize = 200;

/// Why a file can't be opened as a run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RunFileError {
    /// It is something else.
    #[error("This is not a fwit run: {0}.")]
    NotARun(String),
    /// It was written by a newer fwit.
    #[error(
        "This run has version {found}; this fwit reads up to version {known}. Open it with a newer \
         fwit."
    )]
    TooNew {
        /// The file's version.
        found: u64,
        /// The newest version that this release supports.
        known: u32,
    },
    /// It is larger than anything fwit writes.
    #[error("This file is too large: more than {} MB unpacked.", MAX_RUN_FILE_BYTES / 1024 / 1024)]
    TooLarge,
    /// It is a damaged run.
    #[error("This run is damaged at {location}: {message}.")]
    Corrupt { location: String, message: String },
}

impl From<ImplausibleValueError> for RunFileError {
    fn from(ImplausibleValueError { location, message }: ImplausibleValueError) -> RunFileError {
        RunFileError::Corrupt { location, message }
    }
}

/// Reads a run file, which may be gzipped.
pub fn read_run_file(bytes: &[u8]) -> Result<RunFile, RunFileError> {
    let mut file = parse_and_upgrade_run(&decompress_and_decode(bytes)?)?;
    // Not in `parse_and_upgrade_run`: links are in UTC already, and their first screen loads no
    // date library.
    crate::timestamp::convert_to_utc(&mut file.started_at);
    crate::timestamp::convert_to_utc(&mut file.finished_at);
    into_validated_run(file)
}

/// The run, if its numbers are plausible.
pub fn into_validated_run(file: RunFile) -> Result<RunFile, RunFileError> {
    crate::validation::validate_run(&file)?;
    Ok(file)
}

/// Parses and upgrades a run of any version, without validating its numbers.
pub fn parse_and_upgrade_run(bytes: &[u8]) -> Result<RunFile, RunFileError> {
    let file = json::parse_object::<RunFile>(bytes);
    let is_known_run = |run: &RunFile| {
        run.format == RUN_FORMAT_NAME && (1..=RUN_FORMAT_VERSION).contains(&run.version)
    };
    if !file.as_ref().is_ok_and(is_known_run) {
        check_format_and_version(bytes)?;
    }
    let mut file = file.map_err(corrupt_json_error)?;
    crate::upgrade::upgrade_run(&mut file);
    Ok(file)
}

fn corrupt_json_error(e: JsonError) -> RunFileError {
    RunFileError::Corrupt { location: e.location, message: truncate_for_message(&e.message) }
}

/// Checks by its head alone that a file is a run of a known version. A wrong type or version is
/// reported before any other error in the file.
fn check_format_and_version(bytes: &[u8]) -> Result<(), RunFileError> {
    let head: FormatHeader = json::parse_object(bytes).map_err(|e| {
        if looks_like_a_run(bytes) {
            corrupt_json_error(e)
        } else {
            RunFileError::NotARun(format!(
                "it is not valid JSON: {}",
                truncate_for_message(&e.to_string())
            ))
        }
    })?;
    match head.format.as_ref().map(|f| f.as_str().unwrap_or("?")) {
        Some(RUN_FORMAT_NAME) => {}
        Some(other) => {
            return Err(RunFileError::NotARun(format!(
                "it calls itself “{}”",
                truncate_for_message(other)
            )));
        }
        None => return Err(RunFileError::NotARun("it has no “format”".into())),
    }
    match head.version.as_ref().and_then(Value::as_u64) {
        Some(v) if v > u64::from(RUN_FORMAT_VERSION) => {
            Err(RunFileError::TooNew { found: v, known: RUN_FORMAT_VERSION })
        }
        Some(1..) => Ok(()),
        _ => Err(RunFileError::Corrupt {
            location: "version".into(),
            message: "it is missing, or not a version".into(),
        }),
    }
}

/// Fields that all of fwit's files have.
#[derive(Deserialize)]
struct FormatHeader {
    format: Option<Value>,
    version: Option<Value>,
}

/// For a file that is not valid JSON, so that its `format` can't be parsed.
fn looks_like_a_run(bytes: &[u8]) -> bool {
    let head = bytes.get(..bytes.len().min(MAX_HEAD_BYTES)).unwrap_or_default();
    let quoted_name = format!("\"{RUN_FORMAT_NAME}\"");
    head.windows(quoted_name.len()).any(|window| window == quoted_name.as_bytes())
}

fn truncate_for_message(text: &str) -> String {
    text.chars().take(MAX_QUOTED_CHARS).collect()
}

/// A file's text as UTF-8, at most [`MAX_RUN_FILE_BYTES`] bytes. Gzip is decompressed, UTF-16 is
/// converted, and a byte order mark is removed.
///
/// # Errors
/// If it is too large, or its gzip is damaged.
pub fn decompress_and_decode(bytes: &[u8]) -> Result<Cow<'_, [u8]>, RunFileError> {
    // UTF-16 takes two bytes per letter.
    if bytes.len() > 2 * MAX_RUN_FILE_BYTES {
        return Err(RunFileError::TooLarge);
    }
    let broken = |location: &str, message: String| RunFileError::Corrupt {
        location: location.into(),
        message,
    };
    let plain = if gzip::is_gzip(bytes) {
        let plain = gzip::decompress_gzip(bytes, MAX_RUN_FILE_BYTES).map_err(|e| match e {
            GzipError::TooLarge => RunFileError::TooLarge,
            other => broken("its gzip", other.to_string()),
        })?;
        match to_utf8_without_bom(&plain) {
            Cow::Owned(text) => Cow::Owned(text),
            Cow::Borrowed(text) if text.len() == plain.len() => Cow::Owned(plain),
            Cow::Borrowed(text) => Cow::Owned(text.to_vec()),
        }
    } else {
        to_utf8_without_bom(bytes)
    };
    if plain.len() > MAX_RUN_FILE_BYTES { Err(RunFileError::TooLarge) } else { Ok(plain) }
}
