//! Errors for commands that this build or this operating system lacks.

use anyhow::{Error, anyhow};

/// The error for something that needs a Cargo feature. `alternative` is a sentence, or empty.
pub fn missing_feature_error(what: &str, feature: &str, alternative: &str) -> Error {
    let message = format!(
        "this fwit binary was built without {what} (Cargo feature `{feature}`). To get it, run \
         `cargo install --locked --path cli` in fwit's repository. {alternative}"
    );
    anyhow!("{}", message.trim_end())
}

/// The error for a command or a flag that can't work on Windows.
pub fn posix_shell_error(what: &str) -> Error {
    anyhow!(
        "{what} needs a POSIX shell, which Windows does not have. Install fwit in WSL and run it \
         there: https://learn.microsoft.com/windows/wsl/install"
    )
}
