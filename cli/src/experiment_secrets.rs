//! Restores the values that a saved experiment has only as masks, so that it can be resumed.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::secret::{MissingSecret, find_missing_secrets, with_secrets};
use serde_json::Value;

/// Applies the values of `--secret`. Errors don't quote them.
pub fn apply_secret_flags(file: &mut ExperimentFile, flags: &[String]) -> Result<()> {
    let missing = find_missing_secrets(&(&file.base, &file.variants));
    let is_for = |secret: &MissingSecret, (name, value): (&str, &str)| {
        secret.to_string() == name || secret.name == name && secret.is_fingerprint_of(value)
    };
    let mut secrets = BTreeMap::new();
    for flag in flags {
        let pair = flag.split_once('=').context("--secret: write NAME=VALUE")?;
        ensure!(
            missing.iter().any(|secret| is_for(secret, pair)),
            "--secret: the name or the value fits no mask of this experiment, which lacks {}",
            list_names(&missing)
        );
        let fitting = missing.iter().filter(|secret| is_for(secret, pair));
        secrets.extend(fitting.map(|secret| (secret.clone(), pair.1.to_owned())));
    }
    if !secrets.is_empty() {
        let settings = (file.base.clone(), file.variants.clone());
        (file.base, file.variants) =
            with_secrets(&settings, &secrets).map_err(anyhow::Error::msg)?;
    }
    Ok(())
}

/// Fails if a variant would have to send a mask.
pub fn require_all_secrets(file: &ExperimentFile) -> Result<()> {
    let missing = find_missing_secrets(&clusters_of(file));
    let flags = Vec::from_iter(missing.iter().map(|secret| format!("--secret '{secret}=VALUE'")));
    ensure!(
        missing.is_empty(),
        "The experiment has masks, because results contain no secrets. Add these flags, with each \
         value as the plan or the URL had it: {}",
        flags.join(" ")
    );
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
