//! The state of a result's view, stored in the URL's query: the tab, the latency measure, the
//! selection and the hidden series. It therefore survives reloads, the back button and links. No
//! browser APIs are used here.
//!
//! Unknown parameters are preserved after the known ones, so the run in a shared link stays the
//! last parameter. If the link is truncated, part of the run is missing, which is detected.

use std::collections::BTreeMap;

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{Measure, OperationKind, Percentile};
use fwit_plan::protocol::encode_query_value;

use super::query::query_values;
use super::request_filters::RequestFilters;
pub use super::result_tab::ResultTab;
use crate::filter_names::OPERATION_KINDS;
pub use crate::filter_names::percentile_label;

/// Further values in a URL are ignored.
const MAX_VALUES_PER_PARAMETER: usize = 100;

/// Each tab's name in a URL, followed by the names that earlier releases had.
const TAB_URL_NAMES: [(&str, ResultTab); 10] = [
    ("charts", ResultTab::Requests),
    ("nodes", ResultTab::Nodes),
    ("by-operation", ResultTab::Operations),
    ("curves", ResultTab::Curves),
    ("time", ResultTab::OverTime),
    ("statistics", ResultTab::Statistics),
    ("details", ResultTab::Details),
    ("clients", ResultTab::Nodes),
    ("errors", ResultTab::Details),
    ("events", ResultTab::Details),
];

#[derive(Clone, Debug, PartialEq)]
pub struct ResultViewState {
    /// `show=nodes`: the selected tab.
    pub tab: ResultTab,
    /// `measure=response`: the latency in tables and charts.
    pub measure: Measure,
    /// `percentile=p99`: the percentile in the headline, the latency chart and the main table.
    pub percentile: Percentile,
    /// `at=10-20`, `kind=reads`, `op=get`, `node=n1`: the selection.
    pub selection: RunSelection,
    /// `hide=p99@Latency`: hidden series, by the title of their chart.
    pub hidden: BTreeMap<String, Vec<String>>,
    pub enlarged: Option<EnlargedView>,
    /// `fault=2`: the index of the fault whose phases are shown. URLs count from 1.
    pub fault: Option<usize>,
    /// `intervals=on` or `intervals=off`. Otherwise the kind of result decides.
    pub shows_intervals: Option<bool>,
    pub requests: RequestFilters,
}

/// What a chart over time shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChartSubject {
    /// Of one kind of operations, or of all.
    Latency(Option<OperationKind>),
    Throughput,
    Errors,
}

const SUBJECT_URL_NAMES: [(&str, ChartSubject); 5] = [
    ("latency", ChartSubject::Latency(None)),
    ("reads", ChartSubject::Latency(Some(OperationKind::Read))),
    ("writes", ChartSubject::Latency(Some(OperationKind::Write))),
    ("throughput", ChartSubject::Throughput),
    ("errors", ChartSubject::Errors),
];

/// The chart that takes the place of the whole board.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct EnlargedView {
    /// `chart=2`: the index of its column. URLs count from 1.
    pub column: usize,
    /// `of=writes`: it takes precedence, because a filter may give the column to another chart.
    pub subject: Option<ChartSubject>,
    /// `view=difference`
    pub shows_difference: bool,
    /// `scale=log` or `scale=linear`. Otherwise the values decide.
    pub is_log: Option<bool>,
    /// `range=18-28`: seconds like those of the selection.
    pub range: Option<(u32, u32)>,
    /// `zoom=6.5_17`: the visible part of an x axis that is not the run's time.
    pub zoom: Option<[f64; 2]>,
}

fn parse_zoom(text: &str) -> Option<[f64; 2]> {
    let (from, to) = text.split_once('_')?;
    let from: f64 = from.parse().ok()?;
    let to: f64 = to.parse().ok()?;
    (from < to && (to - from).is_finite()).then_some([from, to])
}

fn parse_range(text: &str) -> Option<(u32, u32)> {
    let (from, to) = text.split_once('-')?;
    let from = from.parse().ok()?;
    let to = to.parse().ok()?;
    (from < to).then_some((from, to))
}

