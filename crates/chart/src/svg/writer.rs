//! Writes the items of a scene as SVG elements.

use base64::Engine as _;

use super::escape::escape_xml;
use super::path_data::{format_coord, markers_path_data, polyline_path_data, segments_path_data};
use crate::bitmap::encode_bmp;
use crate::color::{ColorName, ColorPalette, Fill};
use crate::scene::{
    MarkerShape, PixelPoint, Raster, Rect, SceneItem, Stroke, StrokeWidth, TextAnchor,
    TextBaseline, TextLabel, TextSize,
};

/// Where colours come from.
pub(super) enum ColorSource<'a> {
    /// Written as values.
    Palette(&'a ColorPalette),
    /// The page's CSS properties.
    CssProperties,
}

pub(super) struct SvgWriter<'a> {
    out: String,
    color_source: ColorSource<'a>,
    clip_count: usize,
    /// Makes the names of clips and patterns unique.
    id: String,
}

impl<'a> SvgWriter<'a> {
    /// Continues after `opening`, which has the start tag of the `svg` element.
    pub fn new(opening: String, color_source: ColorSource<'a>, id: String) -> Self {
        Self { out: opening, color_source, clip_count: 0, id }
    }

    /// Closes the `svg` element.
    pub fn finish(self) -> String {
        self.out + "</svg>\n"
    }

    fn push_str(&mut self, text: &str) {
        self.out.push_str(text);
    }

    fn css_color(&self, color: ColorName) -> String {
        match self.color_source {
            ColorSource::Palette(palette) => palette.color(color).to_css_hex(),
            ColorSource::CssProperties => format!("var({})", color.css_property()),
        }
    }

    pub fn write_items(&mut self, items: &[SceneItem]) {
        for item in items {
            self.write_item(item);
        }
    }

    fn write_item(&mut self, item: &SceneItem) {
        match item {
            SceneItem::Path { points, stroke } => {
                let d = polyline_path_data(points, false);
                self.write_stroked_path(&d, *stroke, false);
            }
            SceneItem::Segments { ends, stroke } => {
                let d = segments_path_data(ends);
                let axis_aligned = ends.iter().all(|[a, b]| a.x == b.x || a.y == b.y);
                self.write_stroked_path(&d, *stroke, axis_aligned);
            }
            SceneItem::Area { points, fill } => {
                let d = polyline_path_data(points, true);
                self.write_filled_path(&d, *fill);
            }
            SceneItem::Rects { rects, fill } => self.write_rects(rects, *fill),
            SceneItem::Hatch { rects, .. } => {
                for r in rects {
                    self.write_rect(*r, &format!("url(#hatch-{})", self.id), 1.0);
                }
            }
            SceneItem::Image { rect, raster } => self.write_raster(*rect, raster),
            SceneItem::Text(label) => self.write_text(label),
            SceneItem::Markers { points, shape, radius, fill, hollow } => {
                self.write_markers(points, *shape, *radius, *fill, *hollow);
            }
            SceneItem::Clip { rect, items } => self.write_clipped(*rect, items),
        }
    }

    fn write_clipped(&mut self, rect: Rect, items: &[SceneItem]) {
        self.clip_count += 1;
        let id = format!("clip-{}-{}", self.id, self.clip_count);
        let bounds = bounds_attributes(rect);
        self.push_str(&format!("<clipPath id=\"{id}\"><rect {bounds}/></clipPath>\n"));
        self.push_str(&format!("<g clip-path=\"url(#{id})\">\n"));
        self.write_items(items);
        self.push_str("</g>\n");
    }

    fn write_stroked_path(&mut self, d: &str, stroke: Stroke, crisp: bool) {
        if d.is_empty() {
            return;
        }
        let width = match stroke.width {
            StrokeWidth::Hairline => 1.0,
            StrokeWidth::Px(w) => w,
        };
        let color = self.css_color(stroke.color);
        let mut line = format!(
            "<path d=\"{d}\" fill=\"none\" stroke=\"{color}\" stroke-width=\"{}\"",
            format_coord(width)
        );
        if !crisp {
            line += " stroke-linejoin=\"round\"";
        } else if stroke.width == StrokeWidth::Hairline {
            line += " shape-rendering=\"crispEdges\"";
        }
        let dash: Vec<String> = stroke.dash.dash_array().iter().map(|v| format_coord(*v)).collect();
        if !dash.is_empty() {
            line += &format!(" stroke-dasharray=\"{}\"", dash.join(" "));
        }
        if stroke.alpha < 1.0 {
            line += &format!(" stroke-opacity=\"{}\"", format_coord(stroke.alpha));
        }
        self.push_str(&(line + "/>\n"));
    }

    fn write_filled_path(&mut self, d: &str, fill: Fill) {
        if d.is_empty() {
            return;
        }
        let color = self.css_color(fill.color);
        let opacity = opacity_attribute(fill.alpha);
        self.push_str(&format!("<path d=\"{d}\" fill=\"{color}\"{opacity}/>\n"));
    }

