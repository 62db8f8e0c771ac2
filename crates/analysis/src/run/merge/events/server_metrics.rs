//! Keeps the most complete of the parts' server metrics.

use std::cmp::Reverse;

use fwit_run_file::format::RunFile;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::server_metrics::ServerMetrics;

use super::ranked_report::{RankedReport, keep_higher_ranked};

#[derive(Debug, Default)]
pub(in crate::run::merge) struct MergedServerMetrics {
    vitals: Option<RankedReport<ServerMetrics>>,
}

impl MergedServerMetrics {
    pub(super) fn add_part(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        if let Some(vitals) = run.vitals.take() {
            let rank = (vitals.t_s.len() as u64, Reverse(part));
            keep_higher_ranked(&mut self.vitals, RankedReport { rank, start_us, reported: vitals });
        }
    }

    pub(in crate::run::merge) fn take_server_metrics(
        &mut self,
        run_start_us: i64,
    ) -> Option<ServerMetrics> {
        let RankedReport { mut reported, start_us, .. } = self.vitals.take()?;
        let offset_s = start_us.saturating_sub(run_start_us) as f64 / 1e6;
        for t_s in &mut reported.t_s {
            *t_s = round_to_three_decimals(*t_s + offset_s);
        }
        Some(reported)
    }
}
