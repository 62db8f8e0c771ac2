//! `cargo xtask screenshots`: takes pictures of the page in light and dark, wide and narrow.

use anyhow::Result;
use fwit_builder::Profile;

use crate::browser::Browser;
use crate::cli::ScreenshotOptions;
use crate::e2e::{environment, example};
use crate::{build, process, workspace};

/// Saves the pictures. Builds the page first if it is missing.
///
/// # Errors
/// When the page does not build, there is no browser, or a picture can't be taken.
pub fn run(options: &ScreenshotOptions) -> Result<()> {
    process::stop_on_signals()?;
    if !workspace::dist()?.join("index.html").is_file() {
        build::page(Profile::Page)?;
    }
    process::must_run(&mut build::cluster())?;
    let browser = Browser::ready()?;
    let mut command = example("screenshots");
    // Relative to the user's current folder, not to the repository's root.
    command.arg(std::path::absolute(&options.folder)?).args(&options.routes);
    process::must_run(environment(&mut command, &browser)?)?;
    Ok(())
}
