//! The two canvases of a figure, and the frame that draws them.

use leptos::prelude::*;
use std::cell::RefCell;
use std::sync::Arc;
use wasm_bindgen::JsValue;
use web_sys::{Element, HtmlCanvasElement};

use crate::browser::canvas::{Painter, Surface, device_ratio};
use crate::browser::frame::FramePump;
use crate::browser::observe::Resize;
use crate::browser::{save, theme};
use fwit_chart::figure::{Chart, Figure};
use fwit_chart::scale::Frame;
use fwit_chart::scene::{Scene, Size};
use fwit_chart::svg;
use fwit_chart::viewport::Viewport;

/// The state of a figure, as signals.
#[derive(Clone, Copy)]
pub struct Shown {
    pub chart: Signal<Arc<dyn Chart>>,
    /// Zoom, cursor and hidden series. Without its own cursor, the chart has the shared one.
    pub view: Signal<Viewport>,
    /// Size of the plot in CSS pixels; `None` until it is known.
    pub size: RwSignal<Option<(f64, f64)>>,
    /// Incremented when the colours change.
    pub theme: RwSignal<u32>,
    /// The position of the values in the current picture.
    pub frame: RwSignal<Option<Frame>>,
}

/// The canvases, the painter, and everything that is registered with the browser for them. Dropping
/// it releases all of this.
pub struct Plot {
    host: Element,
    painter: Painter,
    data: Surface,
    overlay: Surface,
    pump: FramePump,
    _resize: Resize,
    _theme: theme::Watch,
    drawn: RefCell<Option<Drawn>>,
}

/// The picture on the data canvas, and the state that it was drawn from.
struct Drawn {
    chart: Arc<dyn Chart>,
    view: Viewport,
    size: Size,
    theme: u32,
    ratio: f64,
    figure: Figure,
}

/// Holds the plot of a figure once it is mounted.
pub type PlotCell = StoredValue<Option<Plot>, LocalStorage>;

impl Plot {
    /// Sets up the canvases in `host`, and draws them. [`Plot::request`] draws them again.
    ///
    /// # Errors
    /// When the browser gives no 2D canvas or no observers.
    pub fn mount(
        host: &Element,
        data: &HtmlCanvasElement,
        overlay: &HtmlCanvasElement,
        shown: Shown,
        cell: PlotCell,
    ) -> Result<Self, JsValue> {
        let pump = FramePump::new(move || {
            cell.try_with_value(|plot| plot.iter().for_each(|plot| plot.draw(shown)));
        });
        let resize = Resize::new(host, move |w, h| {
            shown.size.try_set(Some((w, h)));
        })?;
        let watch = theme::Watch::new(move || {
            shown.theme.try_update(|n| *n = n.wrapping_add(1));
        })?;
        let plot = Self {
            host: host.clone(),
            painter: Painter::new(host)?,
            data: Surface::new(data)?,
            overlay: Surface::new(overlay)?,
            pump,
            _resize: resize,
            _theme: watch,
            drawn: RefCell::default(),
        };
        // Without waiting for a frame: there is none between `beforeprint` and the printed page.
        let size = host.get_bounding_client_rect();
        shown.size.set((size.width() > 0.0).then(|| (size.width(), size.height())));
        plot.draw(shown);
        Ok(plot)
    }

    /// Requests a redraw in the next frame.
    pub fn request(&self) {
        self.pump.request();
    }

    fn draw(&self, shown: Shown) {
        let drawn = &mut *self.drawn.borrow_mut();
        let (Some(chart), Some(view), Some(Some((w, h))), Some(theme)) = (
            shown.chart.try_get_untracked(),
            shown.view.try_get_untracked(),
            shown.size.try_get_untracked(),
            shown.theme.try_get_untracked(),
        ) else {
            return;
        };
        let (size, ratio) = (Size::new(w, h), device_ratio());
        let measure = |text: &str, size| self.painter.measure(text, size);
        if drawn.as_ref().is_none_or(|d| d.theme != theme) && drawn.is_some() {
            // If this fails, the old colours are kept.
            let _ = self.painter.refresh(&self.host);
        }
        let fresh = drawn.as_ref().is_some_and(|d| {
            Arc::ptr_eq(&d.chart, &chart)
                && d.size == size
                && d.theme == theme
                && d.ratio == ratio
                && !d.view.redraws(&view)
        });
        if !fresh {
            let figure = chart.draw(&view, size, &measure);
            self.painter.paint(&self.data, &figure.scene, ratio);
            if shown.frame.try_get_untracked().flatten() != Some(figure.frame) {
                shown.frame.try_set(Some(figure.frame));
            }
            *drawn = Some(Drawn {
                chart: Arc::clone(&chart),
                view: view.clone(),
                size,
                theme,
                ratio,
                figure,
            });
        }
        if let Some(d) = drawn {
            let overlay = chart.overlay(&view, &d.figure.frame, size, &measure);
            self.painter.paint(&self.overlay, &overlay, ratio);
        }
    }

    fn scene(&self, shown: Shown) -> Option<Scene> {
        let (w, h) = shown.size.get_untracked()?;
        let (chart, view) = (shown.chart.get_untracked(), shown.view.get_untracked());
        Some(
            chart
                .draw(&view, Size::new(w, h), &|text, size| self.painter.measure(text, size))
                .scene,
        )
    }

    /// Saves the picture without its cursor as SVG.
    pub fn save_svg(&self, shown: Shown) -> Result<(), JsValue> {
        let scene = self.scene(shown).ok_or("the chart has no size yet")?;
        let chart = shown.chart.get_untracked();
        let text = svg::document(&scene, &self.painter.palette(), chart.title(), &chart.sentence());
        save::save_text(&file_name(chart.title(), "svg"), &text, "image/svg+xml")
    }

    /// Saves the picture without its cursor as PNG, with two pixels per CSS pixel.
    pub fn save_png(&self, shown: Shown) -> Result<(), JsValue> {
        let scene = self.scene(shown).ok_or("the chart has no size yet")?;
        let document = self.host.owner_document().ok_or("no document")?;
        let canvas: HtmlCanvasElement =
            wasm_bindgen::JsCast::unchecked_into(document.create_element("canvas")?);
        let surface = Surface::new(&canvas)?;
        self.painter.paint_opaque(&surface, &scene, 2.0);
        save::save_png(&file_name(shown.chart.get_untracked().title(), "png"), surface.canvas())
    }
}

/// Returns a file name for a title: lower case, with words joined by hyphens.
fn file_name(title: &str, ending: &str) -> String {
    let words: Vec<String> = title
        .split(|c: char| !c.is_alphanumeric())
        .filter(|w| !w.is_empty())
        .map(str::to_ascii_lowercase)
        .collect();
    let name = if words.is_empty() { "chart".to_owned() } else { words.join("-") };
    format!("{}.{ending}", name.chars().take(80).collect::<String>())
}
