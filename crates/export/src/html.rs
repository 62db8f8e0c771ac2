//! Writes a document as one HTML file: the page without its buttons. It has no scripts and loads
//! nothing; its Content Security Policy forbids both.

use fwit_chart::caption::Caption;
use fwit_chart::scene::{ChartSize, estimate_text_width};
use fwit_chart::{legend_symbol, svg};
use fwit_view_model::document::html::{self, UntrustedText, render_paragraph};
use fwit_view_model::document::{
    Block, BoardColumn, ChartPanel, Document, DocumentTable, Legend, MetricTile, Section,
    SectionLayout, html as block_html,
};
use fwit_view_model::page::view_state::ResultTab;
use maud::{Markup, PreEscaped, html};

const VERSION: &str = env!("CARGO_PKG_VERSION");
const REPORT_CSS: &str = concat!(
    include_str!("../../../style/tokens.css"),
    include_str!("../../../style/base.css"),
    include_str!("../../../style/table.css"),
    include_str!("../../../style/document.css"),
    include_str!("../../../style/frame.css"),
    include_str!("report.css"),
);

/// Width of a chart that has a row to itself.
const FULL_CHART_WIDTH_PX: f64 = 1_200.0;
/// Left and right of a chart in the board together.
const BOARD_PADDING_PX: f64 = 48.0;
/// How many times wider a full chart is than a section beside the main content.
const FULL_TO_ASIDE_RATIO: f64 = 3.4;
const MAX_CHARTS_PER_ROW: usize = 3;
/// Allows only the report's inline styles and embedded images.
const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; \
                      base-uri 'none'; form-action 'none'";

pub fn render_html_report(document: &Document) -> String {
    let mut renderer = HtmlRenderer { document, chart_count: 0, width: FULL_CHART_WIDTH_PX };
    let Document { headline, caveats, .. } = document;
    // The line feeds keep the file readable as text.
    let report = html! {
        (PreEscaped("<!doctype html>\n"))
        html lang="en" { "\n"
            (render_head(&document.title)) "\n"
            body { "\n"
                main.frame { "\n"
                    p.keys { (html::render_keys_or_title(&document.keys, &document.title)) } "\n"
                    p.context { (UntrustedText(&document.byline())) } "\n"
                    h1 class=(html::headline_css_class(headline)) { (html::render_headline_text(headline)) } "\n"
                    p class=(html::reason_css_class(headline)) { (html::render_reason(headline)) } "\n"
                    @if let Some(label) = html::caveats_label(caveats) {
                        details.caveats {
                            summary { (label) }
                            ul { @for (cause, line) in caveats.iter() { li { (html::render_caveat(cause, line)) } } }
                        } "\n"
                    }
                    (renderer.render_board()) "\n"
                    @for sections in document.sections.chunk_by(|a, b| a.tab == b.tab) {
                        div.tabs {
                            h2 { (sections[0].tab.label()) }
                            @if sections[0].tab == ResultTab::Summary && document.legend != Legend::None { span { (document.legend.text()) } }
                        } "\n"
                        div.tab-part { @for section in sections { (renderer.render_section(section)) "\n" } } "\n"
                    }
                    footer.hint { "Written by fwit " (VERSION) "." } "\n"
                } "\n"
            } "\n"
        } "\n"
    };
    report.into_string()
}

fn render_head(title: &str) -> Markup {
    html! {
        head { "\n"
            meta charset="utf-8"; "\n"
            meta http-equiv="Content-Security-Policy" content=(CONTENT_SECURITY_POLICY); "\n"
            meta name="viewport" content="width=device-width, initial-scale=1"; "\n"
            meta name="color-scheme" content="light dark"; "\n"
            meta name="referrer" content="no-referrer"; "\n"
            meta name="generator" content={ "fwit " (VERSION) }; "\n"
            title { (UntrustedText(title)) ": fwit report" } "\n"
            style { "\n" (PreEscaped(REPORT_CSS)) } "\n"
        }
    }
}

struct HtmlRenderer<'a> {
    document: &'a Document,
    /// The number of charts so far. It keeps the IDs inside each chart unique in the file.
    chart_count: usize,
    /// Of the section that is being rendered, CSS pixels.
    width: f64,
}

