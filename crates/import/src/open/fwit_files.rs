//! Recognizes and reads fwit's own files: runs, experiments, plans and HTML reports.

use fwit_plan::plan::source;
use fwit_plan::plan::source::WrittenKind;
use fwit_run_file::RunFileError;

use super::html_report::{extract_files_from_report, is_fwit_html_report};
use super::{ImportedItem, ItemResult, starts_with_json_object};
use crate::error::ImportError;
use crate::input::ImportInput;

/// How much of a file is searched for the name of its format.
const SIGNATURE_BYTES: usize = 4096;

/// Reads a plan or an experiment that a person wrote. `None` for any other file.
pub(super) fn read_written_file(
    input: &mut ImportInput<'_>,
) -> Result<Option<ItemResult>, ImportError> {
    let Some(guess) = FwitFileKind::from_written_keys(input.head()) else { return Ok(None) };
    let json = source::to_plain_json(&input.read_remaining_bytes()?).map_err(|error| {
        let (place, reason) = error.split_once(": ").unwrap_or(("its start", &error));
        ImportError::malformed("YAML", place, reason)
    })?;
    let kind = FwitFileKind::from_whole_file(&json).unwrap_or(guess);
    Ok(Some(kind.parse_item(json)))
}

/// Reads the items of a file that fwit saved. `None` for any other file.
pub(super) fn read_saved_file(
    input: &mut ImportInput<'_>,
) -> Result<Option<Vec<ItemResult>>, ImportError> {
    if let Some(kind) = FwitFileKind::from_first_field(input.head()) {
        let item = input.read_remaining_bytes().and_then(|bytes| kind.parse_item(bytes));
        return Ok(Some(vec![item]));
    }
    // If the keys were reordered (`jq -S`), `format` comes late in an fwit file, and other fwit
    // formats may be mentioned before it. If the file is truncated, the first name found is used.
    if let Some(guess) = FwitFileKind::from_any_mention(input.head()) {
        let bytes = input.read_remaining_bytes()?;
        let kind = FwitFileKind::from_whole_file(&bytes).unwrap_or(guess);
        return Ok(Some(vec![kind.parse_item(bytes)]));
    }
    if is_fwit_html_report(signature_part(input.head())) {
        let files = extract_files_from_report(&input.read_remaining_bytes()?)?;
        let parse = |file: Vec<u8>| {
            FwitFileKind::from_first_field(&file).unwrap_or(FwitFileKind::Run).parse_item(file)
        };
        return Ok(Some(files.into_iter().map(parse).collect()));
    }
    Ok(None)
}

fn signature_part(head: &[u8]) -> &[u8] {
    head.get(..SIGNATURE_BYTES).unwrap_or(head)
}

/// fwit's own files.
#[derive(Clone, Copy, Debug)]
pub(super) enum FwitFileKind {
    Run,
    Experiment,
    Plan,
}

impl FwitFileKind {
    const FORMATS: [(&str, FwitFileKind); 3] = [
        ("fwit-run", FwitFileKind::Run),
        ("fwit-experiment", FwitFileKind::Experiment),
        ("fwit-plan", FwitFileKind::Plan),
    ];

    /// A plan or an experiment, which people write.
    fn from_written_keys(head: &[u8]) -> Option<FwitFileKind> {
        source::detect_written_kind(head).map(|kind| match kind {
            WrittenKind::Plan => FwitFileKind::Plan,
            WrittenKind::Experiment => FwitFileKind::Experiment,
        })
    }

    /// The format in the first field, where fwit writes it.
    pub(super) fn from_first_field(head: &[u8]) -> Option<FwitFileKind> {
        let mut rest = signature_part(head);
        for token in ["{", "\"format\"", ":"] {
            rest = rest.trim_ascii_start().strip_prefix(token.as_bytes())?;
        }
        let value = rest.trim_ascii_start();
        FwitFileKind::find_by_name(|name| value.starts_with(format!("\"{name}\"").as_bytes()))
    }

    /// The first format that is mentioned anywhere in the start of the file.
    fn from_any_mention(head: &[u8]) -> Option<FwitFileKind> {
        if !starts_with_json_object(head) {
            return None;
        }
        let start = signature_part(head);
        FwitFileKind::find_by_name(|name| {
            let quoted = format!("\"{name}\"");
            start.windows(quoted.len()).any(|window| window == quoted.as_bytes())
        })
    }

    /// Parses the whole file to find its format.
    fn from_whole_file(file: &[u8]) -> Option<FwitFileKind> {
        FwitFileKind::from_format_name(&read_format_field(file)?)
    }

    pub(super) fn from_format_name(format: &str) -> Option<FwitFileKind> {
        FwitFileKind::find_by_name(|name| name == format)
    }

    fn find_by_name(is_match: impl Fn(&str) -> bool) -> Option<FwitFileKind> {
        FwitFileKind::FORMATS.into_iter().find(|(name, _)| is_match(name)).map(|(_, kind)| kind)
    }

    pub(super) fn parse_item(self, bytes: Vec<u8>) -> Result<ImportedItem, ImportError> {
        match self {
            FwitFileKind::Run => match fwit_run_file::read_run_file(&bytes) {
                Ok(run) => Ok(ImportedItem::Run(Box::new(run))),
                Err(RunFileError::Corrupt { location: place, message: reason }) => {
                    Err(ImportError::malformed("fwit run", place, reason))
                }
                Err(other) => Err(ImportError::Unsupported(other.to_string())),
            },
            FwitFileKind::Experiment => Ok(ImportedItem::Experiment(bytes)),
            FwitFileKind::Plan => {
                Ok(ImportedItem::Plan(String::from_utf8_lossy(&bytes).into_owned()))
            }
        }
    }
}

/// The field `format` of a JSON file.
pub(super) fn read_format_field(file: &[u8]) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct FormatField {
        format: String,
    }
    Some(fwit_plan::json::parse_json::<FormatField>(file).ok()?.format)
}
