//! Finds and installs a browser, its driver, and Python with `venv`.
//!
//! Installs only on Debian and systems based on it, as root or with sudo without a password, from
//! the system's own package archive.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::{env, fs};

use anyhow::{Context as _, Result, bail};

use crate::tools::{self, find_on_path};
use crate::{optional_tools, process};

const CHROMIUM_PACKAGES: [&str; 2] = ["chromium", "chromium-driver"];

/// A Chromium and its driver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChromeInstallation {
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
pub struct FirefoxInstallation {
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
            apt_install(&["firefox-esr"], "install Firefox, or name it in FIREFOX")?;
        }
        let install_hint = "apt-get install firefox-esr";
        let Some(program) =
            optional_tools::require_in_ci_or_skip(find_firefox()?, "firefox", install_hint)?
        else {
            return Ok(None);
        };
        let driver = match executable_from_env("GECKODRIVER")? {
            Some(driver) => Some(driver),
            None => tools::find_geckodriver(optional_tools::is_ci())?,
        };
        let cache = tools::tools_cache_dir()?;
        let install_hint = format!(
            "cargo install geckodriver --version 0.37.0 --locked --root {}",
            cache.display()
        );
        Ok(optional_tools::require_in_ci_or_skip(driver, "geckodriver", &install_hint)?
            .map(|driver| Self { program, driver }))
    }
}

/// Makes sure that `python3 -m venv` works. The tests check fwit's files with a Python library.
///
/// # Errors
/// When it does not work and can't be installed. The error says what to do.
pub fn ensure_python_venv() -> Result<()> {
    let works = || {
        process::capture_stdout(Command::new("python3").args(["-c", "import venv, ensurepip"]))
            .is_some()
    };
    if works() {
        return Ok(());
    }
    apt_install(
        &["python3-venv"],
        "install Python 3 with its modules venv and ensurepip, as `python3` on PATH",
    )?;
    if !works() {
        bail!(
            "`python3 -c 'import venv, ensurepip'` still fails after the installation of \
             python3-venv"
        );
    }
    Ok(())
}

/// In CI, installs all missing Debian packages that the tests use in one step, because each step
/// updates the package lists and the system's caches. Outside CI, the tests skip what needs a
/// missing program.
pub fn install_test_programs_in_ci() -> Result<()> {
    if !optional_tools::is_ci() {
        return Ok(());
    }
    // A second caller waits, and then finds nothing missing.
    static INSTALLATION: Mutex<()> = Mutex::new(());
    let _installation = INSTALLATION.lock().unwrap_or_else(PoisonError::into_inner);
    let packages = [
        ("chromium-headless-shell", "chromium-headless-shell"),
        ("etcd", "etcd-server"),
        ("etcdctl", "etcd-client"),
        ("redis-server", "redis-server"),
        ("webdis", "webdis"),
        ("nginx", "nginx-light"),
        ("caddy", "caddy"),
        ("curl", "curl"),
        ("npm", "npm"),
        ("shellcheck", "shellcheck"),
    ];
    let mut missing: Vec<&str> = packages
        .into_iter()
        .filter(|(program, _)| find_on_path(program).is_none())
        .map(|(_, package)| package)
        .collect();
    if find_chrome()?.is_none() || find_chromedriver()?.is_none() {
        missing.extend(CHROMIUM_PACKAGES);
    }
    if find_firefox()?.is_none() {
        missing.push("firefox-esr");
    }
    if !missing.is_empty() {
        apt_install(&missing, "install them, and put them on PATH")?;
    }
    Ok(())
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

fn apt_install(packages: &[&str], manual_instructions: &str) -> Result<()> {
    let package_names = packages.join(", ");
    if fs::metadata("/etc/debian_version").is_err() || find_on_path("apt-get").is_none() {
        bail!(
            "{package_names}: not found, and this is no Debian to install from; {manual_instructions}"
        );
    }
    let root = fwit_process::is_root();
    let sudo =
        !root && process::capture_stdout(Command::new("sudo").args(["-n", "true"])).is_some();
    if !root && !sudo {
        bail!(
            "{package_names}: not found, and we may not install; run `sudo apt-get install {}`, or \
             {manual_instructions}",
            packages.join(" ")
        );
    }
    let apt = |args: &[&str]| {
        let mut command = if root { Command::new("env") } else { Command::new("sudo") };
        if sudo {
            command.args(["-n", "env"]);
        }
        // With this run level, Debian's install scripts start no service.
        command.args(["RUNLEVEL=1", "DEBIAN_FRONTEND=noninteractive"]);
        // On a new machine, another program often installs updates at first.
        command.args(["apt-get", "-q", "-y", "-o", "DPkg::Lock::Timeout=600"]).args(args);
        process::run_checked(&mut command)
    };
    eprintln!("Installing Debian's {package_names}");
    apt(&["update"])?;
    apt(&[&["install", "--no-install-recommends"], packages].concat())?;
    Ok(())
}
