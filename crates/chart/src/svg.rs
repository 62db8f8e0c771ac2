//! Renders a scene as SVG: either a standalone document with its own colours, or an inline SVG that
//! uses the CSS of its HTML page. All text is escaped, and no external resource is loaded.

use base64::Engine as _;

use crate::color::{ColorName, ColorPalette, Fill};
use crate::number::trim_trailing_zeros;
use crate::scene::{
    MarkerShape, PixelPoint, Raster, Rect, Scene, SceneItem, Stroke, StrokeWidth, TextAnchor,
    TextBaseline, TextLabel, TextSize,
};

/// The scene as an SVG document with a background. `title` and `description` are for screen
/// readers.
pub fn render_document(
    scene: &Scene,
    palette: &ColorPalette,
    title: &str,
    description: &str,
) -> String {
    let width = format_coord(scene.width);
    let height = format_coord(scene.height);
    let mut opening = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" role=\"img\" font-family=\"system-ui, sans-serif\">\n"
    );
    opening += &format!(
        "<title>{}</title>\n<desc>{}</desc>\n",
        escape_xml(title),
        escape_xml(description)
    );
    let id = format!("{:x}", document_hash(title, description, scene));
    let mut w = SvgWriter::new(opening, ColorSource::Palette(palette), id);
    w.write_hatch_pattern(&scene.items);
    let background = Rect::new(0.0, 0.0, scene.width, scene.height);
    w.write_rects(&[background], Fill::solid(ColorName::Surface));
    w.write_items(&scene.items);
    w.finish()
}

/// Renders the scene as an inline SVG for an HTML page. Its colours are the page's CSS properties
/// ([`ColorName::css_property`]), so that it follows the page's theme. `id` must be unique in the
/// page, and consist of letters, digits and dashes. `label` describes the chart for screen readers.
/// A raster can't use CSS properties, so it is included twice, with the classes `on-light` and
/// `on-dark`.
pub fn render_inline(scene: &Scene, id: &str, label: &str) -> String {
    let width = format_coord(scene.width);
    let height = format_coord(scene.height);
    let opening = format!(
        "<svg viewBox=\"0 0 {width} {height}\" role=\"img\" aria-label=\"{}\">\n",
        escape_xml(label)
    );
    let mut w = SvgWriter::new(opening, ColorSource::CssProperties, escape_xml(id));
    w.write_hatch_pattern(&scene.items);
    w.write_items(&scene.items);
    w.finish()
}

/// A hash that identifies a document (FNV-1a). The IDs of clip paths and patterns must be unique if
/// several documents are in one page.
fn document_hash(title: &str, description: &str, scene: &Scene) -> u32 {
    let size = format!("{}x{}x{}", scene.width, scene.height, scene.items.len());
    let bytes = title.bytes().chain(description.bytes()).chain(size.bytes());
    bytes.fold(0x811c_9dc5, |hash, b| (hash ^ u32::from(b)).wrapping_mul(0x0100_0193))
}

/// Where colours come from.
enum ColorSource<'a> {
    /// Written as values.
    Palette(&'a ColorPalette),
    /// The page's CSS properties.
    CssProperties,
}

/// Writes the items of a scene as SVG elements.
struct SvgWriter<'a> {
    out: String,
    color_source: ColorSource<'a>,
    clip_count: usize,
    /// Makes the names of clips and patterns unique.
    id: String,
}

impl<'a> SvgWriter<'a> {
    /// Continues after `opening`, which has the start tag of the `svg` element.
    fn new(opening: String, color_source: ColorSource<'a>, id: String) -> Self {
        Self { out: opening, color_source, clip_count: 0, id }
    }

