//! Opens files as runs, experiments and plans.
//!
//! Invariant: an error names the file, what is wrong, and what to do.

use std::fs::{self, File};
use std::io::{self, Cursor, Read as _, Seek, Write as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::merge::PartJoiner;
use fwit_analysis::run::summary;
use fwit_analysis::run::view::RunView;
use fwit_import::{ImportOverrides, ImportedItem, ValueInterpretation};
use fwit_plan::plan::{Plan, serialization};
use fwit_plan::text_encoding::{decode_text_file, to_utf8_without_bom, with_line_feeds};
use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::UNREAD_DATA;
use fwit_view_model::experiment::stored_sentences::with_sentences;

use crate::flags::ImportFlags;
use crate::skipped_files::{is_unrelated, report_skipped_files};
use crate::terminal;
use crate::validation::InvalidPlan;

/// Opens a file of any supported tool, compressed or not. `-` is standard input.
pub fn open_items(path: &Path) -> Result<Vec<OpenedItem>> {
    let mut parts = PartJoiner::default();
    let mut items = open_items_with_flags(path, &ImportFlags::default(), &mut parts)?;
    items.extend(join_parts(parts)?.into_iter().map(|run| OpenedItem::Run(Box::new(run))));
    Ok(items)
}

/// Each run's `source_name` is its run ID.
pub fn join_parts(parts: PartJoiner) -> Result<Vec<LoadedRun>> {
    let load = |file: Result<RunFile, String>| {
        let file = file.map_err(anyhow::Error::msg)?;
        let run_id = file.joined.as_ref().map(|joined| joined.run_id.clone()).unwrap_or_default();
        Ok(LoadedRun::new(&run_id, file))
    };
    parts.into_runs().map(load).collect()
}

/// Like [`open_items`], but `flags` resolve what the file leaves ambiguous, such as the time unit.
/// The parts of runs go to `parts`.
pub fn open_items_with_flags(
    path: &Path,
    flags: &ImportFlags,
    parts: &mut PartJoiner,
) -> Result<Vec<OpenedItem>> {
    let options = &import_options(flags);
    let name = path.file_name().map_or_else(|| "input".into(), |name| name.to_string_lossy());
    if is_stdio(path) {
        let mut bytes = Vec::new();
        io::stdin().lock().read_to_end(&mut bytes).context("standard input")?;
        return import_items("standard input", Cursor::new(bytes), options, parts);
    }
    ensure!(!path.is_dir(), "{} is a folder: name the files in it", path.display());
    let file = File::open(path).with_context(|| format!("cannot open {}", path.display()))?;
    import_items(&name, file, options, parts)
}

/// Converts `--read-as` to options that resolve what a file leaves ambiguous.
pub fn import_options(flags: &ImportFlags) -> ImportOverrides {
    ImportOverrides(
        flags.read_as.iter().filter_map(|name| ValueInterpretation::from_name(name)).collect(),
    )
}

/// Imports the items in a file's content.
pub fn import_items(
    name: &str,
    file: impl io::Read + Seek,
    options: &ImportOverrides,
    parts: &mut PartJoiner,
) -> Result<Vec<OpenedItem>> {
    let mut opened = Vec::new();
    let mut errors = Vec::new();
    let _notices = spawn_still_reading_notices(name);
    fwit_import::import_file_with_overrides(options, name, file, &mut |_| true, &mut |found| {
        match found
            .item
            .map_err(anyhow::Error::from)
            .and_then(|item| open_imported_item(&found.name, item, parts))
        {
            Ok(item) => opened.push(item),
            Err(error) => errors.push((found.name, error)),
        }
    });

    if opened.is_empty() {
        // An error in a result says more than one about an unrelated file.
        errors.sort_by_key(|(_, error)| is_unrelated(error));
        let Some((file, error)) = errors.into_iter().next() else {
            bail!("{name} has nothing in it that fwit can open");
        };
        return Err(error.context(file));
    }
    report_skipped_files(&Vec::from_iter(
        errors.into_iter().map(|(file, error)| (file, format!("{error:#}"))),
    ));
    Ok(opened.into_iter().flatten().collect())
}

/// `None` for a part of a run.
fn open_imported_item(
    name: &str,
    item: ImportedItem,
    parts: &mut PartJoiner,
) -> Result<Option<OpenedItem>> {
    Ok(Some(match item {
        ImportedItem::Run(mut file) => {
            if let Some(part) = file.part_of.take() {
                parts.add(&part, *file).map_err(anyhow::Error::msg)?;
                return Ok(None);
            }
            OpenedItem::Run(Box::new(LoadedRun::new(name, *file)))
        }
        ImportedItem::Experiment(bytes) => {
            let (file, view) =
                with_sentences(fwit_analysis::experiment::read_and_analyze_experiment(&bytes)?);
            OpenedItem::Experiment(Box::new(LoadedExperiment { file, view }))
        }
        ImportedItem::Plan(json) => OpenedItem::Plan(Box::new(
            serialization::parse_plan(&json).map_err(|problems| InvalidPlan { json, problems })?,
        )),
    }))
}

/// Returns the runs in a file's items. Fails if an item is a plan or an experiment.
pub fn expect_runs(path: &Path, items: Vec<OpenedItem>) -> Result<Vec<LoadedRun>> {
    let mut runs = Vec::new();
    for opened in items {
        match opened {
            OpenedItem::Run(run) => runs.push(*run),
            OpenedItem::Experiment(_) => {
                bail!("{} is an experiment, not a run: `fwit show` shows it", path.display())
            }
            OpenedItem::Plan(_) => {
                bail!("{0} is a plan: `fwit run {0}` runs it", path.display())
            }
        }
    }
    Ok(runs)
}

/// One item in an opened file.
#[derive(Debug)]
pub enum OpenedItem {
    /// A run of fwit or another tool.
    Run(Box<LoadedRun>),
    Experiment(Box<LoadedExperiment>),
    Plan(Box<Plan>),
}

/// An experiment and its analysis.
#[derive(Debug)]
pub struct LoadedExperiment {
    pub file: ExperimentFile,
    pub view: ExperimentView,
}

/// A run and its view.
#[derive(Clone, Debug)]
pub struct LoadedRun {
    /// Name of the file that it came from.
    pub source_name: String,
    pub file: RunFile,
    pub view: RunView,
}

impl LoadedRun {
    /// Computes the view of a run.
    pub fn new(source_name: &str, file: RunFile) -> LoadedRun {
        let view = summary::build_run_view(&file);
        LoadedRun { source_name: source_name.to_string(), file, view }
    }

    /// Which part of its file is missing from an imported run.
    pub fn unread_data(&self) -> Option<&String> {
        self.file.environment.get(UNREAD_DATA)
    }

    /// For an output format that has no place for [`LoadedRun::unread_data`].
    pub fn warn_of_unread_data(&self) {
        if let Some(loss) = self.unread_data() {
            terminal::print_stderr_line(&format!("{}: {loss}", self.source_name));
        }
    }
}

/// Time between two notices that a file is still being read.
const NOTICE_INTERVAL: Duration = Duration::from_secs(10);

/// Prints every few seconds that a file is still being read, until the returned sender is dropped.
/// A small archive can contain gigabytes.
fn spawn_still_reading_notices(name: &str) -> mpsc::Sender<()> {
    let (done, until_done) = mpsc::channel();
    let name = terminal::replace_control_chars_with_spaces(name);
    let start = Instant::now();
    thread::spawn(move || {
        while until_done.recv_timeout(NOTICE_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
            let seconds = start.elapsed().as_secs();
            terminal::print_stderr_line(&format!("Still reading {name} after {seconds} s."));
        }
    });
    done
}

/// Writes to the file of an `--output` flag, or else to standard output.
pub fn write_to_file_or_stdout(path: Option<&Path>, text: &str) -> Result<()> {
    write_output(path.unwrap_or(Path::new(STDIO_PATH)), text)
}

/// Like [`write_output`], for a measurement that exists nowhere else. So a closed pipe is an error.
pub fn write_result(path: &Path, text: &str) -> Result<()> {
    if !is_stdio(path) {
        return write_output(path, text);
    }
    write_stdout(text).context("cannot write to standard output")
}

fn write_stdout(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes()).and_then(|()| out.flush())
}

