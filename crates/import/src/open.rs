//! Opens a file of any kind and reports each item in it.

use std::cell::Cell;
use std::io::{Cursor, Read, Seek, SeekFrom};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_run::wire::RunFile;
use fwit_run::{RunError, gzip};

use crate::decoded::Decoded;
use crate::documents::{self, Documents};
use crate::draft::Draft;
use crate::error::ImportError;
use crate::input::{HEAD, Input, Pieces, TEXT_MAX, cancelled};
use crate::joined_files::{Joined, Waiting};
use crate::logged::Log;
use crate::reading::{Reading, Readings};
use crate::table::Table;
use crate::tools::{self, Importer, Layout, RUNS_MAX, locust_files};
use crate::unpack::{ReadSeek, unpack};

/// Most items that one file, or all files of an archive together, may give.
pub const ITEMS_MAX: usize = 4_000;
/// After this many documents that are no results, the rest of a text is not searched.
const OTHERS_MAX: usize = 1_000;
/// Progress is reported each time this many bytes were read.
const STEP: u64 = 1024 * 1024;

/// An item in a file.
#[derive(Clone, Debug)]
pub enum Item {
    /// A run: fwit's own or another tool's.
    Run(Box<RunFile>),
    /// fwit's experiment: its file.
    Experiment(Vec<u8>),
    /// fwit's plan: its text.
    Plan(String),
}

/// An item, with the name of the file that it was in.
#[derive(Clone, Debug)]
pub struct Found {
    pub name: String,
    /// The item, or why it can't be opened.
    pub item: Result<Item, ImportError>,
}

/// Opens a file. Calls `found` for each item in it. Calls `go_on` about once per megabyte with the
/// number of bytes read so far, and stops reading if it returns `false`.
pub fn open(
    name: &str,
    file: impl ReadSeek,
    go_on: &mut dyn FnMut(u64) -> bool,
    found: &mut dyn FnMut(Found),
) {
    open_as(&Readings::default(), name, file, go_on, found);
}

/// Like [`open`], but reads what the file leaves open as the user has chosen.
pub fn open_as(
    readings: &Readings,
    name: &str,
    file: impl ReadSeek,
    go_on: &mut dyn FnMut(u64) -> bool,
    found: &mut dyn FnMut(Found),
) {
    let watched = Watched { inner: file, at: 0, reported: 0, go_on };
    let all = Cell::new(0);
    let mut waiting = Waiting::default();
    let mut say = |name: &str, item: Result<Item, ImportError>| {
        all.set(all.get() + 1);
        found(Found { name: name.to_string(), item });
    };
    unpack(name, watched, &mut |name, text| {
        let mut tell = |item| say(name, item);
        let items = text.and_then(|text| read_text(readings, name, text));
        match items {
            Ok(Inside::Part(drafts)) => {
                finish(waiting.add(name, drafts).unwrap_or_default(), &mut say);
            }
            Ok(Inside::Items(mut items)) => {
                let more = items.len() > RUNS_MAX;
                items.truncate(RUNS_MAX);
                if let (true, Some(Ok(Item::Run(run)))) = (more, items.first_mut())
                    && let Some(source) = &mut run.source
                {
                    let text = format!("The file has more runs: the first {RUNS_MAX} were opened.");
                    source.warnings.push(text);
                }
                items.into_iter().for_each(&mut tell);
            }
            Err(ImportError::Cancelled) => {
                tell(Err(ImportError::Cancelled));
                return false;
            }
            Err(error) => tell(Err(error)),
        }
        if all.get() + RUNS_MAX + 2 > ITEMS_MAX {
            let what = format!("what comes after its first {} finds was not opened", all.get());
            say(name, Err(ImportError::TooLarge(what)));
            return false;
        }
        true
    });
    while let Some(joined) = waiting.next() {
        finish(joined, &mut say);
    }
}

/// Reports the runs that were joined from several files.
fn finish(joined: Vec<Joined>, say: &mut impl FnMut(&str, Result<Item, ImportError>)) {
    for (name, draft) in joined {
        say(&name, draft.and_then(run(&name)));
    }
}

