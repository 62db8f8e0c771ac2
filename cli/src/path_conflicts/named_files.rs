//! Lists the files that a command line reads and writes.

use std::path::{Path, PathBuf};

use fwit_export::ExportFormat;

use crate::convert;
use crate::flags::{
    CliCommand, DataFlags, ExperimentGateFlags, ExportCommand, NetworkFlags, RunGateFlags,
    TargetFlags,
};

/// An output may update an input of its own kind, except for `Other`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum FileKind {
    Run,
    Experiment,
    Report,
    Other,
}

pub struct InputFile {
    pub path: PathBuf,
    /// `None` if it depends on the content.
    pub kind: Option<FileKind>,
}

pub struct OutputFile {
    pub flag: &'static str,
    pub path: PathBuf,
    pub kind: FileKind,
}

/// The files that a command line names.
#[derive(Default)]
pub struct NamedFiles {
    pub inputs: Vec<InputFile>,
    pub outputs: Vec<OutputFile>,
}

impl NamedFiles {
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
        self.write("--junit", gate.junit.as_ref(), FileKind::Other);
        self.write("--markdown", gate.markdown.as_ref(), FileKind::Other);
    }

    fn add_experiment_gate(&mut self, gate: &ExperimentGateFlags) {
        self.write("--junit", gate.junit.as_ref(), FileKind::Other);
        self.write("--markdown", gate.markdown.as_ref(), FileKind::Other);
    }

    pub fn from_command(command: &CliCommand) -> NamedFiles {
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
