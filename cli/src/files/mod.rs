//! Opens files as runs, experiments and plans.
//!
//! Invariant: an error names the file, what is wrong, and what to do.

mod item;
mod notices;
mod stream;
mod text;
mod write;

use std::fs::File;
use std::io::{self, Cursor, Read as _, Seek};
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use fwit_analysis::run::merge::PartJoiner;
use fwit_import::{ImportOverrides, ImportedItem, ValueInterpretation};
use fwit_plan::plan::serialization;
use fwit_run_file::format::RunFile;

pub use self::item::{LoadedExperiment, LoadedRun, OpenedItem};
use self::notices::spawn_still_reading_notices;
pub use self::stream::{STDIO_PATH, is_stdio, is_stream};
pub use self::text::read_text;
pub use self::write::{check_writable, write_output, write_result, write_to_file_or_stdout};
use crate::flags::ImportFlags;
use crate::skipped_files::{is_unrelated, report_skipped_files};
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
            let (file, view) = fwit_analysis::experiment::read_and_analyze_experiment(&bytes)?;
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
