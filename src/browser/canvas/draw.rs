//! Draws the items of a scene with the calls of a 2D context.
//!
//! The errors of these calls are ignored: an item that the browser rejects is left out, and the
//! rest of the chart is still drawn.

use fwit_chart::color::{ColorName, Fill};
use fwit_chart::scene::{
    ChartSize, MarkerShape, OutlineVertex, PixelPoint, Raster, Rect, SceneItem, Stroke,
    StrokeWidth, TextAnchor, TextBaseline, TextLabel,
};
use wasm_bindgen::{Clamped, JsValue};
use web_sys::{CanvasRenderingContext2d, ImageData};

use super::CanvasPainter;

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

pub(super) struct DrawContext<'a> {
    pub painter: &'a CanvasPainter,
    pub context: &'a CanvasRenderingContext2d,
    pub pixel_ratio: f64,
    /// CSS colours, by the index of their name.
    pub colors: &'a [String],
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

    pub(super) fn draw_items(&self, items: &[SceneItem]) {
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
        let corners = shape.outline_vertices(radius);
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
            if !shape.is_stroked() {
                self.context.close_path();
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
