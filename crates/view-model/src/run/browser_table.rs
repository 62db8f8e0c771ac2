//! The table of the browsers or parts that a run was merged from.

use fwit_analysis::run::view::{BrowserResult, HealthVerdict, Percentile, RunView};
use fwit_plan::plan::split::PartKind;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::count_format::format_count_with_noun;

use crate::latency_format::{FormattedValue, percentile_cell};
use crate::number_format::format_integer;

/// If there are more browsers, those with problems are listed first.
const MAX_ROWS: usize = 50;

/// One browser's cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrowserRow {
    pub name: String,
    /// Successful requests per second.
    pub rate: String,
    /// Failed requests.
    pub errors: String,
    /// Requests in flight.
    pub in_flight: String,
    /// Service time, p50 and p99, ms.
    pub service: [FormattedValue; 2],
    /// Start time, in seconds after the first browser.
    pub start_offset: String,
    /// What the browser reported, or what went wrong.
    pub status: String,
    /// Whether `status` is a warning.
    pub is_warning: bool,
    /// The machine and browser version, for a tooltip.
    pub environment: String,
}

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

/// The table's rows. If there are too many, unfinished browsers come first, then those with
/// warnings.
pub fn browser_rows(view: &RunView) -> Vec<BrowserRow> {
    let mut list: Vec<&BrowserResult> = view.file.browsers.iter().collect();
    if list.len() > MAX_ROWS {
        list.sort_by_key(|b| (b.is_complete(), b.health.verdict == HealthVerdict::Healthy));
    }
    list.into_iter()
        .take(MAX_ROWS)
        .map(|browser| browser_row(browser, view.file.part_kind()))
        .collect()
}

fn browser_row(b: &BrowserResult, kind: PartKind) -> BrowserRow {
    let (details, is_warning) = status_text_and_is_warning(b);
    let status = if kind == PartKind::Native { short_status(b).into() } else { details };
    let environment = b.environment.iter().map(|(label, text)| format!("{label}: {text}"));
    BrowserRow {
        name: b.name.clone(),
        rate: format_three_significant_digits(b.successes_per_s()),
        errors: format_integer(b.errors),
        in_flight: format_three_significant_digits(b.in_flight),
        service: [Percentile::P50, Percentile::P99].map(|p| percentile_cell(&b.service, p)),
        start_offset: if b.ended.is_some() { format!("{:.2}", b.started_s) } else { "–".into() },
        status,
        is_warning,
        environment: environment.collect::<Vec<_>>().join("\n"),
    }
}

/// The run's warnings have the details.
fn short_status(part: &BrowserResult) -> &'static str {
    match part.health.verdict {
        _ if part.ended.is_none() => "no result",
        _ if !part.is_complete() => "unfinished",
        HealthVerdict::ClientLimited => "overloaded",
        verdict => verdict.name(),
    }
}

fn status_text_and_is_warning(b: &BrowserResult) -> (String, bool) {
    let with_error = |text: String| match &b.problem {
        Some(problem) => format!("{text}: {problem}"),
        None => text,
    };
    if b.ended.is_none() {
        return (with_error("gave no result".into()), true);
    }
    if !b.is_complete() {
        let after = format_three_significant_digits(b.measured_s);
        return (with_error(format!("broke off after {after} s of measuring")), true);
    }
    let warning = b.health.limits.iter().chain(&b.health.timing_warnings).next();
    match warning {
        Some(warning) => (warning.clone(), true),
        None => (b.health.verdict.name().into(), false),
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{GeneratorHealth, RunEndReason};

    use super::*;

    fn sample_browser(n: usize, ended: Option<RunEndReason>) -> BrowserResult {
        BrowserResult {
            name: format!("browser {n}"),
            ended,
            measured_s: 20.0,
            completed: 4_000,
            ..BrowserResult::default()
        }
    }

    #[test]
    fn rows_show_status_of_each_browser() {
        let mut view = sample_run_view("a", 1.0);
        assert!(browser_table_notes(&view).is_empty() && browser_rows(&view).is_empty());
        let mut late = sample_browser(3, Some(RunEndReason::Completed));
        late.health = GeneratorHealth {
            timing_warnings: vec!["Timers were late.".into()],
            ..GeneratorHealth::default()
        };
        let mut dead = sample_browser(4, Some(RunEndReason::Recovered));
        dead.problem = Some("it was killed".into());
        view.file.browsers = vec![
            sample_browser(1, Some(RunEndReason::Completed)),
            sample_browser(2, None),
            late,
            dead,
        ];
        let rows = browser_rows(&view);
        let statuses: Vec<_> = rows.iter().map(|r| (r.status.as_str(), r.is_warning)).collect();
        assert_eq!(
            statuses,
            [
                ("healthy", false),
                ("gave no result", true),
                ("Timers were late.", true),
                ("broke off after 20.0 s of measuring: it was killed", true),
            ]
        );
        assert_eq!((rows[0].rate.as_str(), rows[1].start_offset.as_str()), ("200", "–"));
    }

    #[test]
    fn truncated_table_lists_problem_browsers_first() {
        let mut view = sample_run_view("a", 1.0);
        view.file.browsers = (1..=200)
            .map(|n| sample_browser(n, (n != 150).then_some(RunEndReason::Completed)))
            .collect();
        let rows = browser_rows(&view);
        assert_eq!(
            (rows.len(), rows[0].name.as_str(), rows[1].name.as_str()),
            (50, "browser 150", "browser 1")
        );
        assert!(browser_table_notes(&view).last().unwrap().starts_with("50 are shown"));
    }
}
