//! Flows with a load of their own, and how they divide the clients of a plan.

use std::collections::BTreeMap;
use std::ops::Range;

use super::fields::{FieldRange, field_range};
use super::file::{FlowLoadEntry, LoadSection};
use super::problem::ProblemCollector;
use super::{LoadModel, Plan};
use crate::protocol::{Flow, Protocol};

/// The constant load of one flow.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct FlowLoad {
    pub clients: u32,
    /// It is of the plan's kind, except in a capacity search, which gives only the shared load a rate.
    pub model: LoadModel,
}

/// Clients that send the same load.
#[derive(Clone, Debug, PartialEq)]
pub struct Population {
    /// The index of their only flow. `None` for the clients that share the mix.
    pub flow: Option<usize>,
    /// Their numbers.
    pub clients: Range<u32>,
    pub model: LoadModel,
}

impl Plan {
    /// Those of the flows, and last the shared one, unless it has no clients.
    pub fn populations(&self) -> impl Iterator<Item = Population> {
        let flows = self.cluster.protocol.flows().iter().enumerate();
        let own = flows.filter_map(|(index, flow)| {
            self.load.flows.get(&flow.name).map(|load| (Some(index), *load))
        });
        let shared = FlowLoad { clients: self.load.clients, model: self.load.model };
        let loads = own.chain((shared.clients > 0).then_some((None, shared)));
        loads.scan(0, |next, (flow, FlowLoad { clients, model })| {
            let start = std::mem::replace(next, *next + clients);
            Some(Population { flow, clients: start..*next, model })
        })
    }

    /// Clients beyond the plan's share the mix.
    pub fn population_of(&self, client: u32) -> Population {
        let own = self.populations().find(|it| it.flow.is_some() && it.clients.contains(&client));
        own.unwrap_or_else(|| self.shared_population())
    }

    /// It may have no clients.
    pub fn shared_population(&self) -> Population {
        let clients = self.load.clients_of_flows()..self.load.total_clients();
        Population { flow: None, clients, model: self.load.model }
    }

    /// The flows that these clients send, and their indices.
    pub fn flows_of(&self, population: &Population) -> impl Iterator<Item = (usize, &Flow)> {
        let own = population.flow;
        self.flows_in_mix().filter(move |(index, flow)| match own {
            Some(own) => own == *index,
            None => !self.load.flows.contains_key(&flow.name),
        })
    }

    /// The weight with which these clients pick each entry of the mix.
    pub fn weights_of(&self, population: &Population) -> impl Iterator<Item = u32> {
        let own = population.flow.map(|flow| self.cluster.protocol.operations().len() + flow);
        self.mix.iter().enumerate().map(move |(index, (name, weight))| match own {
            Some(own) => u32::from(index == own),
            None if self.has_weight(index) && !self.load.flows.contains_key(name) => *weight,
            None => 0,
        })
    }
}

impl FlowLoad {
    pub(super) fn to_entry(self) -> FlowLoadEntry {
        FlowLoadEntry { clients: Some(self.clients), rate_per_s: self.model.rate_per_s() }
    }
}

/// Validates `load.flows`. `model` is the plan's. A flow with the weight 0 in `mix` is left out.
pub(super) fn validate_flow_loads(
    load: &LoadSection,
    model: LoadModel,
    mix: &[(String, u32)],
    protocol: &Protocol,
    problems: &mut ProblemCollector,
) -> BTreeMap<String, FlowLoad> {
    let mut flows = BTreeMap::new();
    for (name, entry) in &load.flows {
        let path = format!("load.flows.{name}");
        if protocol.flows().iter().all(|flow| flow.name != *name) {
            problems.add(&path, "is not a flow of the plan: correct its name, or leave it out");
        } else if mix.iter().any(|(other, weight)| other == name && *weight > 0) {
            let flow = validate_flow_load(&path, entry, model, problems);
            flows.extend(flow.map(|flow| (name.clone(), flow)));
        }
    }
    let (total, max) = (load.total_clients(), field_range("load.clients").max);
    if !flows.is_empty() && f64::from(total) > max {
        problems.add("load.flows", format!("the plan has {total} clients in all: up to {max}"));
    }
    flows
}

fn validate_flow_load(
    path: &str,
    entry: &FlowLoadEntry,
    mut model: LoadModel,
    problems: &mut ProblemCollector,
) -> Option<FlowLoad> {
    let mut check_range = |name: &str, like: &str, value: f64| {
        let FieldRange { min, max } = field_range(like);
        problems.check_range(&format!("{path}.{name}"), value, min, max);
    };
    check_range("clients", "load.clients", entry.client_count().into());
    entry.rate_per_s.inspect(|rate| check_range("rate", "load.rate", *rate));

    let problem = match (&mut model, entry.clients, entry.rate_per_s) {
        (_, None, None) => "needs “clients” or a “rate”",
        (LoadModel::Closed { .. }, _, Some(_)) => {
            "has a rate, but the rest of the plan has a number of clients. A plan is all closed or \
             all open: write “clients” instead, or give “load” a “rate” too"
        }
        (LoadModel::Open { .. }, _, None) => {
            "has a number of clients, but the rest of the plan has a rate. A plan is all closed or \
             all open: give this flow a “rate” too, or write “clients” instead of each rate"
        }
        (LoadModel::Open { rate_per_s, .. }, _, Some(own)) => {
            *rate_per_s = own;
            return Some(FlowLoad { clients: entry.client_count(), model });
        }
        (LoadModel::Closed { .. }, Some(clients), None) => {
            return Some(FlowLoad { clients, model });
        }
    };
    problems.add(path, problem);
    None
}

/// If every flow has its own load, nothing would send the shared one.
pub(super) fn refuse_unused_shared_load(load: &LoadSection, problems: &mut ProblemCollector) {
    for (field, is_set, advice) in [
        ("load.clients", load.clients > 0, "write 0"),
        ("load.rate", load.rate_per_s.is_some_and(|rate| rate != 0.0), "write 0"),
        ("load.stages", !load.stages.is_empty(), "leave them out"),
    ] {
        if is_set {
            let text = format!(
                "has no effect, because every flow has its own “clients” or “rate”: {advice}, or \
                 give a flow a weight instead"
            );
            problems.add(field, text);
        }
    }
}

/// Checks the flows that have their own `client_setup`.
pub(super) fn check_setups_of_flows(plan: &Plan, problems: &mut ProblemCollector) {
    let protocol = &plan.cluster.protocol;
    let file = protocol.source_file();
    for (_, flow) in plan.flows_in_mix().filter(|(_, flow)| file.has_own_client_setup(&flow.name)) {
        let problem = if !plan.load.flows.contains_key(&flow.name) {
            "has its own “client_setup”, so it needs its own “clients” or “rate” instead of a weight"
        } else if protocol.login().is_some_and(|login| plan.logs_in_per_client(login)) {
            "has its own “client_setup”, but its clients would also send the plan's “login”: write \
             that as a request of the plan's “client_setup” instead"
        } else {
            continue;
        };
        problems.add(&format!("cluster.custom.flows.{}", flow.name), problem);
    }
}
