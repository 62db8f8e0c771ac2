//! Publishes run files beside a hosted page: copies them into its `runs/` and lists them in
//! `runs/index.json`. `cargo xtask publish` runs it. It is an example of this crate, so that files
//! are checked with the same code as in the page.

use std::borrow::Cow;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_analysis::experiment::ExperimentReadError;
use fwit_plan::secret::redact_secrets_in_json_text;
use fwit_run_file::RunFileError;
use fwit_view_model::library::published::{
    MAX_INDEX_BYTES, PublishedRunEntry, PublishedRunIndex, is_plain_file_name,
};

fn main() -> Result<(), String> {
    let mut args = std::env::args_os().skip(1).map(PathBuf::from);
    let folder = args.next().ok_or("arguments: the page's folder, and run files")?;
    for line in publish_runs(&folder.join("runs"), &args.collect::<Vec<_>>())? {
        println!("{line}");
    }
    Ok(())
}

/// Copies the files to the folder `runs_dir`, and returns a line about each. All files are read
/// before any is copied.
///
/// # Errors
/// A file is not one of fwit's runs, or has a name that is not valid in an address, or copying
/// fails.
fn publish_runs(runs_dir: &Path, files: &[PathBuf]) -> Result<Vec<String>, String> {
    let index = runs_dir.join("index.json");
    let path_error =
        |path: &Path, error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
    let mut list = if index.exists() {
        let text = fs::read_to_string(&index).map_err(|error| path_error(&index, &error))?;
        PublishedRunIndex::from_json(&text).map_err(|error| path_error(&index, &error))?
    } else {
        PublishedRunIndex::default()
    };
    let mut loaded = Vec::new();
    for path in files {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if !is_plain_file_name(&name) {
            return Err(path_error(
                path,
                &"rename it: its name must be letters, digits, “-”, “_” and “.”",
            ));
        }
        let bytes = fs::read(path).map_err(|error| path_error(path, &error))?;
        let bytes = without_secrets(bytes, &name).map_err(|error| path_error(path, &error))?;
        let run = index_entry(&bytes, &name).map_err(|error| path_error(path, &error))?;
        list.insert_run(run.clone()).map_err(|error| path_error(path, &error))?;
        loaded.push((run, bytes));
    }
    let json = list.to_json()?;
    if json.len() > MAX_INDEX_BYTES {
        return Err(path_error(&index, &"the list would be too long for the page"));
    }
    fs::create_dir_all(runs_dir).map_err(|error| path_error(runs_dir, &error))?;
    let mut lines = Vec::new();
    for (run, bytes) in loaded {
        let path = runs_dir.join(&run.file);
        fs::write(&path, bytes).map_err(|error| path_error(&path, &error))?;
        lines.push(format!("{}: “{}”, {}", path.display(), run.name, run.about));
    }
    fs::write(&index, json + "\n").map_err(|error| path_error(&index, &error))?;
    Ok(lines)
}

/// The file without the secrets that links and reports leave out. One without any is unchanged.
fn without_secrets(bytes: Vec<u8>, name: &str) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
    let json = fwit_run_file::decompress_and_decode(&bytes)?;
    let Cow::Owned(redacted) = redact_secrets_in_json_text(str::from_utf8(&json)?) else {
        return Ok(bytes);
    };
    if !name.ends_with(".gz") {
        return Ok(redacted.into());
    }
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(redacted.as_bytes())?;
    Ok(encoder.finish()?)
}

fn index_entry(bytes: &[u8], name: &str) -> Result<PublishedRunEntry, String> {
    let size = bytes.len() as u64;
    match fwit_analysis::run::read_run_with_view(bytes) {
        Ok((_, view)) => Ok(PublishedRunEntry::from_run(&view, name, size)),
        Err(RunFileError::NotARun(reason)) => {
            match fwit_analysis::experiment::read_and_analyze_experiment(bytes) {
                Ok((_, view)) => Ok(PublishedRunEntry::from_experiment(&view, name, size)),
                Err(ExperimentReadError::NotAnExperiment(_)) => {
                    Err(RunFileError::NotARun(reason).to_string())
                }
                Err(error) => Err(error.to_string()),
            }
        }
        Err(error) => Err(error.to_string()),
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test fails by panicking")]
mod tests {
    use super::*;

    fn example_run_json() -> &'static str {
        include_str!("../../../docs/examples/run.json")
    }

    #[test]
    fn publishes_valid_runs_and_rejects_other_files() {
        let folder = std::env::temp_dir().join(format!("fwit-publish-{}", std::process::id()));
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).unwrap();
        let file = |name: &str, text: &str| {
            let path = folder.join(name);
            fs::write(&path, text).unwrap();
            path
        };
        let runs = folder.join("page/runs");
        let a = file("a.json", example_run_json());
        let b = file("b.json", example_run_json());
        let lines = publish_runs(&runs, &[a.clone(), b]).unwrap();
        assert!(lines.len() == 2 && lines[0].contains("a.json: “"), "{lines:?}");
        // A run that is published again must be listed once.
        publish_runs(&runs, std::slice::from_ref(&a)).unwrap();
        let read =
            || PublishedRunIndex::from_json(&fs::read_to_string(runs.join("index.json")).unwrap());
        let files: Vec<String> = read().unwrap().runs.into_iter().map(|run| run.file).collect();
        assert_eq!(files, ["a.json", "b.json"]);
        assert_eq!(fs::read_to_string(runs.join("a.json")).unwrap(), example_run_json());
        assert_eq!(read().unwrap().runs[0].bytes, example_run_json().len() as u64);

        let publish_error = |path: PathBuf| publish_runs(&runs, &[a.clone(), path]).unwrap_err();
        assert!(publish_error(file("c.json", "{}")).contains("c.json: "));
        assert!(publish_error(file("my run.json", example_run_json())).contains("rename it"));
        assert!(publish_error(folder.join("none.json")).contains("none.json: "));
        assert!(!runs.join("c.json").exists() && read().unwrap().runs.len() == 2);
        let protocol = r#""custom": {"title": "A", "operations": [], "headers": {"Authorization": "hunter2"}}, "dialect""#;
        let with_secret = example_run_json().replacen("\"dialect\"", protocol, 1);
        for name in ["d.json", "d.json.gz"] {
            let source = file(name, &with_secret);
            publish_runs(&runs, std::slice::from_ref(&source)).unwrap();
            let published =
                fwit_run_file::read_run_file(&fs::read(runs.join(name)).unwrap()).unwrap();
            assert_eq!(published.plan.cluster.custom.unwrap().headers["Authorization"], "left out");
            assert_eq!(fs::read_to_string(source).unwrap(), with_secret);
        }

        fs::write(runs.join("index.json"), "[]").unwrap();
        assert!(publish_error(a.clone()).contains("index.json: It is no such list"));
        fs::remove_dir_all(&folder).unwrap();
    }
}
