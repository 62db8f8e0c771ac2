//! Writes a document as one HTML file: the page without its buttons. It has no scripts and loads
//! nothing; its Content Security Policy forbids both.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_chart::scene::{ChartSize, estimate_text_width};
use fwit_chart::viewport::Viewport;
use fwit_chart::{legend_symbol, svg};
use fwit_plan::json;
use fwit_plan::secret::redact_secrets_in_json;
use fwit_run_file::format::RunFile;
use fwit_view_model::document::html::{self, escape_html, text_element};
use fwit_view_model::document::{Block, ChartPanel, Document, DocumentTable};
use std::io::Write as _;

const REPORT_CSS: &str = concat!(
    include_str!("../../../style/tokens.css"),
    include_str!("../../../style/base.css"),
    include_str!("../../../style/table.css"),
    include_str!("../../../style/document.css"),
    include_str!("report.css"),
);

/// Width of a chart that has a row to itself.
const FULL_CHART_WIDTH_PX: f64 = 1_240.0;

/// Allows only the report's inline styles and embedded images.
const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; \
                      base-uri 'none'; form-action 'none'";

/// Embeds the run file in a report, so that fwit can import the report. Secrets in the plan's
/// headers are removed.
pub(crate) fn embed_run_in_report(report: &str, run: &RunFile) -> String {
    let run = redact_secrets_in_json(&json::to_compact_string(run)).into_owned();
    let mut packed = GzEncoder::new(Vec::new(), Compression::best());
    // Writing to memory does not fail.
    let packed = packed.write_all(run.as_bytes()).and_then(|()| packed.finish());
    let data = BASE64.encode(packed.unwrap_or_default());
    report.replacen("</body>", &format!("<template id=\"fwit-run\">{data}</template>\n</body>"), 1)
}

pub fn render_html_report(document: &Document) -> String {
    let mut writer = HtmlRenderer::default();
    let lead = writer.render_blocks(&document.lead);
    let (mut contents, mut sections) = (String::new(), String::new());
    for section in &document.sections {
        let (id, heading, body) =
            (section.id, escape_html(section.heading), writer.render_blocks(&section.blocks));
        if !body.is_empty() {
            contents += &format!("<a href=\"#{id}\">{heading}</a>\n");
            sections += &format!(
                "<section id=\"{id}\" class=\"panel blocks\">\n<h2>{heading}</h2>\n{body}</section>\n"
            );
        }
    }
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"{CONTENT_SECURITY_POLICY}\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n\
         <meta name=\"referrer\" content=\"no-referrer\">\n\
         <meta name=\"generator\" content=\"fwit {version}\">\n\
         <title>{title}: fwit report</title>\n<style>\n{REPORT_CSS}</style>\n</head>\n<body>\n<main>\n\
         <header class=\"view-head\"><h1>{title}</h1>{byline}</header>\n\
         <div class=\"blocks first-screen\">\n{lead}</div>\n\
         <nav class=\"row\" aria-label=\"Contents\">\n{contents}</nav>\n{sections}\
         <footer class=\"hint\">Written by fwit {version}.</footer>\n</main>\n</body>\n</html>\n",
        version = env!("CARGO_PKG_VERSION"),
        title = escape_html(&document.title),
        byline = text_element("p", "hint", &document.byline()),
    )
}

#[derive(Default)]
struct HtmlRenderer {
    /// The number of charts so far. It keeps the IDs inside each chart unique in the file.
    chart_count: usize,
}

impl HtmlRenderer {
    fn render_blocks(&mut self, blocks: &[Block]) -> String {
        blocks
            .iter()
            .filter(|block| !block.is_empty())
            .map(|block| self.render_block(block))
            .collect()
    }

    fn render_block(&mut self, block: &Block) -> String {
        match block {
            Block::Control(_) => String::new(),
            Block::Table(content) => render_table(content),
            Block::Collapsible(summary, blocks) => {
                render_details("", &escape_html(summary), &self.render_blocks(blocks))
            }
            Block::Note(note) => match self.render_blocks(&note.reasons) {
                reasons if reasons.is_empty() => html::render_leaf_block(block) + "\n",
                reasons => {
                    let open = if note.shows_reasons() { " open" } else { "" };
                    let attributes = format!(" class=\"{}\"{open}", html::note_css_class(note));
                    render_details(&attributes, &html::render_note_line(note), &reasons)
                }
            },
            Block::Alternatives(_, options) => {
                let Some(((_, first), others)) = options.split_first() else {
                    return String::new();
                };
                let first = self.render_blocks(first);
                let names: Vec<&str> = others.iter().map(|(name, _)| name.as_str()).collect();
                let folds = others.iter().map(|(name, blocks)| {
                    render_details("", &escape_html(name), &self.render_blocks(blocks))
                });
                first
                    + &render_details(
                        "",
                        &escape_html(&format!("The same for {}", names.join(", "))),
                        &folds.collect::<String>(),
                    )
            }
            Block::Charts(pictures) => {
                let width = if pictures.len() > 1 {
                    FULL_CHART_WIDTH_PX / 2.0
                } else {
                    FULL_CHART_WIDTH_PX
                };
                let figures: String =
                    pictures.iter().map(|p| self.render_figure(p, width)).collect();
                format!("<div class=\"charts\">\n{figures}</div>\n")
            }
            _ => html::render_leaf_block(block) + "\n",
        }
    }

    /// A chart with its title and legend. Screen readers get the chart's text description.
    fn render_figure(&mut self, picture: &ChartPanel, width: f64) -> String {
        let chart = match &picture.chart {
            Ok(Some(chart)) => chart,
            Ok(None) => return String::new(),
            Err(error) => return text_element("p", "wrong", error),
        };
        self.chart_count += 1;
        let scene = chart
            .draw(&Viewport::default(), ChartSize::new(width, picture.height), &estimate_text_width)
            .scene;
        let keys = chart.legend().into_iter().map(|key| {
            format!(
                "<li>{} {}</li>",
                legend_symbol::render_symbol_svg(key.symbol, key.colour),
                escape_html(&key.label)
            )
        });
        format!(
            "<figure><figcaption>{}</figcaption>\n<div class=\"scroll\" tabindex=\"0\">{}</div>\n\
             <ul class=\"parts-legend\">{}</ul></figure>\n",
            escape_html(chart.title()),
            svg::render_inline(&scene, &format!("c{}", self.chart_count), &chart.summary_text()),
            keys.collect::<String>()
        )
    }
}

/// A `<details>` element, or nothing if the body is empty. All arguments are HTML.
fn render_details(attributes: &str, summary: &str, body: &str) -> String {
    if body.is_empty() {
        return String::new();
    }
    format!(
        "<details{attributes}><summary>{summary}</summary>\n<div class=\"blocks\">{body}</div></details>\n"
    )
}

fn render_table(table: &DocumentTable) -> String {
    let head = |head| {
        format!(
            "<th scope=\"col\" class=\"{}\">{}</th>",
            html::column_css_class(head),
            html::render_column_header(head)
        )
    };
    format!(
        "<div class=\"table-scroll\" tabindex=\"0\" role=\"region\" aria-label=\"{}\">\n\
         <table class=\"table\"><thead><tr>{}</tr></thead>\n<tbody>\n{}</tbody>\n\
         <tfoot>{}</tfoot></table></div>\n",
        escape_html(&table.label),
        table.headers.iter().map(head).collect::<String>(),
        html::render_table_rows(table, &table.rows),
        html::render_table_rows(table, table.total.as_slice()),
    )
}