/// Writes a text to a file, which keeps its permissions, or to standard output for `-`. A
/// half-written file never replaces a complete one.
pub fn write_output(path: &Path, text: &str) -> Result<()> {
    if is_stdio(path) {
        return match write_stdout(text) {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(error.into()),
            _ => Ok(()),
        };
    }
    if is_stream(path) {
        let stream = File::options().append(true).open(path);
        return stream
            .and_then(|mut stream| stream.write_all(text.as_bytes()))
            .with_context(|| format!("cannot write {}", path.display()));
    }
    let temporary = temporary_path(path);
    let written = create_file(&temporary).and_then(|mut file| {
        if let Ok(replaced) = fs::metadata(path) {
            file.set_permissions(replaced.permissions())?;
        }
        if path.extension().is_none_or(|extension| extension != "gz") {
            return file.write_all(text.as_bytes());
        }
        let mut compressed = flate2::write::GzEncoder::new(file, flate2::Compression::default());
        compressed.write_all(text.as_bytes())?;
        compressed.try_finish()
    });
    let written = written.and_then(|()| fs::rename(&temporary, path));
    if written.is_err() {
        // Remove the partial file, which would keep a full disk full.
        let _ = fs::remove_file(&temporary);
    }
    written.with_context(|| format!("cannot write {}", path.display()))
}

