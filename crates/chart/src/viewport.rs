//! The state of a chart's view: zoom, cursor, selection and hidden series.
//!
//! It is stored in values, not pixels, so that it remains valid after a resize, and several charts
//! can share a cursor.

use crate::scale::PlotFrame;
use crate::scene::PixelPoint;

/// A drag shorter than this many pixels is a click.
const MIN_DRAG_PX: f64 = 4.0;

/// The position of the cursor, in values of the chart's axes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ChartCursor {
    /// Horizontal position.
    pub x: f64,
    /// Vertical position. `None` if the cursor comes from another chart, or is for a whole column.
    pub y: Option<f64>,
}

impl ChartCursor {
    /// `None` outside the plot, except during a drag.
    fn at_point(frame: &PlotFrame, p: PixelPoint, is_dragging: bool) -> Option<ChartCursor> {
        (is_dragging || frame.plot.contains(p)).then(|| ChartCursor {
            x: frame.x.to_clamped_value(p.x),
            y: Some(frame.y.to_clamped_value(p.y)),
        })
    }
}

/// A selected part of the x axis, in values. Its ends may be in any order.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RangeSelection {
    /// Where the selection began.
    pub anchor: f64,
    /// Its current end.
    pub head: f64,
}

impl RangeSelection {
    /// Its ends in ascending order.
    pub(crate) fn sorted_range(self) -> [f64; 2] {
        [self.anchor.min(self.head), self.anchor.max(self.head)]
    }

    /// Whether it is long enough not to be a click.
    fn is_drag(self, frame: &PlotFrame) -> bool {
        (frame.x.to_px(self.anchor) - frame.x.to_px(self.head)).abs() >= MIN_DRAG_PX
    }
}

/// The state of a chart's view.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Viewport {
    /// The visible part of the x axis; `None` for all of it.
    pub x_range: Option<[f64; 2]>,
    /// Indices of the hidden series, ascending.
    pub hidden_series: Vec<usize>,
    /// The position of the cursor.
    pub cursor: Option<ChartCursor>,
    /// The part selected by dragging, or with Shift and the arrow keys.
    pub selection: Option<RangeSelection>,
    /// The range that stays selected, in a chart that [keeps one](CursorNavigation::snap_range).
    pub range: Option<[f64; 2]>,
    /// The lower left and the upper right corner of the selected area, in a chart that
    /// [selects one](CursorNavigation::selects_area).
    pub area: Option<[[f64; 2]; 2]>,
    /// The corner at which the selection of an area began.
    pub area_anchor: Option<[f64; 2]>,
    /// Whether the user is dragging.
    pub dragging: bool,
}

impl Viewport {
    pub fn is_series_visible(&self, series_index: usize) -> bool {
        !self.hidden_series.contains(&series_index)
    }

    fn toggle_series(&mut self, series: usize) {
        match self.hidden_series.binary_search(&series) {
            Ok(index) => {
                self.hidden_series.remove(index);
            }
            Err(index) => self.hidden_series.insert(index, series),
        }
    }

    /// Hides all other series, or shows them again if exactly those are hidden.
    fn toggle_solo(&mut self, series: usize, series_count: usize) {
        let others: Vec<usize> = (0..series_count).filter(|other| *other != series).collect();
        self.hidden_series = if self.hidden_series == others { Vec::new() } else { others };
    }

    /// The part of `full_domain` that is shown.
    pub(crate) fn visible_domain(&self, full_domain: [f64; 2]) -> [f64; 2] {
        self.x_range.unwrap_or(full_domain)
    }

    /// Whether changing to `other` requires redrawing the data, not only the overlay.
    pub fn needs_redraw(&self, other: &Self) -> bool {
        self.x_range != other.x_range
            || self.hidden_series != other.hidden_series
            || self.range != other.range
    }
}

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
    if chart.selects_area()
        && let Some(next) = apply_area_input(view, input, frame, chart)
    {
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

/// Where a key moves the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CursorStep {
    Previous,
    Next,
    Up,
    Down,
    /// To the first visible value.
    First,
    /// To the last visible value.
    Last,
}

