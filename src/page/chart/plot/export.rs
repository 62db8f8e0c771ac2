//! Saves a figure's picture as a file.

use fwit_chart::scene::{ChartSize, Scene};
use fwit_chart::svg;
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use web_sys::HtmlCanvasElement;

use super::{CanvasPlot, FigureSignals};
use crate::browser::canvas::CanvasSurface;
use crate::browser::download;

/// Pixels of a PNG per CSS pixel.
const PNG_PIXEL_RATIO: f64 = 2.0;

const MAX_FILE_STEM_CHARS: usize = 80;

impl CanvasPlot {
    /// Saves the picture without its cursor as SVG.
    pub fn save_svg(&self, signals: FigureSignals) -> Result<(), JsValue> {
        let scene = self.build_scene(signals).ok_or("the chart has no size yet")?;
        let chart = signals.chart.get_untracked();
        let text = svg::render_document(
            &scene,
            &self.painter.palette(),
            chart.title(),
            &chart.summary_text(),
        );
        download::download_text(&file_name_from_title(chart.title(), "svg"), &text, "image/svg+xml")
    }

    /// Saves the picture without its cursor as PNG.
    pub fn save_png(&self, signals: FigureSignals) -> Result<(), JsValue> {
        let scene = self.build_scene(signals).ok_or("the chart has no size yet")?;
        let document = self.host.owner_document().ok_or("no document")?;
        let canvas: HtmlCanvasElement =
            wasm_bindgen::JsCast::unchecked_into(document.create_element("canvas")?);
        let surface = CanvasSurface::new(&canvas)?;
        self.painter.paint_opaque(&surface, &scene, PNG_PIXEL_RATIO);
        download::download_png(
            &file_name_from_title(signals.chart.get_untracked().title(), "png"),
            surface.canvas(),
        )
    }

    fn build_scene(&self, signals: FigureSignals) -> Option<Scene> {
        let size = signals.size.get_untracked()?;
        let chart = signals.chart.get_untracked();
        let view = signals.view.get_untracked();
        Some(
            chart
                .draw(&view, ChartSize::new(size.width, size.height), &|text, size| {
                    self.painter.measure_text_width(text, size)
                })
                .scene,
        )
    }
}

/// Returns a file name for a title: lower case, with words joined by hyphens.
fn file_name_from_title(title: &str, extension: &str) -> String {
    let title_parts: Vec<String> = title
        .split(|c: char| !c.is_alphanumeric())
        .filter(|w| !w.is_empty())
        .map(str::to_ascii_lowercase)
        .collect();
    let name = if title_parts.is_empty() { "chart".to_owned() } else { title_parts.join("-") };
    format!("{}.{extension}", name.chars().take(MAX_FILE_STEM_CHARS).collect::<String>())
}
