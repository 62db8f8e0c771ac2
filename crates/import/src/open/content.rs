//! Detects the format of one unpacked file, and hands it to its importer.

use std::io::{Cursor, Read};

use super::fwit_files::{FwitFileKind, read_format_field, read_saved_file, read_written_file};
use super::{ItemResult, draft_to_item, starts_with_json_object};
use crate::csv_normalization::CsvStyle;
use crate::detection::{detect_importer, detect_importer_after_preamble};
use crate::draft::RunDraft;
use crate::encoding::{NOT_UTF8_WARNING, Windows1252FallbackReader};
use crate::error::ImportError;
use crate::file_groups::is_part_of_run;
use crate::importer::{Importer, MAX_RUNS_PER_FILE, RecordLayout};
use crate::input::{ChunkReader, HEAD_BYTES, ImportInput};
use crate::json_extraction::{JsonLinesExtractingReader, needs_json_extraction};
use crate::log_cleanup::LogDecoration;
use crate::overrides::{ImportOverrides, ValueInterpretation};
use crate::unsupported_formats::unsupported_format_error;

/// The search for results in a text stops after this many other JSON documents.
const MAX_UNRECOGNIZED_DOCUMENTS: usize = 1_000;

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
        return parse_embedded_json_results(overrides, name, input, error);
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

/// Whether JSON documents must be extracted from the file before an importer can read them.
fn has_embedded_json(importer: Option<&Importer>, head: &[u8]) -> bool {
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

/// The error to report if none of a file's JSON documents is a result.
fn explain_missing_json_results(name: &str, head: &[u8]) -> ImportError {
    let unknown = unsupported_format_error(head);
    let is_whole_file = head.len() < HEAD_BYTES;
    // The scripts of a report begin with a comment, and have objects.
    let is_script = file_extension(name) == "js";
    if is_whole_file && !is_script { prefer_json_syntax_error(unknown, head) } else { unknown }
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

/// If an unrecognized text is meant to be JSON, its syntax error is the likely reason.
fn prefer_json_syntax_error(unknown_format_error: ImportError, text: &[u8]) -> ImportError {
    let is_json = starts_with_json_object(text) || text.trim_ascii_start().starts_with(b"[{");
    let mut lines = text.trim_ascii_start().split(|byte| *byte == b'\n');
    let has_json_comment =
        lines.next().is_some_and(|l| l.starts_with(b"//") || l.starts_with(b"/*"))
            && lines.any(starts_with_json_object)
            && lines.next().is_some_and(|l| l.trim_ascii_start().starts_with(b"\""));
    if !matches!(unknown_format_error, ImportError::UnknownFormat { .. })
        || !(is_json || has_json_comment)
    {
        return unknown_format_error;
    }
    let Err(error) = fwit_plan::json::parse_json::<serde::de::IgnoredAny>(text) else {
        return unknown_format_error;
    };
    let reason = format!("{}. JSON allows no comments and no trailing commas", error.message);
    ImportError::malformed("JSON", error.location, reason)
}

/// Runs an importer. A file without any run is an error.
fn run_importer(
    importer: &Importer,
    input: &mut ImportInput<'_>,
) -> Result<Vec<RunDraft>, ImportError> {
    let mut drafts = (importer.read)(input)?;
    if drafts.is_empty() {
        let format = format!("{} {}", importer.tool, importer.format);
        return Err(ImportError::no_requests(&format, "it ends before the first"));
    }
    for draft in &mut drafts {
        let used =
            |reading: &ValueInterpretation| matches!(reading, ValueInterpretation::TimeUnit(_));
        if input.overrides().time_unit().is_some() && !draft.alternatives.iter().any(used) {
            draft.warn("The unit that you chose has no effect: the file shows its own.");
        }
    }
    Ok(drafts)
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

/// Parses results that are surrounded by other text, or several results in one file. Returns
/// `unknown_format_error` if there are none.
fn parse_embedded_json_results(
    overrides: &ImportOverrides,
    name: &str,
    input: ImportInput<'_>,
    unknown_format_error: ImportError,
) -> Result<ParsedFileContent, ImportError> {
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
    Ok(drafts_to_content(name, all))
}

fn file_extension(name: &str) -> &str {
    name.rsplit_once('.').map_or("", |(_, extension)| extension)
}
