//! Refuses a command line whose outputs would replace each other, or an input of another kind.

use std::fs;
use std::path::{Component, Path, PathBuf};

use anyhow::{Result, ensure};
use fwit_export::ExportFormat;

use crate::flags::{
    CliCommand, DataFlags, ExperimentGateFlags, ExportCommand, NetworkFlags, RunGateFlags,
    TargetFlags,
};
use crate::{convert, files};

fn kind_of_content(path: &Path) -> FileKind {
    let bytes = fs::read(path).unwrap_or_default();
    if fwit_run_file::read_run_file(&bytes).is_ok() {
        FileKind::Run
    } else if fwit_analysis::experiment::read_and_analyze_experiment(&bytes).is_ok() {
        FileKind::Experiment
    } else if path.extension().is_some_and(|extension| extension == "html") {
        FileKind::Report
    } else {
        FileKind::Other
    }
}

/// One spelling for all paths of a file, which need not exist yet. `None` for a stream.
fn canonical_path(path: &Path) -> Option<PathBuf> {
    if files::is_stream(path) {
        return None;
    }
    let absolute = std::path::absolute(path).ok()?;
    let mut canonical = PathBuf::new();
    // Step by step, because missing folders will be created.
    for component in absolute.components() {
        if component == Component::ParentDir {
            canonical.pop();
        } else {
            canonical.push(component);
        }
        if matches!(component, Component::Normal(_)) {
            canonical = canonical.canonicalize().unwrap_or(canonical);
        }
    }
    Some(canonical)
}

pub fn check_path_conflicts(command: &CliCommand) -> Result<()> {
    let files = NamedFiles::from_command(command);
    files.outputs.iter().rev().try_for_each(|output| files.check_output(output))
}

/// Whether this output of the command is not refused.
pub fn may_hold_report(command: &CliCommand, path: &Path) -> bool {
    let files = NamedFiles::from_command(command);
    files
        .outputs
        .iter()
        .filter(|output| output.path == path)
        .all(|output| files.check_output(output).is_ok())
}

/// Whether it is a run, an experiment or a plan of fwit, as after `--junit results/*.json`.
fn has_own_data(path: &Path) -> bool {
    files::read_head(path).is_some_and(|head| fwit_import::begins_like_own_data(head.as_bytes()))
}

/// An output may update an input of its own kind, except for `Other`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FileKind {
    Run,
    Experiment,
    Report,
    /// Of `--junit` or `--markdown`.
    Checks,
    Other,
}

struct InputFile {
    path: PathBuf,
    /// `None` if it depends on the content.
    kind: Option<FileKind>,
}

struct OutputFile {
    flag: &'static str,
    path: PathBuf,
    kind: FileKind,
}

/// The files that a command line names.
#[derive(Default)]
struct NamedFiles {
    inputs: Vec<InputFile>,
    outputs: Vec<OutputFile>,
}

impl NamedFiles {
    fn check_output(&self, OutputFile { flag, path, kind }: &OutputFile) -> Result<()> {
        let Some(canonical) = canonical_path(path) else { return Ok(()) };
        let is_same = |other: &Path| canonical_path(other).as_ref() == Some(&canonical);
        let name = path.display();
        for other in self.outputs.iter().filter(|other| other.flag != *flag) {
            ensure!(
                !is_same(&other.path),
                "{flag} and {} both write {name}: name two files",
                other.flag
            );
        }
        for input in self.inputs.iter().filter(|input| input.path.is_file() && is_same(&input.path))
        {
            let input_kind = input.kind.unwrap_or_else(|| kind_of_content(&input.path));
            ensure!(
                input_kind == *kind && *kind != FileKind::Other,
                "{flag} would replace {name}, which this command reads: name another file"
            );
        }
        // These are written even if the rest of the command line turns out to be wrong.
        ensure!(
            *kind != FileKind::Checks || !has_own_data(path),
            "{flag} would replace {name}, which is a plan or a result: name another file"
        );
        Ok(())
    }