/// Converts a file's draft to a run.
fn run(name: &str) -> impl Fn(Draft) -> Result<Item, ImportError> {
    move |draft| draft.finish(name).map(|run| Item::Run(Box::new(run)))
}

/// The content of one text.
enum Inside {
    Items(Vec<Result<Item, ImportError>>),
    /// A part of a run, of which other files may have the rest.
    Part(Vec<Draft>),
}

/// Reads the content of one text.
fn read_text(
    readings: &Readings,
    name: &str,
    text: Box<dyn Read + '_>,
) -> Result<Inside, ImportError> {
    let (text, foreign) = Decoded::reader(text);
    let mut input = Input::new(name, text)?.with(readings);
    if input.head().is_empty() {
        return Err(ImportError::Unknown("it is empty".into()));
    }
    if let Some(log) = Log::of_head(input.head()) {
        input = Input::new(name, Pieces::new(log.reader(input.into_reader())))?.with(readings);
    }
    if let Some(kind) = OwnFormat::of_head(input.head()) {
        return Ok(Inside::Items(vec![input.bytes().and_then(|bytes| kind.item(bytes))]));
    }
    // If the keys are in another order (`jq -S`), `format` comes late in a file of ours, and other
    // file formats of ours may be named before it. If the file is cut off, the first name is used.
    if let Some(guess) = OwnFormat::named_in(input.head()) {
        let bytes = input.bytes()?;
        return Ok(Inside::Items(vec![OwnFormat::of_format(&bytes).unwrap_or(guess).item(bytes)]));
    }
    if is_report(input.head()) {
        let run = in_report(&input.bytes()?)?;
        return Ok(Inside::Items(vec![OwnFormat::Run.item(run)]));
    }
    let (mut importer, mut warnings) = (tools::of_head(input.head()), Vec::new());
    let mut sign = None;
    if importer.is_none_or(Importer::is_table)
        && let Some(table) = Table::of_head(input.head(), importer.is_some(), readings)
    {
        for _ in 0..table.above {
            input.line()?;
        }
        (warnings, sign) = (table.warnings(), table.unsure_sign());
        input = Input::new(name, table.reader(input.into_reader()))?.with(readings);
        importer = tools::of_head(input.head());
    }
    if importer.is_none()
        && let Some((above, below)) = tools::below(input.head())
    {
        for _ in 0..above {
            input.line()?;
        }
        importer = Some(below);
    }
    let is_document = importer.is_none_or(|i| i.layout != Layout::Lines && is_object(input.head()));
    // `jq -s` puts a single result into a list.
    let is_list = importer.is_none() && input.head().trim_ascii_start().starts_with(b"[");
    if is_document && (is_list || documents::is_mixed(input.head())) {
        let unknown = tools::unknown(input.head());
        let is_complete = input.head().len() < HEAD;
        let unknown = if is_complete { with_syntax_error(unknown, input.head()) } else { unknown };
        return in_text(readings, name, input, unknown);
    }
    let Some(importer) = importer else {
        let unknown = tools::unknown(input.head());
        if !is_object(input.head()) {
            return Err(unknown);
        }
        let bytes = input.bytes()?;
        let format = format_of(&bytes).unwrap_or_default();
        if format == "fwit-dialect" {
            return Err(ImportError::Refused(
                "This is a protocol of fwit, not a result. Put it into a plan as cluster.custom, \
                 or make a plan with `fwit protocol --plan`."
                    .into(),
            ));
        }
        let kind =
            OwnFormat::from_name(&format).ok_or_else(|| with_syntax_error(unknown, &bytes))?;
        return Ok(Inside::Items(vec![kind.item(bytes)]));
    };
    let mut drafts = drafts(importer, &mut input)?;
    warnings.extend(foreign.get().then(|| crate::decoded::WARNING.to_string()));
    for draft in &mut drafts {
        warnings.iter().for_each(|text| draft.warn(text));
        draft.readings.extend(sign.into_iter().flat_map(Reading::others));
    }
    Ok(inside(importer, name, drafts))
}

