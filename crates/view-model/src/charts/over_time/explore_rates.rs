//! Collects the data of the enlarged charts of requests per second.

use super::TimeCharts;
use super::line::{Line, merge_repeats};
use super::rates::{ERRORS_TITLE, THROUGHPUT_TITLE};
use crate::charts::explorer::{ExploredQuantity, ExploredSide, SideData, TimeExplorer};

impl TimeCharts<'_> {
    pub fn explore_throughput(&self) -> Option<TimeExplorer> {
        self.rate_explorer(THROUGHPUT_TITLE, ExploredQuantity::Throughput, &self.throughput_lines())
    }

    pub fn explore_errors(&self) -> Option<TimeExplorer> {
        self.rate_explorer(ERRORS_TITLE, ExploredQuantity::Errors, &self.error_lines())
    }

    fn rate_explorer(
        &self,
        title: &'static str,
        quantity: ExploredQuantity,
        lines: &[Line],
    ) -> Option<TimeExplorer> {
        let side = |line: Line| ExploredSide {
            data: SideData::Rates(self.values_by_period(&line.points)),
            label: line.label,
            color: line.color,
            line_style: line.line_style,
            is_dashed: line.is_secondary,
            client_medians: None,
        };
        self.explorer(title, quantity, merge_repeats(lines).into_iter().map(side).collect())
    }
}
