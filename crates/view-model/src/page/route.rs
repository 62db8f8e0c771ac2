//! The page's routes: parses and formats the URL fragment, without using browser APIs.
//!
//! Every string parses to a route, at worst [`Route::Unknown`]. Formatting a route and parsing it
//! again gives the same route.

use std::fmt;

use fwit_analysis::grouping::GroupingChoice;
use fwit_plan::plan::{BaseUrl, MAX_NODES};
use fwit_plan::protocol::{encode_query_value, percent_decode};
use fwit_plan::url_parts::has_scheme;

use super::query::{query_list_values, query_values};
use super::simulated_example::ExampleSettings;
use crate::comparison::compared_runs::ComparedRuns;

/// A view of the page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route {
    /// `#/`: the plan form, with values to prefill.
    Plan(PlanPrefill),
    /// `#/published`: the results that are published with the page.
    Published,
    /// `#/simulate?clients=…`: the simulated example with sliders.
    Simulation(ExampleSettings),
    /// `#/run`: the current run.
    Live,
    /// `#/watch`: a run in other browsers, which this page's server coordinates.
    Watch,
    /// `#/runs`: the runs in this browser. `#/runs?q=…`: those that match a search.
    Library(String),
    /// `#/run/ID`: one run's result.
    Result(String),
    /// `#/experiment`: the form for an experiment, or the current one; `#/experiment/ID`: its
    /// result.
    Experiment(Option<String>),
    /// `#/compare/ID,ID?names=…&colors=…&lines=…`: a comparison of two or more runs.
    Compare(ComparedRuns),
    /// `#/trend/ID,ID` or `#/trend?q=…`: how the metrics changed from run to run.
    Trend(TrendQuery),
    /// `#/open?run=URL&run=URL&title=…`: files to open from other URLs, and names for their runs,
    /// in order.
    Open {
        /// The URLs of the files.
        runs: Vec<String>,
        /// Names for the runs.
        titles: Vec<String>,
    },
    /// `#/link?run=…`: a run embedded in the URL, as encoded by [`fwit_analysis::run::link`].
    Linked(String),
    /// Anything else, unchanged.
    Unknown(String),
}

/// The runs of a trend, and their positions on its axis.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TrendQuery {
    /// The IDs of the runs. If empty, all runs that match the search.
    pub ids: Vec<String>,
    /// A search in the library; empty for all runs.
    pub search: String,
    /// `by=time`: runs are positioned by their start time. Otherwise they are evenly spaced.
    pub by_time: bool,
}

impl Route {
    /// All runs in this browser.
    pub const LIBRARY: Route = Route::Library(String::new());

    /// Parses a URL fragment, with or without the leading `#`.
    pub fn parse(hash: &str) -> Route {
        let hash = hash.strip_prefix('#').unwrap_or(hash);
        parse_known_route(hash).unwrap_or_else(|| Route::Unknown(hash.to_string()))
    }
}

impl fmt::Display for Route {
    /// The URL fragment, including the `#`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Route::Plan(prefill) => write!(f, "#/{}", format_prefill_query(prefill)),
            Route::Published => write!(f, "#/published"),
            Route::Simulation(settings) => write!(f, "#/simulate?{}", settings.to_query()),
            Route::Live => write!(f, "#/run"),
            Route::Watch => write!(f, "#/watch"),
            Route::Library(search) if search.is_empty() => write!(f, "#/runs"),
            Route::Library(search) => write!(f, "#/runs?q={}", encode_query_value(search)),
            Route::Open { runs, titles } => {
                let pair =
                    |name: &str, value: &String| format!("{name}={}", encode_query_value(value));
                let runs = runs.iter().map(|run| pair("run", run));
                let titles = titles.iter().map(|title| pair("title", title));
                write!(f, "#/open?{}", runs.chain(titles).collect::<Vec<_>>().join("&"))
            }
            Route::Linked(run) => write!(f, "#/link?run={}", encode_query_value(run)),
            Route::Result(id) => write!(f, "#/run/{id}"),
            Route::Experiment(None) => write!(f, "#/experiment"),
            Route::Experiment(Some(id)) => write!(f, "#/experiment/{id}"),
            Route::Compare(compared_runs) => write!(f, "#/compare/{compared_runs}"),
            Route::Trend(TrendQuery { ids, search, by_time }) => {
                let ids =
                    if ids.is_empty() { String::new() } else { format!("/{}", ids.join(",")) };
                let mut pairs = Vec::new();
                if !search.is_empty() {
                    pairs.push(format!("q={}", encode_query_value(search)));
                }
                if *by_time {
                    pairs.push("by=time".into());
                }
                let mark = if pairs.is_empty() { "" } else { "?" };
                write!(f, "#/trend{ids}{mark}{}", pairs.join("&"))
            }
            Route::Unknown(hash) => write!(f, "#{hash}"),
        }
    }
}