/// How the cursor moves through a chart's values.
pub trait CursorNavigation {
    /// The full range of the x axis.
    fn x_domain(&self) -> [f64; 2] {
        [0.0, 1.0]
    }

    /// The next position of the cursor. Without a cursor, it starts at the first visible value.
    /// `None` if there are no values.
    fn step_cursor(
        &self,
        _view: &Viewport,
        _frame: &PlotFrame,
        _step: CursorStep,
    ) -> Option<ChartCursor> {
        None
    }

    /// Extends a range of x values to the whole periods that they represent.
    fn extend_to_periods(&self, range: [f64; 2]) -> [f64; 2] {
        range
    }

    /// The whole periods that a selection covers, if the chart keeps it as its range. Other charts
    /// zoom in on a selection.
    fn snap_range(&self, _selection: [f64; 2]) -> Option<[f64; 2]> {
        None
    }

    /// Whether a drag selects an area, instead of a part of the x axis.
    fn selects_area(&self) -> bool {
        false
    }
}

/// A user input event. Points are CSS pixels from the chart's top left corner.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ChartInput {
    /// The pointer moved here.
    PointerMove(PixelPoint),
    /// The main button was pressed here.
    PointerDown(PixelPoint),
    /// The main button was released here.
    PointerUp(PixelPoint),
    /// The pointer left, or the browser cancelled the gesture.
    PointerLeave,
    /// A double click, which resets the zoom.
    DoubleClick,
    Key {
        key: ChartKeyboardKey,
        shift: bool,
    },
    /// Shows or hides the n-th series.
    ToggleSeries(usize),
    /// Shows only this series, or all of them if it already was the only one.
    SoloSeries {
        series: usize,
        series_count: usize,
    },
    /// Shows this part of the x axis, or all of it.
    Zoom(Option<[f64; 2]>),
}

/// A key that charts handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChartKeyboardKey {
    /// Moves the cursor one value back.
    Left,
    /// Moves the cursor one value forward.
    Right,
    /// Moves the cursor one row or value up.
    Up,
    /// Moves the cursor one row or value down.
    Down,
    /// Moves the cursor to the first visible value.
    Home,
    /// Moves the cursor to the last visible value.
    End,
    /// Zooms in, on the selection if there is one.
    Plus,
    /// Zooms out.
    Minus,
    /// Zooms in on the selection.
    Enter,
    /// Clears the selection. If there is none, resets the zoom.
    Escape,
}

impl ChartKeyboardKey {
    /// The key for a DOM `KeyboardEvent.key`. `None` if charts do not handle it.
    pub fn parse(key: &str) -> Option<Self> {
        Some(match key {
            "ArrowLeft" => Self::Left,
            "ArrowRight" => Self::Right,
            "ArrowUp" => Self::Up,
            "ArrowDown" => Self::Down,
            "Home" => Self::Home,
            "End" => Self::End,
            "+" | "=" => Self::Plus,
            "-" | "_" => Self::Minus,
            "Enter" => Self::Enter,
            "Escape" => Self::Escape,
            _ => return None,
        })
    }
}

