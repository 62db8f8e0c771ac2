//! Builds what the demo needs, all at the same time.

use anyhow::Result;
use fwit_builder::PageBuildProfile;

use crate::build;
use crate::priority::with_low_priority;
use crate::progress::{self, BuildJob, CargoBuild};

const PAGE_BUILD: CargoBuild = CargoBuild { name: "page", expected_crates: 246 };
const BINDGEN_BUILD: CargoBuild = CargoBuild { name: "wasm-bindgen", expected_crates: 43 };
const CLUSTER_BUILD: CargoBuild = CargoBuild { name: "cluster", expected_crates: 160 };

/// An incremental build takes a quarter longer the first time. That pays off only for the page,
/// which is the largest crate and changes most often.
const DISABLE_INCREMENTAL_ARGS: [&str; 2] = ["--config", "profile.dev.incremental = false"];

pub(super) fn build_page_and_cluster() -> Result<()> {
    let mut page = build::page_compile_command(PageBuildProfile::Dev)?;
    let bindgen = build::bindgen_build_command(PageBuildProfile::Dev)?;
    let mut cluster = build::cluster_build_command();
    page.args(DISABLE_INCREMENTAL_ARGS)
        .args(["--config", "profile.dev.package.fwit-page.incremental = true"]);
    cluster.args(DISABLE_INCREMENTAL_ARGS);
    let assemble = || build::assemble_compiled_page(PageBuildProfile::Dev).map(drop);
    progress::run_builds_with_progress(vec![
        BuildJob::new(PAGE_BUILD, page).followed_by(assemble),
        BuildJob::new(BINDGEN_BUILD, with_low_priority(bindgen)),
        BuildJob::new(CLUSTER_BUILD, with_low_priority(cluster)),
    ])
}
