//! `cargo xtask screenshots`: takes screenshots of the page in light and dark mode, wide and
//! narrow.

use anyhow::Result;
use fwit_builder::PageBuildProfile;

use crate::browser::ChromeInstallation;
use crate::cli::ScreenshotOptions;
use crate::e2e::{example_command, set_e2e_env};
use crate::{build, process, workspace};

/// Saves the screenshots. Builds the page first if it is missing.
///
/// # Errors
/// If the page does not build, there is no browser, or a screenshot fails.
pub fn take_screenshots(options: &ScreenshotOptions) -> Result<()> {
    if !workspace::dist_dir()?.join("index.html").is_file() {
        build::build_page(PageBuildProfile::Page)?;
    }
    process::run_checked(&mut build::cluster_build_command())?;
    let browser = ChromeInstallation::find_or_install()?;
    let mut command = example_command("screenshots");
    // Relative to the user's current folder, not to the repository's root.
    command.arg(std::path::absolute(&options.folder)?).args(&options.routes);
    process::run_checked(set_e2e_env(&mut command, &browser)?)?;
    Ok(())
}