    pub fn write_rects(&mut self, rects: &[Rect], fill: Fill) {
        let color = self.css_color(fill.color);
        for r in rects {
            self.write_rect(*r, &color, fill.alpha);
        }
    }

    fn write_rect(&mut self, rect: Rect, fill: &str, alpha: f64) {
        let bounds = bounds_attributes(rect);
        let opacity = opacity_attribute(alpha);
        self.push_str(&format!("<rect {bounds} fill=\"{fill}\"{opacity}/>\n"));
    }

    fn write_text(&mut self, l: &TextLabel) {
        let anchor = match l.anchor {
            TextAnchor::Start => "start",
            TextAnchor::Middle => "middle",
            TextAnchor::End => "end",
        };
        // `dominant-baseline` is not used, because some programs do not support it.
        let baseline_offset = match l.baseline {
            TextBaseline::Top => l.size.font_size_px() * 0.86,
            TextBaseline::Middle => l.size.font_size_px() * 0.36,
        };
        let x = format_coord(l.position.x);
        let y = format_coord(l.position.y + baseline_offset);
        let size = format_coord(TextSize::font_size_px(l.size));
        let weight = if l.size.font_weight() > 400 { " font-weight=\"600\"" } else { "" };
        let color = self.css_color(l.color);
        let text = escape_xml(&l.text);
        self.push_str(&format!(
            "<text x=\"{x}\" y=\"{y}\" font-size=\"{size}\"{weight} text-anchor=\"{anchor}\" \
             fill=\"{color}\">{text}</text>\n"
        ));
    }

    fn write_markers(
        &mut self,
        points: &[PixelPoint],
        shape: MarkerShape,
        radius: f64,
        fill: Fill,
        hollow: bool,
    ) {
        let d = markers_path_data(points, shape, radius);
        if d.is_empty() {
            return;
        }
        let color = self.css_color(fill.color);
        let o = opacity_attribute(fill.alpha);
        let attributes = if shape.is_stroked() {
            format!("fill=\"none\" stroke=\"{color}\" stroke-width=\"1.8\"")
        } else if hollow {
            let background = self.css_color(ColorName::Surface);
            format!(
                "fill=\"{background}\" fill-opacity=\"0.6\" stroke=\"{color}\" stroke-width=\"1.6\""
            )
        } else {
            format!("fill=\"{color}\"")
        };
        self.push_str(&format!("<path d=\"{d}\" {attributes}{o}/>\n"));
    }

    /// Adds the raster as an embedded bitmap, with one pixel per cell.
    fn write_raster(&mut self, rect: Rect, raster: &Raster) {
        match self.color_source {
            ColorSource::Palette(palette) => self.write_bmp_image(rect, raster, palette, ""),
            ColorSource::CssProperties => {
                self.write_bmp_image(rect, raster, &ColorPalette::light(), " class=\"on-light\"");
                self.write_bmp_image(rect, raster, &ColorPalette::dark(), " class=\"on-dark\"");
            }
        }
    }

    fn write_bmp_image(
        &mut self,
        rect: Rect,
        raster: &Raster,
        palette: &ColorPalette,
        class: &str,
    ) {
        let Some(bytes) = encode_bmp(raster, palette) else { return };
        let data = base64::engine::general_purpose::STANDARD.encode(bytes);
        let bounds = bounds_attributes(rect);
        self.push_str(&format!(
            "<image{class} {bounds} \
             preserveAspectRatio=\"none\" style=\"image-rendering:pixelated\" \
             href=\"data:image/bmp;base64,{data}\"/>\n"
        ));
    }

    pub fn write_hatch_pattern(&mut self, items: &[SceneItem]) {
        fn find_hatch_color(items: &[SceneItem]) -> Option<ColorName> {
            items.iter().find_map(|i| match i {
                SceneItem::Hatch { color, .. } => Some(*color),
                SceneItem::Clip { items, .. } => find_hatch_color(items),
                _ => None,
            })
        }
        if let Some(color) = find_hatch_color(items) {
            let color = self.css_color(color);
            let id = self.id.clone();
            self.push_str(&format!(
                "<defs><pattern id=\"hatch-{id}\" width=\"8\" height=\"8\" \
                 patternUnits=\"userSpaceOnUse\">\
                 <path d=\"M-2 2L2 -2M0 8L8 0M6 10L10 6\" stroke=\"{color}\" \
                 stroke-opacity=\"0.55\"/></pattern></defs>\n"
            ));
        }
    }
}

fn bounds_attributes(rect: Rect) -> String {
    let [x, y, width, height] = [rect.x, rect.y, rect.w, rect.h].map(format_coord);
    format!("x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\"")
}

fn opacity_attribute(alpha: f64) -> String {
    if alpha < 1.0 {
        format!(" opacity=\"{}\"", format_coord(alpha.max(0.0)))
    } else {
        String::new()
    }
}
