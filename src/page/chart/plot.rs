//! A figure's two canvases (data and overlay), and their redrawing in animation frames.

use std::cell::RefCell;
use std::sync::Arc;

use fwit_chart::figure::{Chart, DrawnChart};
use fwit_chart::scale::PlotFrame;
use fwit_chart::scene::{ChartSize, Scene};
use fwit_chart::svg;
use fwit_chart::viewport::Viewport;
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use web_sys::{Element, HtmlCanvasElement};

use crate::browser::canvas::{CanvasPainter, CanvasSurface, device_pixel_ratio};
use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::observers::ResizeWatcher;
use crate::browser::{download, theme};

/// The state of a figure, as signals.
#[derive(Clone, Copy)]
pub struct FigureSignals {
    pub chart: Signal<Arc<dyn Chart>>,
    /// Zoom, cursor and hidden series. If the chart has no cursor of its own, this holds the shared
    /// one.
    pub view: Signal<Viewport>,
    /// Size of the plot in CSS pixels; `None` until it is known.
    pub size: RwSignal<Option<(f64, f64)>>,
    /// Incremented when the colours change.
    pub theme_version: RwSignal<u32>,
    /// Maps values to pixels in the current drawing.
    pub frame: RwSignal<Option<PlotFrame>>,
}

/// The canvases, the painter, and everything that is registered with the browser for them. Dropping
/// it releases all of this.
pub struct CanvasPlot {
    host: Element,
    painter: CanvasPainter,
    data: CanvasSurface,
    overlay: CanvasSurface,
    scheduler: FrameScheduler,
    _resize: ResizeWatcher,
    _theme: theme::ThemeWatcher,
    last_drawing: RefCell<Option<CachedDrawing>>,
}

/// The picture on the data canvas, and the state that it was drawn from.
struct CachedDrawing {
    chart: Arc<dyn Chart>,
    view: Viewport,
    size: ChartSize,
    theme: u32,
    ratio: f64,
    figure: DrawnChart,
}

/// Holds the plot of a figure once it is mounted.
pub type MountedPlotHolder = StoredValue<Option<CanvasPlot>, LocalStorage>;

impl CanvasPlot {
    /// Sets up the canvases in `host` and draws them. [`CanvasPlot::request_redraw`] draws them
    /// again.
    ///
    /// # Errors
    /// If the browser provides no 2D canvas or no observers.
    pub fn mount(
        host: &Element,
        data: &HtmlCanvasElement,
        overlay: &HtmlCanvasElement,
        signals: FigureSignals,
        cell: MountedPlotHolder,
    ) -> Result<Self, JsValue> {
        let scheduler = FrameScheduler::new(move || {
            cell.try_with_value(|plot| plot.iter().for_each(|plot| plot.draw(signals)));
        });
        let resize = ResizeWatcher::new(host, move |w, h| {
            signals.size.try_set(Some((w, h)));
        })?;
        let watch = theme::ThemeWatcher::new(move || {
            signals.theme_version.try_update(|n| *n = n.wrapping_add(1));
        })?;
        let plot = Self {
            host: host.clone(),
            painter: CanvasPainter::new(host)?,
            data: CanvasSurface::new(data)?,
            overlay: CanvasSurface::new(overlay)?,
            scheduler,
            _resize: resize,
            _theme: watch,
            last_drawing: RefCell::default(),
        };
        // Draw immediately, because there is no frame between `beforeprint` and the printed page.
        let size = host.get_bounding_client_rect();
        signals.size.set((size.width() > 0.0).then(|| (size.width(), size.height())));
        plot.draw(signals);
        Ok(plot)
    }

    /// Requests a redraw in the next frame.
    pub fn request_redraw(&self) {
        self.scheduler.request_frame();
    }

    fn draw(&self, signals: FigureSignals) {
        let drawn = &mut *self.last_drawing.borrow_mut();
        let (Some(chart), Some(view), Some(Some((w, h))), Some(theme)) = (
            signals.chart.try_get_untracked(),
            signals.view.try_get_untracked(),
            signals.size.try_get_untracked(),
            signals.theme_version.try_get_untracked(),
        ) else {
            return;
        };
        let size = ChartSize::new(w, h);
        let ratio = device_pixel_ratio();
        let measure = |text: &str, size| self.painter.measure_text_width(text, size);
        if drawn.as_ref().is_some_and(|d| d.theme != theme) {
            // If this fails, the old colours are kept.
            let _ = self.painter.reload_theme(&self.host);
        }
        let is_up_to_date = drawn.as_ref().is_some_and(|d| {
            Arc::ptr_eq(&d.chart, &chart)
                && d.size == size
                && d.theme == theme
                && d.ratio == ratio
                && !d.view.needs_redraw(&view)
        });
        if !is_up_to_date {
            let figure = chart.draw(&view, size, &measure);
            self.painter.paint(&self.data, &figure.scene, ratio);
            if signals.frame.try_get_untracked().flatten() != Some(figure.frame) {
                signals.frame.try_set(Some(figure.frame));
            }
            *drawn = Some(CachedDrawing {
                chart: Arc::clone(&chart),
                view: view.clone(),
                size,
                theme,
                ratio,
                figure,
            });
        }
        if let Some(d) = drawn {
            let overlay = chart.draw_overlay(&view, &d.figure.frame, size, &measure);
            self.painter.paint(&self.overlay, &overlay, ratio);
        }
    }

    fn build_scene(&self, signals: FigureSignals) -> Option<Scene> {
        let (w, h) = signals.size.get_untracked()?;
        let chart = signals.chart.get_untracked();
        let view = signals.view.get_untracked();
        Some(
            chart
                .draw(&view, ChartSize::new(w, h), &|text, size| {
                    self.painter.measure_text_width(text, size)
                })
                .scene,
        )
    }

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

    /// Saves the picture without its cursor as PNG, with two pixels per CSS pixel.
    pub fn save_png(&self, signals: FigureSignals) -> Result<(), JsValue> {
        let scene = self.build_scene(signals).ok_or("the chart has no size yet")?;
        let document = self.host.owner_document().ok_or("no document")?;
        let canvas: HtmlCanvasElement =
            wasm_bindgen::JsCast::unchecked_into(document.create_element("canvas")?);
        let surface = CanvasSurface::new(&canvas)?;
        self.painter.paint_opaque(&surface, &scene, 2.0);
        download::download_png(
            &file_name_from_title(signals.chart.get_untracked().title(), "png"),
            surface.canvas(),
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
    format!("{}.{extension}", name.chars().take(80).collect::<String>())
}
