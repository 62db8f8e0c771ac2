//! Writes a document as one HTML file: the page without its buttons. It has no scripts and loads
//! nothing; its Content Security Policy forbids both.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_chart::scene::{Size, rough_width};
use fwit_chart::viewport::Viewport;
use fwit_chart::{sign, svg};
use fwit_model::json;
use fwit_model::secret::without_secrets;
use fwit_present::document::html::{self, element, esc};
use fwit_present::document::{Block, Document, Picture, Table};
use fwit_run::wire::RunFile;
use std::io::Write as _;

const STYLE: &str = concat!(
    include_str!("../../../style/tokens.css"),
    include_str!("../../../style/base.css"),
    include_str!("../../../style/table.css"),
    include_str!("../../../style/document.css"),
    include_str!("report.css"),
);

/// Width of a chart with a row of its own, px.
const WIDTH: f64 = 1_240.0;

/// The report's Content Security Policy: only its own styles and embedded pictures.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; \
                      base-uri 'none'; form-action 'none'";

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

/// A document as an HTML report.
pub fn report(document: &Document) -> String {
    let mut writer = Writer::default();
    let lead = writer.blocks(&document.lead);
    let (mut contents, mut sections) = (String::new(), String::new());
    for section in &document.sections {
        let (id, heading, body) =
            (section.id, esc(section.heading), writer.blocks(&section.blocks));
        if !body.is_empty() {
            contents += &format!("<a href=\"#{id}\">{heading}</a>\n");
            sections += &format!(
                "<section id=\"{id}\" class=\"panel blocks\">\n<h2>{heading}</h2>\n{body}</section>\n"
            );
        }
    }
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"{POLICY}\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n\
         <meta name=\"referrer\" content=\"no-referrer\">\n\
         <meta name=\"generator\" content=\"fwit {version}\">\n\
         <title>{title}: fwit report</title>\n<style>\n{STYLE}</style>\n</head>\n<body>\n<main>\n\
         <header class=\"view-head\"><h1>{title}</h1>{byline}</header>\n\
         <div class=\"blocks first-screen\">\n{lead}</div>\n\
         <nav class=\"row\" aria-label=\"Contents\">\n{contents}</nav>\n{sections}\
         <footer class=\"hint\">Written by fwit {version}.</footer>\n</main>\n</body>\n</html>\n",
        version = env!("CARGO_PKG_VERSION"),
        title = esc(&document.title),
        byline = element("p", "hint", &document.byline()),
    )
}

#[derive(Default)]
struct Writer {
    /// The number of pictures so far. Names within a picture must be unique in the file.
    pictures: usize,
}

impl Writer {
    fn blocks(&mut self, blocks: &[Block]) -> String {
        blocks.iter().filter(|block| !block.is_empty()).map(|block| self.block(block)).collect()
    }

    fn block(&mut self, block: &Block) -> String {
        match block {
            Block::Control(_) => String::new(),
            Block::Table(content) => table(content),
            Block::Fold(summary, blocks) => fold("", &esc(summary), &self.blocks(blocks)),
            Block::Note(note) => match self.blocks(&note.reasons) {
                reasons if reasons.is_empty() => html::leaf(block) + "\n",
                reasons => {
                    let open = if note.shows_reasons() { " open" } else { "" };
                    let attributes = format!(" class=\"{}\"{open}", html::note_class(note));
                    fold(&attributes, &html::note_line(note), &reasons)
                }
            },
            Block::Choice(_, options) => {
                let Some(((_, first), others)) = options.split_first() else {
                    return String::new();
                };
                let first = self.blocks(first);
                let names: Vec<&str> = others.iter().map(|(name, _)| name.as_str()).collect();
                let folds =
                    others.iter().map(|(name, blocks)| fold("", &esc(name), &self.blocks(blocks)));
                first
                    + &fold(
                        "",
                        &esc(&format!("The same for {}", names.join(", "))),
                        &folds.collect::<String>(),
                    )
            }
            Block::Charts(pictures) => {
                let width = if pictures.len() > 1 { WIDTH / 2.0 } else { WIDTH };
                let figures: String = pictures.iter().map(|p| self.figure(p, width)).collect();
                format!("<div class=\"charts\">\n{figures}</div>\n")
            }
            _ => html::leaf(block) + "\n",
        }
    }

    /// A chart with its title and its legend. Screen readers get the chart's sentence.
    fn figure(&mut self, picture: &Picture, width: f64) -> String {
        let chart = match &picture.chart {
            Ok(Some(chart)) => chart,
            Ok(None) => return String::new(),
            Err(error) => return element("p", "wrong", error),
        };
        self.pictures += 1;
        let scene =
            chart.draw(&Viewport::default(), Size::new(width, picture.height), &rough_width).scene;
        let keys = chart
            .legend()
            .into_iter()
            .map(|key| format!("<li>{} {}</li>", sign::svg(key.sign, key.colour), esc(&key.label)));
        format!(
            "<figure><figcaption>{}</figcaption>\n<div class=\"scroll\" tabindex=\"0\">{}</div>\n\
             <ul class=\"parts-legend\">{}</ul></figure>\n",
            esc(chart.title()),
            svg::inline(&scene, &format!("c{}", self.pictures), &chart.sentence()),
            keys.collect::<String>()
        )
    }
}

/// All arguments are HTML. Nothing without a body.
fn fold(attributes: &str, summary: &str, body: &str) -> String {
    if body.is_empty() {
        return String::new();
    }
    format!(
        "<details{attributes}><summary>{summary}</summary>\n<div class=\"blocks\">{body}</div></details>\n"
    )
}

fn table(table: &Table) -> String {
    let head = |head| {
        format!(
            "<th scope=\"col\" class=\"{}\">{}</th>",
            html::column_class(head),
            html::head(head)
        )
    };
    format!(
        "<div class=\"table-scroll\" tabindex=\"0\" role=\"region\" aria-label=\"{}\">\n\
         <table class=\"table\"><thead><tr>{}</tr></thead>\n<tbody>\n{}</tbody>\n\
         <tfoot>{}</tfoot></table></div>\n",
        esc(&table.label),
        table.heads.iter().map(head).collect::<String>(),
        html::rows(table, &table.rows),
        html::rows(table, table.total.as_slice()),
    )
}
