//! Reads what the command line supplies beside a plan: data files, the API key and trusted origins.
//! A plan never makes the CLI read a file.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Result, anyhow, ensure};
use fwit_plan::data::{MAX_DATA_FILE_BYTES, RunInputs, SuppliedFile, SuppliedInputs};
use fwit_plan::plan::{ClusterConfig, Plan};

use crate::files::STDIO_PATH;
use crate::flags::BrowserFlags;

/// The files of `--data`, and the origins of `--trust`.
pub fn read_supplied_inputs(flags: &BrowserFlags) -> Result<SuppliedInputs> {
    let mut inputs =
        SuppliedInputs { confirmed_origins: flags.trust.clone(), ..flags.data.from_target.clone() };
    for flag in &flags.data.data {
        const HINT: &str = "For the body of a request, write --body";
        let (name, path) = flag.split_once('=').with_context(|| {
            format!("--data {flag}: write NAME=FILE, such as users=users.csv. {HINT}")
        })?;
        ensure!(
            inputs.files.iter().all(|file| file.name != name),
            "--data: “{name}” is given twice"
        );
        inputs.files.push(
            read_data_file(name, path).map_err(|error| anyhow!("--data: {error:#}. {HINT}"))?,
        );
    }
    Ok(inputs)
}

/// `-` is standard input.
pub fn read_data_file(name: &str, path: &str) -> Result<SuppliedFile> {
    let size = std::fs::metadata(path).map_or(0, |metadata| metadata.len());
    ensure!(size <= MAX_DATA_FILE_BYTES, "{path} is larger than 512 MiB: use a part of it");
    let mut bytes = Vec::with_capacity(size as usize);
    let reader: std::io::Result<Box<dyn Read>> = match path {
        STDIO_PATH => Ok(Box::new(std::io::stdin())),
        _ => File::open(path).map(|file| Box::new(file) as _),
    };
    // One more byte than the limit shows that a pipe has too much.
    reader
        .and_then(|file| file.take(MAX_DATA_FILE_BYTES + 1).read_to_end(&mut bytes))
        .with_context(|| format!("{path} can't be read"))?;
    let file_name = Path::new(path).file_name().unwrap_or_default().to_string_lossy().into_owned();
    Ok(SuppliedFile { name: name.into(), file_name, bytes })
}

/// Checks the files against the plan, and records their names, sizes and hashes in it.
pub fn load_plan_inputs(plan: &mut Plan, supplied: SuppliedInputs) -> Result<RunInputs> {
    let protocol = &plan.cluster.protocol;
    let inputs = RunInputs::load(&[protocol], supplied).map_err(|message| anyhow!(message))?;
    inputs.missing_file_message(protocol).map_or(Ok(()), |message| Err(anyhow!(message)))?;
    inputs.describe_files(protocol, &mut plan.data);
    Ok(inputs)
}

/// The nodes' API key.
pub fn read_api_key_from_env(flags: &BrowserFlags) -> Result<Option<String>> {
    let Some(name) = &flags.key_env else { return Ok(None) };
    let key = std::env::var(name).map_err(|_| {
        anyhow::anyhow!(
            "--key-env: no such environment variable is set. Pass the variable's name, not the key"
        )
    });
    key.map(Some)
}

/// Applies `--trust` to a cluster.
pub fn add_trusted_origins(cluster: &mut ClusterConfig, origins: &[String]) -> Result<()> {
    cluster.add_trusted_origins(origins).map_err(|problems| {
        let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
        anyhow!("--trust: {}", problems.join("; "))
    })
}
