//! "Where the time goes": the components of the mean response time, as stacked bars.

use fwit_analysis::run::view::{LatencyBreakdown, RunView, StatsRow};
use fwit_quantities::units::format_three_significant_digits;

/// Explains why the bars are longer than the mean in the tables.
pub(crate) const TOTAL_NOTE: &str = "Each bar is the mean response time, end to end. Unlike the cluster latency, it \
    includes the time that a request spends in the load generator.";

/// One component of a stacked bar.
#[derive(Clone, Debug, PartialEq)]
pub struct LatencySegment {
    pub name: &'static str,
    /// An explanation, as a sentence fragment.
    pub description: &'static str,
    /// Its position among all possible components, which determines the colour.
    pub index: usize,
    pub mean_us: f64,
}

/// One stacked bar.
#[derive(Clone, Debug, PartialEq)]
pub struct LatencyBreakdownBar {
    /// What the bar represents: an operation, or a run.
    pub label: String,
    /// Mean response time, µs.
    pub response_us: f64,
    /// The nonzero components, in chronological order.
    pub segments: Vec<LatencySegment>,
}

impl LatencyBreakdownBar {
    pub(crate) fn new(
        label: impl Into<String>,
        view: &LatencyBreakdown,
        has_browser: bool,
    ) -> LatencyBreakdownBar {
        let segments =
            Component::ALL.into_iter().enumerate().map(|(index, component)| LatencySegment {
                name: component.name(has_browser),
                description: component.description(has_browser),
                index,
                mean_us: component.mean_us(view),
            });
        LatencyBreakdownBar {
            label: label.into(),
            response_us: view.response_us(),
            segments: segments.filter(|segment| segment.mean_us > 0.0).collect(),
        }
    }

    /// The part's share of the response time.
    pub(crate) fn segment_fraction(&self, part: &LatencySegment) -> f64 {
        if self.response_us > 0.0 { part.mean_us / self.response_us } else { 0.0 }
    }

    /// Describes the bar for screen readers.
    pub(crate) fn accessible_label(&self) -> String {
        format!("{}: {}", self.label, self.describe_parts())
    }

    pub(crate) fn describe_parts(&self) -> String {
        let parts: Vec<String> = self
            .segments
            .iter()
            .map(|p| format!("{} {} ms", p.name, format_segment_ms(p.mean_us)))
            .collect();
        format!("{} ms, of it {}", format_segment_ms(self.response_us), parts.join(", "))
    }
}

/// Milliseconds with three digits.
pub(crate) fn format_segment_ms(us: f64) -> String {
    format_three_significant_digits(us / 1e3)
}

/// One segment for each of the bars' colours, in order of time. If the runs name a component
/// differently, the name is that of a browser's run.
pub(crate) fn legend_entries(bars: &[LatencyBreakdownBar]) -> Vec<&LatencySegment> {
    let parts = || bars.iter().flat_map(|bar| &bar.segments);
    let entries = Component::ALL.into_iter().enumerate().filter_map(|(index, component)| {
        let here = || parts().filter(|part| part.index == index);
        here().find(|part| part.name == component.preferred_name()).or_else(|| here().next())
    });
    entries.collect()
}

/// The bars of a run: one for all operations, then one for each. Empty if no request has a
/// breakdown.
pub(crate) fn operation_breakdown_bars(
    total: &StatsRow,
    by_op: &[StatsRow],
    has_browser: bool,
) -> Vec<LatencyBreakdownBar> {
    let bar = |row: &StatsRow, label: &str| {
        row.parts.as_ref().map(|p| LatencyBreakdownBar::new(label, p, has_browser))
    };
    let all = bar(total, "all");
    let each = by_op.iter().filter_map(|row| bar(row, row.op.as_deref().unwrap_or_default()));
    all.into_iter().chain(each).collect()
}

/// One bar per run, for all its operations.
pub(crate) fn run_breakdown_bars<'a>(
    runs: impl IntoIterator<Item = (String, &'a RunView)>,
) -> Vec<LatencyBreakdownBar> {
    let bar = |(label, run): (String, &RunView)| {
        run.total
            .parts
            .as_ref()
            .map(|parts| LatencyBreakdownBar::new(label, parts, run.is_browser_run()))
    };
    runs.into_iter().filter_map(bar).collect()
}

/// If nodes report their processing time, `Network` and `Node` replace `Service`.
#[derive(Clone, Copy)]
enum Component {
    Wait,
    Redirect,
    BeforeSending,
    Service,
    Network,
    Node,
    AfterLastByte,
}

impl Component {
    /// In chronological order.
    const ALL: [Self; 7] = [
        Self::Wait,
        Self::Redirect,
        Self::BeforeSending,
        Self::Service,
        Self::Network,
        Self::Node,
        Self::AfterLastByte,
    ];

