//! "Where the time goes" beside the main table of an API.

use fwit_analysis::run::view::RunView;
use fwit_chart::stacked_bars::{BarPart, StackedBar, StackedBarChart};

use super::{Section, SectionLayout, chart_block, new_section};
use crate::charts::some_chart;
use crate::comparison::compared_runs::RunStyle;
use crate::run::endpoints::is_api;
use crate::run::latency_breakdown::{LatencyBreakdownBar, format_segment_ms};

const HEADING: &str = "Where the time goes (mean, ms)";
/// A smaller part of a bar is not visible. Details has all parts.
const MIN_SHARE: f64 = 0.005;

/// One bar for each style, which repeats share. `None` unless all runs have the parts.
pub(super) fn time_parts_section(runs: &[&RunView], styles: &[RunStyle]) -> Option<Section> {
    if !runs.iter().all(|run| is_api(run)) {
        return None;
    }
    let styled = Vec::from_iter(runs.iter().copied().zip(styles));
    let groups = styled.chunk_by(|a, b| a.1 == b.1);
    let bars = groups.map(|repeats| mean_bar(repeats, runs.len() > 1)).collect::<Option<_>>()?;
    let chart = StackedBarChart { title: HEADING.into(), bars };
    let block = chart_block(chart.height(), Ok(some_chart(chart)));
    Some(new_section(SectionLayout::Aside, "time-parts", HEADING, vec![block]))
}

fn mean_bar(repeats: &[(&RunView, &RunStyle)], is_named: bool) -> Option<StackedBar> {
    let mut means = std::collections::BTreeMap::<usize, (&str, f64)>::new();
    for (run, _) in repeats {
        for segment in
            LatencyBreakdownBar::new("", run.total.parts.as_ref()?, run.is_browser_run()).segments
        {
            means.entry(segment.index).or_insert((segment.name, 0.0)).1 +=
                segment.mean_us / repeats.len() as f64;
        }
    }
    let total_us: f64 = means.values().map(|(_, us)| us).sum();
    let visible = means.into_values().filter(|(_, us)| *us >= MIN_SHARE * total_us);
    let (_, style) = repeats.first()?;
    Some(StackedBar {
        name: if is_named { style.name.clone() } else { String::new() },
        color: style.color(),
        parts: visible
            .map(|(name, us)| BarPart { name, value: us, text: format_segment_ms(us) })
            .collect(),
        total_text: format_segment_ms(total_us),
    })
}
