//! What the importer of each format provides.

use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;

pub(crate) const MAX_RUNS_PER_FILE: usize = 200;

/// How the records of a file are separated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordLayout {
    /// Rows of a table, which a spreadsheet may have saved again.
    Table,
    /// One JSON document per line.
    JsonLines,
    /// The file is a single record, or has its own structure.
    Whole,
}

/// Reads one kind of file.
#[derive(Debug)]
pub struct Importer {
    /// The tool's name, as shown to the user.
    pub tool: &'static str,
    /// The name of the file format.
    pub format: &'static str,
    pub layout: RecordLayout,
    /// Whether the start of a file (up to 64 KiB) is in this format.
    pub recognizes: fn(&[u8]) -> bool,
    /// Reads all runs of the file.
    pub read: fn(&mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError>,
}

impl Importer {
    /// Whether its files are tables.
    pub fn is_table(&self) -> bool {
        self.layout == RecordLayout::Table
    }
}
