//! Finds a browser with its driver, and installs what is missing.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};

use crate::apt::apt_install;
use crate::install::{GECKODRIVER_VERSION, find_geckodriver};
use crate::optional_tools;
use crate::tools::{self, find_on_path};

const CHROMIUM_PACKAGES: [&str; 2] = ["chromium", "chromium-driver"];
const FIREFOX_PACKAGE: &str = "firefox-esr";

/// A Chromium and its driver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ChromeInstallation {
    /// Path of the browser's executable.
    pub chrome: PathBuf,
    /// Path of the driver's executable.
    pub driver: PathBuf,
}

impl ChromeInstallation {
    /// Finds both through CHROME, CHROMEDRIVER and PATH. Installs them if they are missing.
    ///
    /// # Errors
    /// When one is missing and can't be installed. The error says what to do.
    pub fn find_or_install() -> Result<Self> {
        if let (Some(chrome), Some(driver)) = (find_chrome()?, find_chromedriver()?) {
            return Ok(Self { chrome, driver });
        }
        apt_install(
            &CHROMIUM_PACKAGES,
            "install Chromium or Chrome and the chromedriver of the same version, and put both on \
             PATH or name them in CHROME and CHROMEDRIVER",
        )?;
        let missing = |name| {
            format!(
                "{name} is still missing after the installation of chromium and chromium-driver"
            )
        };
        Ok(Self {
            chrome: find_chrome()?.with_context(|| missing("the browser"))?,
            driver: find_chromedriver()?.with_context(|| missing("chromedriver"))?,
        })
    }

    /// Debian's `chromium-headless-shell`, if it is next to this browser and so has its version.
    pub fn headless_shell(&self) -> Option<PathBuf> {
        let mut path = self.chrome.clone().into_os_string();
        path.push("-headless-shell");
        Some(PathBuf::from(path)).filter(|path| path.is_file())
    }
}

/// A Firefox and its driver, to run the same tests in another browser engine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FirefoxInstallation {
    /// Path of the browser's executable.
    pub program: PathBuf,
    /// Path of the driver's executable.
    pub driver: PathBuf,
}

impl FirefoxInstallation {
    /// Finds both through FIREFOX, GECKODRIVER, PATH and the tools' cache. If one is missing,
    /// prints that and returns `None`. In CI, installs it instead.
    pub fn find_or_skip() -> Result<Option<Self>> {
        if optional_tools::is_ci() && find_firefox()?.is_none() {
            apt_install(&[FIREFOX_PACKAGE], "install Firefox, or name it in FIREFOX")?;
        }
        let install_hint = "apt-get install firefox-esr";
        let Some(program) =
            optional_tools::require_in_ci_or_skip(find_firefox()?, "firefox", install_hint)?
        else {
            return Ok(None);
        };
        let driver = match executable_from_env("GECKODRIVER")? {
            Some(driver) => Some(driver),
            None => find_geckodriver(optional_tools::is_ci())?,
        };
        let cache = tools::tools_cache_dir()?;
        let install_hint = format!(
            "cargo install geckodriver --version {GECKODRIVER_VERSION} --locked --root {}",
            cache.display()
        );
        Ok(optional_tools::require_in_ci_or_skip(driver, "geckodriver", &install_hint)?
            .map(|driver| Self { program, driver }))
    }
}

/// The Debian packages of the browsers that are not found.
pub(crate) fn missing_packages() -> Result<Vec<&'static str>> {
    let mut missing = Vec::new();
    if find_chrome()?.is_none() || find_chromedriver()?.is_none() {
        missing.extend(CHROMIUM_PACKAGES);
    }
    if find_firefox()?.is_none() {
        missing.push(FIREFOX_PACKAGE);
    }
    Ok(missing)
}

fn find_chrome() -> Result<Option<PathBuf>> {
    if let Some(from_env) = executable_from_env("CHROME")? {
        return Ok(Some(from_env));
    }
    let names = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];
    let app_paths = [
        "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
        "/Applications/Chromium.app/Contents/MacOS/Chromium",
    ];
    let find_app = || app_paths.iter().map(PathBuf::from).find(|path| path.is_file());
    Ok(names.iter().find_map(|name| find_on_path(name)).or_else(find_app))
}

fn find_firefox() -> Result<Option<PathBuf>> {
    Ok(executable_from_env("FIREFOX")?
        .or_else(|| find_on_path("firefox-esr"))
        .or_else(|| find_on_path("firefox")))
}

fn find_chromedriver() -> Result<Option<PathBuf>> {
    if let Some(from_env) = executable_from_env("CHROMEDRIVER")? {
        return Ok(Some(from_env));
    }
    // Hosted CI machines name the driver's folder in this variable.
    let hosted =
        env::var_os("CHROMEWEBDRIVER").map(|folder| Path::new(&folder).join("chromedriver"));
    Ok(hosted.filter(|path| path.is_file()).or_else(|| find_on_path("chromedriver")))
}

fn executable_from_env(variable: &str) -> Result<Option<PathBuf>> {
    let Some(path) = env::var_os(variable).filter(|value| !value.is_empty()).map(PathBuf::from)
    else {
        return Ok(None);
    };
    if !path.is_file() {
        bail!("{variable} is {}, and there is no such program", path.display());
    }
    Ok(Some(path))
}