/// If an unrecognized text is meant to be JSON, its syntax error is the likely reason.
fn with_syntax_error(unknown: ImportError, text: &[u8]) -> ImportError {
    let is_json = is_object(text) || text.trim_ascii_start().starts_with(b"[{");
    let mut lines = text.trim_ascii_start().split(|byte| *byte == b'\n');
    let has_json_comment =
        lines.next().is_some_and(|l| l.starts_with(b"//") || l.starts_with(b"/*"))
            && lines.any(is_object);
    if !matches!(unknown, ImportError::Unknown(_)) || !(is_json || has_json_comment) {
        return unknown;
    }
    let Err(error) = fwit_model::json::read::<serde::de::IgnoredAny>(text) else { return unknown };
    let what = format!("{}. JSON allows no comments and no trailing commas", error.what);
    ImportError::broken("JSON", error.place, what)
}

/// The runs that an importer reads.
fn drafts(importer: &Importer, input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let mut drafts = (importer.read)(input)?;
    if drafts.is_empty() {
        let form = format!("{} {}", importer.tool, importer.form);
        return Err(ImportError::empty(&form, "it ends before the first"));
    }
    for draft in &mut drafts {
        let used = |reading: &Reading| matches!(reading, Reading::Times(_));
        if input.readings().unit().is_some() && !draft.readings.iter().any(used) {
            draft.warn("The unit that you chose has no effect: the file shows its own.");
        }
    }
    Ok(drafts)
}

fn inside(importer: &Importer, name: &str, drafts: Vec<Draft>) -> Inside {
    if importer.tool == locust_files::TOOL {
        Inside::Part(drafts)
    } else {
        Inside::Items(drafts.into_iter().map(run(name)).collect())
    }
}

/// Reads the results among other text, or several of them in one file. `unknown`: the error if
/// there are none.
fn in_text(
    readings: &Readings,
    name: &str,
    input: Input<'_>,
    unknown: ImportError,
) -> Result<Inside, ImportError> {
    let mut input = Input::new(name, Pieces::new(Documents::new(input.into_reader())))?;
    let (mut all, mut first_error) = (Vec::new(), None);
    let (mut found, mut others) = (None, 0);
    while let Some(line) = input.line()? {
        let Some(importer) = tools::of_head(line.as_bytes()) else {
            others += 1;
            if others > OTHERS_MAX {
                break;
            }
            continue;
        };
        let line = line.into_owned() + "\n";
        let is_lines = importer.layout == Layout::Lines;
        let read = if is_lines {
            let rest = Cursor::new(line).chain(input.reader());
            drafts(importer, &mut Input::new(name, rest)?.with(readings))
        } else {
            drafts(importer, &mut Input::new(name, line.as_bytes())?.with(readings))
        };
        match read {
            Ok(drafts) => all.extend(drafts),
            Err(ImportError::Cancelled) => return Err(ImportError::Cancelled),
            Err(error) => first_error = first_error.or(Some(error)),
        }
        found = Some(importer);
        if is_lines || all.len() > RUNS_MAX {
            break;
        }
    }
    match found {
        Some(importer) if !all.is_empty() => Ok(inside(importer, name, all)),
        _ => Err(first_error.unwrap_or(unknown)),
    }
}

/// Whether it is an HTML report that fwit wrote.
fn is_report(head: &[u8]) -> bool {
    let head = String::from_utf8_lossy(head.get(..head.len().min(4096)).unwrap_or_default());
    head.starts_with("<!doctype html>") && head.contains("name=\"generator\" content=\"fwit ")
}