/// Handles the input that selects or clears an area. `None` for other input.
fn apply_area_input<C: CursorNavigation + ?Sized>(
    view: &Viewport,
    input: ChartInput,
    frame: &PlotFrame,
    chart: &C,
) -> Option<Viewport> {
    let corner_of = |view: &Viewport| Some([view.cursor?.x, view.cursor?.y?]);
    let between = |[x0, y0]: [f64; 2], [x1, y1]: [f64; 2]| {
        [[x0.min(x1), y0.min(y1)], [x0.max(x1), y0.max(y1)]]
    };
    let mut next = view.clone();
    match input {
        ChartInput::PointerDown(p) => {
            next.cursor = ChartCursor::at_point(frame, p, false);
            next.area_anchor = corner_of(&next);
            next.dragging = next.area_anchor.is_some();
        }
        ChartInput::PointerMove(p) | ChartInput::PointerUp(p) if view.dragging => {
            next.cursor = ChartCursor::at_point(frame, p, true);
            let anchor @ [x, y] = view.area_anchor?;
            let start = frame.to_pixel_point(x, y);
            if (start.x - p.x).hypot(start.y - p.y) >= MIN_DRAG_PX {
                next.area = Some(between(anchor, corner_of(&next)?));
            }
            if matches!(input, ChartInput::PointerUp(_)) {
                (next.dragging, next.area_anchor) = (false, None);
            }
        }
        ChartInput::Key { key: ChartKeyboardKey::Escape, .. } => {
            next.area.take()?;
            next.area_anchor = None;
        }
        ChartInput::Key { key, shift } => {
            handle_key(&mut next, key, false, frame, chart);
            next.area_anchor = view.area_anchor.or(corner_of(view)).filter(|_| shift);
            if let Some((anchor, head)) = next.area_anchor.zip(corner_of(&next)) {
                next.area = Some(between(anchor, head));
            }
        }
        _ => return None,
    }
    Some(next)
}

/// Handles the input that selects, changes or uses a kept range. `None` for other input.
fn apply_range_input<C: CursorNavigation + ?Sized>(
    view: &Viewport,
    input: ChartInput,
    frame: &PlotFrame,
    chart: &C,
) -> Option<Viewport> {
    let mut next = view.clone();
    match input {
        ChartInput::PointerDown(p) => {
            next.selection = Some(grab_range_edge(view.range?, p, frame)?);
            next.dragging = true;
        }
        ChartInput::PointerMove(p) | ChartInput::PointerUp(p) if view.dragging => {
            let selection =
                RangeSelection { head: frame.x.to_clamped_value(p.x), ..view.selection? };
            let has_ended = matches!(input, ChartInput::PointerUp(_));
            if selection.is_drag(frame) {
                next.range = chart.snap_range(selection.sorted_range());
            } else if has_ended {
                // A click beside the range clears it.
                next.range =
                    view.range.filter(|[from, to]| (*from..=*to).contains(&selection.head));
            }
            next.cursor = ChartCursor::at_point(frame, p, true);
            next.selection = if has_ended { None } else { Some(selection) };
            next.dragging = !has_ended;
        }
        ChartInput::Key { key: ChartKeyboardKey::Enter | ChartKeyboardKey::Plus, .. } => {
            next.x_range = clamp_zoom_range(chart, frame, next.range.take()?);
            next.selection = None;
        }
        ChartInput::Key { key: ChartKeyboardKey::Escape, .. } => {
            next.range.take()?;
            next.selection = None;
        }
        ChartInput::Key { key, shift: true } => {
            handle_key(&mut next, key, true, frame, chart);
            next.range = chart.snap_range(next.selection?.sorted_range());
        }
        _ => return None,
    }
    Some(next)
}

/// The selection that moves the edge of `range` near the pointer, and keeps the other edge.
fn grab_range_edge(range: [f64; 2], p: PixelPoint, frame: &PlotFrame) -> Option<RangeSelection> {
    /// How near a pointer or a finger must be to an edge.
    const GRAB_DISTANCE_PX: f64 = 12.0;
    let [to_start, to_end] = range.map(|edge| (frame.x.to_px(edge) - p.x).abs());
    if to_start.min(to_end) > GRAB_DISTANCE_PX || p.y > frame.plot.bottom() {
        return None;
    }
    let [start, end] = range;
    let (anchor, head) = if to_start < to_end { (end, start) } else { (start, end) };
    Some(RangeSelection { anchor, head })
}

/// A key divides or multiplies the visible length by this.
const ZOOM_FACTOR: f64 = 2.0;