/// `#/run/ID?from=URL`: the address of a saved result, which also works in a browser that lacks it.
pub fn address_with_source(route: &Route, url: &str) -> String {
    format!("{route}?from={}", encode_query_value(url))
}

/// The route that opens the file which [`address_with_source`] has named.
pub fn route_of_source(hash: &str) -> Option<Route> {
    let url = query_values(hash.split_once('?')?.1, "from").pop()?;
    Some(Route::Open { runs: vec![url], titles: Vec::new() })
}

const MAX_FILES_PER_LINK: usize = 2_000;

fn parse_known_route(hash: &str) -> Option<Route> {
    let (path, query) = hash.split_once('?').unwrap_or((hash, ""));
    let parts = Vec::from_iter(path.split('/').filter(|part| !part.is_empty()).map(percent_decode));
    let parts = Vec::from_iter(parts.iter().map(String::as_str));
    Some(match parts[..] {
        [] => Route::Plan(parse_prefill(query)),
        ["published"] => Route::Published,
        ["simulate"] => Route::Simulation(ExampleSettings::from_query(query)),
        ["run"] => Route::Live,
        ["run", id] if is_valid_run_id(id) => Route::Result(id.into()),
        ["watch"] => Route::Watch,
        ["runs"] => Route::Library(query_values(query, "q").concat()),
        ["open"] => parse_open(query)?,
        ["link"] => Route::Linked(query_values(query, "run").concat()),
        ["experiment"] => Route::Experiment(None),
        ["experiment", id] if is_valid_run_id(id) => Route::Experiment(Some(id.into())),
        ["compare", list] => Route::Compare(parse_comparison(parse_run_ids(list)?, query)?),
        ["trend"] => Route::Trend(parse_trend(Vec::new(), query)),
        ["trend", list] => Route::Trend(parse_trend(parse_run_ids(list)?, query)),
        _ => return None,
    })
}

/// `None` without a file.
fn parse_open(query: &str) -> Option<Route> {
    let mut runs = query_values(query, "run");
    runs.truncate(MAX_FILES_PER_LINK);
    (!runs.is_empty()).then(|| Route::Open { runs, titles: query_values(query, "title") })
}

/// `None` if one is invalid.
fn parse_run_ids(list: &str) -> Option<Vec<String>> {
    list.split(',').map(|id| is_valid_run_id(id).then(|| id.to_string())).collect()
}

/// `None` for a single run.
fn parse_comparison(ids: Vec<String>, query: &str) -> Option<ComparedRuns> {
    if ids.len() < 2 {
        return None;
    }
    let list = |name: &str| query_list_values(query, name);
    let mut runs =
        ComparedRuns::from_query_values(ids, &list("names"), &list("colors"), &list("lines"))
            .with_source_query_values(&list("from"));

    let paired_names = list("pairs");
    let (pairs, _unpaired) = paired_names.as_chunks::<2>();
    runs.pairs = pairs.iter().cloned().map(|[from, to]| (from, to)).collect();

    let value = |name: &str| query_values(query, name).concat();
    runs.grouping = GroupingChoice {
        by: value("by"),
        across: value("across"),
        baseline: value("baseline"),
        repeats: value("repeats"),
        pattern: value("pattern"),
        row: value("row"),
    };
    Some(runs)
}

fn parse_trend(ids: Vec<String>, query: &str) -> TrendQuery {
    let by_time = query_values(query, "by").iter().any(|by| by == "time");
    TrendQuery { ids, search: query_values(query, "q").concat(), by_time }
}

/// Whether a text can be a run's ID: letters, digits, `-`, `_` and `.`, at most 100 characters.
pub fn is_valid_run_id(text: &str) -> bool {
    (1..=100).contains(&text.len())
        && text.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.'))
}