/// The run's file inside a report.
fn in_report(report: &[u8]) -> Result<Vec<u8>, ImportError> {
    const START: &str = "<template id=\"fwit-run\">";
    let text = String::from_utf8_lossy(report);
    let data = text.split_once(START).and_then(|(_, rest)| rest.split_once("</template>"));
    let (data, _) = data.ok_or_else(|| {
        ImportError::Refused(
            "This report has no run in it: it is a comparison's, or an older one. Open the runs' \
             own files."
                .into(),
        )
    })?;
    let broken = |what: String| ImportError::broken("fwit report", "its run", what);
    let packed = BASE64.decode(data.trim()).map_err(|error| broken(error.to_string()))?;
    gzip::unpack(&packed, TEXT_MAX as usize).map_err(|error| broken(error.to_string()))
}

/// fwit's own files.
#[derive(Clone, Copy, Debug)]
enum OwnFormat {
    Run,
    Experiment,
    Plan,
}

impl OwnFormat {
    const FORMATS: [(&str, OwnFormat); 3] = [
        ("fwit-run", OwnFormat::Run),
        ("fwit-experiment", OwnFormat::Experiment),
        ("fwit-plan", OwnFormat::Plan),
    ];

    /// The format in the first field, where fwit writes it.
    fn of_head(head: &[u8]) -> Option<OwnFormat> {
        let after = |text: &[u8], word: &[u8]| {
            text.trim_ascii_start().strip_prefix(word).map(<[u8]>::to_vec)
        };
        let head = head.get(..head.len().min(4096)).unwrap_or_default();
        let format = after(head, b"{").and_then(|rest| after(&rest, b"\"format\""));
        let format = format.and_then(|rest| after(&rest, b":"));
        let named = |name: &str| {
            let name = format!("\"{name}\"");
            format.as_ref().is_some_and(|rest| after(rest, name.as_bytes()).is_some())
        };
        OwnFormat::FORMATS.into_iter().find(|(name, _)| named(name)).map(|(_, kind)| kind)
    }

    /// The first format that is named anywhere in the beginning.
    fn named_in(head: &[u8]) -> Option<OwnFormat> {
        if !is_object(head) {
            return None;
        }
        let start = head.get(..head.len().min(4096)).unwrap_or_default();
        let names = |what: &str| {
            let quoted = format!("\"{what}\"");
            start.windows(quoted.len()).any(|w| w == quoted.as_bytes())
        };
        let named =
            OwnFormat::FORMATS.into_iter().find(|(name, _)| names(name)).map(|(_, kind)| kind);
        named.or_else(|| is_bare_plan(head).then_some(OwnFormat::Plan))
    }

    /// The format that the whole file has.
    fn of_format(file: &[u8]) -> Option<OwnFormat> {
        OwnFormat::from_name(&format_of(file)?)
    }

    fn from_name(format: &str) -> Option<OwnFormat> {
        OwnFormat::FORMATS.into_iter().find(|(name, _)| *name == format).map(|(_, kind)| kind)
    }

    fn item(self, bytes: Vec<u8>) -> Result<Item, ImportError> {
        match self {
            OwnFormat::Run => match fwit_run::read(&bytes) {
                Ok(run) => Ok(Item::Run(Box::new(run))),
                Err(RunError::Broken { place, what }) => {
                    Err(ImportError::broken("fwit run", place, what))
                }
                Err(other) => Err(ImportError::Refused(other.to_string())),
            },
            OwnFormat::Experiment => Ok(Item::Experiment(bytes)),
            OwnFormat::Plan => Ok(Item::Plan(String::from_utf8_lossy(&bytes).into_owned())),
        }
    }
}

/// The field `format` of a JSON file.
fn format_of(file: &[u8]) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct Format {
        format: String,
    }
    Some(fwit_model::json::read::<Format>(file).ok()?.format)
}

fn is_object(head: &[u8]) -> bool {
    head.trim_ascii_start().first() == Some(&b'{')
}

/// Whether a short file is a plan without the optional `format`.
fn is_bare_plan(head: &[u8]) -> bool {
    #[derive(serde::Deserialize)]
    struct Plan {
        format: Option<serde_json::Value>,
        cluster: Option<serde_json::Value>,
    }
    let read = fwit_model::json::read::<Plan>(head);
    read.is_ok_and(|plan| plan.format.is_none() && plan.cluster.is_some_and(|c| c.is_object()))
}

