//! The state of a result's view, in the query of its address: the selected latency, the selection,
//! and the hidden series. So reloading, the back button and links keep it.
//!
//! May not enter: the browser.
//! Invariant: unknown parameters are kept, after the known ones. So the run in a link remains the
//! last parameter. If the link is cut off, part of the run is missing, which is detected.
//! Tests: beside the code.

use std::collections::BTreeMap;

use fwit_model::protocol::encode_query;
use fwit_report::run::select::Selection;
use fwit_report::run::view::Measure;

use crate::route::values;

/// Most names that are read from an address.
const NAMES_MAX: usize = 100;

/// A tab of a result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tab {
    /// The tables by operation, and where the time goes.
    #[default]
    Operations,
    /// Tables by node, and the nodes' connections.
    Nodes,
    /// The clients and their latency groups.
    Clients,
    /// Failed requests.
    Errors,
    /// Elections, faults, checks, subscribers.
    Events,
    Charts,
    /// Tests and intervals.
    Statistics,
    /// Browser, machine and plan.
    Details,
    /// All tabs, one below the other.
    All,
}

impl Tab {
    /// In the order of the page.
    pub const ALL: [Tab; 9] = [
        Tab::Operations,
        Tab::Nodes,
        Tab::Clients,
        Tab::Errors,
        Tab::Events,
        Tab::Charts,
        Tab::Statistics,
        Tab::Details,
        Tab::All,
    ];

    /// Its name in addresses, which never changes.
    fn name(self) -> String {
        format!("{self:?}").to_ascii_lowercase()
    }

    /// Its label on the page.
    pub fn label(self) -> &'static str {
        match self {
            Tab::Operations => "Operations",
            Tab::Nodes => "Nodes",
            Tab::Clients => "Clients",
            Tab::Errors => "Errors",
            Tab::Events => "Events",
            Tab::Charts => "Charts",
            Tab::Statistics => "Statistics",
            Tab::Details => "Details",
            Tab::All => "All",
        }
    }
}

/// The state of a result's view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViewState {
    /// `show=nodes`: the selected tab.
    pub tab: Tab,
    /// `measure=response`: the latency in tables and charts.
    pub measure: Measure,
    /// `at=10-20`, `op=get`, `node=n1`: the selection.
    pub selection: Selection,
    /// `hide=p99@Latency`: hidden series, by the title of their chart.
    pub hidden: BTreeMap<String, Vec<String>>,
}

impl Default for ViewState {
    fn default() -> ViewState {
        let selection = Selection::default();
        let (tab, hidden) = (Tab::default(), BTreeMap::new());
        ViewState { tab, measure: Measure::Cluster, selection, hidden }
    }
}

/// The names of its parameters.
const NAMES: [&str; 6] = ["show", "measure", "at", "op", "node", "hide"];

impl ViewState {
    /// Reads the state from the part of an address after `#`. Invalid values are ignored.
    pub fn read(hash: &str) -> ViewState {
        let query = hash.split_once('?').map_or("", |(_, query)| query);
        let first = |name: &str| values(query, name).into_iter().next();
        let measure = first("measure")
            .and_then(|name| Measure::ALL.into_iter().find(|measure| measure.name() == name));
        let seconds = first("at").and_then(|at| {
            let (from, to) = at.split_once('-')?;
            let (from, to) = (from.parse().ok()?, to.parse().ok()?);
            (from < to).then_some((from, to))
        });
        let names = |name: &str| values(query, name).into_iter().take(NAMES_MAX).collect();
        let mut hidden: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for text in values(query, "hide").into_iter().take(NAMES_MAX) {
            // Titles are defined by the page, and do not contain @.
            if let Some((series, title)) = text.rsplit_once('@') {
                hidden.entry(title.to_string()).or_default().push(series.to_string());
            }
        }
        let tab = first("show").and_then(|label| {
            Tab::ALL.into_iter().find(|tab| tab.name().eq_ignore_ascii_case(&label))
        });
        ViewState {
            tab: tab.unwrap_or_default(),
            measure: measure.unwrap_or(Measure::Cluster),
            selection: Selection { seconds, ops: names("op"), nodes: names("node") },
            hidden,
        }
    }

    /// The address with this state in place of the old one.
    pub fn write(&self, hash: &str) -> String {
        let (path, query) = hash.split_once('?').unwrap_or((hash, ""));
        let mut pairs = Vec::new();
        let mut put =
            |name: &str, value: &str| pairs.push(format!("{name}={}", encode_query(value)));
        if self.tab != Tab::default() {
            put("show", &self.tab.name());
        }
        if self.measure != Measure::Cluster {
            put("measure", self.measure.name());
        }
        if let Some((from, to)) = self.selection.seconds {
            put("at", &format!("{from}-{to}"));
        }
        self.selection.ops.iter().for_each(|op| put("op", op));
        self.selection.nodes.iter().for_each(|node| put("node", node));
        for (title, series) in &self.hidden {
            series.iter().for_each(|series| put("hide", &format!("{series}@{title}")));
        }
        let other = |pair: &&str| {
            let name = pair.split('=').next().unwrap_or_default();
            !pair.is_empty() && !NAMES.contains(&name)
        };
        pairs.extend(query.split('&').filter(other).map(ToString::to_string));
        if pairs.is_empty() { path.to_string() } else { format!("{path}?{}", pairs.join("&")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_looked_at_survives_an_address() {
        let state = ViewState {
            tab: Tab::Nodes,
            measure: Measure::Response,
            selection: Selection {
                seconds: Some((3, 20)),
                ops: vec!["get".into(), "a&b=c".into()],
                nodes: vec!["n 1".into()],
            },
            hidden: BTreeMap::from([("Latency, 50 %".into(), vec!["p50".into(), "a@b".into()])]),
        };
        let hash = state.write("#/link?op=old&run=1.abc_-.0f");
        assert!(
            hash.starts_with("#/link?show=nodes&measure=response&at=3-20&op=get&op="),
            "{hash}"
        );
        assert!(hash.ends_with("&run=1.abc_-.0f"), "{hash}");
        assert_eq!(ViewState::read(&hash), state);
        assert_eq!(ViewState::default().write(&hash), "#/link?run=1.abc_-.0f");
        assert_eq!(ViewState::default().write("#/run/a?at=1-2"), "#/run/a");
    }

    #[test]
    fn what_makes_no_sense_is_left_out() {
        for query in ["", "?at=9-3&measure=x&hide=Latency", "?at=a-b&hide=", "?at&op&hide=x"] {
            let state = ViewState::read(&format!("#/run/a{query}"));
            assert_eq!(state, ViewState::default(), "{query}");
        }
    }
}
