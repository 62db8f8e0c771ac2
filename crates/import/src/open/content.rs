//! Detects the format of one unpacked file, and hands it to its importer.

use std::io::Read;

use super::embedded_json::{has_embedded_json, parse_embedded_json_results};
use super::fwit_files::{FwitFileKind, read_format_field, read_saved_file, read_written_file};
use super::run_importer::run_importer;
use super::unknown_format::{explain_missing_json_results, prefer_json_syntax_error};
use super::{ItemResult, draft_to_item, starts_with_json_object};
use crate::chunk_reader::ChunkReader;
use crate::csv_normalization::CsvStyle;
use crate::detection::{detect_importer, detect_importer_after_preamble};
use crate::draft::RunDraft;
use crate::encoding::{NOT_UTF8_WARNING, Windows1252FallbackReader};
use crate::error::ImportError;
use crate::file_groups::is_part_of_run;
use crate::importer::Importer;
use crate::input::ImportInput;
use crate::log_cleanup::LogDecoration;
use crate::overrides::ImportOverrides;
use crate::unsupported_formats::unsupported_format_error;

/// What one unpacked file contains.
pub(super) enum ParsedFileContent {
    Items(Vec<ItemResult>),
    /// A part of a run, of which other files may have the rest.
    PartialRun(Box<RunDraft>),
}

/// Detects the format of one unpacked file and parses it.
pub(super) fn parse_file_content(
    overrides: &ImportOverrides,
    name: &str,
    text: Box<dyn Read + '_>,
) -> Result<ParsedFileContent, ImportError> {
    let (text, saw_non_utf8) = Windows1252FallbackReader::wrap_with_non_utf8_flag(text);
    let mut input = ImportInput::new(name, text)?.with_overrides(overrides);
    if input.head().is_empty() {
        return Err(ImportError::empty_file());
    }
    if let Some(item) = read_written_file(&mut input)? {
        return Ok(ParsedFileContent::Items(vec![item]));
    }
    if let Some(log) = LogDecoration::detect(input.head()) {
        let plain = ChunkReader::new(log.stripping_reader(input.into_reader()));
        input = ImportInput::new(name, plain)?.with_overrides(overrides);
    }
    if let Some(items) = read_saved_file(&mut input)? {
        return Ok(ParsedFileContent::Items(items));
    }

    let mut importer = detect_importer(input.head());
    let mut csv_style = None;
    if importer.is_none_or(Importer::is_table) {
        csv_style = CsvStyle::detect(input.head(), importer.is_some(), overrides);
    }
    if let Some(style) = &csv_style {
        skip_lines(&mut input, style.lines_before_header)?;
        let normalized = style.normalizing_reader(input.into_reader());
        input = ImportInput::new(name, normalized)?.with_overrides(overrides);
        importer = detect_importer(input.head());
    }
    if importer.is_none()
        && let Some((preamble_lines, found)) = detect_importer_after_preamble(input.head())
    {
        skip_lines(&mut input, preamble_lines)?;
        importer = Some(found);
    }

    if has_embedded_json(importer, input.head()) {
        let error = explain_missing_json_results(name, input.head());
        let drafts = parse_embedded_json_results(overrides, name, input, error)?;
        return Ok(drafts_to_content(name, drafts));
    }
    let Some(importer) = importer else { return parse_unrecognized_file(&mut input) };

    let mut drafts = run_importer(importer, &mut input)?;
    for draft in &mut drafts {
        if let Some(style) = &csv_style {
            style.add_assumptions_to_draft(draft);
        }
        if saw_non_utf8.get() {
            draft.warn(NOT_UTF8_WARNING);
        }
    }
    Ok(drafts_to_content(name, drafts))
}

fn skip_lines(input: &mut ImportInput<'_>, count: usize) -> Result<(), ImportError> {
    for _ in 0..count {
        input.next_line()?;
    }
    Ok(())
}

/// A file that no importer recognizes may be one of fwit's, whose field `format` comes late.
fn parse_unrecognized_file(input: &mut ImportInput<'_>) -> Result<ParsedFileContent, ImportError> {
    let unknown = unsupported_format_error(input.head());
    if !starts_with_json_object(input.head()) {
        return Err(unknown);
    }
    let bytes = input.read_remaining_bytes()?;
    let format = read_format_field(&bytes).unwrap_or_default();
    if format == "fwit-dialect" {
        return Err(ImportError::Unsupported(
            "This is a protocol of fwit, not a result. Put it into a plan as cluster.custom, \
             or make a plan with `fwit protocol --plan`."
                .into(),
        ));
    }
    let kind = FwitFileKind::from_format_name(&format)
        .ok_or_else(|| prefer_json_syntax_error(unknown, &bytes))?;
    Ok(ParsedFileContent::Items(vec![kind.parse_item(bytes)]))
}

fn drafts_to_content(name: &str, drafts: Vec<RunDraft>) -> ParsedFileContent {
    let drafts = match <[RunDraft; 1]>::try_from(drafts) {
        Ok([draft]) if is_part_of_run(name, &draft) => {
            return ParsedFileContent::PartialRun(Box::new(draft));
        }
        Ok(only) => only.into(),
        Err(drafts) => drafts,
    };
    ParsedFileContent::Items(drafts.into_iter().map(|draft| draft_to_item(draft, name)).collect())
}
