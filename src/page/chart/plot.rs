//! Draws a figure on its two canvases: one for the data, and an overlay for the cursor.

use std::cell::RefCell;
use std::sync::Arc;

use fwit_chart::caption::Caption;
use fwit_chart::figure::DrawnChart;
use fwit_chart::plot::Plot;
use fwit_chart::scale::PlotFrame;
use fwit_chart::scene::{ChartSize, Scene};
use fwit_chart::svg;
use fwit_chart::viewport::Viewport;
use fwit_view_model::document::ChartPanel;
use fwit_view_model::document::html::render_tooltip;
use leptos::html;
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use web_sys::{Element, HtmlCanvasElement};

use crate::browser::canvas::{CanvasPainter, CanvasSurface, device_pixel_ratio};
use crate::browser::frame_scheduler::FrameScheduler;
use crate::browser::observers::ResizeWatcher;
use crate::browser::{describe_js_error, files, theme};

/// Pixels of a PNG per CSS pixel.
const PNG_PIXEL_RATIO: f64 = 2.0;

const MAX_FILE_STEM_CHARS: usize = 80;

/// The size of the plot's element, in CSS pixels.
#[derive(Clone, Copy)]
pub struct PlotSize {
    width: f64,
    height: f64,
}

/// The state of a figure, as signals.
#[derive(Clone, Copy)]
pub struct FigureSignals {
    pub chart: Signal<Arc<Plot>>,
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
    _theme: theme::ThemeWatcher,
    last_drawing: RefCell<Option<CachedDrawing>>,
}

/// The picture on the data canvas, and the state that it was drawn from.
struct CachedDrawing {
    chart: Arc<Plot>,
    view: Viewport,
    size: ChartSize,
    theme: u32,
    ratio: f64,
    figure: DrawnChart,
}

/// Holds the plot of a figure once it is mounted.
type MountedPlotHolder = StoredValue<Option<CanvasPlot>, LocalStorage>;