    fn mean_us(self, parts: &LatencyBreakdown) -> f64 {
        // The node's clock may show more than the service time.
        let node_us = parts.server_us.map(|us| us.min(parts.service_us));
        match self {
            Self::Wait => parts.wait_us,
            Self::Redirect => parts.redirect_us,
            Self::BeforeSending => parts.browser_us,
            Self::Service if node_us.is_some() => 0.0,
            Self::Service => parts.service_us,
            Self::Network => node_us.map_or(0.0, |us| parts.service_us - us),
            Self::Node => node_us.unwrap_or(0.0),
            Self::AfterLastByte => parts.page_us,
        }
    }

    fn name(self, has_browser: bool) -> &'static str {
        match self {
            Self::Wait => "wait",
            Self::Redirect => "redirect",
            Self::BeforeSending if has_browser => "browser",
            Self::BeforeSending => "connection",
            Self::Service => "service",
            Self::Network => "network",
            Self::Node => "node",
            Self::AfterLastByte if has_browser => "page",
            Self::AfterLastByte => "rest",
        }
    }

    /// The name that is used if there are runs with and without a browser.
    fn preferred_name(self) -> &'static str {
        self.name(true)
    }

    fn description(self, has_browser: bool) -> &'static str {
        match self {
            Self::Wait => "waiting for a connection",
            Self::Redirect => "following redirects and finding the right node",
            Self::BeforeSending if has_browser => {
                "in the browser before it was sent: its queue, a connection, a preflight"
            }
            Self::BeforeSending => "setting up a connection",
            Self::Service => "request start to last byte",
            Self::Network if has_browser => {
                "service time minus the time that the node reports: network and sockets"
            }
            Self::Network => "round trip between client and node",
            Self::Node if has_browser => "processing time reported by the node (Server-Timing)",
            Self::Node => "in the node: queue, work, replication",
            Self::AfterLastByte if has_browser => "last byte to this page's code",
            Self::AfterLastByte => "last byte to the end of the request",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_breakdown() -> LatencyBreakdown {
        LatencyBreakdown {
            successes: 100,
            not_split: 0,
            wait_us: 45_000.0,
            redirect_us: 7_000.0,
            browser_us: 500.0,
            service_us: 24_000.0,
            page_us: 1_500.0,
            server_us: Some(20_000.0),
        }
    }

    #[test]
    fn segments_add_up_to_response_time() {
        for server_us in [Some(20_000.0), None, Some(99_000.0)] {
            let bar = LatencyBreakdownBar::new(
                "set",
                &LatencyBreakdown { server_us, ..sample_breakdown() },
                true,
            );
            let sum: f64 = bar.segments.iter().map(|p| p.mean_us).sum();
            assert!((sum - 78_000.0).abs() < 1e-6 && bar.response_us == 78_000.0);
            let shares: f64 = bar.segments.iter().map(|p| bar.segment_fraction(p)).sum();
            assert!((shares - 1.0).abs() < 1e-12);
            let names: Vec<_> = bar.segments.iter().map(|p| p.name).collect();
            assert!(names.is_sorted_by_key(|name| {
                Component::ALL.iter().position(|c| c.preferred_name() == *name)
            }));
        }
        let bar = LatencyBreakdownBar::new("set", &sample_breakdown(), true);
        assert!(
            bar.accessible_label()
                .starts_with("set: 78.0 ms, of it wait 45.0 ms, redirect 7.00 ms")
        );
    }

    #[test]
    fn has_a_bar_for_all_and_for_each_operation() {
        let row = |op: Option<&str>, parts| StatsRow {
            op: op.map(Into::into),
            parts,
            ..StatsRow::default()
        };
        let half = LatencyBreakdown { not_split: 50, ..sample_breakdown() };
        let list = operation_breakdown_bars(
            &row(None, Some(half)),
            &[row(Some("get"), Some(sample_breakdown()))],
            true,
        );
        assert_eq!(list.iter().map(|b| b.label.as_str()).collect::<Vec<_>>(), ["all", "get"]);
        assert_eq!(operation_breakdown_bars(&row(None, None), &[], true), Vec::new());
    }

    #[test]
    fn non_browser_run_has_no_browser_segment() {
        let bar = |has_browser| LatencyBreakdownBar::new("set", &sample_breakdown(), has_browser);
        let legend_names = |list: &[LatencyBreakdownBar]| {
            legend_entries(list).iter().map(|l| l.name).collect::<Vec<_>>()
        };
        assert_eq!(legend_names(&[bar(false)])[..3], ["wait", "redirect", "connection"]);
        assert!(legend_entries(&[bar(false)]).iter().all(|l| !l.description.contains("browser")));
        assert_eq!(
            legend_names(&[bar(false), bar(true)]),
            legend_names(&[bar(true)]),
            "a browser's bar names them"
        );
    }
}
