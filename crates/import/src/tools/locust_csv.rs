//! Reads Locust's `_stats.csv` and `_stats_history.csv`. Spec:
//! <https://docs.locust.io/en/stable/retrieving-stats.html>, `locust/stats.py`. Made with:
//! `locust -f get.py --headless -u 10 -r 5 -t 8s --host URL --csv run --csv-full-history`, version
//! 2.47.0.
//!
//! Reads: method, name, requests, failures, mean, maximum, percentiles; from the history the
//! seconds, users, percentiles, and the running totals: the difference of two rows is the number of
//! requests in a second. Ignores: rates, which are means over ten seconds, minimum and sizes,
//! because a run has none.
//! Clock: seconds since 1970 at which a row was written. Latency is measured from send to the end
//! of the answer, failed requests too; ms. Percentiles in the history are those of the last ten
//! seconds with `--csv-full-history` only, otherwise those of the whole run so far.
//! Loses: why requests failed, addresses, percentiles by second in the short history.

use std::collections::BTreeMap;

use fwit_model::protocol::Kind;
use fwit_run::source::{Carries, Correction};

use super::locust::{COUNT_MAX, LATENCY, WHY, counted, op_name};
use super::locust_history::{ALL, Figures, History, OF_TEN_SECONDS};
use super::locust_totals::{Total, Totals};
use super::skipped::Skipped;
use super::{Importer, Layout, clock, csv_error, first_line_has};
use crate::draft::{About, Draft, OPS_MAX, kind_of};
use crate::error::ImportError;
use crate::input::Input;
use crate::rows::Rows;
use crate::table::same_name;
use crate::units::{from_ms, unix_s};

/// The importer of totals.
pub const STATS: Importer = Importer {
    tool: "Locust",
    form: "stats CSV",
    layout: Layout::Table,
    recognizes: is_stats,
    read: read_stats,
};
/// The importer of the history.
pub const HISTORY: Importer = Importer {
    tool: "Locust",
    form: "history CSV",
    layout: Layout::Table,
    recognizes: is_history,
    read: read_history,
};
/// The warning for every file with percentiles.
const PERCENTILES_ONLY: &str =
    "It has percentiles only: Locust's --json-file has the latencies themselves.";
/// The warning for a full history.
const MEDIAN_ONLY: &str = "Of the whole run it has the median only.";
/// The warning for a short history.
const SHORT: &str = "It was written without --csv-full-history: it has no single names, and no \
                     percentiles by second.";
/// The warning for a short history of versions up to 1, which has percentiles by second.
const NO_NAMES: &str = "It was written without --csv-full-history: it has no single names.";
/// Warnings that these files always have. Other files of the same run may have what is missing.
pub(super) const USUAL: [&str; 7] =
    [PERCENTILES_ONLY, MEDIAN_ONLY, SHORT, NO_NAMES, NO_TIME, OF_TEN_SECONDS, WHY];
/// The warning for a table of totals.
pub(super) const NO_TIME: &str =
    "It does not say when the run was; how long it took follows from its rate.";

/// The name of the row that sums up all names, in old versions.
pub(super) const TOTAL: &str = "Total";
/// Names that are counted separately while reading.
pub(super) const NAMES_MAX: usize = 5_000;

fn has(head: &[u8], name: &str, old: &str) -> bool {
    [name, old].iter().any(|name| first_line_has(head, &[name]))
}

fn is_stats(head: &[u8]) -> bool {
    first_line_has(head, &["Name"])
        && !first_line_has(head, &["Timestamp"])
        && has(head, "Type", "Method")
        && has(head, "Request Count", "# requests")
        && has(head, "Failure Count", "# failures")
}

/// Up to version 0.14, a history has the columns of the totals, and a time.
fn is_history(head: &[u8]) -> bool {
    first_line_has(head, &["Timestamp", "Type", "Name"])
        && has(head, "Total Request Count", "# requests")
}

