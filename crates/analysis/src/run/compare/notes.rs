//! Notes on a comparison: which kinds of runs it has, and what may be misleading.

use serde::Serialize;

use crate::run::view::{LatencyDetail, OmissionCorrection, RunView, TimeSourceCounts};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::format_three_significant_digits;

/// Identifies and describes a run in a comparison.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ComparedRunHeader {
    /// `A`, `B` …, or the user's name for it.
    pub label: String,
    /// The run's id.
    pub id: String,
    /// The run's name.
    pub name: String,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// Length of the measured window, s.
    pub measured_s: f64,
    /// `wire`, `page clock`, or a mix; `simulated`.
    pub time_source: String,
    /// Whether it ran on a simulated cluster.
    pub simulated: bool,
    /// Whether it comes from another tool.
    pub foreign: bool,
    /// Whether the load was sent without a browser.
    pub native: bool,
}

/// Whether the compared runs are real or simulated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RealOrSimulated {
    /// All runs are real.
    Real,
    /// All runs are simulated.
    Simulated,
    /// Some runs are real, some are simulated.
    Both,
}

pub(super) fn classify_real_or_simulated(headers: &[ComparedRunHeader]) -> RealOrSimulated {
    match (headers.iter().any(|h| h.simulated), headers.iter().any(|h| !h.simulated)) {
        (false, _) => RealOrSimulated::Real,
        (true, false) => RealOrSimulated::Simulated,
        (true, true) => RealOrSimulated::Both,
    }
}

/// The notes, one sentence each.
pub(super) fn build_comparison_notes(
    runs: &[&RunView],
    headers: &[ComparedRunHeader],
) -> Vec<String> {
    const WEAK_EVIDENCE_NOTE: &str = "Weak evidence: these runs were made one after the other, so \
        a difference may be caused by drift over time instead of the change. Confidence intervals \
        cover the noise within each run, not what changed between runs, so an interval that \
        excludes “no change” is a hint and not a proof. An experiment alternates between the \
        settings to rule out drift.";
    const SIMULATED_RUNS_NOTE: &str = "These runs are simulated: the same plan and seed give the same run, so a \
        difference comes from what differs between the plans, or, with another seed, from chance. \
        It says nothing of a real cluster.";
    let labels_of = |simulated: bool| {
        let labels: Vec<&str> =
            headers.iter().filter(|h| h.simulated == simulated).map(|h| h.label.as_str()).collect();
        labels.join(", ")
    };
    let mut notes = match classify_real_or_simulated(headers) {
        RealOrSimulated::Real => vec![WEAK_EVIDENCE_NOTE.to_string()],
        RealOrSimulated::Simulated => vec![SIMULATED_RUNS_NOTE.to_string()],
        RealOrSimulated::Both => vec![format!(
            "Simulated runs ({}) are compared with real ones ({}): a difference shows how far the \
             model is from the cluster, not what a setting changes. Compare a simulated run with \
             simulated ones, and a real run with real ones.",
            labels_of(true),
            labels_of(false)
        )],
    };
    let real_headers = || headers.iter().filter(|h| !h.simulated);
    if classify_real_or_simulated(headers) == RealOrSimulated::Both && real_headers().count() > 1 {
        notes.push(format!("{}: {WEAK_EVIDENCE_NOTE}", labels_of(false)));
    }
    if have_different_clocks(runs) {
        let list: Vec<_> =
            real_headers().map(|h| format!("{}: {}", h.label, h.time_source)).collect();
        notes.push(format!(
            "The latencies were not taken by the same clock ({}). Response times are compared \
             instead, which are measured the same way for all runs and include connection waits \
             and browser overhead.",
            list.join("; ")
        ));
    }
    notes.extend(imported_run_notes(runs, headers));
    let native: Vec<&str> = runs
        .iter()
        .zip(headers)
        .filter(|(run, _)| run.is_native())
        .map(|(_, header)| header.label.as_str())
        .collect();
    if !native.is_empty()
        && runs.iter().any(|run| run.is_browser_run() && run.file.source.is_none())
    {
        notes.push(format!(
            "{} sent the load without a browser: the difference to the others includes what a \
             browser adds to each request.",
            native.join(", ")
        ));
    }
    notes.extend(legacy_no_failover_note(runs, headers));
    let lengths = headers.iter().map(|h| h.measured_s);
    let (shortest, longest) =
        lengths.fold((f64::INFINITY, 0.0_f64), |(a, b), s| (a.min(s), b.max(s)));
    if longest > 1.1 * shortest {
        notes.push(format!(
            "The measured windows differ in length ({} s to {} s): the shorter is less reliable \
             for high percentiles.",
            format_three_significant_digits(shortest),
            format_three_significant_digits(longest)
        ));
    }
    for (run, header) in runs.iter().zip(headers) {
        notes.extend(
            run.file
                .health
                .timing_warnings
                .iter()
                .map(|warning| format!("{}: {warning}", header.label)),
        );
    }
    notes
}

