//! Chooses the folder in which a search keeps its builds and its progress.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context as _, Result};
use fwit_plan::plan::{Plan, serialization};

use crate::ab::commits::resolve_commit;
use crate::flags::BisectFlags;

/// Creates the cache folder of a search. Its name is a hash of the plan, the commits, the commands
/// and the period length, so that the same search can resume.
pub fn create_cache_folder(
    plan: Option<&Plan>,
    flags: &BisectFlags,
    good: &str,
) -> Result<PathBuf> {
    let mut hasher = DefaultHasher::new();
    let bad = resolve_commit(&flags.bad)?;
    let plan = plan.map(serialization::plan_to_json).unwrap_or_default();
    (plan, good, bad, &flags.build, &flags.run, flags.period).hash(&mut hasher);
    if flags.load.load.is_some() || flags.load.prepare.is_some() {
        flags.load.hash(&mut hasher);
    }
    let env_path = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let cache =
        env_path("XDG_CACHE_HOME").or_else(|| env::home_dir().map(|home| home.join(".cache")));
    let cache = cache.context("there is no home folder: set XDG_CACHE_HOME")?;
    let folder = cache.join(format!("fwit/bisect/{:016x}", hasher.finish()));
    fs::create_dir_all(&folder).with_context(|| format!("cannot make {}", folder.display()))?;
    Ok(folder)
}
