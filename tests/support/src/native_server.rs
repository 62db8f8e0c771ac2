//! `fwit serve --native` as a child process.

use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use fwit_run_file::format::RunFile;

/// The process is killed on drop.
#[derive(Debug)]
pub struct NativeServer {
    pub process: Child,
    /// The printed address, and its parts.
    pub url: String,
    pub host: String,
    pub token: String,
    folder: PathBuf,
}

impl NativeServer {
    /// `fwit` has no arguments yet. It runs in `folder`, and saves its results there.
    pub fn start(mut fwit: Command, page: &Path, folder: &Path, flags: &[&str]) -> NativeServer {
        fwit.args(["serve", "--native", "--port=0", "--page"])
            .arg(page)
            .args(flags)
            .current_dir(folder);
        let mut process = fwit.stdout(Stdio::piped()).spawn().unwrap();
        let line = BufReader::new(process.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        let url = line.strip_prefix("page: ").unwrap();
        let (host, token) = url.strip_prefix("http://").unwrap().split_once("/#/?token=").unwrap();
        NativeServer {
            process,
            url: url.into(),
            host: host.into(),
            token: token.into(),
            folder: folder.into(),
        }
    }

    pub fn saved_runs(&self) -> Vec<RunFile> {
        let paths = std::fs::read_dir(&self.folder).unwrap().map(|entry| entry.unwrap().path());
        let results = paths.filter(|path| path.to_string_lossy().ends_with(".fwit.json"));
        results
            .filter_map(|path| fwit_run_file::read_run_file(&std::fs::read(path).unwrap()).ok())
            .collect()
    }
}

impl Drop for NativeServer {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
