//! Imports JSON results that are surrounded by other text, or by each other.

use std::io::{Cursor, Read};

use super::run_importer::run_importer;
use super::starts_with_json_object;
use crate::chunk_reader::ChunkReader;
use crate::detection::detect_importer;
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::importer::{Importer, MAX_RUNS_PER_FILE, RecordLayout};
use crate::input::ImportInput;
use crate::json_extraction::{JsonLinesExtractingReader, needs_json_extraction};
use crate::overrides::ImportOverrides;

/// The search for results in a text stops after this many other JSON documents.
const MAX_UNRECOGNIZED_DOCUMENTS: usize = 1_000;

/// Whether JSON documents must be extracted from the file before an importer can read them.
pub(super) fn has_embedded_json(importer: Option<&Importer>, head: &[u8]) -> bool {
    match importer {
        // `jq -s` puts a single result into a list.
        None => head.trim_ascii_start().starts_with(b"[") || needs_json_extraction(head),
        Some(importer) => {
            importer.layout != RecordLayout::JsonLines
                && starts_with_json_object(head)
                && needs_json_extraction(head)
        }
    }
}

/// Parses results that are surrounded by other text, or several results in one file. Returns
/// `unknown_format_error` if there are none.
pub(super) fn parse_embedded_json_results(
    overrides: &ImportOverrides,
    name: &str,
    input: ImportInput<'_>,
    unknown_format_error: ImportError,
) -> Result<Vec<RunDraft>, ImportError> {
    let mut input = ImportInput::new(
        name,
        ChunkReader::new(JsonLinesExtractingReader::new(input.into_reader())),
    )?;
    let mut all = Vec::new();
    let mut first_error = None;
    let mut others = 0;
    while let Some(line) = input.next_line()? {
        let Some(importer) = detect_importer(line.as_bytes()) else {
            others += 1;
            if others > MAX_UNRECOGNIZED_DOCUMENTS {
                break;
            }
            continue;
        };
        let line = line.into_owned() + "\n";
        let is_lines = importer.layout == RecordLayout::JsonLines;
        let read = if is_lines {
            let rest = Cursor::new(line).chain(input.reader_mut());
            run_importer(importer, &mut ImportInput::new(name, rest)?.with_overrides(overrides))
        } else {
            run_importer(
                importer,
                &mut ImportInput::new(name, line.as_bytes())?.with_overrides(overrides),
            )
        };
        match read {
            Ok(drafts) => all.extend(drafts),
            Err(ImportError::Cancelled) => return Err(ImportError::Cancelled),
            Err(error) => first_error = first_error.or(Some(error)),
        }
        if is_lines || all.len() > MAX_RUNS_PER_FILE {
            break;
        }
    }
    if all.is_empty() {
        return Err(first_error.unwrap_or(unknown_format_error));
    }
    if let Some(error) = first_error {
        all.iter_mut().for_each(|draft| {
            draft.warn_of_loss(format!("Another result in it was left out. {error}"));
        });
    }
    Ok(all)
}