/// Applies a key to a viewport.
fn handle_key<C: CursorNavigation + ?Sized>(
    view: &mut Viewport,
    key: ChartKeyboardKey,
    shift: bool,
    frame: &PlotFrame,
    chart: &C,
) {
    let step = match key {
        ChartKeyboardKey::Left => CursorStep::Previous,
        ChartKeyboardKey::Right => CursorStep::Next,
        ChartKeyboardKey::Up => CursorStep::Up,
        ChartKeyboardKey::Down => CursorStep::Down,
        ChartKeyboardKey::Home => CursorStep::First,
        ChartKeyboardKey::End => CursorStep::Last,
        ChartKeyboardKey::Plus | ChartKeyboardKey::Enter => {
            match view.selection.take() {
                Some(s) => {
                    view.x_range =
                        clamp_zoom_range(chart, frame, chart.extend_to_periods(s.sorted_range()));
                }
                None if key == ChartKeyboardKey::Plus => {
                    zoom_by(view, 1.0 / ZOOM_FACTOR, frame, chart);
                }
                None => {}
            }
            return;
        }
        ChartKeyboardKey::Minus => return zoom_by(view, ZOOM_FACTOR, frame, chart),
        ChartKeyboardKey::Escape => {
            if view.selection.take().is_none() {
                view.x_range = None;
                view.cursor = None;
            }
            view.dragging = false;
            return;
        }
    };
    let Some(to) = chart.step_cursor(view, frame, step) else { return };
    let from = view.cursor.map_or(to.x, |c| c.x);
    view.selection = shift
        .then(|| RangeSelection { anchor: view.selection.map_or(from, |s| s.anchor), head: to.x });
    view.cursor = Some(to);
    pan_to_cursor(view, to.x, frame, chart);
}

/// Smallest visible part of the x axis, as a fraction of its length in pixels.
const MIN_ZOOM_FRACTION: f64 = 1e-5;

/// Pans the visible range so that it includes the cursor.
fn pan_to_cursor<C: CursorNavigation + ?Sized>(
    view: &mut Viewport,
    x: f64,
    frame: &PlotFrame,
    chart: &C,
) {
    let Some([lo, hi]) = view.x_range else { return };
    let a = frame.x.to_px(lo);
    let b = frame.x.to_px(hi);
    let p = frame.x.to_px(x);
    let shift = if p < a {
        p - a
    } else if p > b {
        p - b
    } else {
        return;
    };
    view.x_range =
        clamp_zoom_range(chart, frame, [frame.x.to_value(a + shift), frame.x.to_value(b + shift)]);
}

/// Zooms around the cursor, or the middle, by a factor of the visible length.
fn zoom_by<C: CursorNavigation + ?Sized>(
    view: &mut Viewport,
    factor: f64,
    frame: &PlotFrame,
    chart: &C,
) {
    let [a, b] = frame.x.range();
    let middle =
        view.cursor.map_or(f64::midpoint(a, b), |c| frame.x.to_px(c.x).clamp(a.min(b), a.max(b)));
    let ends = [middle - (middle - a) * factor, middle + (b - middle) * factor];
    view.x_range = clamp_zoom_range(chart, frame, ends.map(|p| frame.x.to_value(p)));
}

/// Clamps a zoom range to the chart's domain. `None` if it is the whole domain. If the range is too
/// small, the current one is kept.
fn clamp_zoom_range<C: CursorNavigation + ?Sized>(
    chart: &C,
    frame: &PlotFrame,
    [lo, hi]: [f64; 2],
) -> Option<[f64; 2]> {
    let full = chart.x_domain();
    let lo = lo.max(full[0]);
    let hi = hi.min(full[1]);
    let px = |v: f64| frame.x.to_px(v);
    let whole = (px(full[1]) - px(full[0])).abs();
    let part = (px(hi) - px(lo)).abs();
    if !part.is_finite() || hi <= lo || part < whole * MIN_ZOOM_FRACTION {
        return (frame.x.domain() != full).then_some(frame.x.domain());
    }
    (part < whole * (1.0 - 1e-9)).then_some([lo, hi])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scale::{AxisScale, ScaleKind};
    use crate::scene::{PixelPoint, Rect};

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
