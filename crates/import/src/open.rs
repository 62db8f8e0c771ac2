//! Opens a file of any kind and reports each item in it.

use std::io::{Cursor, Read, Seek, SeekFrom};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::plan::source::{self, WrittenKind};
use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::UNREAD_DATA;
use fwit_run_file::{RunFileError, gzip};

use crate::csv_normalization::CsvStyle;
use crate::detection::{detect_importer, detect_importer_after_preamble};
use crate::draft::RunDraft;
use crate::encoding::{LineFeedReader, NOT_UTF8_WARNING, Utf8Reader, needs_line_feeds};
use crate::error::{ImportError, MAX_RESULT_FILES, cancellation_error};
use crate::file_groups::{JoinedRun, PendingFileGroups, is_part_of_run};
use crate::importer::{Importer, MAX_RUNS_PER_FILE, RecordLayout};
use crate::input::{ChunkReader, HEAD_BYTES, ImportInput, MAX_TEXT_BYTES};
use crate::json_extraction::{JsonLinesExtractingReader, needs_json_extraction};
use crate::log_cleanup::LogDecoration;
use crate::overrides::{ImportOverrides, ValueInterpretation};
use crate::own_outputs::refuse_own_output;
use crate::tools::vegeta::{has_interim_reports, without_interim_reports};
use crate::unpack::{ReadSeek, unpack};
use crate::unsupported_formats::unsupported_format_error;

/// Maximum number of items from one file, or from all files of an archive together. Unrelated
/// files don't count.
pub const MAX_IMPORTED_ITEMS: usize = 4_000;

/// Another file is only opened while there is room for its runs, and for errors after them.
const ITEMS_RESERVED_PER_FILE: usize = MAX_RUNS_PER_FILE + 2;

type ItemResult = Result<ImportedItem, ImportError>;

/// An item in a file.
#[derive(Clone, Debug)]
pub enum ImportedItem {
    /// A run: fwit's own or another tool's.
    Run(Box<RunFile>),
    /// The bytes of an fwit experiment file.
    Experiment(Vec<u8>),
    /// The text of an fwit plan.
    Plan(String),
}

/// An item, with the name of the file that it was in.
#[derive(Clone, Debug)]
pub struct ImportEntry {
    pub name: String,
    /// The item, or why it can't be opened.
    pub item: Result<ImportedItem, ImportError>,
}

/// Imports a file, and calls `on_entry` for each item in it. Calls `on_progress` about once per
/// megabyte with the number of bytes read so far, and stops reading if it returns `false`.
pub fn import_file(
    name: &str,
    file: impl ReadSeek,
    on_progress: &mut dyn FnMut(u64) -> bool,
    on_entry: &mut dyn FnMut(ImportEntry),
) {
    import_file_with_overrides(&ImportOverrides::default(), name, file, on_progress, on_entry);
}

/// Like [`import_file`], but resolves ambiguities in the file as the user has chosen.
pub fn import_file_with_overrides(
    overrides: &ImportOverrides,
    name: &str,
    file: impl ReadSeek,
    on_progress: &mut dyn FnMut(u64) -> bool,
    on_entry: &mut dyn FnMut(ImportEntry),
) {
    let mut session = ImportSession {
        overrides,
        on_entry,
        pending: PendingFileGroups::default(),
        item_count: 0,
        result_file_count: 0,
    };
    let reader = ProgressReader::new(file, on_progress);
    unpack(name, reader, &mut |name, text| session.import_unpacked_file(name, text));
    while let Some(joined) = session.pending.join_oldest() {
        session.emit_joined_run(joined);
    }
}

/// Whether the start of an uncompressed file is that of a run, of fwit or of another tool.
pub fn begins_like_result(head: &[u8]) -> bool {
    matches!(FwitFileKind::from_first_field(head), Some(FwitFileKind::Run))
        || detect_importer(head).is_some()
}

