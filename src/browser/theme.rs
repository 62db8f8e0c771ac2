//! The page's colours and font for the painter, read from CSS.

use fwit_chart::color::{ColorName, ColorPalette, RgbColor};
use wasm_bindgen::prelude::*;
use web_sys::{CanvasRenderingContext2d, Element, HtmlCanvasElement, HtmlElement};

use super::listener::EventListener;
use super::observers::MutationWatcher;

/// Returns whether the user prefers a dark colour scheme.
fn prefers_dark() -> bool {
    web_sys::window()
        .and_then(|w| w.match_media("(prefers-color-scheme: dark)").ok().flatten())
        .is_some_and(|m| m.matches())
}

/// Returns the palette that CSS computes for the root element. Undefined properties fall back to the
/// built-in palette.
///
/// Each colour is painted and read back, so that every CSS colour works: `light-dark()`, `oklch()`,
/// names.
pub fn read_css_palette() -> Result<ColorPalette, JsValue> {
    let window = web_sys::window().ok_or("this thread has no window")?;
    let document = window.document().ok_or("this window has no document")?;
    let count = ColorName::ALL.len();
    let canvas: HtmlCanvasElement = document.create_element("canvas")?.unchecked_into();
    canvas.set_width(count as u32);
    canvas.set_height(1);
    let options = js_sys::Object::new();
    js_sys::Reflect::set(&options, &"willReadFrequently".into(), &JsValue::TRUE)?;
    let context: CanvasRenderingContext2d = canvas
        .get_context_with_context_options("2d", &options)?
        .ok_or("no 2d canvas")?
        .unchecked_into();
    // In the body, it would make the browser compute the styles of the page again, for each chart.
    let probe: HtmlElement = document.create_element("template")?.unchecked_into();
    document.query_selector("head")?.ok_or("this document has no head")?.append_child(&probe)?;
    let built_in = if prefers_dark() { ColorPalette::dark() } else { ColorPalette::light() };
    let style = window.get_computed_style(&probe)?.ok_or("no computed style")?;
    for (i, color) in ColorName::ALL.into_iter().enumerate() {
        let fallback = built_in.color(color).to_css_hex();
        probe
            .style()
            .set_property("color", &format!("var({}, {fallback})", color.css_property()))?;
        context.set_fill_style_str(&style.get_property_value("color")?);
        context.fill_rect(i as f64, 0.0, 1.0, 1.0);
    }
    probe.remove();
    let data = context.get_image_data(0.0, 0.0, count as f64, 1.0)?.data();
    let colors = std::array::from_fn(|i| {
        let channel = |k: usize| data.get(i * 4 + k).copied().unwrap_or(0);
        RgbColor { r: channel(0), g: channel(1), b: channel(2) }
    });
    Ok(ColorPalette::new(colors))
}

/// Returns the font family that CSS computes for `host`.
pub fn read_font_family(host: &Element) -> String {
    web_sys::window()
        .and_then(|w| w.get_computed_style(host).ok().flatten())
        .and_then(|s| s.get_property_value("font-family").ok())
        .filter(|f| !f.is_empty())
        .unwrap_or_else(|| "system-ui, sans-serif".to_owned())
}

/// Reports when the colours may have changed: on a change of the system's colour scheme or of the
/// root element's attributes.
#[derive(Debug)]
pub struct ThemeWatcher {
    _scheme: EventListener,
    _attributes: MutationWatcher,
}

impl ThemeWatcher {
    /// Calls `on_change` after each change, until dropped.
    pub fn new(on_change: impl Fn() + Clone + 'static) -> Result<Self, JsValue> {
        let window = web_sys::window().ok_or("this thread has no window")?;
        let media =
            window.match_media("(prefers-color-scheme: dark)")?.ok_or("no media queries")?;
        let root = window.document().and_then(|d| d.document_element()).ok_or("no document")?;
        let on_scheme_change = on_change.clone();
        Ok(Self {
            _scheme: EventListener::new(&media, "change", move |_| on_scheme_change()),
            _attributes: MutationWatcher::watch_attributes(
                &root,
                &["class", "style", "data-theme", "data-scheme"],
                on_change,
            )?,
        })
    }
}
