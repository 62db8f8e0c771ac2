//! The export formats of a run, and which of them are possible for a given run.

use fwit_analysis::run::view::RunView;
use fwit_quantities::sample::Measure;

/// An export format of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExportFormat {
    /// One HTML file with everything that the page shows, without scripts.
    HtmlReport,
    /// Markdown text for a pull request or a chat.
    Markdown,
    /// CSV: one row per second and operation.
    SecondsCsv,
    /// CSV: one row per operation, node and measure.
    SummaryCsv,
    /// HdrHistogram's percentile distribution.
    HdrPercentiles,
    /// HdrHistogram's interval log.
    HdrLog,
    /// OpenMetrics text.
    OpenMetrics,
}

impl ExportFormat {
    /// All formats, in the order of the menu.
    pub const ALL: [ExportFormat; 7] = [
        ExportFormat::HtmlReport,
        ExportFormat::Markdown,
        ExportFormat::SummaryCsv,
        ExportFormat::SecondsCsv,
        ExportFormat::HdrPercentiles,
        ExportFormat::HdrLog,
        ExportFormat::OpenMetrics,
    ];

    /// The machine-readable name, as used on the command line.
    pub fn name(self) -> &'static str {
        match self {
            ExportFormat::HtmlReport => "html",
            ExportFormat::Markdown => "markdown",
            ExportFormat::SecondsCsv => "seconds-csv",
            ExportFormat::SummaryCsv => "summary-csv",
            ExportFormat::HdrPercentiles => "hgrm",
            ExportFormat::HdrLog => "hlog",
            ExportFormat::OpenMetrics => "openmetrics",
        }
    }

    /// The format with this [`ExportFormat::name`].
    pub fn from_name(name: &str) -> Option<ExportFormat> {
        ExportFormat::ALL.into_iter().find(|format| format.name() == name)
    }

    /// Its name in a menu.
    pub fn label(self) -> &'static str {
        match self {
            ExportFormat::HtmlReport => "Report (HTML)",
            ExportFormat::Markdown => "Markdown",
            ExportFormat::SecondsCsv => "Seconds (CSV)",
            ExportFormat::SummaryCsv => "Summary (CSV)",
            ExportFormat::HdrPercentiles => "HdrHistogram percentiles (.hgrm)",
            ExportFormat::HdrLog => "HdrHistogram log (.hlog)",
            ExportFormat::OpenMetrics => "OpenMetrics",
        }
    }

    /// Its purpose, in one line of the menu.
    pub fn description(self) -> &'static str {
        match self {
            ExportFormat::HtmlReport => {
                "One file with all tables and charts, for people without fwit"
            }
            ExportFormat::Markdown => {
                "Outcome, verdict and table of operations, for a pull request"
            }
            ExportFormat::SecondsCsv => {
                "Each second of each operation, for spreadsheets and notebooks"
            }
            ExportFormat::SummaryCsv => {
                "Counts, errors and percentiles, for spreadsheets and notebooks"
            }
            ExportFormat::HdrPercentiles => "One latency distribution, for HdrHistogram's plotters",
            ExportFormat::HdrLog => "A histogram a second and operation, for HdrHistogram's tools",
            ExportFormat::OpenMetrics => {
                "Counters and histograms, for Prometheus and what reads its files"
            }
        }
    }

    pub fn mime_type(self) -> &'static str {
        match self {
            ExportFormat::HtmlReport => "text/html;charset=utf-8",
            ExportFormat::Markdown => "text/markdown;charset=utf-8",
            ExportFormat::SecondsCsv | ExportFormat::SummaryCsv => "text/csv;charset=utf-8",
            ExportFormat::HdrPercentiles | ExportFormat::HdrLog => "text/plain;charset=utf-8",
            ExportFormat::OpenMetrics => "application/openmetrics-text;version=1.0.0;charset=utf-8",
        }
    }

    pub fn file_suffix(self) -> &'static str {
        match self {
            ExportFormat::HtmlReport => ".html",
            ExportFormat::Markdown => ".md",
            ExportFormat::SecondsCsv => ".seconds.csv",
            ExportFormat::SummaryCsv => ".summary.csv",
            ExportFormat::HdrPercentiles => ".hgrm",
            ExportFormat::HdrLog => ".hlog",
            ExportFormat::OpenMetrics => ".openmetrics.txt",
        }
    }

    /// Why this run can't be exported in this format, in a sentence. `None` if it can. Only the
    /// view is needed, so that menus can call this.
    pub fn unavailable_reason(self, run: &RunView) -> Option<String> {
        let counted = run.total.issued > 0 || run.total.cluster.count_including_censored() > 0;
        match self {
            ExportFormat::HtmlReport
            | ExportFormat::Markdown
            | ExportFormat::SummaryCsv
            | ExportFormat::OpenMetrics => None,
            ExportFormat::SecondsCsv if run.seconds.is_empty() => Some(match &run.file.source {
                Some(source) => {
                    format!("{}'s {} has no timestamps.", source.tool, source.form)
                }
                None => "The run has no whole second.".into(),
            }),
            ExportFormat::SecondsCsv => None,
            ExportFormat::HdrPercentiles | ExportFormat::HdrLog if run.histograms.is_empty() => {
                Some(match &run.file.source {
                    Some(source) if counted => format!(
                        "{}'s {} has no latency distribution, only summary statistics.",
                        source.tool, source.form
                    ),
                    _ => "No request succeeded, so there are no latencies.".into(),
                })
            }
            ExportFormat::HdrPercentiles | ExportFormat::HdrLog => None,
        }
    }
}

/// The operation and latency to export, for formats that contain only one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportSelection {
    /// The operation; `None` for all operations together.
    pub op: Option<String>,
    /// Which latency.
    pub measure: Measure,
}

impl Default for ExportSelection {
    fn default() -> ExportSelection {
        ExportSelection { op: None, measure: Measure::Cluster }
    }
}

/// A file to be saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunExportFile {
    /// Its name, made from the run's name and ID.
    pub name: String,
    /// Its MIME type.
    pub mime: &'static str,
    /// Its text, UTF-8.
    pub text: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn format_names_and_suffixes_are_unique() {
        for (i, format) in ExportFormat::ALL.into_iter().enumerate() {
            assert_eq!(ExportFormat::from_name(format.name()), Some(format));
            assert!(
                ExportFormat::ALL
                    .iter()
                    .skip(i + 1)
                    .all(|o| o.file_suffix() != format.file_suffix())
            );
            assert!(!format.description().ends_with('.') && format.description().len() < 80);
        }
        assert_eq!(ExportFormat::from_name("pdf"), None);
    }
}
