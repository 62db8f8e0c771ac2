//! Paints a chart that takes no input, for the preview of a link.

use fwit_chart::plot::Plot;
use fwit_chart::scene::ChartSize;
use fwit_chart::viewport::Viewport;
use wasm_bindgen::JsCast as _;
use web_sys::{Element, HtmlElement};

use super::canvas::{CanvasPainter, CanvasSurface, device_pixel_ratio};

/// Sets the CSS height of an element below `parent`, and returns it. A hosted page allows no
/// `style` attributes in HTML.
pub fn set_height(parent: &Element, selector: &str, height: &str) -> Option<HtmlElement> {
    let element: HtmlElement = parent.query_selector(selector).ok()??.unchecked_into();
    element.style().set_property("height", height).ok()?;
    Some(element)
}

/// Paints on the canvas in `host`, at the size of `host`.
pub fn paint_chart_once(host: &Element, chart: &Plot, view: &Viewport) -> Option<()> {
    let painter = CanvasPainter::new(host).ok()?;
    let surface =
        CanvasSurface::new(&host.query_selector("canvas").ok()??.unchecked_into()).ok()?;
    let bounds = host.get_bounding_client_rect();
    let size = ChartSize::new(bounds.width(), bounds.height());
    let drawn = chart.draw(view, size, &|text, size| painter.measure_text_width(text, size));
    painter.paint(&surface, &drawn.scene, device_pixel_ratio());
    Some(())
}
