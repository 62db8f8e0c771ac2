//! The table of the browsers or parts that a run was merged from.

mod notes;
mod status;

use fwit_analysis::run::view::{BrowserResult, HealthVerdict, Percentile, RunView};
use fwit_plan::plan::split::PartKind;
use fwit_quantities::units::format_three_significant_digits;

pub use self::notes::browser_table_notes;
use self::status::BrowserStatus;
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
    /// Service time, ms.
    pub service_p50: FormattedValue,
    pub service_p99: FormattedValue,
    /// Start time, in seconds after the first browser.
    pub start_offset: String,
    /// What the browser reported, or what went wrong.
    pub status: String,
    /// Whether `status` is a warning.
    pub is_warning: bool,
    /// The machine and browser version, for a tooltip.
    pub environment: String,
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
    let status = BrowserStatus::of(b);
    let environment = b.environment.iter().map(|(label, text)| format!("{label}: {text}"));
    BrowserRow {
        name: b.name.clone(),
        rate: format_three_significant_digits(b.successes_per_s()),
        errors: format_integer(b.errors),
        in_flight: format_three_significant_digits(b.in_flight),
        service_p50: percentile_cell(&b.service, Percentile::P50),
        service_p99: percentile_cell(&b.service, Percentile::P99),
        start_offset: if b.ended.is_some() { format!("{:.2}", b.started_s) } else { "–".into() },
        status: if kind == PartKind::Native {
            status.short_text(b).into()
        } else {
            status.full_text(b)
        },
        is_warning: status.is_warning(),
        environment: environment.collect::<Vec<_>>().join("\n"),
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