/// Positions of the columns.
struct Columns {
    timestamp: Option<usize>,
    users: Option<usize>,
    method: usize,
    name: usize,
    requests: usize,
    failures: usize,
    median: Option<usize>,
    mean: Option<usize>,
    max: Option<usize>,
    rate: Option<usize>,
    /// Percentile (0 to 1) and position.
    percentiles: Vec<(f64, usize)>,
    width: usize,
}

impl Columns {
    fn new(header: &csv::StringRecord, form: &str) -> Result<Columns, ImportError> {
        let column = |names: &[&str]| {
            header.iter().position(|title| names.iter().any(|name| same_name(title, name)))
        };
        let needed = |names: &[&str]| {
            let what = format!("there is no column “{}”", names.first().unwrap_or(&""));
            column(names).ok_or_else(|| ImportError::at_line(form, 1, what))
        };
        let percent = |(at, name): (usize, &str)| {
            let p: f64 = name.trim().strip_suffix('%')?.parse().ok()?;
            (0.0..=100.0).contains(&p).then_some((p / 100.0, at))
        };
        let mut percentiles: Vec<(f64, usize)> =
            header.iter().enumerate().filter_map(percent).take(100).collect();
        percentiles.sort_by(|a, b| a.0.total_cmp(&b.0));
        percentiles.dedup_by(|a, b| a.0 == b.0);
        Ok(Columns {
            timestamp: column(&["Timestamp"]),
            users: column(&["User Count"]),
            method: needed(&["Type", "Method"])?,
            name: needed(&["Name"])?,
            requests: needed(&["Total Request Count", "Request Count", "# requests"])?,
            failures: needed(&["Total Failure Count", "Failure Count", "# failures"])?,
            median: column(&[
                "Total Median Response Time",
                "Median Response Time",
                "Median response time",
            ]),
            mean: column(&[
                "Total Average Response Time",
                "Average Response Time",
                "Average response time",
            ]),
            max: column(&["Total Max Response Time", "Max Response Time", "Max response time"]),
            rate: column(&["Requests/s"]),
            percentiles,
            width: header.len(),
        })
    }

    fn number(row: &csv::StringRecord, at: Option<usize>) -> Option<f64> {
        row.get(at?)?.trim().parse().ok().filter(|n: &f64| n.is_finite() && *n >= 0.0)
    }

    fn count(row: &csv::StringRecord, at: usize) -> Option<u64> {
        row.get(at)?.trim().parse().ok().filter(|n| *n <= COUNT_MAX)
    }

    /// Name and kind of a row. `None` for the row that sums up all names: it has no method.
    fn op(&self, row: &csv::StringRecord) -> Option<(String, Kind)> {
        let [method, name] = self.names(row);
        (!method.is_empty()).then(|| (op_name(method, name), kind_of(method)))
    }

    /// Method and name of a row.
    fn names<'r>(&self, row: &'r csv::StringRecord) -> [&'r str; 2] {
        let [method, name] =
            [self.method, self.name].map(|at| row.get(at).unwrap_or_default().trim());
        // Old versions write this for “no method”.
        [if method == "None" { "" } else { method }, name]
    }

    fn figures(&self, row: &csv::StringRecord) -> Option<Figures> {
        Some(Figures {
            requests: Columns::count(row, self.requests)?,
            failures: Columns::count(row, self.failures)?,
            mean_us: Columns::number(row, self.mean).and_then(from_ms).map(|us| us as f64),
            max_us: Columns::number(row, self.max).and_then(from_ms),
            median_us: Columns::number(row, self.median).and_then(from_ms),
            percentiles: self.percentiles(row),
        })
    }

    /// The percentiles of a row, up to the first that falls.
    fn percentiles(&self, row: &csv::StringRecord) -> Vec<(f64, u64)> {
        let mut list: Vec<(f64, u64)> = Vec::new();
        for (p, at) in &self.percentiles {
            let us = Columns::number(row, Some(*at)).and_then(from_ms);
            if let Some(us) = us.filter(|us| list.last().is_none_or(|last| last.1 <= *us)) {
                list.push((*p, us));
            }
        }
        list
    }
}

