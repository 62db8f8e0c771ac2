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
use fwit_e2e::states::{VisitedPageState, visit_states};
use serde_json::json;

fn main() -> Result<()> {
    let mut args = std::env::args().skip(1);
    let out = PathBuf::from(args.next().context("usage: states OUT_DIR [WORD]")?);
    fs::create_dir_all(&out).with_context(|| format!("cannot make {}", out.display()))?;
    let mut first = true;
    let mut visitor = |browser: &Browser, state: &VisitedPageState<'_>| {
        // The document's head is the same in all states except for its title, which is in the file
        // of the body.
        if std::mem::take(&mut first) {
            write_dom_snapshot(&out.join("head.html"), browser, state, "head")?;
        }
        let name = format!("{}-{:02}-{}.html", state.group, state.number, state.name);
        write_dom_snapshot(&out.join(name), browser, state, "body")
    };
    let filter = args.next().unwrap_or_default();
    let count = visit_states(Browser::start()?, |group| group.contains(&filter), &mut visitor)?;
    println!("{count} states");
    Ok(())
}

fn write_dom_snapshot(
    file: &Path,
    browser: &Browser,
    state: &VisitedPageState<'_>,
    part: &str,
) -> Result<()> {
    let options = json!({ "replace": state.replacements, "masked": state.is_dynamic });
    let text = browser.eval("return states.dom(...args);", &[json!(part), options])?;
    let text = text.as_str().context("the page gave no text")?;
    fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))
}