/// Whether the path is a folder, or ends with a separator like one that has yet to be created.
pub fn names_folder(path: &Path) -> bool {
    path.is_dir() || path.to_string_lossy().ends_with(std::path::is_separator)
}

/// Checks that the path can be written later, so that a problem is noticed before hours of
/// measuring.
pub fn check_writable(path: &Path) -> Result<()> {
    ensure!(!names_folder(path), "{} is a folder: name a file in it", path.display());
    if is_stream(path) {
        return Ok(());
    }
    let temporary = temporary_path(path);
    create_file(&temporary)
        .and_then(|_| fs::remove_file(&temporary))
        .with_context(|| format!("nothing can be written to {}", path.display()))
}

pub fn create_parent_folder(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)
}

/// Creates its folder too.
pub fn create_file(path: &Path) -> io::Result<File> {
    create_parent_folder(path)?;
    File::create(path)
}

/// The path that a file has until it is complete. It includes the process id, because several
/// processes may write the same file.
fn temporary_path(path: &Path) -> PathBuf {
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(format!(".{}.part", std::process::id()));
    PathBuf::from(temporary)
}

/// Size limit of a text file that is read into memory.
const MAX_TEXT_BYTES: u64 = 256 * 1024 * 1024;

/// The text of a file; `-` is standard input.
pub fn read_text(path: &Path) -> Result<String> {
    let error_context = || format!("cannot read {}", path.display());
    let reader: Box<dyn io::Read> = if is_stdio(path) {
        Box::new(io::stdin().lock())
    } else {
        Box::new(File::open(path).with_context(error_context)?)
    };
    let mut bytes = Vec::new();
    reader.take(MAX_TEXT_BYTES + 1).read_to_end(&mut bytes).with_context(error_context)?;
    ensure!(bytes.len() as u64 <= MAX_TEXT_BYTES, "{} is larger than 256 MB", path.display());
    decode_text_file(&bytes).with_context(error_context)
}

/// The beginning of a regular file's text. A pipe can't be read twice.
pub fn read_head(path: &Path) -> Option<String> {
    /// It is even, for UTF-16.
    const HEAD_BYTES: u64 = 64 * 1024;
    let file = path.is_file().then(|| File::open(path))?.ok()?;
    let mut head = Vec::new();
    file.take(HEAD_BYTES).read_to_end(&mut head).ok()?;
    Some(with_line_feeds(String::from_utf8_lossy(&to_utf8_without_bom(&head))).into())
}

/// In place of a file: standard input or standard output.
pub const STDIO_PATH: &str = "-";

pub fn is_stdio(path: &Path) -> bool {
    path.as_os_str() == STDIO_PATH
}

/// Whether a path is `-`, a pipe or a device, which no other file can replace. A standard stream is
/// one even if the shell has redirected it to a file.
pub fn is_stream(path: &Path) -> bool {
    let is_standard =
        ["/dev/stdout", "/dev/stderr", "/dev/fd"].iter().any(|name| path.starts_with(name));
    let is_pipe_or_device = || path.exists() && !path.is_file() && !path.is_dir();
    is_stdio(path) || is_standard || is_pipe_or_device()
}