/// Whether the start of an uncompressed file is that of a run, an experiment or a plan of fwit.
pub fn begins_like_own_data(head: &[u8]) -> bool {
    FwitFileKind::from_first_field(head).or_else(|| FwitFileKind::from_written_keys(head)).is_some()
}

/// The import of one file, or of all files of an archive.
struct ImportSession<'a> {
    overrides: &'a ImportOverrides,
    on_entry: &'a mut dyn FnMut(ImportEntry),
    pending: PendingFileGroups,
    /// The entries so far, without those for unrelated files.
    item_count: usize,
    result_file_count: usize,
}

impl ImportSession<'_> {
    /// Returns whether to continue with the next file.
    fn import_unpacked_file(
        &mut self,
        name: &str,
        text: Result<Box<dyn Read + '_>, ImportError>,
    ) -> bool {
        let content = text.and_then(|text| parse_file_content(self.overrides, name, text));
        if content.is_ok() {
            self.result_file_count += 1;
        }
        if self.result_file_count > MAX_RESULT_FILES {
            self.emit(name, Err(ImportError::too_many_results()));
            return false;
        }

        match content {
            Ok(ParsedFileContent::PartialRun(draft)) => {
                if let Some(joined) = self.pending.add_file(name, *draft) {
                    self.emit_joined_run(joined);
                }
            }
            Ok(ParsedFileContent::Items(mut items)) => {
                drop_excess_items(&mut items);
                for item in items {
                    self.emit(name, item);
                }
            }
            Err(ImportError::Cancelled) => {
                self.emit(name, Err(ImportError::Cancelled));
                return false;
            }
            Err(error) => self.emit(name, Err(error)),
        }

        if self.item_count + ITEMS_RESERVED_PER_FILE > MAX_IMPORTED_ITEMS {
            let reason =
                format!("what comes after its first {} results was not opened", self.item_count);
            self.emit(name, Err(ImportError::TooLarge(reason)));
            return false;
        }
        true
    }

    fn emit(&mut self, name: &str, item: ItemResult) {
        if !item.as_ref().is_err_and(ImportError::is_unrelated) {
            self.item_count += 1;
        }
        (self.on_entry)(ImportEntry { name: name.to_string(), item });
    }

    fn emit_joined_run(&mut self, JoinedRun { main_file, files, draft }: JoinedRun) {
        self.emit(&main_file, draft.and_then(|draft| draft_to_item(draft, &files)));
    }
}

/// Keeps the first [`MAX_RUNS_PER_FILE`] items. If there were more, the first run gets a warning.
fn drop_excess_items(items: &mut Vec<ItemResult>) {
    if items.len() <= MAX_RUNS_PER_FILE {
        return;
    }
    items.truncate(MAX_RUNS_PER_FILE);
    if let Some(Ok(ImportedItem::Run(run))) = items.first_mut()
        && let Some(source) = &mut run.source
    {
        let text = format!("The file has more runs: the first {MAX_RUNS_PER_FILE} were opened.");
        source.warnings.push(text.clone());
        run.environment.insert(UNREAD_DATA.into(), text);
    }
}

fn draft_to_item(draft: RunDraft, file_name: &str) -> ItemResult {
    draft.into_run_file(file_name).map(|run| ImportedItem::Run(Box::new(run)))
}

fn starts_with_json_object(head: &[u8]) -> bool {
    head.trim_ascii_start().first() == Some(&b'{')
}

const PROGRESS_INTERVAL_BYTES: u64 = 1024 * 1024;

/// A reader that reports its progress.
struct ProgressReader<'w, R> {
    inner: R,
    position: u64,
    reported: u64,
    on_progress: &'w mut dyn FnMut(u64) -> bool,
}

