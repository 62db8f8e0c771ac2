//! Writes the DOM of the built page in each of its states, as text that does not depend on the
//! clock, ports or ids. `diff -r before after` then shows how a code change affects the page.
//!
//! Usage: `cargo run -p fwit-e2e --example states -- OUT_DIR [WORD]`, with the same `FWIT_DIST`,
//! `FWIT_CLUSTER_BIN`, `CHROME` and `CHROMEDRIVER` in the environment as for the tests. WORD
//! selects the groups whose name contains it. On pages that keep changing, numbers are masked.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use fwit_e2e::Browser;
use fwit_e2e::states::{State, visit};
use serde_json::json;

fn main() -> Result<()> {
    let mut words = std::env::args().skip(1);
    let out = PathBuf::from(words.next().context("usage: states OUT_DIR [WORD]")?);
    fs::create_dir_all(&out).with_context(|| format!("cannot make {}", out.display()))?;
    let mut first = true;
    let mut look = |browser: &Browser, state: &State<'_>| {
        // The document's head is the same in all states except for its title, which is in the file
        // of the body.
        if std::mem::take(&mut first) {
            write(&out.join("head.html"), browser, state, "head")?;
        }
        let name = format!("{}-{:02}-{}.html", state.group, state.number, state.name);
        write(&out.join(name), browser, state, "body")
    };
    let wanted = words.next().unwrap_or_default();
    let count = visit(Browser::start()?, |group| group.contains(&wanted), &mut look)?;
    println!("{count} states");
    Ok(())
}

fn write(file: &Path, browser: &Browser, state: &State<'_>, part: &str) -> Result<()> {
    let told = json!({ "replace": state.replace, "masked": state.moves });
    let text = browser.eval("return states.dom(...args);", &[json!(part), told])?;
    let text = text.as_str().context("the page gave no text")?;
    fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))
}
