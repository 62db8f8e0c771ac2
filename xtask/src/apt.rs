//! Installs Debian packages from the system's own archive, as root or with sudo without a password.

use std::fs;
use std::process::Command;

use anyhow::{Result, bail};

use crate::process;
use crate::tools::find_on_path;

/// `manual_instructions` end the error if this system or user cannot install.
pub fn apt_install(packages: &[&str], manual_instructions: &str) -> Result<()> {
    let package_names = packages.join(", ");
    if fs::metadata("/etc/debian_version").is_err() || find_on_path("apt-get").is_none() {
        bail!(
            "{package_names}: not found, and this is no Debian to install from; {manual_instructions}"
        );
    }
    let needs_sudo = !fwit_process::is_root();
    if needs_sudo && process::capture_stdout(Command::new("sudo").args(["-n", "true"])).is_none() {
        bail!(
            "{package_names}: not found, and we may not install; run `sudo apt-get install {}`, or \
             {manual_instructions}",
            packages.join(" ")
        );
    }
    let apt = |args: &[&str]| {
        let mut command = Command::new(if needs_sudo { "sudo" } else { "env" });
        if needs_sudo {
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