    fn read<P: AsRef<Path>>(&mut self, paths: impl IntoIterator<Item = P>, kind: Option<FileKind>) {
        self.inputs
            .extend(paths.into_iter().map(|path| InputFile { path: path.as_ref().into(), kind }));
    }

    fn write(&mut self, flag: &'static str, path: Option<&PathBuf>, kind: FileKind) {
        self.outputs.extend(path.map(|path| OutputFile { flag, path: path.clone(), kind }));
    }

    fn add_load(&mut self, target: Option<&TargetFlags>, data: &DataFlags, network: &NetworkFlags) {
        let body = target.and_then(|target| target.body.as_deref()?.strip_prefix('@'));
        let data = data.data.iter().filter_map(|flag| Some(flag.split_once('=')?.1));
        self.read(data.chain(body), Some(FileKind::Other));
        let identity = [&network.certificate.client_cert, &network.certificate.client_key];
        self.read(network.ca.iter().chain(identity.into_iter().flatten()), Some(FileKind::Other));
    }

    fn add_run_gate(&mut self, gate: &RunGateFlags) {
        self.read(&gate.baseline, Some(FileKind::Run));
        self.write("--junit", gate.junit.as_ref(), FileKind::Checks);
        self.write("--markdown", gate.markdown.as_ref(), FileKind::Checks);
    }

    fn add_experiment_gate(&mut self, gate: &ExperimentGateFlags) {
        self.write("--junit", gate.junit.as_ref(), FileKind::Checks);
        self.write("--markdown", gate.markdown.as_ref(), FileKind::Checks);
    }

    fn from_command(command: &CliCommand) -> NamedFiles {
        let mut files = NamedFiles::default();
        files.write("--log", command.request_log().map(|log| &log.path), FileKind::Other);
        let (output, kind) = match command {
            CliCommand::Run(flags) => {
                files.read(&flags.plan, None);
                files.add_load(
                    Some(&flags.target),
                    &flags.browsers.data,
                    &flags.native.sender.network,
                );
                files.add_run_gate(&flags.gate);
                (&flags.sim_and_save.save.output, FileKind::Run)
            }
            CliCommand::Capacity(flags) => {
                files.read(&flags.plan, None);
                files.add_load(Some(&flags.target), &flags.sent.data, &flags.sent.network);
                (&flags.sim_and_save.save.output, FileKind::Run)
            }
            CliCommand::Experiment(flags) => {
                files.read(&flags.file, None);
                files.add_load(
                    Some(&flags.target),
                    &flags.browsers.data,
                    &flags.native.sender.network,
                );
                files.add_experiment_gate(&flags.verdict);
                (&flags.sim_and_save.save.output, FileKind::Experiment)
            }
            CliCommand::Ab(flags) => {
                files.read(&flags.plan, None);
                files.add_load(None, &flags.browsers.data, &flags.network);
                files.add_experiment_gate(&flags.verdict);
                (&flags.save.output, FileKind::Experiment)
            }
            CliCommand::Check(flags) => {
                files.read(&flags.run, None);
                files.add_run_gate(&flags.gate);
                return files;
            }
            CliCommand::Convert(flags) => {
                files.read(&flags.file, None);
                let kind = match convert::chosen_format(flags) {
                    None => FileKind::Run,
                    Some(ExportFormat::HtmlReport) => FileKind::Report,
                    Some(_) => FileKind::Other,
                };
                (&flags.output, kind)
            }
            CliCommand::Report(flags) => {
                files.read(&flags.files, None);
                (&flags.output, FileKind::Report)
            }
            CliCommand::Protocol(flags) => {
                files.read([&flags.file], None);
                (&flags.output, FileKind::Other)
            }
            CliCommand::Export(ExportCommand::K6(flags)) => {
                files.read([&flags.plan], None);
                (&flags.output, FileKind::Other)
            }
            _ => return files,
        };
        files.write("--output", output.as_ref(), kind);
        files
    }
}
