//! Saves screenshots of the page at hash routes, in light and dark, 1280 and 400 pixels wide. Run
//! it with `cargo xtask screenshots DIR [ROUTE...]`.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use fwit_e2e::{Browser, ColorScheme, PageServer};

const WINDOW_SIZES: [(u32, u32); 2] = [(1280, 800), (400, 800)];
const FILE_OPEN_TIMEOUT: Duration = Duration::from_secs(20);
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

fn main() -> Result<()> {
    let mut args = std::env::args().skip(1);
    let folder = PathBuf::from(args.next().context("usage: screenshots DIR ROUTE...")?);
    fs::create_dir_all(&folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let page = PageServer::serve()?;
    let browser = Browser::start()?;
    let mut errors = Vec::new();
    for route in args {
        if route == "manual" {
            save_user_manual_screenshots(&browser, &page, &folder)?;
            continue;
        }
        for scheme in [ColorScheme::Light, ColorScheme::Dark] {
            for (width, height) in WINDOW_SIZES {
                browser.set_color_scheme(scheme)?;
                browser.resize_viewport(width, height)?;
                // Open a blank page first, since a change of only the hash would not reload the
                // page.
                browser.open("about:blank")?;
                browser.open(&page.url(&route))?;
                // Wait until the page has started, its fonts are loaded, and two more frames were
                // drawn.
                browser.wait_for("document.documentElement.dataset.fwit", WAIT_TIMEOUT)?;
                // Wait until files are opened. A view that stays busy is saved as it is.
                let _ = browser
                    .wait_for("!document.body.innerText.includes('Opening')", FILE_OPEN_TIMEOUT);
                browser.eval(
                    "await document.fonts.ready;
                     for (let i = 0; i < 2; i++) await new Promise((drawn) => \
                     requestAnimationFrame(drawn));",
                    &[],
                )?;
                let path = folder.join(format!(
                    "{}-{}-{width}.png",
                    route_to_file_name(&route),
                    scheme.name()
                ));
                browser.save_screenshot(&path)?;
                println!("{}", path.display());
                errors.extend(
                    browser
                        .take_console_errors()?
                        .into_iter()
                        .map(|error| format!("{route}: {error}")),
                );
            }
        }
    }
    if !errors.is_empty() {
        errors.dedup();
        bail!("the pictures were taken, but the console had errors:\n{}", errors.join("\n"));
    }
    Ok(())
}

/// Saves the screenshots for the manual: the start screen, and results of simulated clusters.
fn save_user_manual_screenshots(browser: &Browser, page: &PageServer, folder: &Path) -> Result<()> {
    let compare = "const ids = [];
        for (const sticky of [false, true]) {
            const plan = { ...fwit.preset('three regions'), name: sticky ? 'sticky' : 'not sticky' };
            Object.assign(plan.load, { duration_s: 60 });
            plan.disable_leader_stickiness = !sticky;
            ids.push((await fwit.start(plan)).id);
        }
        location.hash = `#/compare/${ids}`;";
    for (name, route, script) in [
        ("start", "", ""),
        (
            "result",
            "#/run/",
            "await fwit.start({ ...fwit.preset('three regions'), name: 'Three regions' });",
        ),
        (
            "experiment",
            "#/experiment/",
            "await fwit.experiment({ name: 'Sticky or not?', base: fwit.preset('three regions'), design: { period_s: 8, settle_s: 2 }, arms: [
                { name: 'sticky', changes: {} }, { name: 'not sticky', changes: { disable_leader_stickiness: true } }] });",
        ),
        ("compare", "#/compare/", compare),
    ] {
        browser.resize_viewport(1280, 900)?;
        browser.open(&page.url("#/"))?;
        browser.wait_for("window.fwit && document.querySelector('.examples')", WAIT_TIMEOUT)?;
        browser.eval(script, &[])?;
        let drawn = "document.querySelector('.examples, .board .chart-data-canvas[width]') && !document.querySelector('.busy-line')";
        browser
            .wait_for(&format!("location.hash.startsWith('{route}') && {drawn}"), WAIT_TIMEOUT)?;
        for scheme in [ColorScheme::Light, ColorScheme::Dark] {
            browser.set_color_scheme(scheme)?;
            let picture = browser
                .run_webdriver_command("screenshot", async |client| client.screenshot().await)?;
            fs::write(folder.join(format!("{name}-{}.png", scheme.name())), picture)?;
        }
    }
    Ok(())
}

/// Converts a route to a file name: `#/run/1?a=b` becomes `run-1-a-b`, the empty route `start`.
fn route_to_file_name(route: &str) -> String {
    let name: String =
        route.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { ' ' }).collect();
    let name = name.split_whitespace().collect::<Vec<_>>().join("-");
    if name.is_empty() { "start".to_owned() } else { name }
}
