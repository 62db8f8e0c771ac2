//! Connects a figure's signals to its canvases, once those are in the page.

use leptos::html;
use leptos::prelude::*;
use wasm_bindgen::JsValue;

use super::plot::{CanvasPlot, FigureSignals, MountedPlotHolder};
use crate::browser::describe_js_error;

/// The plot's elements, and the drawing on them once they are in the page.
#[derive(Clone, Copy)]
pub(super) struct PlotCanvases {
    pub host: NodeRef<html::Div>,
    pub data: NodeRef<html::Canvas>,
    pub overlay: NodeRef<html::Canvas>,
    signals: FigureSignals,
    plot: MountedPlotHolder,
    /// Why the chart could not be drawn or saved.
    pub failure: RwSignal<Option<String>>,
}

impl PlotCanvases {
    pub(super) fn new(signals: FigureSignals) -> PlotCanvases {
        let canvases = PlotCanvases {
            host: NodeRef::new(),
            data: NodeRef::new(),
            overlay: NodeRef::new(),
            signals,
            plot: StoredValue::new_local(None),
            failure: RwSignal::new(None),
        };
        Effect::new(move |_| canvases.mount());
        Effect::new(move |_| canvases.request_redraw());
        canvases
    }

    /// Tracks the elements.
    fn mount(self) {
        let (Some(host), Some(data), Some(overlay)) =
            (self.host.get(), self.data.get(), self.overlay.get())
        else {
            return;
        };
        match untrack(|| CanvasPlot::mount(&host, &data, &overlay, self.signals, self.plot)) {
            Ok(plot) => self.plot.set_value(Some(plot)),
            Err(error) => {
                let reason = describe_js_error(&error);
                self.failure.set(Some(format!("The chart cannot be drawn: {reason}")));
            }
        }
    }

    /// Tracks everything that the picture depends on.
    fn request_redraw(self) {
        self.signals.chart.track();
        self.signals.view.track();
        self.signals.size.track();
        self.signals.theme_version.track();
        self.plot.with_value(|plot| {
            if let Some(plot) = plot {
                plot.request_redraw();
            }
        });
    }

    pub(super) fn export(self, save: fn(&CanvasPlot, FigureSignals) -> Result<(), JsValue>) {
        let result =
            self.plot.with_value(|plot| plot.as_ref().map(|plot| save(plot, self.signals)));
        if let Some(Err(error)) = result {
            let reason = describe_js_error(&error);
            self.failure.set(Some(format!("The picture could not be saved: {reason}")));
        }
    }
}
