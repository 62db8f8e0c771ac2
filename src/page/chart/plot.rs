//! Draws a figure on its two canvases: one for the data, and an overlay for the cursor.

mod export;

use std::cell::RefCell;
use std::sync::Arc;

use fwit_chart::figure::{Chart, DrawnChart};
use fwit_chart::scale::PlotFrame;
use fwit_chart::scene::ChartSize;
use fwit_chart::viewport::Viewport;
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use web_sys::{Element, HtmlCanvasElement};

use crate::browser::canvas::{CanvasPainter, CanvasSurface, device_pixel_ratio};
use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::observers::ResizeWatcher;
use crate::browser::theme_watcher;

/// The size of the plot's element, in CSS pixels.
#[derive(Clone, Copy)]
pub struct PlotSize {
    pub width: f64,
    pub height: f64,
}

/// The state of a figure, as signals.
#[derive(Clone, Copy)]
pub struct FigureSignals {
    pub chart: Signal<Arc<dyn Chart>>,
    /// Zoom, cursor and hidden series. If the chart has no cursor of its own, this holds the shared
    /// one.
    pub view: Signal<Viewport>,
    /// `None` until it is known.
    pub size: RwSignal<Option<PlotSize>>,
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
    _theme: theme_watcher::ThemeWatcher,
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
        let draw = move || {
            cell.try_with_value(|plot| plot.iter().for_each(|plot| plot.draw(signals)));
        };
        let scheduler = FrameScheduler::new(draw);
        let resize = ResizeWatcher::new(host, move |width, height| {
            signals.size.try_set(Some(PlotSize { width, height }));
        })?;
        let watch = theme_watcher::ThemeWatcher::new(move || {
            signals.theme_version.try_update(|n| *n = n.wrapping_add(1));
            // Printing changes the theme, and no frame follows.
            draw();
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
        signals.size.set(
            (size.width() > 0.0).then(|| PlotSize { width: size.width(), height: size.height() }),
        );
        plot.draw(signals);
        Ok(plot)
    }

    /// Requests a redraw in the next frame.
    pub fn request_redraw(&self) {
        self.scheduler.request_frame();
    }

    fn draw(&self, signals: FigureSignals) {
        let drawn = &mut *self.last_drawing.borrow_mut();
        let (Some(chart), Some(view), Some(Some(size)), Some(theme)) = (
            signals.chart.try_get_untracked(),
            signals.view.try_get_untracked(),
            signals.size.try_get_untracked(),
            signals.theme_version.try_get_untracked(),
        ) else {
            return;
        };
        let size = ChartSize::new(size.width, size.height);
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
}