/// A note for runs of earlier versions, whose clients stayed on a node that could not be reached.
fn legacy_no_failover_note(runs: &[&RunView], headers: &[ComparedRunHeader]) -> Option<String> {
    let failed = |run: &&RunView| {
        run.total.outcome_count(RequestOutcome::Network)
            + run.total.outcome_count(RequestOutcome::Timeout)
            > 0
    };
    let is_earlier =
        |run: &&RunView| run.file.source.is_none() && run.file.plan.load.failover.is_none();
    if !runs.iter().any(failed) {
        return None;
    }
    let earlier: Vec<&str> = runs
        .iter()
        .zip(headers)
        .filter(|(run, _)| is_earlier(run))
        .map(|(_, header)| header.label.as_str())
        .collect();
    (!earlier.is_empty() && earlier.len() < runs.len()).then(|| {
        format!(
            "{} was made by an earlier version of fwit, whose clients did not pause after a failed \
             connection, and never used another node. Errors and throughput can differ for that \
             reason.",
            earlier.join(", ")
        )
    })
}

/// Why runs from other tools are hard to compare, one sentence each.
fn imported_run_notes(runs: &[&RunView], headers: &[ComparedRunHeader]) -> Vec<String> {
    let mut notes = Vec::new();
    let tool_of =
        |run: &RunView| run.file.source.as_ref().map(|s| (s.tool.clone(), s.form.clone()));
    if runs.iter().all(|run| run.file.source.is_none()) {
        return notes;
    }
    let latency = |run: &RunView| match &run.file.source {
        Some(source) => source.latency.clone(),
        None => {
            "time taken by the cluster, redirects included; successful requests only".to_string()
        }
    };
    let list = |text: &dyn Fn(&RunView) -> String| {
        let entry = |(run, header): (&&RunView, &ComparedRunHeader)| {
            format!("{}: {}", header.label, text(run))
        };
        runs.iter().zip(headers).map(entry).collect::<Vec<_>>().join("; ")
    };
    let differ =
        |text: &dyn Fn(&RunView) -> String| runs.iter().any(|run| text(run) != text(runs[0]));
    if runs.iter().any(|run| tool_of(run) != tool_of(runs[0])) {
        notes.push(
            "These runs come from different tools, or from different export formats of one tool. \
             They count and time requests differently, which may explain a difference."
                .to_string(),
        );
    }
    if differ(&latency) {
        notes.push(format!("The definitions of latency differ. {}.", list(&latency)));
    }
    let corrected = |run: &RunView| match run.file.source.as_ref().map(|s| s.corrected) {
        Some(OmissionCorrection::Corrected) => "corrected for coordinated omission".to_string(),
        Some(OmissionCorrection::Uncorrected) => "not corrected".to_string(),
        Some(OmissionCorrection::Unknown) => "the file does not say it".to_string(),
        None => "from when each request was sent; response times are from when it was due".into(),
    };
    if differ(&corrected) {
        notes.push(format!(
            "The runs differ in whether a latency starts when its request was due or sent ({}): \
             high percentiles can't be compared.",
            list(&corrected)
        ));
    }
    let unit = |run: &RunView| run.file.source.as_ref().map_or("µs".into(), |s| s.unit.clone());
    if differ(&unit) {
        notes.push(format!(
            "Times are written with different resolutions ({}): smaller differences are not \
             meaningful.",
            list(&unit)
        ));
    }
    let hops = |run: &RunView| run.total.redirected > 0;
    if runs.iter().any(|run| run.file.source.is_some() && hops(run)) {
        notes.push(
            "Some tools count each hop of a redirected request as a request of its own: their \
             rates are higher and their latencies lower by that."
                .to_string(),
        );
    }
    for (run, header) in runs.iter().zip(headers) {
        match run.file.source.as_ref().map(|s| s.carries) {
            Some(LatencyDetail::Means) => notes.push(format!(
                "{}: its file has counts and means only, no percentiles and no spread.",
                header.label
            )),
            Some(LatencyDetail::Percentiles) => notes.push(format!(
                "{}: its file has some percentiles, taken by the tool's own rule; there are no \
                 confidence intervals for it.",
                header.label
            )),
            _ => {}
        }
    }
    notes
}

/// Whether the runs were timed by different clocks.
pub fn have_different_clocks(runs: &[&RunView]) -> bool {
    TimeSourceCounts::have_different_clocks(
        runs.iter().filter_map(|run| run.file.time_sources.page_clock_fraction()),
    )
}
