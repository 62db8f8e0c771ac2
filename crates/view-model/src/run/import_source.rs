//! Describes the file that a run was imported from.

use fwit_analysis::run::view::{ImportSource, LatencyDetail, OmissionCorrection, RunView};

pub use super::start_time::has_start_time;

/// One fact about an imported file.
#[derive(Debug)]
pub(crate) struct SourceBadge {
    pub text: String,
    pub explanation: &'static str,
}

pub(crate) fn source_badges(source: &ImportSource) -> Vec<SourceBadge> {
    let tool = match &source.version {
        Some(version) => format!("{} {version}, {}", source.tool, source.form),
        None => format!("{}, {}", source.tool, source.form),
    };
    vec![
        SourceBadge {
            text: tool,
            explanation: "The tool that made this run, and which of its files was opened.",
        },
        detail_level_badge(source.carries),
        SourceBadge {
            text: format!("times in {}", source.unit),
            explanation: "How the file writes durations: finer differences are not in it.",
        },
        omission_correction_badge(source.corrected),
    ]
}

fn detail_level_badge(detail: LatencyDetail) -> SourceBadge {
    let (text, explanation) = match detail {
        LatencyDetail::Samples => ("every request", "The file lists each request."),
        LatencyDetail::Histogram => ("histogram", "The file has the latencies as a histogram."),
        LatencyDetail::Percentiles => {
            ("percentiles only", "The file has some percentiles: they can't be added up or split.")
        }
        LatencyDetail::Means => {
            ("means only", "The file has counts and means: nothing is known of the spread.")
        }
    };
    SourceBadge { text: text.into(), explanation }
}

fn omission_correction_badge(corrected: OmissionCorrection) -> SourceBadge {
    let (text, explanation) = match corrected {
        OmissionCorrection::Corrected => (
            "corrected for omission",
            "Latencies are from when each request was due, so waiting for slow ones counts.",
        ),
        OmissionCorrection::Uncorrected => (
            "not corrected",
            "Latencies are from when each request was sent: requests that a slow response held \
             back are not in them (coordinated omission).",
        ),
        OmissionCorrection::Unknown => (
            "correction unknown",
            "The file does not say whether latencies were corrected for coordinated omission.",
        ),
    };
    SourceBadge { text: text.into(), explanation }
}

/// What the tool measures as latency, in one sentence.
pub(crate) fn describe_latency_definition(source: &ImportSource) -> String {
    format!("What {} measures as latency: {}.", source.tool, source.latency)
}

/// Views that the file has no data for, each with the reason.
pub(crate) fn unavailable_views(view: &RunView) -> Vec<(&'static str, String)> {
    let Some(source) = &view.file.source else { return Vec::new() };
    let file = "This file";
    let mut list = vec![(
        "Where the time goes",
        format!("{file} does not split waiting, redirects and service as fwit does."),
    )];
    if view.seconds.is_empty() {
        list.push(("Over time", format!("{file} has no times of single requests or seconds.")));
    } else if view.seconds.iter().all(|s| s.cluster_us.is_none()) {
        list.push(("Latency over time", format!("{file} has counts by second, no latencies.")));
    }
    match source.carries {
        LatencyDetail::Samples | LatencyDetail::Histogram => {}
        LatencyDetail::Percentiles => {
            list.push(("Histogram and heat map", format!("{file} has percentiles only.")));
        }
        LatencyDetail::Means => {
            list.push((
                "Percentiles, histogram and heat map",
                format!("{file} has counts and means only."),
            ));
        }
    }
    if view.clients.is_empty() {
        list.push(("Clients", format!("{file} does not say who sent a request.")));
    }
    if view.total.issued == 0 {
        list.push(("Throughput and errors", format!("{file} does not count requests.")));
    }
    list.push((
        "Load generator health",
        format!("{} does not say whether it was itself the bottleneck.", source.tool),
    ));
    list
}

/// The label of the button that imports a file again with another interpretation, identified by
/// `interpretation`.
pub fn reimport_button_label(interpretation: &str) -> Option<&'static str> {
    Some(match interpretation {
        "s" => "Read times as seconds",
        "ms" => "Read times as milliseconds",
        "us" => "Read times as microseconds",
        "ns" => "Read times as nanoseconds",
        "day-first" => "Read dates as day/month",
        "month-first" => "Read dates as month/day",
        "decimal-comma" => "Read 1,234 as 1.234",
        "decimal-point" => "Read 1,234 as 1234",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::RunView;

    use super::*;

    fn imported_run(detail: LatencyDetail) -> RunView {
        let source = ImportSource {
            tool: "k6".into(),
            version: Some("1.1.0".into()),
            form: "summary".into(),
            file: "a.json".into(),
            unit: "ms".into(),
            carries: detail,
            corrected: OmissionCorrection::Uncorrected,
            latency: "from the first byte sent to the last byte received".into(),
            warnings: Vec::new(),
            missing_failures: None,
            readings: Vec::new(),
        };
        let mut run = sample_run_view("a", 1.0);
        run.file.source = Some(source);
        run
    }

    #[test]
    fn lists_unavailable_views_with_reasons() {
        let view = imported_run(LatencyDetail::Percentiles);
        let names: Vec<_> = unavailable_views(&view).into_iter().map(|(name, _)| name).collect();
        assert_eq!(
            names,
            [
                "Where the time goes",
                "Over time",
                "Histogram and heat map",
                "Clients",
                "Load generator health"
            ]
        );
        assert!(
            unavailable_views(&view)
                .iter()
                .all(|(_, reason)| reason.contains("k6") || reason.contains("This file"))
        );
        assert_eq!(unavailable_views(&sample_run_view("own", 1.0)), []);
    }

    #[test]
    fn badges_name_tool_unit_and_correction() {
        let view = imported_run(LatencyDetail::Means);
        let texts: Vec<_> = source_badges(view.file.source.as_ref().unwrap())
            .into_iter()
            .map(|badge| badge.text)
            .collect();
        assert_eq!(texts, ["k6 1.1.0, summary", "means only", "times in ms", "not corrected"]);
        assert!(
            !has_start_time("1970-01-01T00:00:00.000Z") && has_start_time("2026-11-21T10:00:00Z")
        );
    }
}
