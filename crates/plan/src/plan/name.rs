//! Generates descriptive names for unnamed plans.

use super::presets::PRESET_PLAN_NAME;
use super::routing::{Routing, is_routing_label};
use super::serialization::to_plan_file;
use super::{LoadStage, Plan, SIM_PRESETS, SimCluster, preset_sim_cluster};
use crate::protocol::ForwardedRead;
use crate::protocol::HttpMethod;
use crate::url_parts::has_scheme;

/// The name of a simulation that is not a preset.
pub const CUSTOM_SCENARIO_NAME: &str = "own simulation";

/// Followed by the limit, it names a capacity search whose plan has no name of its own.
pub const CAPACITY_NAME_PREFIX: &str = "Capacity with ";

/// The first method and URL are cut off at this length.
const MAX_URL_NAME_CHARS: usize = 100;

/// A name of this length gets no further part.
const MAX_EXTENDED_NAME_CHARS: usize = 80;

/// The parts of an automatic name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GeneratedNameParts {
    /// Scenario of a simulated cluster; `None` for a real one.
    pub scenario: Option<String>,
    /// Number of clients or rate: `50 clients`, `200/s`.
    pub load_label: String,
    /// The label of the routing. `None` if clients have no choice.
    pub routing: Option<String>,
    /// Number of nodes.
    pub nodes: usize,
}

impl GeneratedNameParts {
    pub fn from_plan(plan: &Plan) -> GeneratedNameParts {
        let (load, file) = (&plan.load, to_plan_file(plan));
        let open = load.model.is_open();
        let level = match open {
            false => load.total_clients().to_string(),
            // A sum of decimal fractions has rounding errors.
            true => ((load.total_rate_per_s() * 1e6).round() / 1e6).to_string(),
        };
        GeneratedNameParts {
            scenario: plan.cluster.sim.as_ref().map(sim_scenario_name),
            load_label: format_load_label(open, &level, &load.stages),
            routing: file.has_routing().then(|| file.routing_label()),
            nodes: plan.cluster.nodes.len(),
        }
    }

    /// The name: `three regions, 50 clients, sticky`, `200/s, not sticky, 3 nodes`.
    pub fn name(&self) -> String {
        let mut parts = Vec::from_iter(self.scenario.clone());
        parts.push(self.load_label.clone());
        parts.extend(self.routing.clone());
        if self.scenario.is_none() {
            parts.push(format!("{} node{}", self.nodes, if self.nodes == 1 { "" } else { "s" }));
        }
        parts.join(", ")
    }
}

/// The number of clients, or of requests per second; with stages, the largest one.
pub fn format_load_label(is_open_model: bool, level: &str, stages: &[LoadStage]) -> String {
    let highest = stages.iter().map(|stage| stage.target).fold(0.0, f64::max).to_string();
    let (at_most, level) =
        if stages.is_empty() { ("", level) } else { ("up to ", highest.as_str()) };
    match (is_open_model, level) {
        (true, _) => format!("{at_most}{level}/s"),
        (false, "1") => format!("{at_most}1 client"),
        (false, _) => format!("{at_most}{level} clients"),
    }
}

/// The simulated scenario: a preset's name, or [`CUSTOM_SCENARIO_NAME`].
fn sim_scenario_name(sim: &SimCluster) -> String {
    SIM_PRESETS
        .iter()
        .find(|p| preset_sim_cluster(p.name).as_ref() == Some(sim))
        .map_or_else(|| CUSTOM_SCENARIO_NAME.into(), |p| p.name.into())
}

/// Whether the user has not chosen a name: it is empty, or that of an unchanged preset.
pub fn is_default_name(name: &str) -> bool {
    name.trim().is_empty() || upgrade_legacy_name(name) == PRESET_PLAN_NAME
}

/// Replaces “entities” by “clients” in names that earlier versions of fwit made.
pub fn upgrade_legacy_name(name: &str) -> String {
    name.replace("entities", "clients").replace("entity", "client")
}

impl Plan {
    /// The plan, with a name that describes its settings, unless the user has chosen one. So a
    /// generated name follows the edits of a plan file.
    pub fn with_generated_name_if_unnamed(mut self) -> Plan {
        if is_default_name(&self.name) || is_generated_name(&self.name) {
            self.name = GeneratedNameParts::from_plan(&self).name();
        } else if self.has_name_of_urls() {
            self.name = self.name_from_urls();
        }
        self
    }

    /// Whether fwit has made its name, and not the user.
    pub fn has_automatic_name(&self) -> bool {
        is_default_name(&self.name)
            || is_generated_name(&self.name)
            || self.has_name_of_urls()
            || self.name.starts_with(CAPACITY_NAME_PREFIX)
    }

    /// `GET http://host/health`, without the secrets in its query.
    pub fn name_from_urls(&self) -> String {
        let nodes = &self.cluster.nodes;
        let operations = &self.cluster.protocol.source_file().operations;
        let label = operations.first().map(|spec| spec.request.label()).unwrap_or_default();
        let origin = nodes.first().map(|node| node.url.to_string()).unwrap_or_default();
        let first: String = label
            .replacen(' ', &format!(" {origin}"), 1)
            .chars()
            .take(MAX_URL_NAME_CHARS)
            .collect();
        match nodes.len() * operations.len() {
            0 | 1 => first,
            count => format!("{first} and {} more", count - 1),
        }
    }

