//! Reads a run file: untrusted bytes become a run, or an error that says what is wrong.

use std::borrow::Cow;

use fwit_model::json::{self, JsonError};
use fwit_model::text::{NotUtf16, utf8};
use serde::Deserialize;
use serde_json::Value;

use crate::gzip::{self, GzipError};
use crate::plausible::Implausible;
use crate::wire::{RunFile, VERSION};

/// The `format` field of a run file.
const FORMAT: &str = "fwit-run";

/// Largest run file, unpacked, in bytes.
pub const FILE_MAX: usize = 256 * 1024 * 1024;

/// Why a file can't be opened as a run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RunError {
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
        /// The newest this program knows.
        known: u32,
    },
    /// It is larger than anything fwit writes.
    #[error("This file is too large: more than {} MB unpacked.", FILE_MAX / 1024 / 1024)]
    TooLarge,
    /// It is a damaged run.
    #[error("This run is damaged at {place}: {what}.")]
    Broken {
        /// Where.
        place: String,
        what: String,
    },
}

impl From<Implausible> for RunError {
    fn from(Implausible { place, what }: Implausible) -> RunError {
        RunError::Broken { place, what }
    }
}

/// Reads a run file; gzip is unpacked.
pub fn read(bytes: &[u8]) -> Result<RunFile, RunError> {
    let mut file = parsed(&unpacked(bytes)?)?;
    // Not in `parsed`: links are in UTC already, and their first screen loads no date library.
    crate::moment::convert_to_utc(&mut file.started_at);
    crate::moment::convert_to_utc(&mut file.finished_at);
    checked(file)
}

/// The run, if its numbers are plausible.
pub fn checked(file: RunFile) -> Result<RunFile, RunError> {
    crate::plausible::check(&file)?;
    Ok(file)
}

/// A file's text as UTF-8, at most [`FILE_MAX`] bytes. Gzip is unpacked, UTF-16 is converted, and a
/// byte order mark is removed.
///
/// # Errors
/// If it is too large, or its gzip or UTF-16 is damaged.
pub fn unpacked(bytes: &[u8]) -> Result<Cow<'_, [u8]>, RunError> {
    // UTF-16 takes two bytes per letter.
    if bytes.len() > 2 * FILE_MAX {
        return Err(RunError::TooLarge);
    }
    let broken = |place: &str, what: String| RunError::Broken { place: place.into(), what };
    let encoding = |e: NotUtf16| broken("its encoding", e.to_string());
    let plain = if gzip::is_gzip(bytes) {
        let plain = gzip::unpack(bytes, FILE_MAX).map_err(|e| match e {
            GzipError::TooLarge => RunError::TooLarge,
            other => broken("its gzip", other.to_string()),
        })?;
        match utf8(&plain).map_err(encoding)? {
            Cow::Owned(text) => Cow::Owned(text),
            Cow::Borrowed(text) if text.len() == plain.len() => Cow::Owned(plain),
            Cow::Borrowed(text) => Cow::Owned(text.to_vec()),
        }
    } else {
        utf8(bytes).map_err(encoding)?
    };
    if plain.len() > FILE_MAX { Err(RunError::TooLarge) } else { Ok(plain) }
}

/// A run of any version, before its numbers are checked.
pub fn parsed(bytes: &[u8]) -> Result<RunFile, RunError> {
    let file = json::read_file::<RunFile>(bytes);
    if !file.as_ref().is_ok_and(|f| f.format == FORMAT && (1..=VERSION).contains(&f.version)) {
        known(bytes)?;
    }
    let mut file = file.map_err(broken)?;
    crate::upgrade::upgrade(&mut file);
    Ok(file)
}

fn broken(e: JsonError) -> RunError {
    RunError::Broken { place: e.place, what: clip(&e.what) }
}

/// Checks by its head alone that a file is a run of a known version. A wrong type or version is
/// reported before any other error in the file.
fn known(bytes: &[u8]) -> Result<(), RunError> {
    let head: Head = json::read_file(bytes).map_err(|e| {
        if looks_like_a_run(bytes) {
            broken(e)
        } else {
            RunError::NotARun(format!("it is not valid JSON: {}", clip(&e.to_string())))
        }
    })?;
    match head.format.as_ref().map(|f| f.as_str().unwrap_or("?")) {
        Some(FORMAT) => {}
        Some(other) => return Err(RunError::NotARun(format!("it calls itself “{}”", clip(other)))),
        None => return Err(RunError::NotARun("it has no “format”".into())),
    }
    match head.version.as_ref().and_then(Value::as_u64) {
        Some(v) if v > u64::from(VERSION) => Err(RunError::TooNew { found: v, known: VERSION }),
        Some(1..) => Ok(()),
        _ => Err(RunError::Broken {
            place: "version".into(),
            what: "it is missing, or not a version".into(),
        }),
    }
}

/// Fields that all of fwit's files have.
#[derive(Deserialize)]
struct Head {
    format: Option<Value>,
    version: Option<Value>,
}

fn looks_like_a_run(bytes: &[u8]) -> bool {
    let head = bytes.get(..bytes.len().min(4096)).unwrap_or_default();
    head.windows(10).any(|w| w == b"\"fwit-run\"")
}

fn clip(text: &str) -> String {
    text.chars().take(200).collect()
}
