//! The report of a run or a comparison: one HTML file with the texts, tables and charts of the
//! page, for people without fwit. It has no scripts and loads nothing; its Content Security Policy
//! forbids both.

mod charts;
mod comparison;
mod details;
mod happened;
mod head;
mod tables;
mod text;

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_model::json;
use fwit_model::secret::without_secrets;
use fwit_report::run::view::RunView;
use fwit_run::wire::RunFile;

pub use self::comparison::Compared;
pub(crate) use self::comparison::report as of_comparison;
use self::text::{Section, esc};
use crate::error::ExportError;
use crate::when;

/// The report's Content Security Policy: only its own styles and embedded pictures.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; \
                      base-uri 'none'; form-action 'none'";

/// The report's style.
const STYLE: &str = include_str!("report.css");

/// The report of a run.
pub(crate) fn report(run: &RunView) -> Result<String, ExportError> {
    let by_fwit = run.source.is_none();
    let groups = (by_fwit || !run.clients.is_empty()).then(|| happened::groups(run)).flatten();
    let sections: Vec<Section> = [
        groups,
        happened::parts(run),
        happened::events(run),
        happened::verification(run)?,
        tables::by_operation(run),
        tables::by_node(run),
        charts::distribution(run)?,
        charts::over_time(run)?,
        charts::clients(run)?,
        details::slowest(run),
        details::errors(run),
        details::subscribers(run),
        if by_fwit { details::nodes(run) } else { None },
        details::environment(run),
        if by_fwit { details::plan(run) } else { details::missing(run) },
    ]
    .into_iter()
    .flatten()
    .collect();
    let name = if run.name.is_empty() { "Run without a name" } else { &run.name };
    Ok(page(name, &head::head(run, name), &sections, &foot(run)))
}

/// A report that contains its run, so that fwit can open it. Secrets in the plan's headers are
/// removed.
pub(crate) fn with_run(report: &str, run: &RunFile) -> String {
    let run = without_secrets(&json::write(run)).into_owned();
    let mut packed = GzEncoder::new(Vec::new(), Compression::best());
    // Writing to memory does not fail.
    let packed = packed.write_all(run.as_bytes()).and_then(|()| packed.finish());
    let data = BASE64.encode(packed.unwrap_or_default());
    report.replacen("</body>", &format!("<template id=\"fwit-run\">{data}</template>\n</body>"), 1)
}

/// The whole HTML file.
fn page(name: &str, head: &str, sections: &[Section], foot: &str) -> String {
    let contents: String = sections
        .iter()
        .map(|s| format!("<li><a href=\"#{}\">{}</a></li>\n", s.id, s.heading))
        .collect();
    let body: String = sections.iter().map(|s| s.html.as_str()).collect();
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"{POLICY}\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n\
         <meta name=\"referrer\" content=\"no-referrer\">\n\
         <meta name=\"generator\" content=\"fwit {version}\">\n\
         <title>{title}</title>\n<style>\n{STYLE}</style>\n</head>\n<body>\n<main>\n{head}\
         <nav aria-label=\"Contents\">\n<ul>\n{contents}</ul>\n</nav>\n{body}</main>\n\
         <footer>\n{foot}</footer>\n</body>\n</html>\n",
        version = env!("CARGO_PKG_VERSION"),
        title = esc(&format!("{name}: fwit report")),
        foot = text::p(foot),
    )
}

/// The report's footer: which program made it, and from what.
fn foot(run: &RunView) -> String {
    let version = run.environment.get("fwit");
    let by = match (&run.source, version) {
        (Some(source), _) => format!("measured by {}, opened in fwit", source.tool),
        (None, Some(version)) => format!("measured by fwit {version}"),
        (None, None) => "measured by fwit".into(),
    };
    format!(
        "Report of run {} ({}), {by}; written by fwit {}. Its numbers are those of fwit’s page. \
         Dates are in UTC; other times count from the start of the run.",
        run.id,
        when::start(run),
        env!("CARGO_PKG_VERSION")
    )
}
