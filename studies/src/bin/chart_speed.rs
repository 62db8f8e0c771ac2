//! Prints how long the enlarged chart of two long runs takes to follow the pointer. Needs FWIT_DIST,
//! CHROME and CHROMEDRIVER. Argument: the length of the runs in MINUTES (default 60).

use std::time::Duration;

use anyhow::{Context as _, Result};
use fwit_e2e::{Browser, PageServer};
use serde_json::json;

const TIMEOUT: Duration = Duration::from_secs(600);

/// Simulates both runs in the page, and opens their comparison with its first chart enlarged.
const OPEN_COMPARISON_JS: &str = "
    const plan = fwit.preset('busy leader');
    Object.assign(plan.load, { duration_s: 60 * args[0], entities: 10 });
    fwit.start(plan).then(async (first) => {
        const second = await fwit.start({ ...plan, disable_leader_stickiness: true });
        location.hash = `#/compare/${first.id},${second.id}?chart=1`;
    });";

/// Each time lasts from an event until the next frame has been painted.
const MEASURE_JS: &str = "
    const plot = document.querySelector('.stage .chart-plot');
    const box = plot.getBoundingClientRect();
    const painted = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    const send = async (type, share) => {
        const start = performance.now();
        const position = { clientX: box.left + share * box.width, clientY: box.top + 150 };
        plot.dispatchEvent(new PointerEvent(type, { ...position, bubbles: true }));
        await painted();
        return performance.now() - start;
    };
    const sweep = async () => {
        const times = [];
        for (let step = 1; step <= 100; step++) times.push(await send('pointermove', 0.1 + step / 200));
        return times;
    };
    const hovering = await sweep();
    await send('pointerdown', 0.1);
    const dragging = await sweep();
    await send('pointerup', 0.6);
    const figures = () => document.querySelector('.range-figures').textContent;
    const before = figures();
    await send('pointerdown', 0.2);
    const range = await send('pointerup', 0.5);
    if (figures() === before) throw new Error('the range did not change');
    return { hovering, dragging, 'a new range': [range] };";

fn main() -> Result<()> {
    let minutes: u32 = std::env::args()
        .nth(1)
        .map_or(Ok(60), |text| text.parse())
        .context("MINUTES is no number")?;
    let page = PageServer::serve()?;
    let browser = Browser::start()?;
    browser.open(&page.url("#/runs"))?;
    browser.resize_viewport(1920, 1080)?;
    browser.wait_for("window.fwit", TIMEOUT)?;
    browser.eval(OPEN_COMPARISON_JS, &[json!(minutes)])?;
    browser.wait_for(
        "document.querySelector('.stage canvas[width]') && !document.querySelector('.busy-line')",
        TIMEOUT,
    )?;
    let measured = browser.eval(MEASURE_JS, &[])?;
    for (action, times) in measured.as_object().context("no times")? {
        let mut times: Vec<f64> = serde_json::from_value(times.clone())?;
        times.sort_by(f64::total_cmp);
        println!(
            "{action}: median {:.0} ms, longest {:.0} ms",
            times[times.len() / 2],
            times[times.len() - 1]
        );
    }
    Ok(())
}
