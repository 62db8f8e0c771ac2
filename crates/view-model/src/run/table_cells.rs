//! Formats a run's statistics for the cells of tables.

use fwit_analysis::run::view::{Measure, Percentile, PercentileVisibility, StatsRow};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::format_three_significant_digits;

use crate::latency_format::{FormattedValue, format_max, format_mean, percentile_cell};
use crate::number_format;

/// The columns of a full table, in order.
pub const TABLE_COLUMNS: [Statistic; 11] = [
    Statistic::Successes,
    Statistic::Throughput,
    Statistic::Mean,
    Statistic::P50,
    Statistic::P90,
    Statistic::P95,
    Statistic::P99,
    Statistic::P999,
    Statistic::Max,
    Statistic::ERRORS,
    Statistic::Redirected,
];

pub fn column_heading(column: Statistic) -> String {
    if column == Statistic::Throughput { "per second".into() } else { column.name() }
}

/// Errors and redirects are shown as counts.
pub fn latency_table_cell(column: Statistic, row: &StatsRow, measure: Measure) -> FormattedValue {
    let summary = row.latency(measure);
    match column {
        Statistic::Successes => {
            FormattedValue::without_caveat(number_format::format_integer(row.successes()))
        }
        // Files of other tools may lack the duration of the run.
        Statistic::Throughput if row.rate_per_s == 0.0 && row.completed > 0 => {
            FormattedValue::without_caveat("–".into())
        }
        Statistic::Throughput => {
            FormattedValue::without_caveat(format_three_significant_digits(row.rate_per_s))
        }
        Statistic::Mean => FormattedValue::without_caveat(format_mean(summary)),
        _ if let Some(percentile) = Percentile::from_statistic(column) => {
            percentile_cell(summary, percentile)
        }
        Statistic::Max => FormattedValue::without_caveat(format_max(summary)),
        Statistic::ERRORS => {
            let text = row.error_count().qualify(number_format::format_integer(row.errors()));
            let caveat = (row.errors() > 0).then(|| format_error_summary(row));
            FormattedValue { text, visibility: PercentileVisibility::Full, caveat }
        }
        Statistic::Redirected => {
            FormattedValue::without_caveat(number_format::format_integer(row.redirected))
        }
        _ => FormattedValue::without_caveat("–".into()),
    }
}

/// The share of failed requests, and their numbers by outcome: `2.00 %: timeout 2`.
fn format_error_summary(row: &StatsRow) -> String {
    format!("{}: {}", number_format::format_percent(row.error_share()), format_error_outcomes(row))
}

/// The failed requests by outcome: `timeout 3, network 2`.
pub(super) fn format_error_outcomes(row: &StatsRow) -> String {
    let failed =
        RequestOutcome::ALL.into_iter().filter(|o| o.is_error() && row.outcome_count(*o) > 0);
    failed
        .map(|o| format!("{} {}", o.label(), number_format::format_integer(row.outcome_count(o))))
        .collect::<Vec<_>>()
        .join(", ")
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::LatencySummary;

    use super::*;

    fn row_with_two_timeouts(op: &str, count: u64, p50: u64) -> StatsRow {
        let mut outcomes = [0; RequestOutcome::COUNT];
        outcomes[RequestOutcome::Ok.index()] = count;
        outcomes[RequestOutcome::Timeout.index()] = 2;
        let cluster = LatencySummary { count, at_us: [p50; 5], ..LatencySummary::default() };
        StatsRow { op: Some(op.into()), outcomes, cluster, ..StatsRow::default() }
    }

    #[test]
    fn error_cell_lists_outcomes() {
        let cell = latency_table_cell(
            Statistic::ERRORS,
            &row_with_two_timeouts("get", 98, 1),
            Measure::Cluster,
        );
        assert_eq!(cell.text, "2");
        assert_eq!(cell.caveat.unwrap(), "2.00\u{202f}%: timeout 2");
        assert_eq!(TABLE_COLUMNS.iter().filter(|c| c.is_latency()).count(), 7);
    }
}
