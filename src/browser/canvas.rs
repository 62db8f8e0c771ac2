//! Paints a scene on a 2D canvas at the device's pixel ratio.
//!
//! Setting a transform or a composite operation does not throw, so these results are ignored.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;

use fwit_chart::color::{ColorName, ColorPalette, Fill};
use fwit_chart::scene::{
    ChartSize, MarkerShape, OutlineVertex, PixelPoint, Raster, Rect, Scene, SceneItem, Stroke,
    StrokeWidth, TextAnchor, TextBaseline, TextLabel, TextSize,
};
use wasm_bindgen::prelude::*;
use wasm_bindgen::{Clamped, JsValue};
use web_sys::{CanvasRenderingContext2d, Element, HtmlCanvasElement, ImageData};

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
    /// Creates a painter with the page's colours, and the font that CSS computes for `host`.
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
        let palette = theme::read_css_palette()?;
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

/// Pixels between the lines of a hatched rectangle.
const HATCH_SPACING_PX: f64 = 8.0;
const HATCH_ALPHA: f64 = 0.55;
/// The distance from the top and from the middle of a text to its baseline, in font sizes.
const TOP_TO_BASELINE: f64 = 0.86;
const MIDDLE_TO_BASELINE: f64 = 0.36;
/// The line widths of markers that consist of strokes, and of hollow ones.
const STROKED_MARKER_LINE_PX: f64 = 1.8;
const HOLLOW_MARKER_LINE_PX: f64 = 1.6;
/// The opacity of the background colour inside a hollow marker.
const HOLLOW_MARKER_ALPHA: f64 = 0.6;

/// Draws the items of a scene with the calls of a 2D context.
///
/// The errors of these calls are ignored: an item that the browser rejects is left out, and the
/// rest of the chart is still drawn.
struct DrawContext<'a> {
    painter: &'a CanvasPainter,
    context: &'a CanvasRenderingContext2d,
    pixel_ratio: f64,
    /// CSS colours, by the index of their name.
    colors: &'a [String],
}

