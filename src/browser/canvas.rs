//! Paints a scene on a 2D canvas at the device's pixel ratio.
//!
//! Setting a transform or a composite operation does not throw, so these results are ignored.

mod draw;

use std::cell::{Cell, RefCell};
use std::collections::HashMap;

use fwit_chart::color::{ColorName, ColorPalette};
use fwit_chart::scene::{ChartSize, Scene, TextSize};
use wasm_bindgen::prelude::*;
use web_sys::{CanvasRenderingContext2d, Element, HtmlCanvasElement};

use self::draw::DrawContext;
use super::theme;

/// Maximum number of text widths in the cache. After that, the cache is cleared.
const MAX_CACHED_TEXT_WIDTHS: usize = 2000;

/// Returns the device pixels per CSS pixel.
pub fn device_pixel_ratio() -> f64 {
    web_sys::window().map_or(1.0, |w| w.device_pixel_ratio()).clamp(0.5, 8.0)
}

/// A canvas and the size of its backing store.
#[derive(Debug)]
pub struct CanvasSurface {
    canvas: HtmlCanvasElement,
    context: CanvasRenderingContext2d,
    backing_size: Cell<(u32, u32)>,
}

impl CanvasSurface {
    /// Prepares a canvas to be painted.
    pub fn new(canvas: &HtmlCanvasElement) -> Result<Self, JsValue> {
        let context =
            canvas.get_context("2d")?.ok_or("the browser gives this canvas no 2d context")?;
        let backing = Cell::new((canvas.width(), canvas.height()));
        Ok(Self {
            canvas: canvas.clone(),
            context: context.unchecked_into(),
            backing_size: backing,
        })
    }

    /// Returns the element.
    pub fn canvas(&self) -> &HtmlCanvasElement {
        &self.canvas
    }

    pub(super) fn context(&self) -> &CanvasRenderingContext2d {
        &self.context
    }

    /// Clears the canvas. Sets the size of the backing store only when the size or the ratio has
    /// changed, because that allocates it again.
    fn resize_and_clear(&self, size: ChartSize, pixel_ratio: f64) {
        let new_size = (
            (size.width * pixel_ratio).round().max(1.0) as u32,
            (size.height * pixel_ratio).round().max(1.0) as u32,
        );
        if self.backing_size.get() == new_size {
            let _ = self.context.set_transform(1.0, 0.0, 0.0, 1.0, 0.0, 0.0);
            self.context.clear_rect(0.0, 0.0, f64::from(new_size.0), f64::from(new_size.1));
        } else {
            self.canvas.set_width(new_size.0);
            self.canvas.set_height(new_size.1);
            self.backing_size.set(new_size);
        }
    }
}

/// Paints scenes. Holds the font, the colours, and a scratch canvas for measuring text and scaling
/// images.
#[derive(Debug)]
pub struct CanvasPainter {
    palette: RefCell<ColorPalette>,
    colors: RefCell<Vec<String>>,
    font_family: RefCell<String>,
    text_widths: RefCell<HashMap<(TextSize, String), f64>>,
    scratch: CanvasSurface,
    pixel_buffer: RefCell<Vec<u8>>,
}

impl CanvasPainter {
    /// Creates a painter with the colours and font that CSS computes for `host`.
    pub fn new(host: &Element) -> Result<Self, JsValue> {
        let document =
            web_sys::window().and_then(|w| w.document()).ok_or("this thread has no document")?;
        let canvas: HtmlCanvasElement = document.create_element("canvas")?.unchecked_into();
        let painter = Self {
            palette: RefCell::new(ColorPalette::light()),
            colors: RefCell::default(),
            font_family: RefCell::default(),
            text_widths: RefCell::default(),
            scratch: CanvasSurface::new(&canvas)?,
            pixel_buffer: RefCell::default(),
        };
        painter.reload_theme(host)?;
        Ok(painter)
    }

    /// Reloads the colours and font after the colour scheme has changed.
    ///
    /// # Errors
    /// If the browser cannot provide a canvas for reading the colours.
    pub fn reload_theme(&self, host: &Element) -> Result<(), JsValue> {
        let palette = theme::read_css_palette(host)?;
        *self.colors.borrow_mut() =
            ColorName::ALL.iter().map(|color| palette.color(*color).to_css_hex()).collect();
        *self.palette.borrow_mut() = palette;
        let family = theme::read_font_family(host);
        if *self.font_family.borrow() != family {
            *self.font_family.borrow_mut() = family;
            self.text_widths.borrow_mut().clear();
        }
        Ok(())
    }

    /// Returns the colours in use, for an export that looks the same.
    pub fn palette(&self) -> ColorPalette {
        self.palette.borrow().clone()
    }

    fn css_font(&self, size: TextSize) -> String {
        format!("{} {}px {}", size.font_weight(), size.font_size_px(), self.font_family.borrow())
    }

    pub fn font_family(&self) -> String {
        self.font_family.borrow().clone()
    }

    /// Returns the width of a text in CSS pixels.
    pub fn measure_text_width(&self, text: &str, size: TextSize) -> f64 {
        let mut widths = self.text_widths.borrow_mut();
        let key = (size, text.to_owned());
        if let Some(w) = widths.get(&key) {
            return *w;
        }
        self.scratch.context.set_font(&self.css_font(size));
        let width = self.scratch.context.measure_text(text).map_or(0.0, |m| m.width());
        if widths.len() >= MAX_CACHED_TEXT_WIDTHS {
            widths.clear();
        }
        widths.insert(key, width);
        width
    }

    /// Clears the canvas and paints the scene. The background stays transparent.
    pub fn paint(&self, surface: &CanvasSurface, scene: &Scene, pixel_ratio: f64) {
        let size = ChartSize::new(scene.width, scene.height);
        surface.resize_and_clear(size, pixel_ratio);
        let _ = surface.context.set_transform(pixel_ratio, 0.0, 0.0, pixel_ratio, 0.0, 0.0);
        let brush = DrawContext {
            painter: self,
            context: &surface.context,
            pixel_ratio,
            colors: &self.colors.borrow(),
        };
        brush.draw_items(&scene.items);
    }

    /// Paints the scene on the background colour, for saving as an image.
    pub fn paint_opaque(&self, surface: &CanvasSurface, scene: &Scene, pixel_ratio: f64) {
        self.paint(surface, scene, pixel_ratio);
        let c = &surface.context;
        let _ = c.set_global_composite_operation("destination-over");
        if let Some(background) = self.colors.borrow().get(ColorName::Surface.index()) {
            c.set_fill_style_str(background);
        }
        c.fill_rect(0.0, 0.0, scene.width, scene.height);
        let _ = c.set_global_composite_operation("source-over");
    }
}
