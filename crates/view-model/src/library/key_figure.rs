//! The one figure that the list shows of a test's runs, and its small trend.

use fwit_quantities::units::{Micros, format_three_significant_digits};
use maud::html;

use super::card::{LibraryCard, LibraryCardKind};
use super::order::LibrarySortColumn;
use super::test_runs::MAX_RECENT_RUNS;
use crate::number_format::format_percent;
use crate::run::capacity::format_sustained_rate;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyFigure {
    FailedPasses,
    Errors,
    Capacity,
    TimePerPass,
    Latency,
    Throughput,
}

impl KeyFigure {
    /// What the list is sorted by, or else what matters most in the latest run.
    pub fn choose(latest: &LibraryCard, sorted_by: LibrarySortColumn) -> KeyFigure {
        match sorted_by {
            LibrarySortColumn::Rate => Self::Throughput,
            LibrarySortColumn::P50 => Self::Latency,
            LibrarySortColumn::Errors => Self::Errors,
            _ if latest.is_capacity_search => Self::Capacity,
            _ if latest.failed_pass_share > Some(0.0) => Self::FailedPasses,
            _ if latest.errors > 0 => Self::Errors,
            _ if latest.pass_us.is_some() => Self::TimePerPass,
            // The median of a cluster's clients may blend their groups.
            _ if latest.p50_us.is_some() && latest.nodes <= 1 => Self::Latency,
            _ => Self::Throughput,
        }
    }

    pub fn label(self) -> &'static str {
        match self {
            Self::FailedPasses => "failed passes",
            Self::Errors => "errors",
            Self::Capacity => "capacity",
            Self::TimePerPass => "per pass, p50",
            Self::Latency => "latency, p50",
            Self::Throughput => "throughput",
        }
    }

    fn value(self, card: &LibraryCard) -> Option<f64> {
        match self {
            _ if card.kind != LibraryCardKind::Run => None,
            Self::FailedPasses => card.failed_pass_share,
            Self::Errors => card.error_count().unless_unknown(card.error_share),
            Self::Capacity => card.figures.rate_per_s().filter(|_| card.is_capacity_search),
            Self::TimePerPass => card.pass_us.map(|us| us as f64),
            Self::Latency => card.p50_us.map(|us| us as f64),
            Self::Throughput => (card.measured_s > 0.0).then_some(card.rate_per_s),
        }
    }

    pub fn format(self, card: &LibraryCard) -> Option<String> {
        let value = self.value(card)?;
        Some(match self {
            Self::FailedPasses | Self::Errors => card.error_count().qualify(format_percent(value)),
            Self::TimePerPass | Self::Latency => Micros(value as u64).to_string(),
            Self::Capacity => format!("{}/s", format_sustained_rate(value)),
            Self::Throughput => {
                format!("{}/s", format_three_significant_digits(value))
            }
        })
    }

    pub fn shows_failures(self, card: &LibraryCard) -> bool {
        matches!(self, Self::FailedPasses | Self::Errors) && self.value(card) > Some(0.0)
    }

    /// An SVG image, with 0 at its bottom. Empty with fewer than two values. `runs` are oldest first.
    pub fn render_trend(self, runs: &[LibraryCard]) -> String {
        const WIDTH: f64 = 80.0;
        const HEIGHT: f64 = 24.0;
        let recent = &runs[runs.len().saturating_sub(MAX_RECENT_RUNS)..];
        let values = Vec::from_iter(recent.iter().filter_map(|card| self.value(card)));
        let [_, .., last] = values[..] else { return String::new() };
        let top = values.iter().copied().fold(f64::MIN_POSITIVE, f64::max);
        let y = |value: f64| HEIGHT * (1.0 - value / top);
        let step = WIDTH / (values.len() - 1) as f64;
        let points = values
            .iter()
            .enumerate()
            .map(|(index, value)| format!("{:.1},{:.1} ", step * index as f64, y(*value)));
        let image = html! {
            svg width=(WIDTH) height=(HEIGHT) aria-hidden="true" {
                line x2=(WIDTH) y1=(HEIGHT) y2=(HEIGHT) {}
                polyline points=(String::from_iter(points)) {}
                circle cx=(WIDTH) cy=(format!("{:.1}", y(last))) r="3" {}
            }
        };
        image.into_string()
    }
}
