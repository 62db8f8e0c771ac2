//! The one figure that the list shows of a test's runs, and its small trend.

use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use maud::html;

use super::card::{LibraryCard, LibraryCardKind};
use super::order::LibrarySortColumn;
use super::test_runs::MAX_RECENT_RUNS;
use crate::number_format::format_percent;
use crate::run::capacity::format_sustained_rate;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct KeyFigure {
    statistic: Statistic,
    /// Whether it is of a flow's passes, and not of requests.
    is_of_passes: bool,
}

impl KeyFigure {
    /// What the list is sorted by, or else what matters most in the latest run.
    pub fn choose(latest: &LibraryCard, sorted_by: LibrarySortColumn) -> KeyFigure {
        let (statistic, is_of_passes) = match sorted_by {
            LibrarySortColumn::Rate => (Statistic::Throughput, false),
            LibrarySortColumn::P50 => (Statistic::P50, false),
            LibrarySortColumn::Errors => (Statistic::ERRORS, false),
            _ if latest.is_capacity_search => (Statistic::Capacity, false),
            _ if latest.failed_pass_share > Some(0.0) => (Statistic::ERRORS, true),
            _ if latest.errors > 0 => (Statistic::ERRORS, false),
            _ if latest.pass_us.is_some() => (Statistic::P50, true),
            // The median of a cluster's clients may blend their groups.
            _ if latest.p50_us.is_some() && latest.nodes <= 1 => (Statistic::P50, false),
            _ => (Statistic::Throughput, false),
        };
        KeyFigure { statistic, is_of_passes }
    }

    pub fn label(self) -> String {
        let name = self.statistic.name();
        match (self.statistic.is_latency(), self.is_of_passes) {
            (true, true) => format!("per pass, {name}"),
            (true, false) => format!("latency, {name}"),
            (false, true) => "failed passes".into(),
            (false, false) => name,
        }
    }

    fn value(self, card: &LibraryCard) -> Option<f64> {
        match self.statistic {
            _ if card.kind != LibraryCardKind::Run => None,
            statistic if !self.is_of_passes => card.value_of(statistic),
            Statistic::ERRORS => card.failed_pass_share,
            _ => card.pass_us.map(|us| us as f64),
        }
    }

    pub fn format(self, card: &LibraryCard) -> Option<String> {
        let value = self.value(card)?;
        Some(match self.statistic {
            Statistic::ERRORS => card.error_count().qualify(format_percent(value)),
            Statistic::Capacity => format!("{}/s", format_sustained_rate(value)),
            Statistic::Throughput => format!("{}/s", format_three_significant_digits(value)),
            _ => Micros(value as u64).to_string(),
        })
    }

    pub fn shows_failures(self, card: &LibraryCard) -> bool {
        self.statistic == Statistic::ERRORS && self.value(card) > Some(0.0)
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
