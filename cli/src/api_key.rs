//! Reads the key that `--key-env` names.

use anyhow::Result;

use crate::flags::BrowserFlags;

/// The nodes' API key.
pub fn read_api_key_from_env(flags: &BrowserFlags) -> Result<Option<String>> {
    let Some(name) = &flags.key_env else { return Ok(None) };
    let key = std::env::var(name).map_err(|_| {
        anyhow::anyhow!(
            "--key-env: no such environment variable is set. Pass the variable's name, not the key"
        )
    });
    key.map(Some)
}