impl DrawContext<'_> {
    fn css_color(&self, color: ColorName) -> &str {
        self.colors.get(color.index()).map_or("#888", String::as_str)
    }

    fn set_fill(&self, fill: Fill) {
        self.context.set_fill_style_str(self.css_color(fill.color));
        self.context.set_global_alpha(fill.alpha);
    }

    /// Sets colour, width, dash and opacity. Returns the width in device pixels.
    fn set_stroke(&self, stroke: Stroke) -> f64 {
        let device_width = match stroke.width {
            StrokeWidth::Hairline => 1.0,
            StrokeWidth::Px(w) => (w * self.pixel_ratio).max(1.0),
        };
        self.context.set_stroke_style_str(self.css_color(stroke.color));
        self.context.set_line_width(device_width / self.pixel_ratio);
        self.context.set_global_alpha(stroke.alpha);
        self.context.set_line_join("round");
        let dash: js_sys::Array =
            stroke.dash.dash_array().iter().map(|v| JsValue::from_f64(*v)).collect();
        let _ = self.context.set_line_dash(&dash);
        device_width
    }

    fn draw_items(&self, items: &[SceneItem]) {
        for item in items {
            self.draw_item(item);
        }
        self.context.set_global_alpha(1.0);
    }

    fn draw_item(&self, item: &SceneItem) {
        match item {
            SceneItem::Path { points, stroke } => {
                self.set_stroke(*stroke);
                self.trace_path(points);
                self.context.stroke();
            }
            SceneItem::Segments { ends, stroke } => {
                let device_width = self.set_stroke(*stroke);
                self.draw_segments(ends, device_width);
            }
            SceneItem::Area { points, fill } => {
                self.set_fill(*fill);
                self.trace_path(points);
                self.context.fill();
            }
            SceneItem::Rects { rects, fill } => {
                self.set_fill(*fill);
                for r in rects {
                    self.context.fill_rect(r.x, r.y, r.w, r.h);
                }
            }
            SceneItem::Hatch { rects, color } => {
                for r in rects {
                    self.draw_hatching(*r, *color);
                }
            }
            SceneItem::Image { rect, raster } => self.draw_raster(*rect, raster),
            SceneItem::Text(label) => self.draw_text(label),
            SceneItem::Markers { points, shape, radius, fill, hollow } => {
                self.draw_markers(points, *shape, *radius, *fill, *hollow);
            }
            SceneItem::Clip { rect, items } => {
                self.context.save();
                self.clip_to_rect(*rect);
                self.draw_items(items);
                self.context.restore();
            }
        }
    }

    fn clip_to_rect(&self, r: Rect) {
        self.context.begin_path();
        self.context.rect(r.x, r.y, r.w, r.h);
        self.context.clip();
    }

    fn trace_path(&self, points: &[PixelPoint]) {
        self.context.begin_path();
        let mut is_pen_down = false;
        for p in points {
            if !p.is_drawable() {
                is_pen_down = false;
            } else if is_pen_down {
                self.context.line_to(p.x, p.y);
            } else {
                self.context.move_to(p.x, p.y);
                is_pen_down = true;
            }
        }
    }

    /// Draws segments. Vertical and horizontal ones lie on whole device pixels, so that a line of
    /// one pixel is sharp.
    fn draw_segments(&self, ends: &[[PixelPoint; 2]], device_width: f64) {
        let half = if (device_width.round() as i64) % 2 == 1 { 0.5 } else { 0.0 };
        let snap = |v: f64| ((v * self.pixel_ratio - half).round() + half) / self.pixel_ratio;
        self.context.begin_path();
        for [a, b] in ends.iter().filter(|[a, b]| a.is_drawable() && b.is_drawable()) {
            let (mut a, mut b) = (*a, *b);
            if a.x == b.x {
                (a.x, b.x) = (snap(a.x), snap(a.x));
            }
            if a.y == b.y {
                (a.y, b.y) = (snap(a.y), snap(a.y));
            }
            self.context.move_to(a.x, a.y);
            self.context.line_to(b.x, b.y);
        }
        self.context.stroke();
    }

    fn draw_hatching(&self, r: Rect, color: ColorName) {
        self.context.save();
        self.clip_to_rect(r);
        self.set_stroke(Stroke::hairline(color).with_alpha(HATCH_ALPHA));
        self.context.begin_path();
        // Draw the lines x + y = k, with k a multiple of the spacing, so that the lines of
        // neighbouring rectangles meet.
        let mut k = ((r.x + r.y) / HATCH_SPACING_PX).floor() * HATCH_SPACING_PX;
        while k <= r.right() + r.bottom() {
            self.context.move_to(k - r.y, r.y);
            self.context.line_to(k - r.bottom(), r.bottom());
            k += HATCH_SPACING_PX;
        }
        self.context.stroke();
        self.context.restore();
    }

    fn draw_text(&self, label: &TextLabel) {
        self.context.set_font(&self.painter.css_font(label.size));
        self.context.set_text_align(match label.anchor {
            TextAnchor::Start => "start",
            TextAnchor::Middle => "center",
            TextAnchor::End => "end",
        });
        // Measured from the alphabetic baseline, as in the SVG.
        self.context.set_text_baseline("alphabetic");
        let baseline_offset = match label.baseline {
            TextBaseline::Top => label.size.font_size_px() * TOP_TO_BASELINE,
            TextBaseline::Middle => label.size.font_size_px() * MIDDLE_TO_BASELINE,
        };
        self.set_fill(Fill::solid(label.color));
        let _ = self.context.fill_text(
            &label.text,
            label.position.x,
            label.position.y + baseline_offset,
        );
    }

    fn draw_markers(
        &self,
        points: &[PixelPoint],
        shape: MarkerShape,
        radius: f64,
        fill: Fill,
        hollow: bool,
    ) {
        let mut corners = shape.outline_vertices(radius);
        if !shape.is_stroked() {
            // Repeating the first edge closes the outline. Chromium's `closePath` takes time in
            // proportion to the whole path, which has all markers.
            let first_edge = Vec::from_iter(corners.iter().take(2).copied());
            let continued = |corner| OutlineVertex { starts_subpath: false, ..corner };
            corners.extend(first_edge.into_iter().map(continued));
        }
        self.context.begin_path();
        for p in points.iter().filter(|p| p.is_drawable()) {
            if shape == MarkerShape::Circle {
                self.context.move_to(p.x + radius, p.y);
                let _ = self.context.arc(p.x, p.y, radius, 0.0, std::f64::consts::TAU);
                continue;
            }
            for &OutlineVertex { dx, dy, starts_subpath } in &corners {
                if starts_subpath {
                    self.context.move_to(p.x + dx, p.y + dy);
                } else {
                    self.context.line_to(p.x + dx, p.y + dy);
                }
            }
        }
        if shape.is_stroked() || hollow {
            if hollow && !shape.is_stroked() {
                self.set_fill(Fill::translucent(ColorName::Surface, HOLLOW_MARKER_ALPHA));
                self.context.fill();
            }
            let width =
                if shape.is_stroked() { STROKED_MARKER_LINE_PX } else { HOLLOW_MARKER_LINE_PX };
            self.set_stroke(Stroke::solid(fill.color, width).with_alpha(fill.alpha));
            self.context.stroke();
        } else {
            self.set_fill(fill);
            self.context.fill();
        }
    }

    fn draw_raster(&self, rect: Rect, raster: &Raster) {
        let w = raster.width as u32;
        let h = raster.height as u32;
        if w == 0 || h == 0 {
            return;
        }
        let scratch = &self.painter.scratch;
        let mut bytes = self.painter.pixel_buffer.borrow_mut();
        self.painter.palette.borrow().ramp().write_rgba(&raster.levels, &mut bytes);
        let Ok(data) = ImageData::new_with_u8_clamped_array_and_sh(Clamped(&bytes), w, h) else {
            return;
        };
        scratch.resize_and_clear(ChartSize::new(f64::from(w), f64::from(h)), 1.0);
        if scratch.context.put_image_data(&data, 0.0, 0.0).is_err() {
            return;
        }
        self.context.set_image_smoothing_enabled(false);
        self.context.set_global_alpha(1.0);
        let w = f64::from(w);
        let h = f64::from(h);
        let _ = self
            .context
            .draw_image_with_html_canvas_element_and_sw_and_sh_and_dx_and_dy_and_dw_and_dh(
                &scratch.canvas,
                0.0,
                0.0,
                w,
                h,
                rect.x,
                rect.y,
                rect.w,
                rect.h,
            );
    }
}