impl<'w, R> ProgressReader<'w, R> {
    /// `on_progress` gets the position in bytes, and returns `false` to cancel.
    fn new(inner: R, on_progress: &'w mut dyn FnMut(u64) -> bool) -> ProgressReader<'w, R> {
        ProgressReader { inner, position: 0, reported: 0, on_progress }
    }
}

impl<R: Read> Read for ProgressReader<'_, R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        if self.position >= self.reported + PROGRESS_INTERVAL_BYTES {
            self.reported = self.position;
            if !(self.on_progress)(self.position) {
                return Err(cancellation_error());
            }
        }
        let read = self.inner.read(out)?;
        self.position += read as u64;
        Ok(read)
    }
}

impl<R: Seek> Seek for ProgressReader<'_, R> {
    fn seek(&mut self, to: SeekFrom) -> std::io::Result<u64> {
        let at = self.inner.seek(to)?;
        self.position = at;
        self.reported = self.reported.min(at);
        Ok(at)
    }
}

/// How much of a file is searched for the name of its format.
const SIGNATURE_BYTES: usize = 4096;

/// Reads a plan or an experiment that a person wrote. `None` for any other file.
fn read_written_file(input: &mut ImportInput<'_>) -> Result<Option<ItemResult>, ImportError> {
    let Some(guess) = FwitFileKind::from_written_keys(input.head()) else { return Ok(None) };
    let json = source::to_plain_json(&input.read_remaining_bytes()?).map_err(|error| {
        let (place, reason) = error.split_once(": ").unwrap_or(("its start", &error));
        ImportError::malformed("YAML", place, reason)
    })?;
    let kind = FwitFileKind::from_whole_file(&json).unwrap_or(guess);
    Ok(Some(kind.parse_item(json)))
}

