//! The sentences above the table of browsers.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::text_format::format_count_with_noun;

use super::MAX_ROWS;

/// Notes about all browsers. Empty if the run used only one browser.
pub fn browser_table_notes(view: &RunView) -> Vec<String> {
    let browsers = &view.file.browsers;
    let Some(within) = browsers.iter().map(|b| b.clock_within_s).max_by(f64::total_cmp) else {
        return Vec::new();
    };
    let noun = view.file.part_kind().noun();
    let mut sentences = vec![format!(
        "{} shared the load. All other counts and percentiles are of their requests together.",
        format_count_with_noun(browsers.len() as u64, noun)
    )];
    if within > 0.0 {
        let ms = format_three_significant_digits(within * 1e3);
        sentences.push(format!("Their clocks were compared, to {ms} ms."));
    }
    if !view.file.subscribers.list.is_empty() {
        sentences.push(format!("Each subscriber hears the events of its own {noun}."));
    }
    if browsers.len() > MAX_ROWS {
        sentences.push(format!(
            "{MAX_ROWS} are shown, those with trouble first; the run’s file has all."
        ));
    }
    sentences
}
