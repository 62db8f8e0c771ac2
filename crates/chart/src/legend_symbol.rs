//! Renders the legend symbol of a series as a small SVG. Its colour comes from the page's CSS.

use crate::color::ColorName;
use crate::legend::LegendSymbol;
use crate::scene::{DashPattern, MarkerShape, OutlineVertex};

/// Renders the symbol as an inline SVG of 26 by 12 pixels. It is hidden from screen readers, which
/// read the series name instead.
pub fn render_symbol_svg(symbol: LegendSymbol, color: ColorName) -> String {
    let color = color.css_property();
    let line = |dash: DashPattern| {
        let pattern: Vec<String> = dash.dash_array().iter().map(f64::to_string).collect();
        format!(
            "<path d=\"M1 6H25\" stroke=\"var({color})\" stroke-width=\"2\" \
             stroke-dasharray=\"{}\"/>",
            pattern.join(" ")
        )
    };
    let inner = match symbol {
        LegendSymbol::Line(dash) => line(dash),
        LegendSymbol::LineWithMarker(dash, shape) => line(dash) + &marker_svg(shape, color),
        LegendSymbol::Marker(shape) => marker_svg(shape, color),
        LegendSymbol::Patch => {
            format!(
                "<rect x=\"5\" y=\"1\" width=\"16\" height=\"10\" rx=\"1\" fill=\"var({color})\"/>"
            )
        }
        LegendSymbol::Hatch => {
            format!("<path d=\"M5 11L15 1M11 11L21 1\" stroke=\"var({color})\"/>")
        }
    };
    format!(
        "<svg width=\"26\" height=\"12\" viewBox=\"0 0 26 12\" aria-hidden=\"true\" \
         fill=\"none\">{inner}</svg>"
    )
}

fn marker_svg(shape: MarkerShape, color: &str) -> String {
    const MARKER_RADIUS_PX: f64 = 4.0;
    if shape == MarkerShape::Circle {
        return format!(
            "<circle cx=\"13\" cy=\"6\" r=\"{MARKER_RADIUS_PX}\" fill=\"var({color})\"/>"
        );
    }
    let mut d = String::new();
    for OutlineVertex { dx, dy, starts_subpath } in shape.outline_vertices(MARKER_RADIUS_PX) {
        let command = if starts_subpath { 'M' } else { 'L' };
        d += &format!("{command}{:.1} {:.1}", 13.0 + dx, 6.0 + dy);
    }
    if shape.is_stroked() {
        format!("<path d=\"{d}\" stroke=\"var({color})\" stroke-width=\"2\"/>")
    } else {
        format!("<path d=\"{d}Z\" fill=\"var({color})\"/>")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn symbols_are_distinct_and_use_css_colors() {
        let mut seen = Vec::new();
        let shapes = (0..6).map(|i| LegendSymbol::Marker(MarkerShape::for_series(i)));
        let lines = (2..6).map(|i| LegendSymbol::Line(DashPattern::for_series(i)));
        for symbol in shapes.chain(lines).chain([
            LegendSymbol::Patch,
            LegendSymbol::Hatch,
            LegendSymbol::Marker(MarkerShape::Cross),
        ]) {
            let text = render_symbol_svg(symbol, ColorName::for_series(2));
            assert!(text.contains("var(--series-3)") && text.ends_with("</svg>"));
            assert!(!seen.contains(&text), "{symbol:?}");
            seen.push(text);
        }
    }
}