/// Reads the items of a file that fwit saved. `None` for any other file.
fn read_saved_file(input: &mut ImportInput<'_>) -> Result<Option<Vec<ItemResult>>, ImportError> {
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
enum FwitFileKind {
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
            WrittenKind::Plan | WrittenKind::ShortPlan => FwitFileKind::Plan,
            WrittenKind::Experiment => FwitFileKind::Experiment,
        })
    }

    /// The format in the first field, where fwit writes it.
    fn from_first_field(head: &[u8]) -> Option<FwitFileKind> {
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

    fn from_format_name(format: &str) -> Option<FwitFileKind> {
        FwitFileKind::find_by_name(|name| name == format)
    }

    fn find_by_name(is_match: impl Fn(&str) -> bool) -> Option<FwitFileKind> {
        FwitFileKind::FORMATS.into_iter().find(|(name, _)| is_match(name)).map(|(_, kind)| kind)
    }

    fn parse_item(self, bytes: Vec<u8>) -> Result<ImportedItem, ImportError> {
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
fn read_format_field(file: &[u8]) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct FormatField {
        format: String,
    }
    Some(fwit_plan::json::parse_json::<FormatField>(file).ok()?.format)
}

fn is_fwit_html_report(start: &[u8]) -> bool {
    let head = String::from_utf8_lossy(start);
    head.starts_with("<!doctype html>") && head.contains("name=\"generator\" content=\"fwit ")
}

/// Extracts the run and experiment files that are embedded in an HTML report.
fn extract_files_from_report(report: &[u8]) -> Result<Vec<Vec<u8>>, ImportError> {
    let text = String::from_utf8_lossy(report);
    let mut files = Vec::new();
    let mut bytes_left = MAX_TEXT_BYTES as usize;
    for template in text.split("<template id=\"fwit-run").skip(1).take(MAX_RUNS_PER_FILE + 1) {
        let location = format!("its run {}", files.len() + 1);
        let broken = |reason: String| ImportError::malformed("fwit report", &location, reason);
        let data = template.split_once('>').and_then(|(_, rest)| rest.split_once("</template>"));
        let (data, _) = data.ok_or_else(|| broken("the file is truncated".into()))?;
        let packed = BASE64.decode(data.trim()).map_err(|error| broken(error.to_string()))?;
        let file = gzip::decompress_gzip(&packed, bytes_left)
            .map_err(|error| broken(error.to_string()))?;
        bytes_left = bytes_left.saturating_sub(file.len());
        files.push(file);
    }
    if files.is_empty() {
        return Err(ImportError::Unsupported(
            "This report has no run in it: it is truncated, or an earlier release wrote it. Open the runs' own files.".into(),
        ));
    }
    if !text.contains("</html>") {
        return Err(ImportError::malformed("fwit report", "its end", "the file is truncated"));
    }
    Ok(files)
}

/// What one unpacked file contains.
enum ParsedFileContent {
    Items(Vec<ItemResult>),
    /// A part of a run, of which other files may have the rest.
    PartialRun(Box<RunDraft>),
}

/// Detects the format of one unpacked file and parses it.
fn parse_file_content(
    overrides: &ImportOverrides,
    name: &str,
    text: Box<dyn Read + '_>,
) -> Result<ParsedFileContent, ImportError> {
    let (text, saw_non_utf8) = Utf8Reader::wrap_with_non_utf8_flag(text);
    let mut input = ImportInput::new(name, text)?.with_overrides(overrides);
    if input.head().is_empty() {
        return Err(ImportError::empty_file());
    }
    if needs_line_feeds(input.head()) {
        input =
            ImportInput::new(name, LineFeedReader(input.into_reader()))?.with_overrides(overrides);
    }
    if let Some(error) = refuse_own_output(input.head()) {
        return Err(error);
    }
    // The requests of a plan would be sent with wrong characters.
    let own_items = |items: Vec<ItemResult>| {
        let is_plan = |item: &ItemResult| !matches!(item, Ok(ImportedItem::Run(_)));
        if saw_non_utf8.get() && items.iter().any(is_plan) {
            let reason = "it is not UTF-8 or UTF-16. Save the file as UTF-8";
            return Err(ImportError::malformed("text", "its encoding", reason));
        }
        Ok(ParsedFileContent::Items(items))
    };
    if let Some(item) = read_written_file(&mut input)? {
        return own_items(vec![item]);
    }
    if has_interim_reports(input.head()) {
        let last = without_interim_reports(&input.read_remaining_text()?);
        input = ImportInput::new(name, Cursor::new(last))?.with_overrides(overrides);
    }
    if let Some(log) = LogDecoration::detect(input.head()) {
        let plain = ChunkReader::new(log.stripping_reader(input.into_reader()));
        input = ImportInput::new(name, plain)?.with_overrides(overrides);
    }
    if let Some(items) = read_saved_file(&mut input)? {
        return own_items(items);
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
        return Err(ImportError::Unrelated(
            "This is a protocol of fwit. Put it into a plan as cluster.custom.".into(),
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

/// The search for results in a text stops after this many other JSON documents.
const MAX_UNRECOGNIZED_DOCUMENTS: usize = 1_000;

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

/// Parses results that are surrounded by other text, or several results in one file. Returns
/// `unknown_format_error` if there are none.
fn parse_embedded_json_results(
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

/// The error to report if none of a file's JSON documents is a result.
fn explain_missing_json_results(name: &str, head: &[u8]) -> ImportError {
    let unknown = unsupported_format_error(head);
    let is_whole_file = head.len() < HEAD_BYTES;
    // The scripts of a report begin with a comment, and have objects.
    let is_script = file_extension(name) == "js";
    if is_whole_file && !is_script { prefer_json_syntax_error(unknown, head) } else { unknown }
}

/// If an unrecognized text is meant to be JSON, its syntax error is the likely reason.
fn prefer_json_syntax_error(unknown_format_error: ImportError, text: &[u8]) -> ImportError {
    let is_unknown = matches!(unknown_format_error, ImportError::UnknownFormat { .. });
    if !is_unknown || !is_meant_as_json(text) {
        return unknown_format_error;
    }
    let Err(error) = fwit_plan::json::parse_json::<serde::de::IgnoredAny>(text) else {
        return unknown_format_error;
    };
    let reason = format!("{}. JSON allows no comments and no trailing commas", error.message);
    ImportError::malformed("JSON", error.location, reason)
}

fn file_extension(name: &str) -> &str {
    name.rsplit_once('.').map_or("", |(_, extension)| extension)
}

/// Whether a text begins like JSON, or like JSON below a comment.
fn is_meant_as_json(text: &[u8]) -> bool {
    let mut lines = text.trim_ascii_start().split(|byte| *byte == b'\n');
    let is_below_comment =
        lines.next().is_some_and(|line| line.starts_with(b"//") || line.starts_with(b"/*"))
            && lines.any(starts_with_json_object)
            && lines.next().is_some_and(|line| line.trim_ascii_start().starts_with(b"\""));
    starts_with_json_object(text) || text.trim_ascii_start().starts_with(b"[{") || is_below_comment
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write};

    use super::*;

    /// The number of items from an archive is limited, and an error says so.
    #[test]
    fn limits_items_per_archive() {
        let log = "SET: 100.00 requests per second, p50=0.1 msec\n".repeat(150);
        let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for i in 0..80 {
            let options = zip::write::SimpleFileOptions::default();
            zip.start_file(format!("{i}.txt"), options).unwrap();
            zip.write_all(if i % 2 == 0 { log.as_bytes() } else { b"no result" }).unwrap();
        }
        let bytes = Cursor::new(zip.finish().unwrap().into_inner());
        let mut items = Vec::new();
        import_file("a.zip", bytes, &mut |_| true, &mut |found| items.push(found.item));
        items.retain(|item| !item.as_ref().is_err_and(ImportError::is_unrelated));
        assert!((3_700..=MAX_IMPORTED_ITEMS).contains(&items.len()), "{}", items.len());
        let last = items.pop().unwrap();
        assert!(last.is_err(), "{last:?}");
    }

    #[test]
    fn detects_fwit_formats_and_reports_cancellation() {
        let opened = |text: &str, should_continue: bool| {
            let mut found = Vec::new();
            let file = Cursor::new(text.as_bytes().to_vec());
            import_file("a", file, &mut |_| should_continue, &mut |f| found.push(f.item));
            found.remove(0)
        };
        assert!(matches!(opened("{\"cluster\": {}}", true), Ok(ImportedItem::Plan(_))));
        assert!(matches!(opened("", true), Err(ImportError::UnknownFormat { .. })));
        let sorted = |format: &str| {
            opened(
                &format!("{{\"a\": \"{}\", \"format\": \"{format}\"}}", "y".repeat(90_000)),
                true,
            )
        };
        assert!(matches!(sorted("fwit-plan"), Ok(ImportedItem::Plan(_))));
        assert!(matches!(sorted("fwit-run"), Err(ImportError::Malformed { .. })));
        assert!(matches!(sorted("other"), Err(ImportError::UnknownFormat { .. })));
        let long = format!("{{\"format\": \"fwit-run\", \"x\": \"{}\"}}", "y".repeat(3_000_000));
        assert!(matches!(opened(&long, false), Err(ImportError::Cancelled)));
    }

    #[test]
    fn a_json_syntax_error_names_its_line() {
        for (text, line) in [
            ("{\n\"metrics\": {},\n}", "line 3"),
            ("// nightly\n{\n\"a\": {}\n}", "line 1"),
            ("{\n'cluster': {}\n}", "line 2"),
            ("cluster:\n  nodes: [a\nload: {", "line 3"),
        ] {
            let mut errors = Vec::new();
            import_file("x", Cursor::new(text), &mut |_| true, &mut |f| {
                errors.extend(f.item.err());
            });
            assert!(errors[0].to_string().contains(line), "{text}: {errors:?}");
        }
    }
}
