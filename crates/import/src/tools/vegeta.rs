//! Turns vegeta's results into a run, however they were encoded. Format:
//! <https://github.com/tsenart/vegeta>, `lib/results.go`. The fixtures are synthetic, modeled on
//! vegeta 12.
//!
//! - Imported: timestamp, code, latency, error, attack, method, url.
//! - Ignored: bodies and headers, which may contain secrets; byte counts, which a run does not
//!   store.
//! - Timestamps: wall clock at the start of a request. Timestamps and latencies are in nanoseconds.
//! - Not in the file: clients, which vegeta does not have.

use std::borrow::Cow;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};
use serde::Deserialize;

use crate::draft::{LatencyDefinition, RequestSample, RunDraft, SourceInfo};
use crate::request_classification::{
    UNNAMED_OPERATION, classify_failure, kind_from_method, outcome_from_status,
};
use crate::units::nanos_to_micros;
use crate::url::op_name_from_url;

pub(super) fn vegeta_source_info(
    format: &'static str,
    latency_detail: LatencyDetail,
) -> SourceInfo {
    SourceInfo {
        tool: "vegeta",
        format,
        unit: "ns",
        carries: latency_detail,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "from sending a request, connecting included, to the last byte of its \
                  response",
            "all requests, failed ones too",
        ),
    }
}

/// One result. Bodies and headers are not read.
#[derive(Deserialize)]
pub(super) struct VegetaRequestRecord<'a> {
    #[serde(borrow, default)]
    pub attack: Cow<'a, str>,
    pub code: u16,
    #[serde(borrow, default)]
    pub timestamp: Cow<'a, str>,
    pub latency: f64,
    #[serde(borrow, default)]
    pub error: Cow<'a, str>,
    #[serde(borrow, default)]
    pub method: Cow<'a, str>,
    #[serde(borrow, default)]
    pub url: Cow<'a, str>,
}

/// Removes the URL that Go puts before an error message (`Get "http://…": `). It may contain
/// secrets, and would make every message different.
pub(super) fn strip_url_from_error(error: &str) -> &str {
    let quoted = error.split_once(" \"").filter(|(method, _)| !method.contains(' '));
    quoted.and_then(|(_, rest)| rest.split_once("\": ")).map_or(error, |(_, reason)| reason)
}

pub(super) struct VegetaResultCollector {
    draft: RunDraft,
    attack: Option<String>,
    has_several_attacks: bool,
    first_invalid_line: Option<u64>,
    /// A buffer for the operation's name, which is built for each request.
    op: String,
}

impl VegetaResultCollector {
    pub(super) fn new(format: &'static str) -> VegetaResultCollector {
        VegetaResultCollector {
            draft: RunDraft::new(vegeta_source_info(format, LatencyDetail::Samples)),
            attack: None,
            has_several_attacks: false,
            first_invalid_line: None,
            op: String::new(),
        }
    }

    pub(super) fn record_invalid_line(&mut self, line: u64) {
        let first = *self.first_invalid_line.get_or_insert(line);
        self.draft.warn_of_loss(format!(
            "Lines that can't be read were left out, the first is line {first}."
        ));
    }

    pub(super) fn add_result(
        &mut self,
        began_us: Option<i64>,
        line: &VegetaRequestRecord<'_>,
        line_number: u64,
    ) {
        let Some(latency_us) = nanos_to_micros(line.latency) else {
            return self.record_invalid_line(line_number);
        };
        match &self.attack {
            None => self.attack = Some(line.attack.clone().into_owned()),
            Some(attack) => self.has_several_attacks |= *attack != line.attack,
        }
        self.op.clear();
        if line.method.is_empty() {
            self.op.push_str(UNNAMED_OPERATION);
        } else {
            self.op.push_str(&line.method);
            self.op.push(' ');
            self.op.push_str(op_name_from_url(&line.url));
        }
        let good = (200..400).contains(&line.code);
        let outcome = if good {
            outcome_from_status(line.code)
        } else {
            classify_failure(line.code, &line.error)
        };
        self.draft.add_sample(&RequestSample {
            op: &self.op,
            kind: Some(kind_from_method(if line.method.is_empty() { "GET" } else { &line.method })),
            url: &line.url,
            began_us: began_us.filter(|us| *us > 0),
            latency_us: Some(latency_us),
            outcome,
            redirected: (300..400).contains(&line.code),
            client: None,
            status: line.code,
            error: if outcome == RequestOutcome::Ok {
                ""
            } else {
                strip_url_from_error(&line.error)
            },
        });
    }

    pub(super) fn into_drafts(mut self, is_truncated: bool) -> Vec<RunDraft> {
        if is_truncated {
            self.draft.warn("The file is cut off in its last line.");
        }
        if self.has_several_attacks {
            self.draft
                .warn("It contains several attacks: they are one run, as in vegeta's report.");
        } else {
            self.draft.name = self.attack.unwrap_or_default();
        }
        vec![self.draft]
    }
}