    /// Closes the `svg` element.
    fn finish(self) -> String {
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

    fn write_items(&mut self, items: &[SceneItem]) {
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

    fn write_rects(&mut self, rects: &[Rect], fill: Fill) {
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

    fn write_hatch_pattern(&mut self, items: &[SceneItem]) {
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

/// A coordinate with at most two decimals. Numbers that are not finite become 0.
fn format_coord(v: f64) -> String {
    if !v.is_finite() {
        return "0".to_owned();
    }
    let text = format!("{v:.2}");
    let text = trim_trailing_zeros(&text);
    if text == "-0" { "0".to_owned() } else { text.to_owned() }
}

fn append_vertex(d: &mut String, starts_subpath: bool, point: PixelPoint) {
    let command = if starts_subpath { 'M' } else { 'L' };
    *d += &format!("{command}{} {}", format_coord(point.x), format_coord(point.y));
}

fn polyline_path_data(points: &[PixelPoint], close: bool) -> String {
    let mut d = String::with_capacity(points.len() * 12);
    for segment in points.split(|p| !p.is_drawable()).filter(|s| s.len() > 1) {
        for (i, p) in segment.iter().enumerate() {
            append_vertex(&mut d, i == 0, *p);
        }
        if close {
            d.push('Z');
        }
    }
    d
}

fn segments_path_data(ends: &[[PixelPoint; 2]]) -> String {
    let mut d = String::new();
    for [from, to] in ends.iter().filter(|[from, to]| from.is_drawable() && to.is_drawable()) {
        append_vertex(&mut d, true, *from);
        append_vertex(&mut d, false, *to);
    }
    d
}

fn markers_path_data(centres: &[PixelPoint], shape: MarkerShape, radius: f64) -> String {
    let outline = shape.outline_vertices(radius);
    let mut d = String::new();
    for centre in centres.iter().filter(|centre| centre.is_drawable()) {
        if shape == MarkerShape::Circle {
            d += &circle_path_data(*centre, radius);
            continue;
        }
        for vertex in &outline {
            let point = PixelPoint::new(centre.x + vertex.dx, centre.y + vertex.dy);
            append_vertex(&mut d, vertex.starts_subpath, point);
        }
        if !shape.is_stroked() {
            d.push('Z');
        }
    }
    d
}

/// Two half circles, because an arc can't end where it begins.
fn circle_path_data(centre: PixelPoint, radius: f64) -> String {
    let [x, y, r, across] = [centre.x - radius, centre.y, radius, 2.0 * radius].map(format_coord);
    format!("M{x} {y}a{r} {r} 0 1 0 {across} 0a{r} {r} 0 1 0 -{across} 0Z")
}

/// Escapes text for XML. Characters that XML forbids are removed, as are characters that change the
/// text's direction.
fn escape_xml(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            '\t' | '\n' | '\r' => out.push(' '),
            c if c < ' ' || matches!(c, '\u{fffe}' | '\u{ffff}') => {}
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {}
            c => out.push(c),
        }
    }
    out
}

const FILE_HEADER_BYTES: u32 = 14;
/// The size of a BITMAPV4HEADER.
const INFO_HEADER_BYTES: u32 = 108;
const PIXEL_DATA_OFFSET: u32 = FILE_HEADER_BYTES + INFO_HEADER_BYTES;
/// Uncompressed, with a mask for each channel.
const BI_BITFIELDS: u32 = 3;
/// 72 pixels per inch.
const PIXELS_PER_METRE: u32 = 2835;
/// Red, green, blue and alpha.
const CHANNEL_MASKS: [u32; 4] = [0x00ff_0000, 0x0000_ff00, 0x0000_00ff, 0xff00_0000];
const SRGB_COLOR_SPACE: u32 = u32::from_be_bytes(*b"sRGB");

/// The raster as a bitmap file (BITMAPV4HEADER, 32 bits with alpha). `None` if it is empty, or if
/// its levels do not match its size.
fn encode_bmp(raster: &Raster, palette: &ColorPalette) -> Option<Vec<u8>> {
    let width = u32::try_from(raster.width).ok()?;
    let height = u32::try_from(raster.height).ok()?;
    if width == 0 || height == 0 || raster.levels.len() != raster.width * raster.height {
        return None;
    }
    let pixel_bytes = width.checked_mul(height)?.checked_mul(4)?;
    let file_bytes = PIXEL_DATA_OFFSET + pixel_bytes;

    let mut out = Vec::with_capacity(file_bytes as usize);
    out.extend_from_slice(b"BM");
    let reserved = 0;
    append_fields(&mut out, &[file_bytes, reserved, PIXEL_DATA_OFFSET]);

    append_fields(&mut out, &[INFO_HEADER_BYTES, width, height]);
    // One plane and 32 bits per pixel, as 16-bit fields.
    out.extend_from_slice(&[1, 0, 32, 0]);
    append_fields(&mut out, &[BI_BITFIELDS, pixel_bytes, PIXELS_PER_METRE, PIXELS_PER_METRE]);
    // There is no colour table, so both of its counts are zero.
    append_fields(&mut out, &[0, 0]);
    append_fields(&mut out, &CHANNEL_MASKS);
    append_fields(&mut out, &[SRGB_COLOR_SPACE]);
    // The remaining fields are ignored for sRGB.
    out.resize(PIXEL_DATA_OFFSET as usize, 0);

    // The bottom row comes first.
    for row in raster.levels.chunks_exact(raster.width).rev() {
        for &level in row {
            let color = palette.ramp().color(level);
            let alpha = if level == 0 { 0 } else { 255 };
            out.extend_from_slice(&[color.b, color.g, color.r, alpha]);
        }
    }
    Some(out)
}

fn append_fields(out: &mut Vec<u8>, fields: &[u32]) {
    for field in fields {
        out.extend_from_slice(&field.to_le_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::{
        ChartSize, DashPattern, MarkerShape, PixelPoint, Raster, SceneItem, Stroke, TextAnchor,
        TextBaseline, TextLabel, TextSize,
    };

    fn render_items(items: Vec<SceneItem>) -> String {
        let mut scene = Scene::new(ChartSize::new(100.0, 50.0));
        scene.items = items;
        render_document(&scene, &ColorPalette::light(), "A <title> & \"more\"", "It's a 'test'")
    }

    fn text_item(text: &str) -> SceneItem {
        SceneItem::Text(TextLabel {
            position: PixelPoint::new(10.0, 20.0),
            text: text.into(),
            anchor: TextAnchor::Middle,
            baseline: TextBaseline::Middle,
            size: TextSize::Small,
            color: ColorName::Text,
        })
    }

    /// Checks that every element in the document is closed, and every attribute quoted. Returns the
    /// names of its elements.
    fn assert_well_formed(doc: &str) -> Vec<String> {
        let mut names = Vec::new();
        let mut open = Vec::new();
        let mut rest = doc;
        while let Some(i) = rest.find('<') {
            let text = &rest[..i];
            assert!(
                !text.contains('>') && text.matches('&').count() == text.matches(';').count(),
                "{text}"
            );
            let end = rest[i..].find('>').map(|e| i + e).unwrap();
            let tag = &rest[i + 1..end];
            assert!(tag.matches('"').count().is_multiple_of(2), "{tag}");
            assert!(!tag.contains("NaN") && !tag.contains("inf"), "{tag}");
            let name = tag.trim_start_matches('/').split([' ', '/']).next().unwrap().to_owned();
            if tag.starts_with('/') {
                assert_eq!(open.pop(), Some(name));
            } else {
                if !tag.ends_with('/') {
                    open.push(name.clone());
                }
                names.push(name);
            }
            rest = &rest[end + 1..];
        }
        assert!(open.is_empty(), "{open:?}");
        names
    }

    #[test]
    fn every_kind_of_item_is_well_formed() {
        let points = vec![
            PixelPoint::new(1.0, 2.0),
            PixelPoint::new(3.0, 4.5),
            PixelPoint::BREAK,
            PixelPoint::new(5.0, 6.0),
        ];
        let r = Rect::new(1.0, 1.0, 5.0, 5.0);
        let raster = Raster { width: 2, height: 1, levels: vec![0, 255] };
        let mut items = vec![
            SceneItem::Path {
                points: points.clone(),
                stroke: Stroke::hairline(ColorName::Axis).with_dash(DashPattern::Dotted),
            },
            SceneItem::Segments {
                ends: vec![[points[0], points[1]], [points[0], PixelPoint::BREAK]],
                stroke: Stroke::solid(ColorName::Grid, 2.0),
            },
            SceneItem::Area {
                points: points.clone(),
                fill: Fill::translucent(ColorName::Band, 0.5),
            },
            SceneItem::Rects { rects: vec![r, r], fill: Fill::solid(ColorName::Warn) },
            SceneItem::Hatch { rects: vec![r], color: ColorName::Hatch },
            SceneItem::Image { rect: r, raster },
            text_item("a < b & c > d"),
        ];
        for shape in [
            MarkerShape::Circle,
            MarkerShape::Square,
            MarkerShape::Diamond,
            MarkerShape::TriangleUp,
            MarkerShape::TriangleDown,
            MarkerShape::Plus,
            MarkerShape::Cross,
        ] {
            for hollow in [false, true] {
                let points = points.clone();
                let fill = Fill::solid(ColorName::for_series(3));
                items.push(SceneItem::Markers { points, shape, radius: 3.0, fill, hollow });
            }
        }
        let names = assert_well_formed(&render_items(vec![
            SceneItem::Clip { rect: r, items: items.clone() },
            SceneItem::Clip { rect: r, items },
        ]));
        for want in
            ["svg", "title", "desc", "pattern", "clipPath", "g", "path", "rect", "image", "text"]
        {
            assert!(names.iter().any(|n| n == want), "{want}");
        }
    }

    #[test]
    fn all_text_is_escaped() {
        let doc = render_items(vec![text_item("</text><script>\u{0}\u{b}alert('x')</script>")]);
        assert!(!doc.contains("<script") && doc.contains("&lt;script&gt;alert(&#39;x&#39;)"));
        assert!(doc.contains("<title>A &lt;title&gt; &amp; &quot;more&quot;</title>"));
    }

    #[test]
    fn inline_svg_uses_css_colors() {
        let mut scene = Scene::new(ChartSize::new(100.0, 50.0));
        let r = Rect::new(1.0, 1.0, 5.0, 5.0);
        let raster = Raster { width: 1, height: 1, levels: vec![255] };
        scene.items = vec![
            text_item("a < b"),
            SceneItem::Hatch { rects: vec![r], color: ColorName::Hatch },
            SceneItem::Image { rect: r, raster },
        ];
        let text = render_inline(&scene, "c1", "Title: \"x\"");
        let images = assert_well_formed(&text).iter().filter(|name| *name == "image").count();
        assert!(text.contains("fill=\"var(--text)\"") && !text.contains("fill=\"#"), "{text}");
        assert!(text.contains("url(#hatch-c1)") && text.contains("aria-label=\"Title: &quot;x&"));
        assert!(images == 2 && text.contains("on-light") && text.contains("on-dark"));
    }

    #[test]
    fn a_path_breaks_where_its_points_do() {
        let p = |x| PixelPoint::new(x, 0.0);
        assert_eq!(
            polyline_path_data(&[p(0.0), p(1.0), PixelPoint::BREAK, p(2.0), p(3.0)], false),
            "M0 0L1 0M2 0L3 0"
        );
        assert_eq!(polyline_path_data(&[p(0.0), p(1.25)], true), "M0 0L1.25 0Z");
    }

    #[test]
    fn coordinates_have_at_most_two_decimals() {
        assert_eq!(
            [format_coord(1.0), format_coord(0.126), format_coord(-0.001), format_coord(f64::NAN)],
            ["1", "0.13", "0", "0"]
        );
    }

    #[test]
    fn bmp_has_expected_size_and_bottom_up_rows() {
        let raster = Raster { width: 1, height: 2, levels: vec![255, 0] };
        let b = encode_bmp(&raster, &ColorPalette::light()).unwrap();
        assert_eq!((b.len(), &b[..2]), (122 + 8, &b"BM"[..]));
        assert_eq!((b[125], b[129]), (0, 255), "the lower row comes first, and is empty");
        assert_eq!(
            encode_bmp(&Raster { width: 2, height: 2, levels: vec![1] }, &ColorPalette::light()),
            None
        );
    }
}
