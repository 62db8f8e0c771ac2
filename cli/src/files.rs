//! Opens files as runs, experiments and plans.
//!
//! Invariant: an error names the file, what is wrong, and what to do.

mod write;

use std::fs::File;
use std::io::{self, Cursor, Read as _, Seek};
use std::path::Path;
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
use fwit_plan::plan::{Plan, ValidationProblem, serialization};
use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::UNREAD_DATA;

pub use self::write::{
    check_writable, is_stream, write_output, write_result, write_to_file_or_stdout,
};
use crate::flags::ImportFlags;
use crate::skipped_files::{is_unrelated, report_skipped_files};

const STDIO_PATH: &str = "-";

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
#[derive(Debug)]
pub struct LoadedRun {
    /// Name of the file that it came from.
    pub source_name: String,
    pub file: RunFile,
    pub view: RunView,
}

/// Size limit of a text file that is read into memory.
const MAX_TEXT_BYTES: u64 = 256 * 1024 * 1024;
const MAX_LISTED_PROBLEMS: usize = 100;
/// Time between two notices that a file is still being read.
const NOTICE_INTERVAL: Duration = Duration::from_secs(10);

impl LoadedRun {
    /// Computes the view of a run.
    pub fn new(source_name: &str, file: RunFile) -> Result<LoadedRun> {
        let view = summary::build_run_view(&file);
        Ok(LoadedRun { source_name: source_name.to_string(), file, view })
    }

    /// Which part of its file is missing from an imported run.
    pub fn unread_data(&self) -> Option<&String> {
        self.file.environment.get(UNREAD_DATA)
    }
}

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
        LoadedRun::new(&run_id, file)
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
    if path.as_os_str() == STDIO_PATH {
        let mut bytes = Vec::new();
        io::stdin().lock().read_to_end(&mut bytes).context("standard input")?;
        return import_items("standard input", Cursor::new(bytes), options, parts);
    }
    ensure!(!path.is_dir(), "{} is a folder: name the files in it", path.display());
    let file = File::open(path).with_context(|| format!("cannot open {}", path.display()))?;
    import_items(&name, file, options, parts)
}

/// The text of a file, in UTF-8 or UTF-16; `-` is standard input.
pub fn read_text(path: &Path) -> Result<String> {
    let error_context = || format!("cannot read {}", path.display());
    let reader: Box<dyn io::Read> = if path.as_os_str() == STDIO_PATH {
        Box::new(io::stdin().lock())
    } else {
        Box::new(File::open(path).with_context(error_context)?)
    };
    let mut bytes = Vec::new();
    reader.take(MAX_TEXT_BYTES + 1).read_to_end(&mut bytes).with_context(error_context)?;
    ensure!(bytes.len() as u64 <= MAX_TEXT_BYTES, "{} is larger than 256 MB", path.display());
    let units = |read: fn([u8; 2]) -> u16| -> Vec<u16> {
        bytes[2..].chunks_exact(2).map(|pair| read([pair[0], pair[1]])).collect()
    };
    // UTF-16 begins with a byte order mark.
    Ok(match bytes.get(..2) {
        Some([0xff, 0xfe]) => String::from_utf16_lossy(&units(u16::from_le_bytes)),
        Some([0xfe, 0xff]) => String::from_utf16_lossy(&units(u16::from_be_bytes)),
        _ => String::from_utf8_lossy(&bytes).into_owned(),
    })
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

/// Prints every few seconds that a file is still being read, until the returned sender is dropped.
/// A small archive can contain gigabytes.
fn spawn_still_reading_notices(name: &str) -> mpsc::Sender<()> {
    let (done, until_done) = mpsc::channel();
    let name = crate::terminal::replace_control_chars_with_spaces(name);
    let start = Instant::now();
    thread::spawn(move || {
        while until_done.recv_timeout(NOTICE_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
            let seconds = start.elapsed().as_secs();
            crate::terminal::print_stderr_line(&format!("Still reading {name} after {seconds} s."));
        }
    });
    done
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
            OpenedItem::Run(Box::new(LoadedRun::new(name, *file)?))
        }
        ImportedItem::Experiment(bytes) => {
            let (file, view) = fwit_analysis::experiment::read_and_analyze_experiment(&bytes)?;
            OpenedItem::Experiment(Box::new(LoadedExperiment { file, view }))
        }
        ImportedItem::Plan(text) => OpenedItem::Plan(Box::new(
            serialization::parse_plan(&text)
                .map_err(|problems| validation_error("the plan", &problems))?,
        )),
    }))
}

/// An error that lists the problems of a plan or an experiment, one per line.
pub fn validation_error(subject: &str, problems: &[ValidationProblem]) -> anyhow::Error {
    let listed = problems.iter().take(MAX_LISTED_PROBLEMS);
    let mut lines: Vec<String> = listed.map(|problem| format!("\n  {problem}")).collect();
    let more = problems.len() - lines.len();
    if more > 0 {
        lines.push(format!("\n  and {more} more"));
    }
    anyhow::anyhow!("{subject} has errors:{}", lines.concat())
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