/// Reads the rows of a CSV file. Invalid ones go to `skipped`.
fn rows(
    input: &mut Input<'_>,
    form: &str,
    skipped: &mut Skipped,
    mut each: impl FnMut(&Columns, &csv::StringRecord) -> bool,
) -> Result<bool, ImportError> {
    let mut csv = csv::ReaderBuilder::new().flexible(true).from_reader(input.reader());
    let header = csv.headers().map_err(|e| csv_error(form, &e))?.clone();
    let columns = Columns::new(&header, form)?;
    let mut row = csv::StringRecord::new();
    let mut short = false;
    let mut more = None;
    loop {
        match csv.read_record(&mut row) {
            Ok(true) => {}
            Ok(false) => break,
            Err(error) if matches!(error.kind(), csv::ErrorKind::Utf8 { .. }) => {
                skipped.line(error.position().map_or(1, csv::Position::line));
                continue;
            }
            Err(error) => return Err(csv_error(form, &error)),
        }
        if row == header {
            more = row.position().map(csv::Position::line);
            break;
        }
        short = row.len() < columns.width;
        if short || !each(&columns, &row) {
            skipped.line(row.position().map_or(1, csv::Position::line));
        }
    }
    skipped.run_in = more;
    Ok(short)
}

pub(super) fn about(form: &'static str) -> Draft {
    let mut draft = Draft::new(About {
        tool: "Locust",
        form,
        unit: "ms, two digits from 100 ms on",
        carries: Carries::Percentiles,
        corrected: Correction::Uncorrected,
        latency: LATENCY,
    });
    draft.warn(PERCENTILES_ONLY);
    draft
}

const NO_ROW: &str = "it lacks columns, or its counts can't be";

/// Adds counts and percentiles: of each name, and of all together.
fn fill(draft: &mut Draft, by_op: Vec<(String, Kind, Figures)>, all: Option<Figures>) {
    let sum = by_op.iter().fold(0_u64, |sum, (_, _, f)| sum.saturating_add(f.requests));
    match &all {
        Some(all) if !by_op.is_empty() && sum != all.requests => draft.warn(format!(
            "Its names have {sum} requests together, its row “{ALL}” has {}.",
            all.requests
        )),
        None => draft.warn(format!("It has no row “{ALL}”: it may be cut off.")),
        Some(_) => {}
    }
    if let (Some(all), true) = (&all, by_op.is_empty()) {
        let place = draft.place(ALL, Kind::Read, "");
        counted(draft, place, all.requests, all.failures);
        draft.given.push(all.clone().given(Some(ALL.into())));
    }
    for (i, (op, kind, figures)) in by_op.into_iter().enumerate() {
        let place = draft.place(&op, kind, "");
        counted(draft, place, figures.requests, figures.failures);
        // Names beyond the limit become one operation, which has no percentiles, because they can't
        // be added.
        if i < OPS_MAX {
            draft.given.push(figures.given(Some(op)));
        }
    }
    draft.given.extend(all.map(|all| all.given(None)));
}

fn read_stats(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let mut draft = about("stats CSV");
    let mut totals = Totals::default();
    let mut skipped = Skipped::default();
    let mut many = false;
    let short = rows(input, "Locust stats CSV", &mut skipped, |columns, row| {
        let Some(figures) = columns.figures(row) else { return false };
        let [method, name] = columns.names(row);
        let rate = Columns::number(row, columns.rate).filter(|rate| *rate > 0.0);
        many |= !totals.add(Total { method: method.into(), name: name.into(), rate, figures });
        true
    })?;
    if many {
        draft.warn(format!("It has more than {NAMES_MAX} names: the rest were left out."));
    }
    let (by_op, all) = totals.split(&mut draft);
    let rate = all.as_ref().and_then(|all| all.rate);
    let all = all.map(|all| all.figures);
    skipped.tell(&mut draft, NO_ROW);
    if short {
        draft.warn("It ends within a row: it is cut off.");
    }
    draft.duration_s = rate.zip(all.as_ref()).map(|(rate, all)| all.requests as f64 / rate);
    draft.warn(NO_TIME);
    fill(&mut draft, by_op, all);
    Ok(vec![draft])
}