/// Values for the plan's form, from the query of `#/`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlanPrefill {
    /// `preset=quick`
    pub preset: Option<String>,
    /// `plan=…`: a plan as [`fwit_plan::plan::encode_plan_link`] writes it.
    pub plan: Option<String>,
    /// `nodes=n1=http://127.0.0.1:7101,n2=…`: name (may be empty) and address. Commas, equals
    /// signs and percent signs in them are percent-encoded.
    pub nodes: Vec<(String, String)>,
    /// `extra_ports=17101-17108,17109-17116`: a range of additional ports for each node.
    pub extra_ports: String,
    /// `raft=a:2222,b:2222`: the Raft address of each node, which may be empty.
    pub raft: Option<String>,
    /// `admin=http://a:8446,http://b:8446`: the same for their admin addresses.
    pub admin: Option<String>,
    /// `dialect=etcd`: the protocol.
    pub protocol: Option<String>,
    /// `demo_rtt=400`: the nodes are those of the demo, which delays the first one by this
    /// round-trip time, ms.
    pub demo_rtt_ms: Option<u32>,
    /// `load=light`: the load that the form has without a link, instead of the preset's.
    pub has_light_load: bool,
    /// `mix=demo`: more reads, of fewer keys, which are checked, with and without stickiness.
    pub has_demo_mix: bool,
}

impl PlanPrefill {
    /// The address of the node at this index, followed by those at its extra ports. `None` if the
    /// link has no valid range for it.
    pub fn addresses_with_extra_ports(&self, index: usize) -> Option<Vec<BaseUrl>> {
        // A browser has 256 connections, and opens six per port.
        const MAX_EXTRA_PORTS: usize = 41;
        let url = BaseUrl::parse(&self.nodes.get(index)?.1).ok()?;
        let (first, last) = self.extra_ports.split(',').nth(index)?.split_once('-')?;
        let ports = (first.parse::<u16>().ok()?..=last.parse().ok()?).take(MAX_EXTRA_PORTS);
        Some([url.port()].into_iter().chain(ports).map(|port| url.with_port(port)).collect())
    }

    pub fn is_empty(&self) -> bool {
        *self == PlanPrefill::default()
    }

    /// The problems of its nodes, one sentence each.
    pub fn node_problems(&self) -> Vec<String> {
        if self.has_too_many_nodes() {
            return vec![format!(
                "The link names {} nodes: up to {MAX_NODES} are possible, and none was taken.",
                self.nodes.len()
            )];
        }
        let problem = |(i, (name, url)): (usize, &(String, String))| {
            let error = BaseUrl::parse(url).err()?;
            let name = if name.is_empty() { String::new() } else { format!(" “{name}”") };
            Some(format!("The link's node {}{name}: the address “{url}” {error}.", i + 1))
        };
        self.nodes.iter().enumerate().filter_map(problem).collect()
    }

    /// Whether it has more nodes than a plan may have.
    pub fn has_too_many_nodes(&self) -> bool {
        self.nodes.len() > MAX_NODES
    }
}

fn parse_prefill(query: &str) -> PlanPrefill {
    let mut prefill = PlanPrefill::default();
    for (name, value) in query.split('&').filter_map(|pair| pair.split_once('=')) {
        match name {
            "preset" => prefill.preset = Some(percent_decode(value)),
            "plan" => prefill.plan = Some(percent_decode(value)),
            "nodes" => prefill.nodes = parse_node_list(value),
            "extra_ports" => prefill.extra_ports = percent_decode(value),
            "admin" => prefill.admin = Some(percent_decode(value)),
            "raft" => prefill.raft = Some(percent_decode(value)),
            "demo_rtt" => prefill.demo_rtt_ms = value.parse().ok(),
            "load" => prefill.has_light_load = value == "light",
            "mix" => prefill.has_demo_mix = value == "demo",
            "dialect" => prefill.protocol = Some(percent_decode(value)),
            _ => {}
        }
    }
    prefill
}

/// Reads a comma-separated list of nodes. Some tools percent-encode the whole list once more.
fn parse_node_list(list: &str) -> Vec<(String, String)> {
    let is_double_encoded = !list.contains('=') && !has_scheme(list);
    let list = if is_double_encoded { percent_decode(list) } else { list.to_string() };
    list.split(',').filter(|node| !node.trim().is_empty()).map(parse_node).collect()
}

