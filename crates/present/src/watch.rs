//! The current run of other browsers, in words and cells.

use fwit_quantities::units::{Micros, three_digits};
use fwit_report::run::view::Phase;
use fwit_report::run::watch::{Numbers, Progress, Seen, State};

use super::figure::{clock, count, ms};
use super::sentence;

/// One browser's cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeenRow {
    pub name: String,
    /// What it is doing, or why it left.
    pub says: String,
    /// Whether that is a problem.
    pub doubt: bool,
    /// Answers, answers per second, failed requests, p50 and p99 in ms, requests in flight.
    pub cells: [String; 6],
}

/// Headings of [`SeenRow::cells`].
pub const HEADS: [&str; 6] = ["answers", "per s", "errors", "p50, ms", "p99, ms", "in flight"];

/// The browsers, in their order.
pub fn rows(now: &Progress) -> Vec<SeenRow> {
    now.browsers.iter().map(row).collect()
}

fn row(browser: &Seen) -> SeenRow {
    let says = match &browser.state {
        State::Starting => "starting".into(),
        State::Running => "runs".into(),
        State::Done => "done".into(),
        State::Gone(why) => {
            let why = why.trim_end_matches('.');
            let kept = if browser.kept { "its part until then counts" } else { "nothing is kept" };
            format!("went away: {why}; {kept}")
        }
    };
    SeenRow {
        name: browser.name.clone(),
        says,
        doubt: matches!(browser.state, State::Gone(_)),
        cells: cells(&browser.numbers),
    }
}

/// The figures of one browser, or of all together, in the order of [`HEADS`].
pub fn cells(numbers: &Numbers) -> [String; 6] {
    let time = |time: Option<Micros>| time.map_or_else(|| "–".into(), |time| ms(time.0 as f64));
    [
        count(numbers.answers),
        three_digits(numbers.rate_per_s),
        count(numbers.errors),
        time(numbers.p50),
        time(numbers.p99),
        count(numbers.in_flight.into()),
    ]
}

/// The current period of an experiment, as a prefix: `pair 2 of 6, sticky: `. Empty for a plan.
pub fn period(now: &Progress) -> String {
    now.period.as_ref().map_or_else(String::new, |period| {
        format!("pair {} of {}, {}: ", period.pair, period.pairs, period.variant)
    })
}

/// The progress: `measuring, 0:12 of 0:30`. For an experiment, the pair and the variant come first.
pub fn place(now: &Progress) -> String {
    let period = period(now);
    let phase = sentence::phase(now.phase, false);
    if now.phase == Phase::Starting {
        return format!("{period}{phase}");
    }
    let (elapsed, total) = (now.elapsed.min(now.total), now.total);
    format!("{period}{phase}, {} of {}", clock(elapsed.0), clock(total.0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::watch::PeriodProgress;

    #[test]
    fn browsers_and_their_sum_in_cells() {
        let numbers = Numbers {
            rate_per_s: 12.34,
            answers: 1_234,
            p50: Some(Micros(4_200)),
            in_flight: 3,
            ..Numbers::default()
        };
        let gone = State::Gone("it did not answer.".into());
        let seen = |state| Seen {
            name: "browser 1".into(),
            state,
            phase: Phase::Measuring,
            kept: true,
            numbers,
        };
        let now = Progress {
            phase: Phase::Measuring,
            elapsed: Micros::from_secs(12.0),
            total: Micros::from_secs(30.0),
            browsers: vec![seen(State::Running), seen(gone)],
            ..Progress::default()
        };
        let rows = rows(&now);
        assert_eq!(rows[0].cells, ["1234", "12.3", "0", "4.20", "–", "3"]);
        assert!(!rows[0].doubt && rows[1].doubt);
        assert_eq!(rows[1].says, "went away: it did not answer; its part until then counts");
        assert_eq!(place(&now), "measuring, 0:12 of 0:30");
        let period = PeriodProgress { variant: "a".into(), pair: 2, pairs: 6, left: Micros::ZERO };
        let now = Progress { period: Some(period), ..now };
        assert_eq!(place(&now), "pair 2 of 6, a: measuring, 0:12 of 0:30");
        assert_eq!(place(&Progress::default()), "starting");
    }
}
