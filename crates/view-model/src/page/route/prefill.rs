//! The values with which a link prefills the plan form.

use fwit_plan::plan::{BaseUrl, MAX_NODES};
use fwit_plan::protocol::{encode_query_value, percent_decode};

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

pub(super) fn parse_prefill(query: &str) -> PlanPrefill {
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
            "dialect" => prefill.protocol = Some(percent_decode(value)),
            _ => {}
        }
    }
    prefill
}

/// Reads a comma-separated list of nodes. Some tools percent-encode the whole list once more.
fn parse_node_list(list: &str) -> Vec<(String, String)> {
    let is_double_encoded = !list.contains('=') && !list.contains("://");
    let list = if is_double_encoded { percent_decode(list) } else { list.to_string() };
    list.split(',').filter(|node| !node.trim().is_empty()).map(parse_node).collect()
}

/// Reads `n1=http://…`, or an address without a name. A `=` after `://` belongs to the address.
fn parse_node(text: &str) -> (String, String) {
    let (name, url) = match text.split_once('=') {
        Some((name, url)) if !name.contains("://") => (name, url),
        _ => ("", text),
    };
    (percent_decode(name).trim().to_string(), percent_decode(url).trim().to_string())
}

pub(super) fn format_prefill_query(prefill: &PlanPrefill) -> String {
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
    if pairs.is_empty() { String::new() } else { format!("?{}", pairs.join("&")) }
}