impl HtmlRenderer<'_> {
    /// An enlarged chart follows the tiles, in place of the small charts.
    fn render_board(&mut self) -> Markup {
        let Document { board, enlarged, .. } = self.document;
        let Some(enlarged) = enlarged else { return self.render_columns(board) };
        let without_chart = |column: &BoardColumn| {
            let tiles =
                column.tiles.iter().map(|tile| MetricTile { chart_note: "", ..tile.clone() });
            BoardColumn { tiles: tiles.collect(), ..BoardColumn::default() }
        };
        html! {
            (self.render_columns(&Vec::from_iter(board.iter().map(without_chart))))
            @if let Some(panel) = &enlarged.chart {
                div.enlarged { (self.render_figure(panel, FULL_CHART_WIDTH_PX)) }
            }
        }
    }

    fn render_columns(&mut self, board: &[BoardColumn]) -> Markup {
        html! {
            @if !board.is_empty() {
                div.board { "\n"
                    @for column in board {
                        div.is-wide[column.is_wide].has-chart[column.chart.is_some()] {
                            (block_html::render_tiles(&column.tiles)) "\n"
                            @if let Some(panel) = &column.chart { (self.render_figure(panel, column.width_in(board, FULL_CHART_WIDTH_PX) - BOARD_PADDING_PX)) }
                        } "\n"
                    }
                }
            }
        }
    }

    fn render_section(&mut self, section: &Section) -> Markup {
        let Section { id, layout, blocks, .. } = section;
        let heading = self.document.heading_of(section);
        self.width = match layout {
            SectionLayout::Aside => FULL_CHART_WIDTH_PX / FULL_TO_ASIDE_RATIO,
            _ => FULL_CHART_WIDTH_PX,
        };
        let body = self.render_blocks(blocks);
        html! {
            @if body.0.is_empty() {
            } @else if *layout == SectionLayout::Folded {
                details id=(id) class=(layout.css_class()) { summary { h3 { (heading) } } "\n" div.blocks { (body) } }
            } @else {
                section id=(id) class=(layout.css_class()) { h3 { (heading) } "\n" div.blocks { (body) } }
            }
        }
    }

    fn render_blocks(&mut self, blocks: &[Block]) -> Markup {
        html! {
            @for block in blocks.iter().filter(|block| !block.is_empty()) {
                (self.render_block(block))
            }
        }
    }

    fn render_block(&mut self, block: &Block) -> Markup {
        match block {
            Block::Control(_) => Markup::default(),
            Block::Table(table) => render_table(table),
            Block::Collapsible(summary, blocks) => {
                render_details(summary, &self.render_blocks(blocks))
            }
            Block::Note(note) => match self.render_blocks(&note.reasons) {
                reasons if reasons.0.is_empty() => {
                    html! { (block_html::render_leaf_block(block)) "\n" }
                }
                reasons => html! {
                    details class=(block_html::note_css_class(note)) open[note.is_expanded] {
                        summary { (block_html::render_note_line(note)) } "\n"
                        div.blocks { (reasons) }
                    } "\n"
                },
            },
            Block::Alternatives(_, options) => {
                let Some(((_, first), others)) = options.split_first() else {
                    return Markup::default();
                };
                let first = self.render_blocks(first);
                let names: Vec<&str> = others.iter().map(|(name, _)| name.as_str()).collect();
                let summary = format!("The same for {}", names.join(", "));
                let others = html! {
                    @for (name, blocks) in others {
                        (render_details(name, &self.render_blocks(blocks)))
                    }
                };
                html! { (first) (render_details(&summary, &others)) }
            }
            Block::Charts(panels) => {
                let width = self.width / panels.len().min(MAX_CHARTS_PER_ROW) as f64;
                html! {
                    div.charts { "\n"
                        @for panel in panels { (self.render_figure(panel, width)) }
                    } "\n"
                }
            }
            _ => html! { (block_html::render_leaf_block(block)) "\n" },
        }
    }

    /// A chart with its title and legend. Screen readers get the chart's text description.
    fn render_figure(&mut self, panel: &ChartPanel, width: f64) -> Markup {
        let chart = match &panel.chart {
            Ok(Some(chart)) => chart,
            Ok(None) => return render_paragraph(Some("hint"), &panel.note),
            Err(error) => return render_paragraph(Some("wrong"), error),
        };
        self.chart_count += 1;
        let size =
            ChartSize::new(chart.static_width().map_or(width, |own| own.min(width)), panel.height);
        let view = self.document.viewport_of(panel, chart);
        let scene = chart.draw(&view, size, &estimate_text_width).scene;
        let Caption { title, legend, notes } = Caption::new(chart, &view, &panel.keys, &panel.note);
        let id_prefix = format!("c{}", self.chart_count);
        let svg = svg::render_inline(&scene, &id_prefix, &chart.summary_text());
        html! {
            figure {
                figcaption.chart-title { (UntrustedText(&title)) } "\n"
                div.scroll tabindex="0" { (PreEscaped(svg)) } "\n"
                @if !legend.is_empty() {
                    ul.parts-legend {
                        @for key in legend {
                            li {
                                (PreEscaped(legend_symbol::render_symbol_svg(key.symbol, key.color)))
                                " " (UntrustedText(&key.label))
                            }
                        }
                    }
                }
                @for note in &notes { (render_paragraph(Some("hint"), note)) }
            } "\n"
        }
    }
}

/// A `<details>` element, or nothing if the body is empty.
fn render_details(summary: &str, body: &Markup) -> Markup {
    html! {
        @if !body.0.is_empty() {
            details {
                summary { (UntrustedText(summary)) } "\n"
                div.blocks { (body) }
            } "\n"
        }
    }
}

fn render_table(table: &DocumentTable) -> Markup {
    html! {
        div.table-scroll tabindex="0" role="region" aria-label=(UntrustedText(&table.label)) { "\n"
            table.table {
                thead {
                    @let groups = block_html::render_column_groups(table);
                    @if !groups.0.is_empty() { tr.groups { (groups) } }
                    tr {
                        @for header in &table.headers {
                            th scope="col" class=(block_html::column_css_class(header)) {
                                (block_html::render_column_header(header))
                            }
                        }
                    }
                } "\n"
                @for rows in table.row_groups() { tbody { (block_html::render_table_rows(table, rows)) } }
                tfoot { (block_html::render_table_rows(table, table.total.as_slice())) }
            }
        } "\n"
    }
}
