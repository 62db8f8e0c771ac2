//! The input events that charts handle.

use crate::scene::PixelPoint;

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
