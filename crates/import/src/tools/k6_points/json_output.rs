//! Reads k6's points from JSON lines.

use std::borrow::Cow;
use std::collections::HashSet;

use serde::Deserialize;

use super::collector::K6RunCollector;
use super::request::{ExpectedResponse, RequestPoint};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::tools::k6_script;
use crate::tools::k6_script_run::start_script_run;
use crate::tools::skipped_rows::SkippedRows;
use crate::units::parse_rfc3339_to_epoch_us;

/// Maximum number of metric names that are remembered. A name that is declared again starts the
/// next run.
const MAX_METRIC_NAMES: usize = 1_000;

#[derive(Deserialize)]
struct JsonLine<'a> {
    #[serde(rename = "type", borrow)]
    kind: Cow<'a, str>,
    #[serde(borrow)]
    metric: Cow<'a, str>,
    #[serde(borrow)]
    data: MetricOrPointPayload<'a>,
}

#[derive(Deserialize)]
struct MetricOrPointPayload<'a> {
    #[serde(borrow, default)]
    time: Cow<'a, str>,
    value: Option<f64>,
    #[serde(borrow, default)]
    tags: Option<PointTags<'a>>,
    #[serde(borrow, default)]
    metadata: Option<PointMetadata<'a>>,
    #[serde(rename = "type", borrow, default)]
    metric_kind: Cow<'a, str>,
    thresholds: Option<Vec<ThresholdDeclaration>>,
}

/// A threshold: its text, or an object that contains it.
#[derive(Deserialize)]
#[serde(untagged)]
enum ThresholdDeclaration {
    Text(String),
    Long { threshold: String },
}

impl ThresholdDeclaration {
    fn into_expression(self) -> String {
        match self {
            ThresholdDeclaration::Text(text) => text,
            ThresholdDeclaration::Long { threshold } => threshold,
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PointTags<'a> {
    #[serde(borrow)]
    method: Cow<'a, str>,
    #[serde(borrow)]
    name: Cow<'a, str>,
    #[serde(borrow)]
    url: Cow<'a, str>,
    #[serde(borrow)]
    status: Cow<'a, str>,
    #[serde(borrow)]
    error: Cow<'a, str>,
    #[serde(borrow)]
    expected_response: Cow<'a, str>,
    #[serde(borrow)]
    vu: Cow<'a, str>,
    // Only in results of a script exported by fwit.
    #[serde(borrow)]
    op: Cow<'a, str>,
    #[serde(borrow)]
    outcome: Cow<'a, str>,
    #[serde(borrow)]
    node: Cow<'a, str>,
    #[serde(borrow)]
    phase: Cow<'a, str>,
    #[serde(borrow)]
    redirected: Cow<'a, str>,
    #[serde(borrow)]
    #[serde(rename = "why")]
    error_message: Cow<'a, str>,
    #[serde(borrow)]
    fwit_hop: Cow<'a, str>,
}

impl PointTags<'_> {
    fn to_script_tags(&self) -> k6_script::ScriptTags<'_> {
        k6_script::ScriptTags {
            op: &self.op,
            outcome: &self.outcome,
            node: &self.node,
            phase: &self.phase,
            redirected: &self.redirected,
            error_message: &self.error_message,
            hop: &self.fwit_hop,
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PointMetadata<'a> {
    #[serde(borrow)]
    vu: Cow<'a, str>,
    /// Only in results of a script exported by fwit.
    #[serde(borrow)]
    plan: Cow<'a, str>,
}

pub(super) fn parse_k6_json_lines(
    input: &mut ImportInput<'_>,
) -> Result<Vec<RunDraft>, ImportError> {
    let mut runs = K6RunCollector::new("JSON lines");
    let mut declared = HashSet::new();
    let mut malformed = SkippedRows::default();
    let mut invalid = SkippedRows::default();
    let mut line_number = 0;
    while let Some(text) = input.next_line()? {
        line_number += 1;
        if text.trim().is_empty() {
            continue;
        }
        let Ok(line) = serde_json::from_str::<JsonLine<'_>>(&text) else {
            malformed.record_skipped_line(line_number);
            continue;
        };
        if line.kind == "Metric" {
            if !declare_metric(&mut runs, &mut declared, line) {
                break;
            }
        } else if !add_point(&mut runs, line) {
            invalid.record_skipped_line(line_number);
        }
    }

    if malformed.take_truncated_last_line(line_number) {
        runs.current.warn("The file is cut off in its last line: the run may be longer.");
    }
    malformed.warn_with_subject(&mut runs.current, "Lines that are not k6's JSON", "line");
    invalid.warn_with_subject(&mut runs.current, "Requests without a valid time", "line");
    runs.into_drafts("k6 JSON lines")
}

/// `declared` has the metrics of the current run. Returns `false` if there are too many runs.
fn declare_metric(
    runs: &mut K6RunCollector,
    declared: &mut HashSet<String>,
    line: JsonLine<'_>,
) -> bool {
    if declared.contains(&*line.metric) {
        // k6 declares each metric once per run.
        declared.clear();
        if !runs.try_start_next_run() {
            return false;
        }
    }
    if declared.len() < MAX_METRIC_NAMES {
        declared.insert(line.metric.to_string());
    }
    let declarations = line.data.thresholds.into_iter().flatten();
    let expressions = declarations.map(ThresholdDeclaration::into_expression).collect();
    runs.thresholds.declare(&line.metric, &line.data.metric_kind, expressions);
    true
}

/// Returns `false` if the point is a request whose values are not valid.
fn add_point(runs: &mut K6RunCollector, line: JsonLine<'_>) -> bool {
    let metric = &*line.metric;
    let ended_us = parse_rfc3339_to_epoch_us(&line.data.time);
    let value = line.data.value.unwrap_or(f64::NAN);
    let tags = line.data.tags.unwrap_or_default();
    let metadata = line.data.metadata.unwrap_or_default();
    runs.record_time(ended_us);
    runs.thresholds.add_point(metric, value);

    match metric {
        "fwit_run" => start_script_run(&mut runs.current, &metadata.plan, ended_us),
        _ if k6_script::is_script_metric(metric) => {
            let point = k6_script::ScriptPoint { metric, value, ended_us, vu: &metadata.vu };
            return k6_script::add_script_point_if_valid(
                &mut runs.current,
                point,
                &tags.to_script_tags(),
            );
        }
        "http_req_duration" if !tags.fwit_hop.is_empty() => {
            k6_script::count_hop_or_leader_probe(&mut runs.current, &tags.to_script_tags());
        }
        "http_req_duration" => {
            return runs.add_request(&RequestPoint {
                method: &tags.method,
                name: &tags.name,
                url: &tags.url,
                status: &tags.status,
                error: &tags.error,
                expected: ExpectedResponse::from_tag(&tags.expected_response),
                vu: if metadata.vu.is_empty() { &tags.vu } else { &metadata.vu },
                ended_us,
                ms: value,
            });
        }
        _ => runs.add_other_point(metric, ended_us, value),
    }
    true
}