/// The history of one name, as far as it was read.
struct Name {
    kind: Kind,
    figures: Figures,
}

/// Whether the first rows are the newest, after a spreadsheet sorted them.
fn is_backwards(head: &[u8]) -> bool {
    let mut rows = Rows::new(head, b',');
    let mut times = Vec::new();
    let mut column = None;
    while rows.advance().unwrap_or(false) {
        if column.is_none() {
            column = rows.names().iter().position(|name| same_name(name, "Timestamp"));
            continue;
        }
        times.extend(time(&rows.text(column)));
    }
    let falls = times.windows(2).filter(|pair| pair[1] < pair[0]).count();
    let rises = times.windows(2).filter(|pair| pair[1] > pair[0]).count();
    falls > rises
}

/// A row's time, µs since 1970.
fn time(text: &str) -> Option<i64> {
    let date = || clock::read(text, None).and_then(|(at, _)| at);
    text.parse().ok().and_then(unix_s).or_else(date)
}

/// The same table with its rows in the other order.
fn turned(text: &str) -> String {
    let (header, rows) = text.split_once('\n').unwrap_or((text, ""));
    let mut lines = vec![header];
    lines.extend(rows.lines().rev().filter(|line| !line.is_empty()));
    lines.join("\n") + "\n"
}

fn read_history(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    if is_backwards(input.head()) {
        let text = turned(&input.text()?);
        return history(&mut Input::new(input.name(), text.as_bytes())?);
    }
    history(input)
}

fn history(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let mut draft = about("history CSV");
    let mut skipped = Skipped::default();
    let mut names = BTreeMap::<String, Name>::new();
    let mut all = None::<Figures>;
    let mut seconds = History::default();
    let short = rows(input, "Locust history CSV", &mut skipped, |columns, row| {
        let at = columns.timestamp.and_then(|at| time(row.get(at)?.trim()));
        let (Some(at), Some(figures)) = (at, columns.figures(row)) else { return false };
        let users = Columns::number(row, columns.users);
        match columns.op(row) {
            None => {
                let before = all.replace(figures.clone()).unwrap_or_default();
                seconds.all(&mut draft, at, users, (&before, &figures));
            }
            Some((op, _)) if names.len() >= NAMES_MAX && !names.contains_key(&op) => {
                draft.warn("It has too many names: the rest were left out.");
            }
            Some((op, kind)) => {
                seconds.full = true;
                let name =
                    names.entry(op.clone()).or_insert(Name { kind, figures: Figures::default() });
                let before = std::mem::replace(&mut name.figures, figures);
                seconds.name(&mut draft, at, (&op, kind), (&before, &name.figures));
            }
        }
        true
    })?;
    skipped.tell(&mut draft, NO_ROW);
    if short {
        draft.warn("It ends within a row: it is cut off.");
    }
    let (full, recent) = (seconds.full, seconds.is_recent());
    seconds.finish(&mut draft);
    let last = |mut figures: Figures| {
        if recent {
            // The other percentiles are those of the last ten seconds.
            figures.percentiles = figures.median_us.map(|us| (0.5, us)).into_iter().collect();
        }
        figures
    };
    let by_op = names.into_iter().map(|(op, name)| (op, name.kind, last(name.figures))).collect();
    if recent {
        draft.warn(OF_TEN_SECONDS);
        draft.warn(MEDIAN_ONLY);
    }
    match (full, recent) {
        (true, _) => {}
        (false, true) => draft.warn(NO_NAMES),
        (false, false) => draft.warn(SHORT),
    }
    fill(&mut draft, by_op, all.map(last));
    Ok(vec![draft])
}

#[cfg(test)]
#[path = "locust_csv_tests.rs"]
mod tests;
