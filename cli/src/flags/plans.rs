//! The flags of the commands that write a plan or a script: `plan`, `protocol` and `export`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::TargetFlags;

#[derive(Debug, Args)]
pub struct PlanFlags {
    /// URLs, a plan file, or a preset: quick, fwit-t, ycsb-a, ycsb-b, ycsb-c, or a simulated
    /// cluster: three regions, busy leader, drifting, no difference, loses values
    #[arg(default_value = "quick", value_name = "URL|PLAN")]
    pub name: Vec<String>,
    /// Print YAML in the manual's words, with only what differs from the defaults
    #[arg(long)]
    pub yaml: bool,
    #[command(flatten)]
    pub target: TargetFlags,
}

#[derive(Debug, Args)]
pub struct ProtocolImportFlags {
    /// A file with curl commands, a HAR file or an OpenAPI document; `-` is standard input
    pub file: PathBuf,
    /// Write a whole plan with this protocol and the addresses in the file
    #[arg(long)]
    pub plan: bool,
    /// Keep the order: make the commands or the recording one flow, with a login for each client
    #[arg(long, conflicts_with_all = ["only", "list"])]
    pub flow: bool,
    /// Import only these operations of an OpenAPI document: an operation's ID, a path, or
    /// 'METHOD PATH'; * matches any text. May be repeated
    #[arg(long, value_name = "PATTERN")]
    pub only: Vec<String>,
    /// List the operations of an OpenAPI document, and import nothing
    #[arg(long, conflicts_with_all = ["plan", "only"])]
    pub list: bool,
    /// Write to this file [default: standard output]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

/// The tools that a plan can be exported to.
#[derive(Debug, Subcommand)]
pub enum ExportCommand {
    /// Write a script for k6, and list what it leaves out of the plan
    K6(ScriptExportFlags),
}

#[derive(Debug, Args)]
pub struct ScriptExportFlags {
    /// A plan file, or the name of a plan that `fwit plan` prints
    pub plan: PathBuf,
    /// Write to this file [default: standard output]
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}
