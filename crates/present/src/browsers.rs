//! What each browser of a merged run did, for a table.

use fwit_quantities::units::three_digits;
use fwit_report::run::view::{BrowserFile, HealthVerdict, RunView, Shown};

use super::figure::{Cell, count, percentile_cell};

/// Most browsers that are shown; those with problems first.
const ROWS_MAX: usize = 50;

/// One browser's cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrowserRow {
    pub name: String,
    /// Answers per second.
    pub rate: String,
    /// Failed requests.
    pub errors: String,
    /// Requests in flight.
    pub in_flight: String,
    /// Service time, p50 and p99, ms.
    pub service: [Cell; 2],
    /// When it began, s after the first browser.
    pub began: String,
    /// What the browser reported, or what went wrong.
    pub says: String,
    /// Whether `says` is a warning.
    pub doubt: bool,
    /// Its machine and program, for a tooltip.
    pub about: String,
}

/// Notes on the browsers together. Empty if the run was in one browser only.
pub fn sentences(view: &RunView) -> Vec<String> {
    let browsers = &view.browsers;
    let Some(within) = browsers.iter().map(|b| b.clock_within_s).max_by(f64::total_cmp) else {
        return Vec::new();
    };
    let mut sentences = vec![format!(
        "{} browsers ran the plan, each a part of it. All counts and percentiles on this page are \
         of their requests together; this table has what can't be added up: a browser’s speed, \
         its machine, its connections.",
        count(browsers.len() as u64)
    )];
    if within > 0.0 {
        let ms = three_digits(within * 1e3);
        sentences.push(format!("Their clocks were compared, to {ms} ms."));
    }
    if !view.subscribers.list.is_empty() {
        sentences.push("Each subscriber hears the events of its own browser.".into());
    }
    if browsers.len() > ROWS_MAX {
        sentences.push(format!(
            "{ROWS_MAX} are shown, those with trouble first; the run’s file has all."
        ));
    }
    sentences
}

/// The rows: first browsers that did not finish, then those with warnings, then the others.
pub fn rows(view: &RunView) -> Vec<BrowserRow> {
    let mut list: Vec<&BrowserFile> = view.browsers.iter().collect();
    if list.len() > ROWS_MAX {
        list.sort_by_key(|b| (b.is_whole(), b.health.verdict == HealthVerdict::Healthy));
    }
    list.into_iter().take(ROWS_MAX).map(row).collect()
}

fn row(b: &BrowserFile) -> BrowserRow {
    let (says, doubt) = says(b);
    let about = b.environment.iter().map(|(label, text)| format!("{label}: {text}"));
    BrowserRow {
        name: b.name.clone(),
        rate: three_digits(b.rate_per_s()),
        errors: count(b.errors),
        in_flight: three_digits(b.in_flight),
        service: [0, 3].map(|i| uncertain_marked(percentile_cell(&b.service, i))),
        began: if b.ended.is_some() { format!("{:.2}", b.started_s) } else { "–".into() },
        says,
        doubt,
        about: about.collect::<Vec<_>>().join("\n"),
    }
}

/// Marks an uncertain value, as in the table of latencies.
fn uncertain_marked(cell: Cell) -> Cell {
    match cell.shown {
        Shown::Greyed => Cell { text: format!("≈{}", cell.text), ..cell },
        _ => cell,
    }
}

fn says(b: &BrowserFile) -> (String, bool) {
    let why = |text: String| match &b.trouble {
        Some(trouble) => format!("{text}: {trouble}"),
        None => text,
    };
    if b.ended.is_none() {
        return (why("gave no result".into()), true);
    }
    if !b.is_whole() {
        let after = three_digits(b.measured_s);
        return (why(format!("broke off after {after} s of measuring")), true);
    }
    let sign = b.health.limits.iter().chain(&b.health.signs).next();
    match sign {
        Some(sign) => (sign.clone(), true),
        None => (b.health.verdict.name().into(), false),
    }
}

#[cfg(test)]
mod tests {
    use fwit_report::run::sample::sample;
    use fwit_report::run::view::{Ended, HealthFile};

    use super::*;

    fn browser(n: usize, ended: Option<Ended>) -> BrowserFile {
        BrowserFile {
            name: format!("browser {n}"),
            ended,
            measured_s: 20.0,
            completed: 4_000,
            ..BrowserFile::default()
        }
    }

    #[test]
    fn each_browser_says_what_became_of_it() {
        let mut view = sample("a", 1.0);
        assert!(sentences(&view).is_empty() && rows(&view).is_empty());
        let mut late = browser(3, Some(Ended::Completed));
        late.health =
            HealthFile { signs: vec!["Timers were late.".into()], ..HealthFile::default() };
        let mut dead = browser(4, Some(Ended::Recovered));
        dead.trouble = Some("it was killed".into());
        view.browsers = vec![browser(1, Some(Ended::Completed)), browser(2, None), late, dead];
        let rows = rows(&view);
        let says: Vec<_> = rows.iter().map(|r| (r.says.as_str(), r.doubt)).collect();
        assert_eq!(
            says,
            [
                ("healthy", false),
                ("gave no result", true),
                ("Timers were late.", true),
                ("broke off after 20.0 s of measuring: it was killed", true),
            ]
        );
        assert_eq!((rows[0].rate.as_str(), rows[1].began.as_str()), ("200", "–"));
    }

    #[test]
    fn of_very_many_those_with_trouble_are_shown() {
        let mut view = sample("a", 1.0);
        view.browsers =
            (1..=200).map(|n| browser(n, (n != 150).then_some(Ended::Completed))).collect();
        let rows = rows(&view);
        assert_eq!(
            (rows.len(), rows[0].name.as_str(), rows[1].name.as_str()),
            (50, "browser 150", "browser 1")
        );
        assert!(sentences(&view).last().unwrap().starts_with("50 are shown"));
    }
}
