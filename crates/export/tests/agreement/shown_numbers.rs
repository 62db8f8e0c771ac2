//! Each number of a comparison's headline and tiles is in a recount of the requests, and in each
//! output.

use fwit_analysis::run::select::RunSelection;
use fwit_view_model::document::MetricTile;

use super::record_run;
use super::scenario::Scenario;
use crate::recount::reference::{Filter, Log, OPERATIONS};
use crate::subjects::views::{numbers_of_csv, show};

const SCENARIOS: u64 = 30;
/// Three digits, of a histogram's bucket.
const PRECISION: f64 = 0.012;

/// The baseline's and the candidate's value of each figure, in ms, per second or in %.
fn recount(logs: &[Log; 2]) -> Vec<[f64; 2]> {
    let kinds =
        [None, Some(false), Some(true)].map(|is_write| Filter { is_write, ..Filter::default() });
    let ops = (0..OPERATIONS.len()).map(|op| Filter { op: Some(op), ..Filter::default() });
    let mut figures = Vec::new();
    for filter in kinds.into_iter().chain(ops) {
        let counted = logs.each_ref().map(|log| log.count(&filter));
        figures.push(counted.each_ref().map(|it| it.rate));
        for status in [404, 503] {
            figures.push(counted.each_ref().map(|it| 100.0 * it.share(it.with_status(&[status]))));
        }
        for percent in [50, 90, 95, 99] {
            let [a, b] = counted.each_ref().map(|it| it.percentile_us(percent));
            figures.extend(a.zip(b).map(|(a, b)| [a / 1e3, b / 1e3]));
        }
    }
    figures
}

/// With half a unit of its last digit. The names of percentiles are no numbers.
fn numbers_in(text: &str) -> Vec<(f64, f64)> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.');
    let numbers = words.map(|word| word.trim_end_matches('.')).filter_map(|word| {
        let decimals = word.split_once('.').map_or(0, |(_, digits)| digits.len());
        Some((word.parse().ok()?, 0.5 * 0.1_f64.powi(decimals as i32)))
    });
    numbers.collect()
}

fn is_near((shown, rounding): (f64, f64), value: f64, scale: f64) -> bool {
    (shown - value).abs() <= rounding + PRECISION * scale
}

/// As a factor, a percentage, or in percentage points.
fn is_change_of(shown: (f64, f64), [a, b]: [f64; 2]) -> bool {
    let (ratio, factor) = (b / a, (b / a).max(a / b));
    let is_of_ratio = is_near(shown, factor, factor)
        || is_near(shown, 100.0 * (ratio - 1.0).abs(), 100.0 * ratio);
    factor.is_finite() && is_of_ratio || is_near(shown, (b - a).abs(), 0.0)
}

fn is_recounted(tile: &MetricTile, figures: &[[f64; 2]]) -> bool {
    let change = tile.change.as_ref().map(|(_, text)| numbers_in(text)).unwrap_or_default();
    let shown = [tile.before.as_ref().unwrap(), &tile.value].map(|text| numbers_in(text)[0]);
    figures.iter().any(|figure| {
        shown.iter().zip(figure).all(|(shown, value)| is_near(*shown, *value, *value))
            && change.iter().all(|number| is_change_of(*number, *figure))
    })
}

#[test]
fn each_number_of_the_first_screen_is_measured_and_in_each_output() {
    let mut numbers_of_headlines = 0;
    for seed in 0..SCENARIOS {
        // The recount leaves out failed requests, which is right only if they are quick.
        let scenario = Scenario { bursts: [None; 2], ..Scenario::generate(seed, 1) };
        let logs = [0, 1].map(|side| scenario.log(side, 0, 10, seed));
        let files = [0, 1].map(|side| record_run(&logs[side], side, 0).0);
        let (screen, csv) = show(files.each_ref(), &RunSelection::default());
        let figures = recount(&logs);
        let headline = &screen.headline.text;
        for number in numbers_in(headline) {
            numbers_of_headlines += 1;
            let is_of = |figure: &[f64; 2]| {
                is_change_of(number, *figure) || figure.iter().any(|it| is_near(number, *it, *it))
            };
            assert!(figures.iter().any(is_of), "{number:?} of {headline}: {scenario:?}");
        }

        let markdown = fwit_export::render_markdown_summary(&screen);
        let report = fwit_export::render_html_report(&screen);
        for output in [&markdown, &report] {
            let known = numbers_in(output);
            assert!(numbers_in(headline).iter().all(|it| known.contains(it)), "{headline}");
        }
        for tile in screen.board.iter().flat_map(|column| &column.tiles) {
            assert!(is_recounted(tile, &figures), "{tile:?}: {scenario:?}");
            for text in tile.before.iter().chain([&tile.value]).filter(|_| tile.unit != "%") {
                let number = text.trim_start_matches(['≈', '>']);
                assert!(markdown.contains(text) && report.contains(text), "{tile:?} in {markdown}");
                assert!(numbers_of_csv(&csv).iter().any(|it| it == number), "{tile:?} in {csv}");
            }
        }
    }
    assert!(numbers_of_headlines > SCENARIOS / 2, "{numbers_of_headlines}");
}
