//! What was sent and received, in bytes.

use fwit_report::run::view::{Row, RunView};

use crate::figure::bytes;

/// A row of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrafficLine {
    /// The operation, or `all`.
    pub name: String,
    /// Its cells, in the order of [`TrafficLine::HEADINGS`].
    pub cells: [String; 6],
    /// Whether it is the row of all operations.
    pub total: bool,
}

impl TrafficLine {
    /// Names of the columns.
    pub const HEADINGS: [&'static str; 6] =
        ["sent", "per second", "per request", "received", "per second", "per answer"];
}

/// The table: one row per operation, then one for all. Empty if the file has no sizes.
pub fn lines(run: &RunView) -> Vec<TrafficLine> {
    let line = |row: &Row, total: bool| {
        let sizes = row.bytes?;
        let a_second = |n: u64| match run.window.measured_s > 0.0 {
            true => format!("{}/s", bytes((n as f64 / run.window.measured_s).round() as u64)),
            false => "–".into(),
        };
        let each = |n: u64| match row.completed {
            0 => "–".into(),
            completed => bytes((n as f64 / completed as f64).round() as u64),
        };
        let cells = [sizes.sent, sizes.received].map(|n| [bytes(n), a_second(n), each(n)]);
        let [[a, b, c], [d, e, f]] = cells;
        let name = row.op.clone().unwrap_or_else(|| "all".into());
        Some(TrafficLine { name, cells: [a, b, c, d, e, f], total })
    };
    let Some(all) = line(&run.total, true) else { return Vec::new() };
    let mut list: Vec<TrafficLine> = run.by_op.iter().filter_map(|row| line(row, false)).collect();
    list.push(all);
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::sample::sample;
    use fwit_report::run::view::Bytes;

    #[test]
    fn totals_rates_and_averages_are_of_the_same_answers() {
        let mut run = sample("a", 1.0);
        assert_eq!(lines(&run), []);
        for row in run.by_op.iter_mut().chain([&mut run.total]) {
            row.completed = 2_000;
            row.bytes = Some(Bytes { sent: 0, received: 3_000_000 });
        }
        let list = lines(&run);
        assert_eq!(list.iter().map(|l| l.name.as_str()).collect::<Vec<_>>(), ["get", "all"]);
        assert_eq!(list[0].cells, ["0 B", "0 B/s", "0 B", "3.00 MB", "150 kB/s", "1.50 kB"]);
    }
}
