//! Describes the selected part of a run.

use fwit_analysis::run::select::RunSelection;
use fwit_chart::number::format_time_range;
use fwit_plan::plan::duration::parse_duration_to_seconds;
use fwit_quantities::units::parse_decimal;

use crate::filter_names::OPERATION_KINDS;
use crate::number_format::format_elapsed;

/// What is selected, in a few words: `writes · node n1 · 10–20 s`. Empty for the whole run.
/// Times count from `origin_s`.
pub(crate) fn selection_label(selection: &RunSelection, origin_s: u32) -> String {
    let kind = OPERATION_KINDS.iter().find(|(kind, _)| Some(*kind) == selection.kind);
    let parts = [
        kind.map(|(_, name)| name.to_string()),
        (!selection.ops.is_empty()).then(|| selection.ops.join(", ")),
        (!selection.nodes.is_empty()).then(|| format!("node {}", selection.nodes.join(", "))),
        selection.seconds.map(|(from, to)| {
            format_time_range([from, to].map(|second| f64::from(second) - f64::from(origin_s)))
        }),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

/// The whole seconds of a span in a chart over time: all that overlap it, at least one.
pub fn round_out_to_seconds([from, to]: [f64; 2]) -> (u32, u32) {
    let from = from.max(0.0).floor() as u32;
    (from, (to.max(0.0).ceil() as u32).max(from.saturating_add(1)))
}

/// Times in longer runs are shown as minutes and seconds.
pub const MAX_LENGTH_IN_SECONDS: u32 = 120;

/// `45`, or `10:45` in a run of more than [`MAX_LENGTH_IN_SECONDS`]. The warm-up may be negative.
pub fn format_second(second: i64, length_s: u32) -> String {
    if length_s > MAX_LENGTH_IN_SECONDS && second >= 0 {
        format_elapsed(second as f64)
    } else {
        second.to_string()
    }
}

/// Reads `645`, `2,5`, `5s`, `10:45` or `1:02:03`. A time in the warm-up may be negative.
pub fn parse_seconds(text: &str) -> Option<f64> {
    let text = text.replace(',', ".");
    let on_clock =
        text.split(':').try_fold(0.0, |sum, part| Some(60.0 * sum + parse_decimal(part)?));
    on_clock.or_else(|| parse_duration_to_seconds(&text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn label_names_each_filter() {
        let seconds = Some((10, 20));
        let kind = Some(OPERATION_KINDS[1].0);
        let selection = RunSelection { seconds, kind, ops: Vec::new(), nodes: vec!["n1".into()] };
        assert_eq!(selection_label(&selection, 0), "writes · node n1 · 10–20 s");
    }

    #[test]
    fn range_is_rounded_out_to_at_least_one_second() {
        let ranges = [[1.2, 4.1], [3.0, 3.0], [-5.0, 0.5], [f64::NAN, f64::NAN]];
        assert_eq!(ranges.map(round_out_to_seconds), [(1, 5), (3, 4), (0, 1), (0, 1)]);
    }

    #[test]
    fn times_are_read_as_they_are_shown() {
        for (second, length_s) in [(45, 60), (645, 1_440), (3_723, 7_200)] {
            assert_eq!(parse_seconds(&format_second(second, length_s)), Some(second as f64));
        }
        assert_eq!([parse_seconds(""), parse_seconds("1:x")], [None, None]);
    }
}
