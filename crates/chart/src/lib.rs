//! Charts as data: scales, ticks and scenes, computed from numbers and the user's zoom.
//!
//! This crate is responsible for the geometry of every chart, its SVG, and the colours of both
//! themes. Browser APIs, Leptos, fonts, runs and statistics are out of scope: charts draw
//! confidence intervals, but do not estimate them. It imports no other fwit crate.
//!
//! Invariants: the same data, viewport, size and text widths give the same scene. No input causes a
//! panic. Memory is allocated per pixel column, not per data point.
//!
//! Text measurement is passed in as a function, so the tests need no font.

pub mod annotations;
pub mod axis;
pub mod bars;
pub mod caption;
pub mod cluster;
pub mod color;
mod cursor;
pub mod decimate;
pub mod dots;
mod event_track;
pub mod figure;
pub mod heatmap;
pub mod histogram;
mod legend;
pub mod legend_symbol;
pub mod line;
pub mod line_decorations;
pub mod number;
pub mod percentile;
pub mod plot;
pub mod range_panel;
pub mod readout;
pub mod scale;
pub mod scatter;
pub mod scene;
pub mod spans;
pub mod stacked_bars;
pub mod strip;
pub mod svg;
pub mod ticks;
pub mod tooltip;
pub mod truncation;
pub mod viewport;
mod y_domain;