impl Default for ResultViewState {
    fn default() -> ResultViewState {
        let selection = RunSelection::default();
        let tab = ResultTab::default();
        let hidden = BTreeMap::new();
        ResultViewState {
            tab,
            measure: Measure::Cluster,
            percentile: Percentile::P50,
            selection,
            hidden,
            enlarged: None,
            fault: None,
            shows_intervals: None,
            requests: RequestFilters::default(),
        }
    }
}

/// The query parameters that hold the view state.
const QUERY_PARAMETERS: [&str; 16] = [
    "show",
    "measure",
    "percentile",
    "at",
    "kind",
    "op",
    "node",
    "hide",
    "chart",
    "of",
    "view",
    "scale",
    "range",
    "zoom",
    "fault",
    "intervals",
];

impl ResultViewState {
    /// Parses the state from a URL fragment. Invalid values are ignored.
    pub fn from_fragment(hash: &str) -> ResultViewState {
        let query = hash.split_once('?').map_or("", |(_, query)| query);
        let first = |name: &str| query_values(query, name).into_iter().next();
        let measure = first("measure")
            .and_then(|name| Measure::ALL.into_iter().find(|measure| measure.name() == name));
        let percentile =
            Percentile::ALL.into_iter().find(|p| first("percentile") == Some(percentile_label(*p)));
        let kind =
            OPERATION_KINDS.into_iter().find(|(_, name)| first("kind").as_deref() == Some(name));
        let seconds = first("at").and_then(|text| parse_range(&text));
        let index = |name: &str| first(name)?.parse::<usize>().ok()?.checked_sub(1);
        let subject =
            SUBJECT_URL_NAMES.into_iter().find(|(name, _)| first("of").as_deref() == Some(name));
        let enlarged = index("chart").map(|column| EnlargedView {
            column,
            subject: subject.map(|(_, subject)| subject),
            shows_difference: first("view").is_some_and(|view| view == "difference"),
            is_log: first("scale").map(|scale| scale == "log"),
            range: first("range").and_then(|text| parse_range(&text)),
            zoom: first("zoom").and_then(|text| parse_zoom(&text)),
        });
        let names = |name: &str| {
            let names = query_values(query, name).into_iter().filter(|name| !name.is_empty());
            names.take(MAX_VALUES_PER_PARAMETER).collect()
        };
        let mut hidden: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for text in query_values(query, "hide").into_iter().take(MAX_VALUES_PER_PARAMETER) {
            // Titles are defined by the page, and do not contain @.
            if let Some((series, title)) = text.rsplit_once('@') {
                hidden.entry(title.to_string()).or_default().push(series.to_string());
            }
        }
        let tab = first("show").and_then(|label| {
            TAB_URL_NAMES
                .iter()
                .find(|(name, _)| name.eq_ignore_ascii_case(&label))
                .map(|(_, tab)| *tab)
        });
        ResultViewState {
            tab: tab.unwrap_or_default(),
            measure: measure.unwrap_or(Measure::Cluster),
            percentile: percentile.unwrap_or(Percentile::P50),
            selection: RunSelection {
                seconds,
                kind: kind.map(|(kind, _)| kind),
                ops: names("op"),
                nodes: names("node"),
            },
            hidden,
            enlarged,
            fault: index("fault"),
            shows_intervals: first("intervals").map(|switch| switch == "on"),
            requests: RequestFilters::from_query(&first),
        }
    }