/// A reader that reports its progress.
struct Watched<'w, R> {
    inner: R,
    at: u64,
    reported: u64,
    go_on: &'w mut dyn FnMut(u64) -> bool,
}

impl<R: Read> Read for Watched<'_, R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        if self.at >= self.reported + STEP {
            self.reported = self.at;
            if !(self.go_on)(self.at) {
                return Err(cancelled());
            }
        }
        let read = self.inner.read(out)?;
        self.at += read as u64;
        Ok(read)
    }
}

impl<R: Seek> Seek for Watched<'_, R> {
    fn seek(&mut self, to: SeekFrom) -> std::io::Result<u64> {
        let at = self.inner.seek(to)?;
        self.at = at;
        self.reported = self.reported.min(at);
        Ok(at)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    /// The number of items from an archive is limited, and an error says so.
    #[test]
    fn an_archive_gives_no_more_than_can_wait() {
        let log = "### Run\n```\nStress test started! Duration: 1s, Entities: 1\n```\n".repeat(30);
        let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for i in 0..1_900 {
            let options = zip::write::SimpleFileOptions::default();
            zip.start_file(format!("{i}.txt"), options).unwrap();
            zip.write_all(if i % 2 == 0 { log.as_bytes() } else { b"no result" }).unwrap();
        }
        let bytes = Cursor::new(zip.finish().unwrap().into_inner());
        let mut finds = Vec::new();
        open("a.zip", bytes, &mut |_| true, &mut |found| finds.push(found.item));
        assert!((1_900..=ITEMS_MAX).contains(&finds.len()), "{}", finds.len());
        let last = finds.pop().unwrap();
        assert!(last.is_err(), "{last:?}");
    }

    #[test]
    fn a_plan_needs_no_format_and_a_cancelled_file_says_so() {
        let opened = |text: &str, go_on: bool| {
            let mut found = Vec::new();
            let file = Cursor::new(text.as_bytes().to_vec());
            open("a", file, &mut |_| go_on, &mut |f| found.push(f.item));
            found.remove(0)
        };
        assert!(matches!(opened("{\"cluster\": {}}", true), Ok(Item::Plan(_))));
        assert!(matches!(opened("", true), Err(ImportError::Unknown(_))));
        let sorted = |format: &str| {
            opened(
                &format!("{{\"a\": \"{}\", \"format\": \"{format}\"}}", "y".repeat(90_000)),
                true,
            )
        };
        assert!(matches!(sorted("fwit-plan"), Ok(Item::Plan(_))));
        assert!(matches!(sorted("fwit-run"), Err(ImportError::Broken { .. })));
        assert!(matches!(sorted("other"), Err(ImportError::Unknown(_))));
        let long = format!("{{\"format\": \"fwit-run\", \"x\": \"{}\"}}", "y".repeat(3_000_000));
        assert!(matches!(opened(&long, false), Err(ImportError::Cancelled)));
    }

    #[test]
    fn a_json_syntax_error_names_its_line() {
        for (text, line) in [
            ("{\n\"cluster\": {},\n}", "line 3"),
            ("{\n// nightly\n\"cluster\": {}\n}", "line 2"),
            ("// nightly\n{\n\"cluster\": {}\n}", "line 1"),
            ("{\"cluster\": {\"custom\": {\"format\": \"fwit-dialect\"}},\n}", "line 2"),
            ("{\n'cluster': {}\n}", "line 2"),
            ("{\"cluster\": {}\n\"load\": {}}", "line 2"),
            ("{\"cluster\": {\n", "line 2"),
        ] {
            let mut errors = Vec::new();
            open("x", Cursor::new(text), &mut |_| true, &mut |f| errors.extend(f.item.err()));
            assert!(errors[0].to_string().contains(line), "{text}: {errors:?}");
        }
    }
}
