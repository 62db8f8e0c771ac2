//! Decodes the values in the records of Gatling's binary log.
//!
//! Numbers are big-endian. A string is its length, its bytes, and 0 for Latin-1 or 1 for UTF-16.
//! Most strings are written once with a number, and later referred to by the negative of that
//! number.

use std::collections::HashMap;
use std::io::{BufRead, ErrorKind, Read};

const MAX_STRING_BYTES: u32 = 16 * 1024 * 1024;
/// Maximum number of nested groups, scenarios or assertions.
pub(super) const MAX_LIST_LENGTH: u32 = 100_000;

/// Why a record was not read.
pub(super) enum RecordError {
    /// The file ends inside the record.
    Truncated,
    Invalid(String),
    Io(std::io::Error),
}

impl From<std::io::Error> for RecordError {
    fn from(error: std::io::Error) -> RecordError {
        if error.kind() == ErrorKind::UnexpectedEof {
            RecordError::Truncated
        } else {
            RecordError::Io(error)
        }
    }
}

pub(super) struct RecordReader<R> {
    inner: R,
    /// Texts by their numbers.
    cached_strings: HashMap<i32, String>,
}

impl<R: BufRead> RecordReader<R> {
    pub(super) fn new(inner: R) -> RecordReader<R> {
        RecordReader { inner, cached_strings: HashMap::new() }
    }

    pub(super) fn is_at_end(&mut self) -> Result<bool, RecordError> {
        Ok(self.inner.fill_buf()?.is_empty())
    }

    /// Skips a length, and that many bytes.
    pub(super) fn skip_bytes(&mut self) -> Result<(), RecordError> {
        let length = u64::from(self.read_length(MAX_STRING_BYTES)?);
        std::io::copy(&mut (&mut self.inner).take(length), &mut std::io::sink())?;
        Ok(())
    }

    pub(super) fn read_array<const N: usize>(&mut self) -> Result<[u8; N], RecordError> {
        let mut bytes = [0; N];
        self.inner.read_exact(&mut bytes)?;
        Ok(bytes)
    }

    pub(super) fn read_i32(&mut self) -> Result<i32, RecordError> {
        self.read_array().map(i32::from_be_bytes)
    }

    pub(super) fn read_bool(&mut self) -> Result<bool, RecordError> {
        Ok(self.read_array::<1>()? != [0])
    }

    /// Reads a length or a count, which must not exceed `max`.
    pub(super) fn read_length(&mut self, max: u32) -> Result<u32, RecordError> {
        let size = self.read_i32()?;
        let fits = u32::try_from(size).ok().filter(|size| *size <= max);
        fits.ok_or_else(|| RecordError::Invalid(format!("a length of {size}")))
    }

    pub(super) fn read_string(&mut self) -> Result<String, RecordError> {
        let length = self.read_length(MAX_STRING_BYTES)?;
        if length == 0 {
            return Ok(String::new());
        }
        let mut bytes = Vec::new();
        let read = (&mut self.inner).take(u64::from(length)).read_to_end(&mut bytes)?;
        if read < length as usize {
            return Err(RecordError::Truncated);
        }
        let text = match self.read_array::<1>()? {
            [0] => bytes.iter().copied().map(char::from).collect(),
            // In the byte order of the machine that wrote the log: x86 and ARM are little-endian.
            [1] => {
                let units =
                    bytes.chunks_exact(2).map(|pair| u16::from(pair[0]) | u16::from(pair[1]) << 8);
                String::from_utf16_lossy(&units.collect::<Vec<_>>())
            }
            [other] => {
                return Err(RecordError::Invalid(format!(
                    "a text in the unknown encoding {other}"
                )));
            }
        };
        Ok(text.replace(['\n', '\r', '\t'], " "))
    }

    /// Reads a string that is written once, and later referred to by its number.
    pub(super) fn read_cached_string(&mut self) -> Result<String, RecordError> {
        let number = self.read_i32()?;
        if number > 0 {
            let text = self.read_string()?;
            self.cached_strings.insert(number, text.clone());
            return Ok(text);
        }
        let known = number.checked_neg().and_then(|number| self.cached_strings.get(&number));
        known
            .cloned()
            .ok_or_else(|| RecordError::Invalid(format!("a text with the unknown number {number}")))
    }

    pub(super) fn read_group_path(&mut self) -> Result<Vec<String>, RecordError> {
        (0..self.read_length(MAX_LIST_LENGTH)?).map(|_| self.read_cached_string()).collect()
    }
}
