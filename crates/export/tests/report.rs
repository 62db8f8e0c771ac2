//! Tests of the HTML report: its figures match the page, its size is bounded, and it is
//! self-contained.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

use fwit_analysis::run::summary;
use fwit_analysis::run::view::{HealthVerdict, PercentileVisibility, RunView, ThresholdResult};
use fwit_export::{ExportFormat, ExportSelection, export_run};
use fwit_quantities::sample::Measure;
use fwit_quantities::statistic::Statistic;
use fwit_view_model::run::table_cells::{TABLE_COLUMNS, latency_table_cell};

use crate::simulated;

fn export_html_report(file: &fwit_run_file::format::RunFile) -> (String, RunView) {
    let view = summary::build_run_view(file);
    let text = export_run(ExportFormat::HtmlReport, file, &view, &ExportSelection::default())
        .unwrap()
        .text;
    (text, view)
}

/// The section of a report with this ID.
fn find_section<'t>(html: &'t str, id: &str) -> &'t str {
    let rest = html
        .split_once(&format!(" id=\"{id}\" class=\"section-"))
        .unwrap_or_else(|| panic!("no {id}"))
        .1;
    rest.split(" class=\"section-").next().unwrap()
}

/// The rows of a section's tables: the texts of their cells.
fn table_rows(html: &str) -> Vec<Vec<String>> {
    let cells = |row: &str| {
        let mut out = Vec::new();
        for piece in row.split("<t").skip(1).filter(|p| p.starts_with(['h', 'd'])) {
            let cell = piece.split("</t").next().unwrap();
            out.push(cell.split('<').filter_map(|part| Some(part.split_once('>')?.1)).collect());
        }
        out
    };
    html.split("<tr").skip(1).map(|row| cells(row.split("</tr>").next().unwrap())).collect()
}

#[test]
fn report_figures_match_page() {
    let (html, view) = export_html_report(&simulated::sample_run_file(20.0));
    let found = table_rows(find_section(&html, "operations"));
    let measures = [Measure::Cluster, Measure::Service, Measure::Wait, Measure::Response];
    for measure in measures {
        for row in view.by_op.iter().chain([&view.total]) {
            let mut expected = vec![row.op.clone().unwrap_or_else(|| "all".into())];
            for column in TABLE_COLUMNS {
                let cell = latency_table_cell(column, row, measure);
                let is_rough =
                    cell.visibility == PercentileVisibility::Greyed && !cell.text.starts_with('>');
                let sign = if is_rough { "≈" } else { "" };
                expected
                    .push(format!("{sign}{}", cell.text).replace('<', "&lt;").replace('>', "&gt;"));
            }
            // This run has “not found” responses, but no conflicts.
            let not_found = row.outcome_count(fwit_quantities::sample::RequestOutcome::NotFound);
            expected.insert(
                expected.len() - 1,
                fwit_view_model::number_format::format_integer(not_found),
            );
            assert!(found.contains(&expected), "{measure:?}: {expected:?}");
        }
    }
    let found = table_rows(find_section(&html, "nodes-asked"));
    assert!(view.by_node.iter().all(|row| {
        let p99 = latency_table_cell(Statistic::P99, row, Measure::Cluster).text;
        found.iter().any(|r| {
            Some(&r[0]) == row.node.as_ref() && r.get(7).is_some_and(|cell| cell.ends_with(&p99))
        })
    }));
    for expected_text in [
        view.latency_groups.headline.clone(),
        "50 clients, sticky".into(),
        "2026-11-21 10:00:00 UTC".into(),
        "<dt>fwit</dt><dd>0.1.0</dd>".into(),
    ]
    .into_iter()
    .chain(view.problems.iter().map(ToString::to_string))
    {
        assert!(
            !expected_text.is_empty() && html.contains(expected_text.as_str()),
            "{expected_text}"
        );
    }
}

#[test]
fn verdicts_come_before_numbers() {
    let file = simulated::small_run_file();
    let mut view = summary::build_run_view(&file);
    view.file.plan.cluster.protocol = "insi".into();
    view.file.environment.clear();
    view.file.health.verdict = HealthVerdict::ClientLimited;
    view.file.health.add_warning(
        fwit_run_file::warning::WarningLevel::Limit,
        fwit_run_file::warning::WarningKind::Unknown,
        "Timers were late.",
    );
    view.file.thresholds = vec![ThresholdResult {
        text: "p99 < 5 ms".into(),
        value: Some(9.0),
        value_text: "9.00 ms".into(),
        pass: Some(false),
        stopped: false,
    }];
    view.file.checks =
        view.file.thresholds.iter().map(fwit_analysis::checks::threshold_check).collect();
    view.warnings = vec!["The counts do not add up.".into()];
    let html = export_run(ExportFormat::HtmlReport, &file, &view, &ExportSelection::default())
        .unwrap()
        .text;
    let tiles = html.find("<dl class=\"tiles\">").unwrap();
    let threshold = r#"p99 &lt; <span class="amount">5 ms"#;
    for expected_text in ["Failed:", "Timers were late.", threshold, "The counts do not add up."] {
        assert!(html.find(expected_text).is_some_and(|at| at < tiles), "{expected_text}");
    }
    let markdown =
        export_run(ExportFormat::Markdown, &file, &view, &ExportSelection::default()).unwrap().text;
    let table = markdown.find("- Throughput: ").unwrap();
    for expected_text in ["**Failed: ", "p99 &lt; 5 ms", "Timers were late."] {
        assert!(
            markdown.find(expected_text).is_some_and(|at| at < table),
            "{expected_text}: {markdown}"
        );
    }
}

