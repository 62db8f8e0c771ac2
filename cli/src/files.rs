//! Opens and writes files.
//!
//! Invariants: an error names the file, what is wrong, and what to do. A half-written file never
//! replaces a complete one.

use std::fs::{self, File};
use std::io::{self, Cursor, Read as _, Seek, Write as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use fwit_import::{Item, Reading, Readings};
use fwit_model::plan::{Plan, Problem, wire};
use fwit_report::experiment::view::ExperimentView;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::run::summary;
use fwit_report::run::view::RunView;
use fwit_run::wire::RunFile;

use crate::flags::ReadFlags;

/// The path that means standard input or output.
const PIPE: &str = "-";

/// An item of a file.
#[derive(Debug)]
pub enum Opened {
    /// A run of fwit or another tool.
    Run(Box<Run>),
    Experiment(Box<(ExperimentFile, ExperimentView)>),
    Plan(Box<Plan>),
}

/// A run and its view.
#[derive(Debug)]
pub struct Run {
    /// Name of the file that it came from.
    pub from: String,
    pub file: RunFile,
    pub view: RunView,
}

/// Longest text that is read whole, bytes.
const TEXT_MAX: u64 = 256 * 1024 * 1024;
/// Time between two notices that a file is still being read.
const NOTICE_INTERVAL: Duration = Duration::from_secs(10);

impl Run {
    /// Computes the view of a run.
    pub fn of(from: &str, file: RunFile) -> Result<Run> {
        let view = summary::view(&file);
        Ok(Run { from: from.to_string(), file, view })
    }
}

/// Opens a file of any tool, packed or not; `-` is standard input.
///
/// # Errors
/// When it can't be read, or nothing in it can be opened. If only a part of an archive can't be
/// opened, the first error goes to standard error.
pub fn open(path: &Path) -> Result<Vec<Opened>> {
    open_as(path, &ReadFlags::default())
}

/// Like [`open`], but `flags` say how to read what the file leaves open, such as the unit of times.
pub fn open_as(path: &Path, flags: &ReadFlags) -> Result<Vec<Opened>> {
    let readings = &readings(flags);
    let name = path.file_name().map_or_else(|| "input".into(), |name| name.to_string_lossy());
    if path.as_os_str() == PIPE {
        let mut all = Vec::new();
        io::stdin().lock().read_to_end(&mut all).context("standard input")?;
        return read("standard input", Cursor::new(all), readings);
    }
    ensure!(!path.is_dir(), "{} is a folder: name the files in it", path.display());
    let file = File::open(path).with_context(|| format!("cannot open {}", path.display()))?;
    read(&name, file, readings)
}

/// The text of a file, in UTF-8 or UTF-16; `-` is standard input.
pub fn text(path: &Path) -> Result<String> {
    let name = || format!("cannot read {}", path.display());
    let from: Box<dyn io::Read> = if path.as_os_str() == PIPE {
        Box::new(io::stdin().lock())
    } else {
        Box::new(File::open(path).with_context(name)?)
    };
    let mut bytes = Vec::new();
    from.take(TEXT_MAX + 1).read_to_end(&mut bytes).with_context(name)?;
    ensure!(bytes.len() as u64 <= TEXT_MAX, "{} is longer than 256 MB", path.display());
    let units = |read: fn([u8; 2]) -> u16| -> Vec<u16> {
        bytes[2..].chunks_exact(2).map(|pair| read([pair[0], pair[1]])).collect()
    };
    Ok(match bytes.get(..2) {
        Some([0xff, 0xfe]) => String::from_utf16_lossy(&units(u16::from_le_bytes)),
        Some([0xfe, 0xff]) => String::from_utf16_lossy(&units(u16::from_be_bytes)),
        _ => String::from_utf8_lossy(&bytes).into_owned(),
    })
}

/// How to read what a file leaves open.
pub fn readings(flags: &ReadFlags) -> Readings {
    Readings(flags.read_as.iter().filter_map(|name| Reading::of(name)).collect())
}

/// Opens a file's content.
pub fn read(name: &str, file: impl io::Read + Seek, readings: &Readings) -> Result<Vec<Opened>> {
    let (mut opened, mut wrong) = (Vec::new(), Vec::new());
    let _notices = notices_while_reading(name);
    fwit_import::open_as(readings, name, file, &mut |_| true, &mut |found| match found
        .item
        .map_err(anyhow::Error::from)
        .and_then(|item| of_item(&found.name, item))
    {
        Ok(item) => opened.push(item),
        Err(error) => wrong.push(error.context(found.name)),
    });
    match (opened.is_empty(), wrong.into_iter().next()) {
        (true, Some(error)) => Err(error),
        (true, None) => bail!("{name} has nothing in it that fwit can open"),
        (false, Some(error)) => {
            crate::terminal::tell(&format!("fwit: {error:#}"));
            Ok(opened)
        }
        (false, None) => Ok(opened),
    }
}

/// Says every few seconds that a file is still being read, until the result is dropped. A small
/// archive can contain gigabytes.
fn notices_while_reading(name: &str) -> mpsc::Sender<()> {
    let (done, until_done) = mpsc::channel();
    let (name, start) = (crate::terminal::clean(name), Instant::now());
    thread::spawn(move || {
        while until_done.recv_timeout(NOTICE_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
            let seconds = start.elapsed().as_secs();
            crate::terminal::tell(&format!("Still reading {name} after {seconds} s."));
        }
    });
    done
}

fn of_item(name: &str, item: Item) -> Result<Opened> {
    Ok(match item {
        Item::Run(file) => Opened::Run(Box::new(Run::of(name, *file)?)),
        Item::Experiment(bytes) => {
            Opened::Experiment(Box::new(fwit_report::experiment::open(&bytes)?))
        }
        Item::Plan(text) => {
            Opened::Plan(Box::new(wire::read(&text).map_err(|all| mistakes("the plan", &all))?))
        }
    })
}

/// An error that lists all problems of a plan or an experiment, one per line.
pub fn mistakes(what: &str, problems: &[Problem]) -> anyhow::Error {
    let lines: Vec<String> = problems.iter().map(|problem| format!("\n  {problem}")).collect();
    anyhow::anyhow!("{what} has mistakes:{}", lines.concat())
}

/// Opens a file with a single run.
pub fn run(path: &Path) -> Result<Run> {
    let mut runs = runs(path)?;
    let (count, name) = (runs.len(), path.display());
    match runs.pop() {
        Some(run) if count == 1 => Ok(run),
        _ => bail!(
            "{name} has {count} runs, and one is wanted: `fwit convert {name} -o FOLDER` makes a \
             file of each"
        ),
    }
}

/// Opens a file with runs.
pub fn runs(path: &Path) -> Result<Vec<Run>> {
    runs_as(path, &ReadFlags::default())
}

/// Like [`runs`], but `flags` say how to read what the file leaves open.
pub fn runs_as(path: &Path, flags: &ReadFlags) -> Result<Vec<Run>> {
    only_runs(path, open_as(path, flags)?)
}

/// The runs among the items of a file.
pub fn only_runs(path: &Path, items: Vec<Opened>) -> Result<Vec<Run>> {
    let mut runs = Vec::new();
    for opened in items {
        match opened {
            Opened::Run(run) => runs.push(*run),
            Opened::Experiment(_) => {
                bail!("{} is an experiment, not a run: `fwit show` shows it", path.display())
            }
            Opened::Plan(_) => {
                bail!("{0} is a plan: `fwit run {0}` makes a run of it", path.display())
            }
        }
    }
    Ok(runs)
}

/// Writes a text to a file, or to standard output for `-`.
pub fn write(path: &Path, text: &str) -> Result<()> {
    if path.as_os_str() == PIPE {
        return match io::stdout().lock().write_all(text.as_bytes()) {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(error.into()),
            _ => Ok(()),
        };
    }
    // A pipe or a device (`/dev/stdout`) can't be replaced by another file.
    if path.exists() && !path.is_file() {
        return fs::write(path, text).with_context(|| format!("cannot write {}", path.display()));
    }
    let beside = beside(path);
    let written = fs::write(&beside, text).and_then(|()| fs::rename(&beside, path));
    if written.is_err() {
        // The part would keep a full disk full.
        let _ = fs::remove_file(&beside);
    }
    written.with_context(|| format!("cannot write {}", path.display()))
}

/// Makes sure that a text can be written there later, so that a missing folder is found before
/// hours of measuring.
pub fn check_writable(path: &Path) -> Result<()> {
    if path.as_os_str() == PIPE {
        return Ok(());
    }
    ensure!(!path.is_dir(), "{} is a folder: name a file in it", path.display());
    // A pipe or a device is not tried.
    if path.exists() && !path.is_file() {
        return Ok(());
    }
    let beside = beside(path);
    File::create(&beside)
        .and_then(|_| fs::remove_file(&beside))
        .with_context(|| format!("nothing can be written to {}", path.display()))
}

/// The path of a file until it is complete. Several programs may write the same file.
fn beside(path: &Path) -> PathBuf {
    let mut beside = path.as_os_str().to_owned();
    beside.push(format!(".{}.part", std::process::id()));
    PathBuf::from(beside)
}
