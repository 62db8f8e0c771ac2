//! Turns pointer and keyboard events on a plot into changes of its figure.

use fwit_chart::readout::CursorReadout;
use fwit_chart::scene::PixelPoint;
use fwit_chart::viewport::{ChartInput, ChartKeyboardKey, Viewport};
use gloo_timers::callback::Timeout;
use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent, PointerEvent};

use super::plot::FigureSignals;
use super::state::FigureState;

/// How long the cursor must rest before its values are announced to screen readers.
const ANNOUNCE_DELAY_MS: u32 = 600;
/// If the pointer moves less between press and release, that is a click.
const MIN_DRAG_PX: f64 = 4.0;
/// The usual longest gap between the two clicks of a double click.
const DOUBLE_CLICK_MS: u32 = 400;
const PRIMARY_BUTTON: i16 = 0;

/// Returns the position of a pointer event, in CSS pixels from the plot's corner.
fn pointer_position(event: &PointerEvent) -> PixelPoint {
    PixelPoint::new(f64::from(event.offset_x()), f64::from(event.offset_y()))
}

fn is_click(down: PixelPoint, up: PixelPoint) -> bool {
    (down.x - up.x).hypot(down.y - up.y) < MIN_DRAG_PX
}

#[derive(Clone, Copy)]
pub(super) struct PlotInput {
    /// The values at the keyboard's cursor, for screen readers.
    pub announcement: RwSignal<String>,
    state: FigureState,
    on_pick: Option<Callback<usize>>,
    on_click: Option<Callback<()>>,
    click_timer: StoredValue<Option<Timeout>, LocalStorage>,
    pressed_at: StoredValue<Option<PixelPoint>>,
    readout: Signal<CursorReadout>,
    announce_timer: StoredValue<Option<Timeout>, LocalStorage>,
}

impl PlotInput {
    pub fn new(
        state: FigureState,
        on_pick: Option<Callback<usize>>,
        on_click: Option<Callback<()>>,
    ) -> PlotInput {
        let FigureSignals { chart, view, frame, .. } = state.signals;
        let readout = Signal::derive(move || match frame.get() {
            Some(frame) => chart.with(|chart| view.with(|view| chart.readout(view, &frame))),
            None => CursorReadout::default(),
        });
        PlotInput {
            announcement: RwSignal::new(String::new()),
            state,
            on_pick,
            on_click,
            click_timer: StoredValue::new_local(None),
            pressed_at: StoredValue::new(None),
            readout,
            announce_timer: StoredValue::new_local(None),
        }
    }

    pub fn on_pointer_down(self, event: &PointerEvent) {
        if event.button() != PRIMARY_BUTTON {
            return;
        }
        if let Some(target) = event.current_target().and_then(|t| t.dyn_into::<Element>().ok()) {
            // Without capture, a drag ends when the pointer leaves the plot, which is not an error.
            let _ = target.set_pointer_capture(event.pointer_id());
        }
        let down = pointer_position(event);
        self.pressed_at.set_value(Some(down));
        self.state.apply(ChartInput::PointerDown(down));
    }

    pub fn on_pointer_move(self, event: &PointerEvent) {
        self.state.apply(ChartInput::PointerMove(pointer_position(event)));
    }

    pub fn on_pointer_up(self, event: &PointerEvent) {
        let up = pointer_position(event);
        let down = self.pressed_at.write_value().take();
        self.state.apply(ChartInput::PointerUp(up));
        if !down.is_some_and(|down| is_click(down, up)) {
            return;
        }
        let has_picked = self.pick_item_at_cursor();
        if !has_picked && event.pointer_type() != "touch" {
            self.report_click();
        }
    }

    pub fn on_double_click(self) {
        self.click_timer.set_value(None);
        self.state.apply(ChartInput::DoubleClick);
    }

    /// In a zoomed chart, it waits for a second click, because a double click resets the zoom.
    fn report_click(self) {
        let Some(on_click) = self.on_click else { return };
        if self.state.signals.view.with_untracked(|view| view.x_range.is_none()) {
            return on_click.run(());
        }
        let timer = Timeout::new(DOUBLE_CLICK_MS, move || {
            on_click.try_run(());
        });
        self.click_timer.set_value(Some(timer));
    }

    pub fn on_pointer_leave(self, event: &PointerEvent) {
        // A finger leaves the chart when it is lifted, but its tooltip is still to be read.
        if event.pointer_type() != "touch" {
            self.state.apply(ChartInput::PointerLeave);
        }
    }

    pub fn on_key_down(self, event: &KeyboardEvent) {
        if event.ctrl_key() || event.meta_key() || event.alt_key() {
            return;
        }
        let Some(key) = ChartKeyboardKey::parse(&event.key()) else { return };
        let has_something_to_end = |view: &Viewport| {
            view.selection.is_some()
                || view.range.is_some()
                || view.area.is_some()
                || view.x_range.is_some()
        };
        // Otherwise Escape also closes an enlarged chart.
        if key != ChartKeyboardKey::Escape
            || self.state.signals.view.with_untracked(has_something_to_end)
        {
            event.prevent_default();
        }
        if key == ChartKeyboardKey::Enter
            && self.state.signals.view.with_untracked(|view| view.selection.is_none())
        {
            self.pick_item_at_cursor();
        }
        self.state.apply(ChartInput::Key { key, shift: event.shift_key() });
        self.announce_after_delay();
    }

    /// Returns whether there was one.
    fn pick_item_at_cursor(self) -> bool {
        let FigureSignals { chart, view, frame, .. } = self.state.signals;
        let (Some(on_pick), Some(frame)) = (self.on_pick, frame.get_untracked()) else {
            return false;
        };
        let picked = chart.with_untracked(|chart| {
            view.with_untracked(|view| chart.item_index_at_cursor(view, &frame))
        });
        if let Some(picked) = picked {
            on_pick.run(picked);
        }
        picked.is_some()
    }

    /// Cancels the announcement of an earlier key.
    fn announce_after_delay(self) {
        let timer = Timeout::new(ANNOUNCE_DELAY_MS, move || {
            if let Some(readout) = self.readout.try_get_untracked() {
                self.announcement.try_set(readout.screen_reader_text());
            }
        });
        self.announce_timer.set_value(Some(timer));
    }
}
