//! Computes the next viewport from an input event and the frame that is drawn.

use super::input::ChartInput;
use super::kept_range::apply_range_input;
use super::keyboard::handle_key;
use super::navigation::CursorNavigation;
use super::zoom::clamp_zoom_range;
use super::{ChartCursor, RangeSelection, Viewport};
use crate::scale::PlotFrame;

/// Returns the viewport after an input event. `frame` is the currently drawn frame.
pub fn apply_input<C: CursorNavigation + ?Sized>(
    view: &Viewport,
    input: ChartInput,
    frame: &PlotFrame,
    chart: &C,
) -> Viewport {
    let keeps_range = chart.snap_range(frame.x.domain()).is_some();
    if keeps_range && let Some(next) = apply_range_input(view, input, frame, chart) {
        return next;
    }
    let mut next = view.clone();
    match input {
        ChartInput::PointerMove(p) => {
            next.cursor = ChartCursor::at_point(frame, p, view.dragging);
            if view.dragging
                && let Some(selection) = &mut next.selection
            {
                selection.head = frame.x.to_clamped_value(p.x);
            }
        }
        ChartInput::PointerDown(p) if frame.plot.contains(p) => {
            let v = frame.x.to_clamped_value(p.x);
            next.dragging = true;
            next.selection = Some(RangeSelection { anchor: v, head: v });
            next.cursor = ChartCursor::at_point(frame, p, false);
        }
        ChartInput::PointerDown(_) => {}
        ChartInput::PointerUp(p) => {
            if view.dragging
                && let Some(begun) = view.selection
            {
                let selection = RangeSelection { head: frame.x.to_clamped_value(p.x), ..begun };
                if selection.is_drag(frame) {
                    next.x_range = clamp_zoom_range(chart, frame, selection.sorted_range());
                }
                next.selection = None;
            }
            next.dragging = false;
        }
        ChartInput::PointerLeave => {
            next.cursor = None;
            if view.dragging {
                next.selection = None;
            }
            next.dragging = false;
        }
        ChartInput::DoubleClick => {
            next.x_range = None;
            next.selection = None;
            next.dragging = false;
        }
        ChartInput::Key { key, shift } => handle_key(&mut next, key, shift, frame, chart),
        ChartInput::ToggleSeries(series) => next.toggle_series(series),
        ChartInput::SoloSeries { series, series_count } => next.toggle_solo(series, series_count),
        ChartInput::Zoom(x) => {
            next.x_range = x.and_then(|span| clamp_zoom_range(chart, frame, span));
        }
    }
    next
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scale::{AxisScale, ScaleKind};
    use crate::scene::{PixelPoint, Rect};
    use crate::viewport::{ChartKeyboardKey, CursorStep};

    struct StubChart;

    impl CursorNavigation for StubChart {
        fn x_domain(&self) -> [f64; 2] {
            [0.0, 100.0]
        }

        fn step_cursor(
            &self,
            view: &Viewport,
            _: &PlotFrame,
            step: CursorStep,
        ) -> Option<ChartCursor> {
            let x = view.cursor.map_or(-1.0, |c| c.x);
            let x = match step {
                CursorStep::Previous => x - 1.0,
                CursorStep::First => 0.0,
                CursorStep::Last => 100.0,
                _ => x + 1.0,
            };
            Some(ChartCursor { x: x.clamp(0.0, 100.0), y: None })
        }
    }

    fn frame_for(view: &Viewport) -> PlotFrame {
        PlotFrame {
            plot: Rect::new(50.0, 0.0, 200.0, 100.0),
            x: AxisScale::new(ScaleKind::Linear, view.visible_domain([0.0, 100.0]), [50.0, 250.0]),
            y: AxisScale::new(ScaleKind::Linear, [0.0, 1.0], [100.0, 0.0]),
        }
    }

    fn viewport_after(inputs: &[ChartInput]) -> Viewport {
        inputs
            .iter()
            .fold(Viewport::default(), |v, i| apply_input(&v, *i, &frame_for(&v), &StubChart))
    }

    const fn point_at_x(x: f64) -> PixelPoint {
        PixelPoint::new(x, 50.0)
    }

    #[test]
    fn a_drag_zooms_and_a_double_click_shows_all() {
        let drag = [
            ChartInput::PointerDown(point_at_x(100.0)),
            ChartInput::PointerMove(point_at_x(140.0)),
            ChartInput::PointerUp(point_at_x(150.0)),
        ];
        let v = viewport_after(&drag);
        assert_eq!((v.x_range, v.selection, v.dragging), (Some([25.0, 50.0]), None, false));
        let back = [&drag[..], &[ChartInput::DoubleClick]].concat();
        assert_eq!(viewport_after(&back).x_range, None);
        let reverse =
            [ChartInput::PointerDown(point_at_x(150.0)), ChartInput::PointerUp(point_at_x(100.0))];
        assert_eq!(viewport_after(&reverse).x_range, Some([25.0, 50.0]));
    }

    #[test]
    fn click_or_drag_from_outside_does_not_zoom() {
        assert_eq!(
            viewport_after(&[
                ChartInput::PointerDown(point_at_x(100.0)),
                ChartInput::PointerUp(point_at_x(102.0))
            ])
            .x_range,
            None
        );
        assert_eq!(
            viewport_after(&[
                ChartInput::PointerDown(point_at_x(10.0)),
                ChartInput::PointerUp(point_at_x(150.0))
            ]),
            Viewport::default()
        );
    }

    #[test]
    fn a_drag_beyond_the_plot_ends_at_its_edge() {
        let v = viewport_after(&[
            ChartInput::PointerDown(point_at_x(150.0)),
            ChartInput::PointerMove(point_at_x(900.0)),
            ChartInput::PointerUp(point_at_x(900.0)),
        ]);
        assert_eq!(v.x_range, Some([50.0, 100.0]));
    }

    #[test]
    fn arrows_move_and_shift_selects_and_enter_zooms() {
        let key = |key, shift| ChartInput::Key { key, shift };
        let v = viewport_after(&[
            key(ChartKeyboardKey::Right, false),
            key(ChartKeyboardKey::Right, true),
            key(ChartKeyboardKey::Right, true),
        ]);
        assert_eq!(v.selection.map(RangeSelection::sorted_range), Some([0.0, 2.0]));
        let v = viewport_after(&[
            key(ChartKeyboardKey::Right, false),
            key(ChartKeyboardKey::Right, true),
            key(ChartKeyboardKey::Enter, false),
        ]);
        assert_eq!((v.x_range, v.selection), (Some([0.0, 1.0]), None));
        let v = viewport_after(&[
            key(ChartKeyboardKey::Right, false),
            key(ChartKeyboardKey::Right, true),
            key(ChartKeyboardKey::Right, false),
        ]);
        assert_eq!(v.selection, None);
    }

    #[test]
    fn escape_drops_the_selection_first_and_then_the_zoom() {
        let mut v = Viewport { x_range: Some([10.0, 20.0]), ..Viewport::default() };
        v.selection = Some(RangeSelection { anchor: 11.0, head: 12.0 });
        let v = apply_input(
            &v,
            ChartInput::Key { key: ChartKeyboardKey::Escape, shift: false },
            &frame_for(&v),
            &StubChart,
        );
        assert_eq!((v.x_range, v.selection), (Some([10.0, 20.0]), None));
        let v = apply_input(
            &v,
            ChartInput::Key { key: ChartKeyboardKey::Escape, shift: false },
            &frame_for(&v),
            &StubChart,
        );
        assert_eq!(v.x_range, None);
    }

    #[test]
    fn plus_and_minus_undo_each_other_and_never_leave_the_data() {
        let plus = ChartInput::Key { key: ChartKeyboardKey::Plus, shift: false };
        let minus = ChartInput::Key { key: ChartKeyboardKey::Minus, shift: false };
        assert_eq!(viewport_after(&[plus]).x_range, Some([25.0, 75.0]));
        assert_eq!(viewport_after(&[plus, minus]).x_range, None);
        assert_eq!(viewport_after(&[minus]).x_range, None);
        let deep = viewport_after(&[plus; 60]);
        let [lo, hi] = deep.x_range.unwrap();
        assert!(hi > lo && hi - lo < 0.01 && lo > 49.0 && hi < 51.0, "{lo} {hi}");
    }

    #[test]
    fn view_pans_to_keep_the_cursor_visible() {
        let mut v = Viewport { x_range: Some([10.0, 20.0]), ..Viewport::default() };
        v.cursor = Some(ChartCursor { x: 20.0, y: None });
        let v = apply_input(
            &v,
            ChartInput::Key { key: ChartKeyboardKey::Right, shift: false },
            &frame_for(&v),
            &StubChart,
        );
        let [lo, hi] = v.x_range.unwrap();
        assert!((lo - 11.0).abs() < 1e-9 && (hi - 21.0).abs() < 1e-9);
    }

    #[test]
    fn series_can_be_toggled_and_soloed() {
        assert!(!viewport_after(&[ChartInput::ToggleSeries(2)]).is_series_visible(2));
        assert!(
            viewport_after(&[ChartInput::ToggleSeries(2), ChartInput::ToggleSeries(2)])
                .is_series_visible(2)
        );
        let v = viewport_after(&[ChartInput::SoloSeries { series: 1, series_count: 3 }]);
        assert!(!v.is_series_visible(0) && v.is_series_visible(1) && !v.is_series_visible(2));
        assert!(
            viewport_after(&[
                ChartInput::SoloSeries { series: 1, series_count: 3 },
                ChartInput::SoloSeries { series: 1, series_count: 3 }
            ])
            .hidden_series
            .is_empty()
        );
    }

    #[test]
    fn only_zoom_and_toggles_redraw_the_data() {
        let v = Viewport::default();
        assert!(!v.needs_redraw(&viewport_after(&[ChartInput::PointerMove(point_at_x(100.0))])));
        assert!(v.needs_redraw(&viewport_after(&[ChartInput::ToggleSeries(0)])));
    }

    #[test]
    fn leaving_drops_the_cursor_and_an_unfinished_drag() {
        let v = viewport_after(&[
            ChartInput::PointerDown(point_at_x(100.0)),
            ChartInput::PointerMove(point_at_x(140.0)),
            ChartInput::PointerLeave,
        ]);
        assert_eq!(v, Viewport::default());
    }
}
