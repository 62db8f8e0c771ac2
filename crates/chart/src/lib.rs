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

pub mod caption;
pub mod color;
mod legend;
pub mod ramp;
pub mod readout;
mod rgb;
pub mod scene;
pub mod truncation;

pub mod annotations;
pub mod axis;
mod cursor;
mod date;
pub mod decimate;
pub mod number;
pub mod scale;
pub mod ticks;
mod y_domain;

pub mod bars;
mod event_track;
pub mod figure;
pub mod heatmap;
pub mod histogram;
pub mod line;
pub mod line_decorations;
mod line_labels;
mod neutral_band;
pub mod percentile;
pub mod range_chart;
pub mod range_panel;
pub mod spans;
pub mod stacked_bars;
pub mod strip;
pub mod swarm;
pub mod tooltip;
pub mod traffic;
pub mod viewport;

mod bitmap;
pub mod legend_symbol;
pub mod svg;
