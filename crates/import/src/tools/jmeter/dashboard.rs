//! Imports `statistics.json` from JMeter's dashboard (`jmeter -e -o FOLDER`, since version 5.0).
//! Format: <https://github.com/apache/jmeter>, `SamplingStatistic`. The fixture is synthetic.
//!
//! - Imported: counts, rate, mean, median, maximum and three percentiles, per label and overall.
//! - Not in the file: the load, methods, URLs, failure reasons, and all values over time.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::UNEXPLAINED_JMETER_FAILURE;
use fwit_run_file::import_source::LatencyDetail;
use serde::Deserialize;

use super::run::jmeter_source_info;
use crate::draft::{MAX_OPERATIONS, OpNodeIndex, RunDraft};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::quotation::quote_line;
use crate::request_classification::{classify_failure, kind_from_op_name};
use crate::tools::json_document::{is_json_object_containing, parse_json_with_raw_errors};
use crate::tools::reported_latency::ReportedLatency;
use crate::tools::{Importer, RecordLayout};
use crate::units::millis_to_micros;

pub const STATISTICS_IMPORTER: Importer = Importer {
    tool: "JMeter",
    format: FORMAT,
    layout: RecordLayout::Whole,
    recognizes: |head| is_json_object_containing(head, &["\"sampleCount\"", "\"pct1ResTime\""]),
    read: parse_statistics,
};

const FORMAT: &str = "statistics";
const FORMAT_NAME: &str = "JMeter statistics";
const TOTAL_LABEL: &str = "Total";

/// Times are in ms.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct LabelStatistics {
    sample_count: u32,
    error_count: u32,
    mean_res_time: Option<f64>,
    median_res_time: Option<f64>,
    max_res_time: Option<f64>,
    pct1_res_time: Option<f64>,
    pct2_res_time: Option<f64>,
    pct3_res_time: Option<f64>,
    /// Samples per second.
    throughput: Option<f64>,
}

impl LabelStatistics {
    /// The percentiles are JMeter's defaults.
    fn to_latency(&self) -> ReportedLatency {
        let times =
            [self.median_res_time, self.pct1_res_time, self.pct2_res_time, self.pct3_res_time];
        let points = [50.0, 90.0, 95.0, 99.0].into_iter().zip(times);
        ReportedLatency {
            count: self.sample_count.into(),
            mean_us: self.mean_res_time.and_then(millis_to_micros).map(|us| us as f64),
            max_us: self.max_res_time.and_then(millis_to_micros),
            percentiles: points.filter_map(|(p, ms)| Some((p, millis_to_micros(ms?)?))).collect(),
            ..ReportedLatency::default()
        }
    }

    fn add_requests(&self, draft: &mut RunDraft, label: &str) -> OpNodeIndex {
        let op_node = draft.op_node_index(label, kind_from_op_name(label), "");
        draft.add_requests(
            op_node,
            RequestOutcome::Ok,
            (self.sample_count - self.error_count).into(),
        );
        if self.error_count > 0 {
            let (outcome, count) = (classify_failure(0, ""), self.error_count.into());
            draft.add_requests(op_node, outcome, count);
            draft.add_error_details(op_node, outcome, UNEXPLAINED_JMETER_FAILURE, count, None);
        }
        op_node
    }
}

fn parse_statistics(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let text = input.read_remaining_text()?;
    let mut labels: BTreeMap<String, LabelStatistics> =
        parse_json_with_raw_errors(FORMAT_NAME, &text)?;
    if let Some((label, _)) = labels.iter().find(|(_, it)| it.error_count > it.sample_count) {
        return Err(ImportError::malformed(
            FORMAT_NAME,
            quote_line(label),
            "it has more errors than samples",
        ));
    }
    let Some(total) = labels.remove(TOTAL_LABEL).filter(|total| total.sample_count > 0) else {
        let advice =
            "its entry “Total” is missing or empty. Open the .jtl file that it was made of";
        return Err(ImportError::no_requests(FORMAT_NAME, advice));
    };

    let mut draft = RunDraft::new(jmeter_source_info(FORMAT, LatencyDetail::Percentiles));
    let sum: u64 = labels.values().map(|label| u64::from(label.sample_count)).sum();
    if sum == u64::from(total.sample_count) && labels.len() <= MAX_OPERATIONS {
        total.to_latency().add_for_whole_run(&mut draft);
        for (label, statistics) in &labels {
            let op_node = statistics.add_requests(&mut draft, label);
            statistics.to_latency().add_for_operation(&mut draft, op_node);
        }
    } else {
        // The total leaves out transactions, but nothing marks their labels.
        draft.warn("Only its total is used, because its labels are too many, or include transactions. The .jtl file has each request.");
        let op_node = total.add_requests(&mut draft, "all requests");
        total.to_latency().add_for_sole_operation(&mut draft, op_node);
    }
    let rate = total.throughput.filter(|rate| *rate > 0.0);
    draft.duration_s = rate.map(|rate| f64::from(total.sample_count) / rate);
    draft.warn("The percentiles are taken as 90, 95 and 99, which are JMeter's defaults: the file does not say which they are.");
    Ok(vec![draft])
}
