//! "Where the time goes" beside the main table of an API.

use std::collections::BTreeMap;

use fwit_analysis::run::view::RunView;
use fwit_chart::stacked_bars::{BarPart, StackedBar, StackedBarChart};

use super::chart_blocks::chart_block;
use super::section::new_section;
use super::{Section, SectionLayout};
use crate::charts::some_chart;
use crate::comparison::compared_runs::RunStyle;
use crate::run::api::is_api;
use crate::run::latency_breakdown::{LatencyBreakdownBar, LatencySegment, format_segment_ms};

const HEADING: &str = "Where the time goes (mean, ms)";
/// A smaller part of a bar is not visible. Details has all parts.
const MIN_SHARE: f64 = 0.005;

/// One bar for each style, which repeats share. `None` unless all runs have the parts.
pub(super) fn time_parts_section(runs: &[&RunView], styles: &[RunStyle]) -> Option<Section> {
    if !runs.iter().all(|run| is_api(run)) {
        return None;
    }
    let styled = Vec::from_iter(runs.iter().copied().zip(styles));
    let groups = styled.chunk_by(|(_, a), (_, b)| a == b);
    let bars = groups.map(|repeats| mean_bar(repeats, runs.len() > 1)).collect::<Option<_>>()?;
    let chart = StackedBarChart { title: HEADING.into(), bars };
    let block = chart_block(chart.height(), Ok(some_chart(chart)));
    Some(new_section(SectionLayout::Aside, "time-parts", HEADING, vec![block]))
}

fn mean_bar(repeats: &[(&RunView, &RunStyle)], is_named: bool) -> Option<StackedBar> {
    // By the index of the segment, so that they stay in the order of time.
    let mut means = BTreeMap::<usize, LatencySegment>::new();
    for (run, _) in repeats {
        let bar = LatencyBreakdownBar::new("", run.total.parts.as_ref()?, run.is_browser_run());
        for segment in bar.segments {
            let mean =
                means.entry(segment.index).or_insert(LatencySegment { mean_us: 0.0, ..segment });
            mean.mean_us += segment.mean_us / repeats.len() as f64;
        }
    }

    let total_us: f64 = means.values().map(|segment| segment.mean_us).sum();
    let mut parts = Vec::new();
    for LatencySegment { name, mean_us, .. } in means.into_values() {
        if mean_us >= MIN_SHARE * total_us {
            parts.push(BarPart { name, value: mean_us, text: format_segment_ms(mean_us) });
        }
    }
    let (_, style) = repeats.first()?;
    Some(StackedBar {
        name: if is_named { style.name.clone() } else { String::new() },
        color: style.color(),
        parts,
        total_text: format_segment_ms(total_us),
    })
}