    /// Whether its name has the form of [`Plan::name_from_urls`], perhaps for earlier URLs.
    pub fn has_name_of_urls(&self) -> bool {
        let words = Vec::from_iter(self.name.split(' '));
        let ([method, url] | [method, url, "and", _, "more"]) = words[..] else { return false };
        HttpMethod::ALL.iter().any(|known| known.name() == method)
            && has_scheme(url)
            && !self.cluster.protocol.sends_status_requests()
    }

    /// The plan with leader stickiness switched off, or on, and a name that says so.
    #[must_use]
    pub fn with_stickiness_toggled(self) -> Plan {
        let is_sticky = self.routing.writes().is_leader();
        self.with_routing(if is_sticky { Routing::HOME } else { Routing::STICKY_NODE })
    }

    pub fn routing_label(&self) -> String {
        to_plan_file(self).routing_label()
    }

    /// The plan with this routing, the local reads that it asks for, and a name that says so.
    #[must_use]
    pub fn with_routing(mut self, routing: Routing) -> Plan {
        if routing.names_reads() {
            ForwardedRead::replace_in_mix(&to_plan_file(&self).forwarded_reads(), &mut self.mix);
        }
        self.routing = routing;
        let label = &*self.routing_label();
        let mut parts: Vec<&str> = self.name.split(", ").collect();
        match parts.iter_mut().find(|part| is_routing_label(part)) {
            Some(part) => *part = label,
            None if self.name.chars().count() < MAX_EXTENDED_NAME_CHARS
                && !is_default_name(&self.name) =>
            {
                parts.push(label);
            }
            None => {}
        }
        self.name = parts.join(", ");
        self
    }
}

/// Whether a name has all parts of a generated one, and no others. A plan file does not record who
/// chose its name, so the text is the only evidence.
pub fn is_generated_name(name: &str) -> bool {
    let is_count = |text: &str, units: &[&str]| {
        units.iter().any(|unit| text.strip_suffix(unit).is_some_and(|n| n.parse::<f64>().is_ok()))
    };
    let is_load =
        |text: &str| is_count(text.trim_start_matches("up to "), &[" client", " clients", "/s"]);
    let is_scenario =
        |text: &str| text == CUSTOM_SCENARIO_NAME || SIM_PRESETS.iter().any(|p| p.name == text);
    let parts = name.split(", ").filter(|part| !is_routing_label(part));
    let [first, second] = Vec::from_iter(parts)[..] else { return false };
    let is_of_real_cluster = is_load(first) && is_count(second, &[" node", " nodes"]);
    let is_of_simulation = is_scenario(first) && is_load(second);
    is_of_real_cluster || is_of_simulation
}

/// Without the routing, which fwit adds to the name of a run.
pub fn test_name(run_name: &str) -> String {
    let parts = run_name
        .split(", ")
        .enumerate()
        .filter(|(index, part)| *index == 0 || !is_routing_label(part));
    Vec::from_iter(parts.map(|(_, part)| part)).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{ArrivalDistribution, preset_plan, stages};

    #[test]
    fn generated_name_describes_the_load() {
        let mut plan = preset_plan("quick").unwrap();
        assert_eq!(
            plan.clone().with_generated_name_if_unnamed().name,
            "50 clients, sticky, 3 nodes"
        );
        plan.routing = Routing::HOME;
        plan.load.clients = 1;
        plan.cluster.nodes.truncate(1);
        assert_eq!(
            plan.clone().with_generated_name_if_unnamed().name,
            "1 client, not sticky, 1 node"
        );
        plan.load.model = crate::plan::LoadModel::Open {
            rate_per_s: 200.0,
            arrivals: ArrivalDistribution::Poisson,
        };
        plan.name = " ".into();
        assert_eq!(plan.clone().with_generated_name_if_unnamed().name, "200/s, not sticky, 1 node");
        plan.load.stages = stages::parse_stages("0→50 in 5s, 350 for 10s, 350→0 in 5s").unwrap();
        assert_eq!(
            plan.clone().with_generated_name_if_unnamed().name,
            "up to 350/s, not sticky, 1 node"
        );
        plan.name = "before the change".into();
        assert_eq!(plan.with_generated_name_if_unnamed().name, "before the change");
    }

    #[test]
    fn a_simulated_plan_keeps_the_name_of_its_scenario() {
        let mut plan = preset_plan("three regions").unwrap();
        assert_eq!(
            plan.clone().with_generated_name_if_unnamed().name,
            "three regions, 50 clients, sticky"
        );
        if let Some(sim) = &mut plan.cluster.sim {
            sim.drift.per_minute = 1.01;
        }
        assert_eq!(
            plan.with_generated_name_if_unnamed().name,
            "own simulation, 50 clients, sticky"
        );
    }

    #[test]
    fn toggling_stickiness_updates_the_name() {
        let toggled = |name: &str| {
            Plan { name: name.into(), ..preset_plan("quick").unwrap() }.with_stickiness_toggled()
        };
        assert_eq!(toggled("50 clients, sticky, 3 nodes").name, "50 clients, not sticky, 3 nodes");
        assert_eq!(toggled("nightly").name, "nightly, not sticky");
        assert_eq!(toggled("").routing, Routing::HOME);
    }
}