#[test]
fn report_has_every_section_of_page() {
    let (html, _) = export_html_report(&simulated::sample_run_file(20.0));
    for id in [
        "summary",
        "traffic",
        "parts",
        "events",
        "correctness",
        "operations",
        "nodes-asked",
        "distribution",
        "time",
        "entities",
        "errors",
        "subscribers",
        "nodes",
        "environment",
        "plan",
    ] {
        assert!(find_section(&html, id).len() > 100, "{id}");
    }
    let names = html.matches("role=\"img\" aria-label=\"").count();
    assert!(names >= 10 && !html.contains("role=\"img\" aria-label=\"\""), "{names}");
}

#[test]
fn report_is_self_contained() {
    let (html, _) = export_html_report(&simulated::sample_run_file(20.0));
    assert!(
        html.contains("content=\"default-src 'none'; style-src 'unsafe-inline'; img-src data:")
    );
    for open in ["<script", "<link", "<iframe", "<object", "<form", "@import", " onload", "url(h"] {
        assert!(!html.contains(open), "{open}");
    }
    for (at, _) in html.match_indices("href=\"") {
        let target = &html[at + 6..];
        assert!(
            target.starts_with('#') || target.starts_with("data:image/bmp;"),
            "{}",
            &target[..60]
        );
    }
    // IDs that charts refer to must be unique in the file.
    for (at, _) in html.match_indices("url(#") {
        let name = html[at + 5..].split(')').next().unwrap();
        assert_eq!(html.matches(&format!(" id=\"{name}\"")).count(), 1, "{name}");
    }
    assert_well_formed_html(&html);
}

/// All elements must be closed in the right order, and all attributes quoted.
fn assert_well_formed_html(html: &str) {
    const VOID_ELEMENTS: [&str; 2] = ["meta", "!doctype"];
    let mut open = Vec::<&str>::new();
    let mut rest = html;
    while let Some(from) = rest.find('<') {
        assert!(!rest[..from].contains('>') || open.last() == Some(&"style"), "{}", &rest[..from]);
        let end = from + rest[from..].find('>').unwrap();
        let tag = &rest[from + 1..end];
        assert!(tag.matches('"').count().is_multiple_of(2), "{tag}");
        let name = tag.trim_start_matches('/').split([' ', '/']).next().unwrap();
        if tag.starts_with('/') {
            assert_eq!(
                open.pop(),
                Some(name),
                "before {}",
                &rest[from..(end + 40).min(rest.len())]
            );
        } else if !tag.ends_with('/') && !VOID_ELEMENTS.contains(&name) {
            open.push(name);
        }
        rest = &rest[end + 1..];
    }
    assert!(open.is_empty(), "{open:?}");
}

/// A run of ten minutes with nine operations and fifty clients. Mail and chats accept files of two
/// megabytes.
#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_ten_minute_report_is_under_two_megabytes() {
    let (html, view) = export_html_report(&simulated::sample_run_file(600.0));
    assert!(view.seconds.len() >= 600 && view.total.issued > 50_000);
    assert!(html.len() < 2_000_000, "{} bytes", html.len());
}

#[test]
fn exports_replace_control_characters_in_names() {
    let text = serde_json::to_string(&simulated::sample_run_file(5.0)).unwrap();
    let mut file: fwit_run_file::format::RunFile =
        serde_json::from_str(&text.replace("\"set\"", "\"set\\u001b]0;x\\u0007\"")).unwrap();
    file.name = "a\u{1b}[31m\u{9b}".into();
    let view = summary::build_run_view(&file);
    for format in ExportFormat::ALL {
        let text = export_run(format, &file, &view, &ExportSelection::default()).unwrap().text;
        assert!(!text.contains(['\u{1b}', '\u{7}', '\u{9b}']), "{format:?}");
    }
}

#[test]
fn refused_values_have_a_column() {
    let mut file = simulated::sample_run_file(5.0);
    let reads = fwit_run_file::verification::ReadVerification {
        checked: 40,
        refused: 37,
        ..Default::default()
    };
    file.verification.get_or_insert_default().reads = vec![reads];
    let found = table_rows(&export_html_report(&file).0);
    let header = found.iter().position(|row| row.contains(&"refused value".into())).unwrap();
    let column = found[header].iter().position(|name| name == "refused value").unwrap();
    assert_eq!(found[header + 1][column], "37");
}