    /// Returns the URL fragment `hash` with its view state replaced by this one.
    pub fn apply_to_fragment(&self, hash: &str) -> String {
        let (path, query) = hash.split_once('?').unwrap_or((hash, ""));
        let mut pairs = Vec::new();
        let mut put =
            |name: &str, value: &str| pairs.push(format!("{name}={}", encode_query_value(value)));
        if let Some((name, _)) = TAB_URL_NAMES.iter().find(|(_, tab)| *tab == self.tab) {
            put("show", name);
        }
        if self.measure != Measure::Cluster {
            put("measure", self.measure.name());
        }
        if self.percentile != Percentile::P50 {
            put("percentile", &percentile_label(self.percentile));
        }
        if let Some((_, name)) =
            OPERATION_KINDS.iter().find(|(kind, _)| Some(*kind) == self.selection.kind)
        {
            put("kind", name);
        }
        if let Some((from, to)) = self.selection.seconds {
            put("at", &format!("{from}-{to}"));
        }
        self.selection.ops.iter().for_each(|op| put("op", op));
        self.selection.nodes.iter().for_each(|node| put("node", node));
        for (title, series) in &self.hidden {
            series.iter().for_each(|series| put("hide", &format!("{series}@{title}")));
        }
        if let Some(EnlargedView { column, subject, shows_difference, is_log, range, zoom }) =
            self.enlarged
        {
            put("chart", &(column + 1).to_string());
            if let Some((name, _)) = SUBJECT_URL_NAMES.iter().find(|(_, it)| Some(*it) == subject) {
                put("of", name);
            }
            if shows_difference {
                put("view", "difference");
            }
            if let Some(is_log) = is_log {
                put("scale", if is_log { "log" } else { "linear" });
            }
            if let Some((from, to)) = range {
                put("range", &format!("{from}-{to}"));
            }
            if let Some([from, to]) = zoom {
                put("zoom", &format!("{from}_{to}"));
            }
        }
        if let Some(fault) = self.fault {
            put("fault", &(fault + 1).to_string());
        }
        if let Some(shows_intervals) = self.shows_intervals {
            put("intervals", if shows_intervals { "on" } else { "off" });
        }
        for (name, value) in
            RequestFilters::PARAMETERS.into_iter().zip(self.requests.to_query_values())
        {
            value.iter().for_each(|value| put(name, value));
        }
        let is_unrelated = |pair: &&str| {
            let name = pair.split('=').next().unwrap_or_default();
            !pair.is_empty()
                && !QUERY_PARAMETERS.contains(&name)
                && !RequestFilters::PARAMETERS.contains(&name)
        };
        pairs.extend(query.split('&').filter(is_unrelated).map(ToString::to_string));
        if pairs.is_empty() { path.to_string() } else { format!("{path}?{}", pairs.join("&")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn view_state_round_trips_through_url() {
        let state = ResultViewState {
            enlarged: Some(EnlargedView {
                column: 1,
                subject: Some(ChartSubject::Latency(Some(OperationKind::Write))),
                shows_difference: true,
                is_log: Some(false),
                range: Some((18, 28)),
                zoom: Some([-0.5, 17.0]),
            }),
            fault: Some(0),
            requests: RequestFilters {
                node: Some("n 2".into()),
                color_by: Some("X-Cache".into()),
                group: Some(("node: n3".into(), Some("node".into()))),
                area: Some([[0.5, 100.0], [2.0, 900.0]]),
                opened: Some(7),
            },
            shows_intervals: Some(true),
            tab: ResultTab::Nodes,
            measure: Measure::Response,
            percentile: Percentile::P50,
            selection: RunSelection {
                kind: None,
                seconds: Some((3, 20)),
                ops: vec!["get".into(), "a&b=c".into()],
                nodes: vec!["n 1".into()],
            },
            hidden: BTreeMap::from([("Latency, 50 %".into(), vec!["p50".into(), "a@b".into()])]),
        };
        let hash = state.apply_to_fragment("#/link?op=old&run=1.abc_-.0f");
        assert!(
            hash.starts_with("#/link?show=nodes&measure=response&at=3-20&op=get&op="),
            "{hash}"
        );
        assert!(hash.ends_with("&run=1.abc_-.0f"), "{hash}");
        assert_eq!(ResultViewState::from_fragment(&hash), state);
        assert_eq!(ResultViewState::default().apply_to_fragment(&hash), "#/link?run=1.abc_-.0f");
        assert_eq!(ResultViewState::default().apply_to_fragment("#/run/a?at=1-2"), "#/run/a");
    }

    #[test]
    fn ignores_invalid_parameters() {
        for query in ["", "?at=9-3&measure=x&hide=Latency", "?at=a-b&hide=", "?at&op&hide=x"] {
            let state = ResultViewState::from_fragment(&format!("#/run/a{query}"));
            assert_eq!(state, ResultViewState::default(), "{query}");
        }
    }

    #[test]
    fn percentile_and_kind_of_operations_round_trip() {
        let hash = "#/compare/a,b?percentile=p99.9&kind=writes&names=x,y";
        let state = ResultViewState::from_fragment(hash);
        assert_eq!(
            (state.percentile, state.selection.kind),
            (Percentile::P999, Some(OperationKind::Write))
        );
        assert_eq!(state.apply_to_fragment("#/compare/a,b?names=x,y"), hash);
    }
}
