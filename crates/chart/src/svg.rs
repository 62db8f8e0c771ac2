//! Renders a scene as SVG: either a standalone document with its own colours, or an inline SVG that
//! uses the CSS of its HTML page. All text is escaped, and no external resource is loaded.

mod escape;
mod path_data;
mod writer;

pub use escape::escape_xml;

use self::path_data::format_coord;
use self::writer::{ColorSource, SvgWriter};
use crate::color::{ColorName, ColorPalette, Fill};
use crate::scene::{Rect, Scene};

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
}
