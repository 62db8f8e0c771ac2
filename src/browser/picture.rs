//! Draws a document's headline, warnings and main charts on one canvas.

use fwit_chart::caption::append_legend;
use fwit_chart::color::ColorName;
use fwit_chart::scene::{ChartSize, Scene};
use fwit_chart::viewport::Viewport;
use fwit_view_model::document::{Block, ChartPanel, ChartSync, Document, TextStyle};
use wasm_bindgen::{JsCast as _, JsValue};
use web_sys::HtmlCanvasElement;

use super::canvas::{CanvasPainter, CanvasSurface};

/// Lengths are in CSS pixels.
const WIDTH: f64 = 1100.0;
const MARGIN: f64 = 24.0;
const LINE_HEIGHT: f64 = 25.0;
const PIXEL_RATIO: f64 = 2.0;
const HEADLINE_FONT: &str = "600 19px system-ui, sans-serif";
const TEXT_FONT: &str = "14px system-ui, sans-serif";

/// `chosen` has the labels of the alternatives that the page shows.
fn main_charts<'a>(blocks: &'a [Block], chosen: &[String]) -> Option<&'a [ChartPanel]> {
    blocks.iter().find_map(|block| match block {
        Block::Charts(panels) => panels.chunks(2).next(),
        Block::Alternatives(_, options) => main_charts(
            &options.iter().find(|(name, _)| chosen.contains(name)).or(options.first())?.1,
            chosen,
        ),
        _ => None,
    })
}

pub fn draw_first_screen(document: &Document) -> Result<HtmlCanvasElement, JsValue> {
    let page = web_sys::window().and_then(|window| window.document()).ok_or("no document")?;
    let painter =
        CanvasPainter::new(&page.query_selector(".chart-plot")?.ok_or("there is no chart")?)?;
    let new_surface = || CanvasSurface::new(&page.create_element("canvas")?.unchecked_into());
    let (sheet, scratch) = (new_surface()?, new_surface()?);
    let context = sheet.context();

    let paragraphs = document.lead.iter().filter_map(|block| match block {
        Block::Text(TextStyle::Verdict, text) => Some((HEADLINE_FONT, text.clone())),
        Block::Note(note) => Some((TEXT_FONT, format!("{} {}", note.prefix, note.line))),
        _ => None,
    });
    let mut lines = Vec::new();
    for (font, text) in [(TEXT_FONT, format!("{} · {}", document.title, document.byline()))]
        .into_iter()
        .chain(paragraphs)
    {
        context.set_font(font);
        let mut line = String::new();
        for word in text.trim().split_inclusive(' ') {
            if context.measure_text(&format!("{line}{word}"))?.width() > WIDTH - 2.0 * MARGIN {
                lines.push((font, std::mem::take(&mut line)));
            }
            line += word;
        }
        lines.push((font, line));
    }

    let chosen = Vec::from_iter(
        [".first-screen .blocks > select > :checked", "[name=chart-kind]:checked + span"]
            .iter()
            .filter_map(|selector| page.query_selector(selector).ok()??.text_content()),
    );
    let panels = main_charts(&document.lead, &chosen)
        .or_else(|| {
            document.sections.iter().find_map(|section| main_charts(&section.blocks, &chosen))
        })
        .unwrap_or_default();
    let (column_width, measure) = ((WIDTH - MARGIN) / panels.len() as f64, |text: &str, size| {
        painter.measure_text_width(text, size)
    });
    let charts = Vec::from_iter(panels.iter().filter_map(|panel| {
        let chart = panel.chart.as_ref().ok()?.as_ref()?;
        let view = Viewport {
            x_range: document.time_range.filter(|_| panel.link == ChartSync::Time),
            ..Viewport::default()
        };
        let mut scene =
            chart.draw(&view, ChartSize::new(column_width - MARGIN, panel.height), &measure).scene;
        append_legend(&mut scene, chart.legend(), &measure);
        Some((chart.title(), scene))
    }));

    let top = MARGIN + LINE_HEIGHT * (lines.len() as f64 + 1.5);
    let height = top + charts.iter().map(|(_, scene)| scene.height).fold(0.0, f64::max) + MARGIN;
    painter.paint_opaque(&sheet, &Scene::new(ChartSize::new(WIDTH, height)), PIXEL_RATIO);
    context.set_fill_style_str(&painter.palette().color(ColorName::Text).to_css_hex());
    for (index, (font, line)) in lines.iter().enumerate() {
        context.set_font(font);
        context.fill_text(line, MARGIN, MARGIN + LINE_HEIGHT * (index as f64 + 0.5))?;
    }
    context.set_font(&format!("600 {TEXT_FONT}"));
    for (index, (title, scene)) in charts.iter().enumerate() {
        let x = MARGIN + column_width * index as f64;
        context.fill_text(title, x, top - 8.0)?;
        painter.paint(&scratch, scene, PIXEL_RATIO);
        context.draw_image_with_html_canvas_element_and_dw_and_dh(
            scratch.canvas(),
            x,
            top,
            scene.width,
            scene.height,
        )?;
    }
    Ok(sheet.canvas().clone())
}
