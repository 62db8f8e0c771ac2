//! The name, colour and line style by which a run is recognized in charts and tables.

use fwit_analysis::run::compare::run_letter;
use fwit_analysis::run::view::RunView;
use fwit_chart::color::{ColorName, SERIES_COLOR_COUNT};
use fwit_chart::readout::LegendSymbol;
use fwit_chart::scene::{DashPattern, MarkerShape};
use fwit_plan::plan::routing::{NOT_STICKY, STICKY};

/// The names of the colours, for users who can't see them.
pub const COLOR_NAMES: [&str; SERIES_COLOR_COUNT] = [
    "blue", "orange", "violet", "teal", "pink", "ochre", "navy", "brown", "grey", "purple",
    "lavender", "ink",
];

/// The names of the n-th series' dash and marker.
pub fn line_style_label(series_index: usize) -> String {
    let dash = match DashPattern::for_series(series_index) {
        DashPattern::Solid => "solid",
        DashPattern::Dashed => "dashed",
        DashPattern::Dotted => "dotted",
        DashPattern::DashDot => "dashes and dots",
    };
    let shape = match MarkerShape::for_series(series_index) {
        MarkerShape::Circle => "circles",
        MarkerShape::Square => "squares",
        MarkerShape::Diamond => "diamonds",
        MarkerShape::TriangleUp => "triangles up",
        MarkerShape::TriangleDown => "triangles down",
        MarkerShape::Plus | MarkerShape::Cross => "crosses",
    };
    format!("{dash}, {shape}")
}

/// How a run is shown in a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunStyle {
    /// Its name in charts and tables.
    pub name: String,
    /// Zero-based index into the series colours.
    pub color: usize,
    /// Zero-based index into the series dashes and markers.
    pub line_style: usize,
}

impl RunStyle {
    pub fn default_for_index(n: usize) -> RunStyle {
        RunStyle {
            name: run_letter(n),
            color: n % SERIES_COLOR_COUNT,
            line_style: n % SERIES_COLOR_COUNT,
        }
    }

    /// The style of a run that is shown alone.
    pub fn for_run(run: &RunView) -> RunStyle {
        let name = if run.file.name.is_empty() { "Without a name" } else { &run.file.name };
        RunStyle { name: name.into(), ..RunStyle::default_for_index(0) }
    }

    /// The default styles of runs or groups with these names.
    pub fn for_names(names: &[String]) -> Vec<RunStyle> {
        let is_swapped = names == [STICKY, NOT_STICKY];
        let style = |(index, name): (usize, &String)| RunStyle {
            name: name.clone(),
            ..RunStyle::default_for_index(if is_swapped { 1 - index } else { index })
        };
        names.iter().enumerate().map(style).collect()
    }

    pub fn color(&self) -> ColorName {
        ColorName::for_series(self.color)
    }

    /// For a second line of the same run: navy beside blue, and brown beside orange.
    pub(crate) fn second_tone(&self) -> ColorName {
        const OFFSET_TO_DARK_TONES: usize = 6;
        ColorName::for_series(if self.color < 2 {
            self.color + OFFSET_TO_DARK_TONES
        } else {
            self.color
        })
    }

    pub(crate) fn marker(&self) -> MarkerShape {
        MarkerShape::for_series(self.line_style)
    }

    pub fn legend_symbol(&self) -> LegendSymbol {
        LegendSymbol::LineWithMarker(DashPattern::for_series(self.line_style), self.marker())
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::grouping::MAX_COMPARED_RUNS;

    use super::*;

    #[test]
    fn default_styles_are_all_distinct() {
        let styles: Vec<RunStyle> =
            (0..MAX_COMPARED_RUNS).map(RunStyle::default_for_index).collect();
        for (n, style) in styles.iter().enumerate() {
            let sign = style.legend_symbol();
            let color = style.color();
            assert!(
                styles[..n]
                    .iter()
                    .all(|other| other.legend_symbol() != sign && other.color() != color)
            );
        }
    }
}