/// Reads `n1=http://…`, or an address without a name. A `=` after `://` belongs to the address.
fn parse_node(text: &str) -> (String, String) {
    let (name, url) = match text.split_once('=') {
        Some((name, url)) if !has_scheme(name) => (name, url),
        _ => ("", text),
    };
    (percent_decode(name).trim().to_string(), percent_decode(url).trim().to_string())
}

fn format_prefill_query(prefill: &PlanPrefill) -> String {
    let mut pairs = Vec::new();
    if let Some(preset) = &prefill.preset {
        pairs.push(format!("preset={}", encode_query_value(preset)));
    }
    if let Some(plan) = &prefill.plan {
        pairs.push(format!("plan={}", encode_query_value(plan)));
    }
    if !prefill.nodes.is_empty() {
        let list: Vec<_> = prefill
            .nodes
            .iter()
            .map(|(name, url)| format!("{}={}", encode_query_value(name), encode_query_value(url)))
            .collect();
        pairs.push(format!("nodes={}", list.join(",")));
    }
    if !prefill.extra_ports.is_empty() {
        pairs.push(format!("extra_ports={}", encode_query_value(&prefill.extra_ports)));
    }
    pairs.extend(prefill.admin.as_ref().map(|list| format!("admin={}", encode_query_value(list))));
    pairs.extend(prefill.raft.as_ref().map(|list| format!("raft={}", encode_query_value(list))));
    pairs.extend(prefill.demo_rtt_ms.map(|ms| format!("demo_rtt={ms}")));
    if let Some(protocol) = &prefill.protocol {
        pairs.push(format!("dialect={}", encode_query_value(protocol)));
    }
    pairs.extend(prefill.has_light_load.then(|| "load=light".into()));
    pairs.extend(prefill.has_demo_mix.then(|| "mix=demo".into()));
    if pairs.is_empty() { String::new() } else { format!("?{}", pairs.join("&")) }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{BaseUrl, MAX_NODES};

    use super::*;

    #[test]
    fn routes_round_trip_through_url() {
        let prefill = PlanPrefill {
            has_light_load: true,
            has_demo_mix: true,
            raft: None,
            admin: None,
            demo_rtt_ms: Some(400),
            extra_ports: "1-2,3-4".into(),
            preset: Some("quick".into()),
            plan: Some("a-b_c".into()),
            nodes: vec![
                ("n1".into(), "http://127.0.0.1:7101".into()),
                (String::new(), "http://[::1]:7/a&b".into()),
            ],
            protocol: Some("etcd".into()),
        };
        for route in [
            Route::Plan(PlanPrefill::default()),
            Route::Plan(prefill),
            Route::Live,
            Route::Watch,
            Route::LIBRARY,
            Route::Library("tag:\"base line\" 50 % + é&#".into()),
            Route::Result("20261121-a".into()),
            Route::Linked("1.aB-_.0f".into()),
            Route::Compare(vec!["a".into(), "b".into(), "c".into()].into()),
            Route::Compare(
                ComparedRuns::from(vec!["a".into(), "b".into()]).with_run_moved(1, 0).with_style(
                    0,
                    |style| {
                        style.name = "new, 50 % & more".into();
                        style.color = 7;
                    },
                ),
            ),
            Route::Trend(TrendQuery::default()),
            Route::Trend(TrendQuery { search: "tag:\"a b\"".into(), ..TrendQuery::default() }),
            Route::Trend(TrendQuery {
                ids: vec!["a".into()],
                by_time: true,
                ..TrendQuery::default()
            }),
            Route::Open {
                runs: vec!["https://a.example/x y.json?z=1&b".into(), "./runs/b.gz".into()],
                titles: vec!["before + after".into()],
            },
            Route::Unknown("/nowhere".into()),
        ] {
            assert_eq!(Route::parse(&route.to_string()), route);
        }
    }

    #[test]
    fn parses_hand_typed_urls() {
        assert_eq!(Route::parse(""), Route::Plan(PlanPrefill::default()));
        assert_eq!(Route::parse("#"), Route::Plan(PlanPrefill::default()));
        assert_eq!(Route::parse("#/runs/"), Route::LIBRARY);
        let Route::Plan(prefill) =
            Route::parse("#/?nodes=n1=http://127.0.0.1:7101,http://b:1/?x=1&preset=quick")
        else {
            unreachable!()
        };
        assert_eq!(prefill.nodes[0], ("n1".into(), "http://127.0.0.1:7101".into()));
        assert_eq!(prefill.nodes[1], (String::new(), "http://b:1/?x=1".into()));
        assert_eq!(prefill.preset.as_deref(), Some("quick"));
    }

    #[test]
    fn node_names_with_special_characters_round_trip() {
        for (name, url) in [
            ("a,b=c", "http://a:1/x,y=z"),
            ("", "http://a/%2C?x=1"),
            ("50 % & more, http://x = #1", "http://[::1]:7"),
            ("日本", "kein URL"),
            ("no address", ""),
        ] {
            let nodes = vec![(name.to_string(), url.to_string()), ("n2".into(), "b:1".into())];
            let route = Route::Plan(PlanPrefill { nodes, ..PlanPrefill::default() });
            assert_eq!(Route::parse(&route.to_string()), route, "{route}");
            // Some tools encode the list as a whole.
            let text = route.to_string();
            let (before, list) = text.split_once("nodes=").unwrap();
            let whole = format!("{before}nodes={}", encode_query_value(list));
            assert_eq!(Route::parse(&whole), route, "{whole}");
        }
        let nodes = |list: &str| match Route::parse(&format!("#/?nodes={list}")) {
            Route::Plan(prefill) => prefill.nodes,
            _ => unreachable!(),
        };
        let two = [("n1", "http://a:1"), ("", "b:2")].map(|(n, u)| (n.to_string(), u.to_string()));
        assert_eq!(nodes("n1=http://a:1,b:2,"), two);
        assert_eq!(nodes("n1%3Dhttp%3A%2F%2Fa%3A1%2Cb%3A2"), two);
    }

    #[test]
    fn reports_invalid_nodes_in_link() {
        let problems = |list: &str| match Route::parse(&format!("#/?nodes={list}")) {
            Route::Plan(prefill) => prefill.node_problems(),
            _ => unreachable!(),
        };
        assert_eq!(problems("n1=http://a,b:1"), Vec::<String>::new());
        let found = problems("http://a,n2=ftp://b,n3=");
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].starts_with("The link's node 2 “n2”: the address “ftp://b” has the"));
        assert!(found[1].starts_with("The link's node 3 “n3”: the address “” is empty"));
        assert_eq!(problems(&vec!["a:1"; MAX_NODES].join(",")), Vec::<String>::new());
        let many = problems(&vec!["a:1"; MAX_NODES + 1].join(","));
        assert!(many.len() == 1 && many[0].contains("65 nodes: up to 64"), "{many:?}");
    }

    #[test]
    fn malformed_urls_parse_as_unknown_route() {
        for hash in [
            "#/run/a/b",
            "#/open",
            "#/open?title=x",
            "#/compare/one",
            "#/compare/",
            "#/run/a%2Fb",
            "#/compare/a,<b>",
            "#/trend/a,",
            "#/%",
            "#/%zz",
        ] {
            assert!(matches!(Route::parse(hash), Route::Unknown(_)), "{hash}");
        }
        assert_eq!(percent_decode("%C3%A9%"), "é%");
        assert_eq!(percent_decode("%é"), "%é");
    }

    #[test]
    fn comparison_keeps_the_source_of_each_run() {
        use crate::comparison::compared_runs::RunSource;
        let hash = "#/compare/a,b,c?from=1.eJw-_.0badf00d,,.%2Fruns%2Fa%2Cb.json";
        let Route::Compare(runs) = Route::parse(hash) else { panic!("no comparison") };
        let expected = [
            RunSource::Embedded("1.eJw-_.0badf00d".into()),
            RunSource::Library,
            RunSource::Published("./runs/a,b.json".into()),
        ];
        assert!(runs.runs().iter().map(|run| &run.source).eq(&expected));
        assert_eq!(Route::Compare(runs).to_string(), hash);
    }

    #[test]
    fn extra_ports_become_addresses_of_their_node() {
        let link = "#/?nodes=a=http://h:1,b=http://h:2,c=http://h:3&extra_ports=7-8,1-65535,x";
        let Route::Plan(prefill) = Route::parse(link) else { panic!() };
        let ports = |node| {
            Some(
                prefill
                    .addresses_with_extra_ports(node)?
                    .iter()
                    .map(BaseUrl::port)
                    .collect::<Vec<_>>(),
            )
        };
        assert_eq!((ports(0), ports(1).unwrap().len(), ports(2)), (Some(vec![1, 7, 8]), 42, None));
    }
}