impl CanvasPlot {
    /// Sets up the canvases in `host` and draws them. [`CanvasPlot::request_redraw`] draws them
    /// again.
    ///
    /// # Errors
    /// If the browser provides no 2D canvas or no observers.
    fn mount(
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
        let watch = theme::ThemeWatcher::new(move || {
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
    fn request_redraw(&self) {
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

    /// Saves the picture without its cursor as SVG.
    pub fn save_svg(&self, signals: FigureSignals, caption: Caption) -> Result<(), JsValue> {
        let scene = self.build_scene(signals, caption).ok_or("the chart has no size yet")?;
        let chart = signals.chart.get_untracked();
        let text = svg::render_document(
            &scene,
            &self.painter.palette(),
            chart.title(),
            &chart.summary_text(),
        );
        files::download_text(&file_name_from_title(chart.title(), "svg"), &text, "image/svg+xml")
    }

    /// Saves the picture without its cursor as PNG.
    pub fn save_png(&self, signals: FigureSignals, caption: Caption) -> Result<(), JsValue> {
        let scene = self.build_scene(signals, caption).ok_or("the chart has no size yet")?;
        let document = self.host.owner_document().ok_or("no document")?;
        let canvas: HtmlCanvasElement =
            wasm_bindgen::JsCast::unchecked_into(document.create_element("canvas")?);
        let surface = CanvasSurface::new(&canvas)?;
        self.painter.paint_opaque(&surface, &scene, PNG_PIXEL_RATIO);
        files::download_png(
            &file_name_from_title(signals.chart.get_untracked().title(), "png"),
            surface.canvas(),
        )
    }

    fn build_scene(&self, signals: FigureSignals, caption: Caption) -> Option<Scene> {
        let size = signals.size.get_untracked()?;
        let chart = signals.chart.get_untracked();
        let view = signals.view.get_untracked();
        let measure = |text: &str, size| self.painter.measure_text_width(text, size);
        let mut scene = chart.draw(&view, ChartSize::new(size.width, size.height), &measure).scene;
        caption.append_to(&mut scene, &measure);
        Some(scene)
    }
}

/// The plot's elements, and the drawing on them once they are in the page.
#[derive(Clone, Copy)]
pub(super) struct PlotCanvases {
    pub host: NodeRef<html::Div>,
    pub data: NodeRef<html::Canvas>,
    pub overlay: NodeRef<html::Canvas>,
    signals: FigureSignals,
    plot: MountedPlotHolder,
    /// Why the chart could not be drawn or saved.
    pub failure: RwSignal<Option<String>>,
}

impl PlotCanvases {
    pub(super) fn new(signals: FigureSignals) -> PlotCanvases {
        let canvases = PlotCanvases {
            host: NodeRef::new(),
            data: NodeRef::new(),
            overlay: NodeRef::new(),
            signals,
            plot: StoredValue::new_local(None),
            failure: RwSignal::new(None),
        };
        Effect::new(move |_| canvases.mount());
        Effect::new(move |_| canvases.request_redraw());
        canvases
    }

    /// Tracks the elements.
    fn mount(self) {
        let (Some(host), Some(data), Some(overlay)) =
            (self.host.get(), self.data.get(), self.overlay.get())
        else {
            return;
        };
        match untrack(|| CanvasPlot::mount(&host, &data, &overlay, self.signals, self.plot)) {
            Ok(plot) => self.plot.set_value(Some(plot)),
            Err(error) => {
                let reason = describe_js_error(&error);
                self.failure.set(Some(format!("The chart cannot be drawn: {reason}")));
            }
        }
    }

    /// Tracks everything that the picture depends on.
    fn request_redraw(self) {
        self.signals.chart.track();
        self.signals.view.track();
        self.signals.size.track();
        self.signals.theme_version.track();
        self.plot.with_value(|plot| {
            if let Some(plot) = plot {
                plot.request_redraw();
            }
        });
    }

    pub(super) fn export(
        self,
        save: fn(&CanvasPlot, FigureSignals, Caption) -> Result<(), JsValue>,
        panel: &ChartPanel,
    ) {
        let (chart, view) = (self.signals.chart.get_untracked(), self.signals.view.get_untracked());
        let caption = panel.caption(&chart, &view);
        let result = self
            .plot
            .with_value(|plot| plot.as_ref().map(|plot| save(plot, self.signals, caption)));
        if let Some(Err(error)) = result {
            let reason = describe_js_error(&error);
            self.failure.set(Some(format!("The picture could not be saved: {reason}")));
        }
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

/// In a narrower chart, a tooltip does not fit on either side of the cursor.
const MIN_WIDTH_FOR_SIDES_PX: f64 = 640.0;

/// `own_view` has no cursor if the chart only follows that of another chart. There is no tooltip
/// then.
pub(super) fn render_cursor_tooltip(
    signals: FigureSignals,
    own_view: RwSignal<Viewport>,
) -> Option<impl IntoView> {
    let cursor = own_view.read().cursor?;
    let frame = signals.frame.get()?;
    let PlotSize { width, height } = signals.size.get()?;
    let tooltip = signals.chart.read().tooltip(&signals.view.read(), &frame);
    if tooltip.heading.is_empty() && tooltip.rows.is_empty() {
        return None;
    }
    let x = frame.x.to_px(cursor.x).clamp(0.0, width);
    let y = cursor.y.map_or(frame.plot.y, |y| frame.y.to_px(y));
    let side = |is_before: bool| if is_before { "calc(-100% - 14px)" } else { "14px" };
    let translate = if width >= MIN_WIDTH_FOR_SIDES_PX {
        format!("{} {:.0}%", side(x > width / 2.0), -100.0 * y / height)
    } else {
        format!("{:.0}% {}", -100.0 * x / width, side(y > height / 2.0))
    };
    Some(view! {
        <div
            class="chart-place"
            aria-hidden="true"
            style:left=format!("{x:.0}px")
            style:top=format!("{y:.0}px")
            style:translate=translate
            inner_html=render_tooltip(&tooltip).into_string()
        ></div>
    })
}
