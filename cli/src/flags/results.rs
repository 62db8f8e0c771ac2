//! The flags of the commands that read results: `show`, `compare`, `check`, `convert` and `report`.

use std::path::PathBuf;

use clap::Args;
use fwit_quantities::sample::Measure;

use super::{RunGateFlags, TextFlags};

#[derive(Debug, Args)]
pub struct ShowFlags {
    /// Runs, experiments, plans, other tools' files, archives, folders; `-` is standard input
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Print each result as one line of JSON
    #[arg(long)]
    pub json: bool,
    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub read: ImportFlags,
}

#[derive(Debug, Args)]
pub struct CompareFlags {
    /// Files or folders with runs. Runs with equal settings, tags, folders and names are repeats
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Print the comparison as JSON (docs/reference/automation.md describes it)
    #[arg(long, conflicts_with = "markdown")]
    pub json: bool,
    /// Print the comparison as Markdown
    #[arg(long)]
    pub markdown: bool,
    /// Print the table as CSV, with its dimensions
    #[arg(long, conflicts_with_all = ["json", "markdown"])]
    pub csv: bool,
    /// What to compare: a setting, a tag, folder, name or file; `run` compares each run with the
    /// first [default: automatic]
    #[arg(long, value_name = "DIMENSION")]
    pub by: Option<String>,
    /// The dimension that makes the rows, such as clients [default: automatic]
    #[arg(long, value_name = "DIMENSION")]
    pub across: Option<String>,
    /// A tag, folder or name whose values only number the repeats
    #[arg(long, value_name = "DIMENSION")]
    pub repeats: Option<String>,
    /// Group by this pattern of the paths below the folder, such as
    /// '{stack}-{users}/run-{repeat}/*'. Each name is a dimension, and {repeat} marks repeats
    #[arg(long)]
    pub pattern: Option<String>,
    /// The group that the others are compared with [default: one named like before, old or main, or
    /// else the first]
    #[arg(long, value_name = "GROUP")]
    pub baseline: Option<String>,
    /// Compare the operation OTHER of the later runs with the operation FIRST of the first run. May
    /// be repeated
    #[arg(long, num_args = 2, value_names = ["OTHER", "FIRST"])]
    pub pair: Vec<String>,
    #[command(flatten)]
    pub text: TextFlags,
    #[command(flatten)]
    pub read: ImportFlags,
}

/// How to read files of other tools.
#[derive(Clone, Debug, Default, Args)]
pub struct ImportFlags {
    /// How to interpret what another tool's file does not specify: the time unit, the order of day
    /// and month, the decimal separator. May be repeated
    #[arg(long, value_name = "INTERPRETATION", value_parser = read_as_flag_parser())]
    pub read_as: Vec<String>,
}

#[derive(Debug, Args)]
pub struct CheckFlags {
    /// A run file, or the files or the folder of a run's parts
    #[arg(required = true)]
    pub run: Vec<PathBuf>,
    #[command(flatten)]
    pub gate: RunGateFlags,
}

#[derive(Debug, Args)]
pub struct ConvertFlags {
    /// A file with runs, or the files or the folder of a run's parts; `-` is standard input
    #[arg(required = true)]
    pub file: Vec<PathBuf>,
    /// The format [default: by the file extension of --output, otherwise fwit]
    #[arg(long, value_name = "FORMAT", value_parser = export_format_parser())]
    pub to: Option<String>,
    /// Write to this file; in a folder such as `runs/`, each run gets its own [default: standard
    /// output]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// For hgrm: only this operation
    #[arg(long)]
    pub op: Option<String>,
    /// For hgrm and hlog: which latency
    #[arg(long, default_value = "cluster", value_parser = latency_measure_parser())]
    pub measure: String,
    #[command(flatten)]
    pub read: ImportFlags,
}

#[derive(Debug, Args)]
pub struct ReportFlags {
    /// A run or an experiment, or files and folders with runs to compare
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Write to this file; `-` is standard output [default: a file in this folder, named after the
    /// run]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

fn export_format_parser() -> clap::builder::PossibleValuesParser {
    let names = fwit_export::ExportFormat::ALL.into_iter().map(fwit_export::ExportFormat::name);
    ["fwit"].into_iter().chain(names).collect::<Vec<_>>().into()
}

fn read_as_flag_parser() -> clap::builder::PossibleValuesParser {
    fwit_import::ValueInterpretation::ALL.map(|(name, _)| name).into()
}

fn latency_measure_parser() -> clap::builder::PossibleValuesParser {
    Measure::ALL.map(Measure::name).into()
}
