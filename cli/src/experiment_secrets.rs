//! Restores the values that a saved experiment has only as masks, so that it can be resumed.
//!
//! A value with a fingerprint may be an ordinary setting, so it is kept on this machine, in a
//! private file, until its experiment has finished. Credentials are never kept: the user supplies them
//! again.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context as _, Result, bail, ensure};
use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_plan::json;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::secret::{
    MissingSecret, find_missing_secrets, fingerprint, fingerprinted_values, with_secrets,
    without_secrets,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Fills the masks for which `value_for` has a value.
fn fill_masks<'a>(
    file: &mut ExperimentFile,
    value_for: impl Fn(&MissingSecret) -> Option<&'a str>,
) -> Result<()> {
    let settings = (file.base.clone(), file.variants.clone());
    let missing = find_missing_secrets(&settings).into_iter();
    let secrets = BTreeMap::from_iter(
        missing.filter_map(|secret| value_for(&secret).map(|value| (secret, value.to_owned()))),
    );
    if !secrets.is_empty() {
        (file.base, file.variants) =
            with_secrets(&settings, &secrets).map_err(anyhow::Error::msg)?;
    }
    Ok(())
}

/// Applies the values of `--secret`. Errors don't quote them.
pub fn apply_secret_flags(file: &mut ExperimentFile, flags: &[String]) -> Result<()> {
    let missing = find_missing_secrets(&(&file.base, &file.variants));
    let is_for = |secret: &MissingSecret, (name, value): (&str, &str)| {
        secret.to_string() == name || secret.name == name && secret.is_fingerprint_of(value)
    };
    let mut supplied = Vec::new();
    for flag in flags {
        let pair = flag.split_once('=').context("--secret: write NAME=VALUE")?;
        ensure!(
            missing.iter().any(|secret| is_for(secret, pair)),
            "--secret: the name or the value fits no mask of this experiment, which lacks {}",
            list_names(&missing)
        );
        supplied.push(pair);
    }
    fill_masks(file, |secret| Some(supplied.iter().find(|pair| is_for(secret, **pair))?.1))
}

/// Fails if a variant would have to send a mask.
pub fn require_all_secrets(file: &ExperimentFile) -> Result<()> {
    let missing = find_missing_secrets(&clusters_of(file));
    if let Some(first) = missing.first() {
        bail!(
            "The experiment lacks the value of {}, because results contain no secrets. Add --secret \
             '{first}=VALUE', once for each.",
            list_names(&missing)
        );
    }
    Ok(())
}

/// The nodes and the protocol of each variant. Empty if the experiment is invalid.
fn clusters_of(file: &ExperimentFile) -> Vec<Value> {
    let variants = Experiment::from_file(file).into_iter().flat_map(|it| it.variants);
    variants.map(|variant| serde_json::json!(to_plan_file(&variant.plan).cluster)).collect()
}

fn list_names(missing: &[MissingSecret]) -> String {
    let names = missing.iter().map(|secret| format!("“{secret}”"));
    names.reduce(|all, name| format!("{all}, {name}")).unwrap_or_else(|| "nothing".into())
}

/// The private file with the fingerprinted values of one experiment.
pub struct KeptValues {
    /// `None` without a home folder.
    path: Option<PathBuf>,
    requests: String,
}

#[derive(Serialize, Deserialize)]
struct KeptValuesFile {
    /// The variants' masked nodes and protocols. An edited experiment could send the values elsewhere.
    requests: String,
    values: BTreeSet<String>,
}

impl KeptValues {
    /// It is the same for an experiment and for its saved result.
    pub fn for_experiment(file: &ExperimentFile) -> KeptValues {
        let requests = json::to_compact_string(&without_secrets(clusters_of(file)));
        let state = env::var_os("XDG_STATE_HOME").filter(|path| !path.is_empty());
        let state =
            state.map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".local/state")));
        let name = format!("fwit/experiments/{}.json", fingerprint(&requests));
        KeptValues { path: state.map(|folder| folder.join(name)), requests }
    }

    pub fn restore(&self, file: &mut ExperimentFile) -> Result<()> {
        let bytes = self.path.as_ref().and_then(|path| fs::read(path).ok());
        let kept = bytes.and_then(|bytes| json::parse_json::<KeptValuesFile>(&bytes).ok());
        let Some(kept) = kept.filter(|kept| kept.requests == self.requests) else { return Ok(()) };
        let values = || kept.values.iter().map(String::as_str);
        fill_masks(file, |secret| values().find(|value| secret.is_fingerprint_of(value)))
    }

    /// If that fails, the experiment can still be resumed with `--secret`.
    pub fn save(&self, file: &ExperimentFile) -> Option<()> {
        let values = fingerprinted_values(&(&file.base, &file.variants));
        let path = self.path.as_ref().filter(|_| !values.is_empty())?;
        let folder = path.parent()?;
        fs::create_dir_all(folder).ok()?;
        // Only its owner can read a temporary file.
        let mut private = tempfile::NamedTempFile::new_in(folder).ok()?;
        let kept = KeptValuesFile { requests: self.requests.clone(), values };
        private.write_all(json::to_compact_string(&kept).as_bytes()).ok()?;
        private.persist(path).ok().map(drop)
    }

    pub fn remove(&self) {
        // Most experiments have no such file.
        let _ = self.path.as_ref().map(fs::remove_file);
    }
}
