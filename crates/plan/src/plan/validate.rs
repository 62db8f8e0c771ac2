//! Converts a plan file to a valid plan, or lists all problems.

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;

use super::fields::{CLOSED_MODEL, OPEN_MODEL, numeric_field_default};
use super::file::{ClusterSection, LoadSection, PlanFile};
use super::flow_load::{check_setups_of_flows, refuse_unused_shared_load, validate_flow_loads};
use super::nodes::{validate_nodes, validate_trusted_origins};
use super::problem::{ProblemCollector, ValidationProblem, redact_problems};
use super::routing::validate_routing;
use super::threshold;
use super::{
    ArrivalDistribution, BaseUrl, ChaosRule, ClusterConfig, CountLimit, CountUnit,
    DEFAULT_QUEUE_CAPACITY, KeyValueConfig, LoadConfig, LoadModel, NodeConfig, Plan, SimCluster,
    Threshold, chaos, stages,
};
use crate::protocol::{
    BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, MAX_RENDERED_MIB, Operation, OperationKind, Protocol,
    RecordGuard, SIMULATED_PROTOCOL, built_in_protocol, compile_protocol, with_key_per_client,
};

/// # Errors
/// All problems, each with the path of its field.
pub fn validate_plan(file: &PlanFile) -> Result<Plan, Vec<ValidationProblem>> {
    build_plan(file).map_err(|problems| redact_problems(problems, file))
}

fn build_plan(file: &PlanFile) -> Result<Plan, Vec<ValidationProblem>> {
    let mut problems = ProblemCollector::default();
    problems.check_name_length("name", &file.name);

    let mut protocol = resolve_protocol(&file.cluster, &mut problems);
    if file.key_per_client {
        protocol = protocol.map(|protocol| add_key_per_client(protocol, &mut problems));
    }
    let (nodes, sim) = resolve_nodes(file, &mut problems);
    let is_simulated = file.is_simulated();
    let trusted_origins = validate_trusted_origins(&file.cluster, is_simulated, &mut problems);

    let mut load = validate_load(file, protocol.as_deref(), &mut problems);
    let mix = validate_mix(file, protocol.as_deref(), &mut problems);
    validate_keys(&file.keys, &mut problems);
    if let Some(protocol) = &protocol {
        load.flows = validate_flow_loads(&file.load, load.model, &mix, protocol, &mut problems);
        validate_workload(file, protocol, &mut problems);
    }
    validate_subscribers(file.subscribers, protocol.as_deref(), &nodes, &mut problems);

    let thresholds = parse_thresholds(&file.thresholds, protocol.as_deref(), &mut problems);
    let chaos = parse_chaos_rules(file, protocol.as_deref(), &nodes, &mut problems);

    let Some(protocol) = protocol else { return Err(problems.into_problems()) };
    let routing = validate_routing(file, &nodes, &mut problems);
    problems.finish()?;

    let traceparent = file.cluster.traceparent;
    require_sendable_mix(Plan {
        name: file.name.trim().to_string(),
        seed: file.seed,
        value_seed: Some(file.value_seed).filter(|seed| *seed > 0),
        cluster: ClusterConfig { protocol, nodes, trusted_origins, traceparent, sim },
        load,
        mix,
        keys: file.keys,
        routing,
        switches: file.switches(),
        subscribers: file.subscribers,
        data: file.data.clone(),
        thresholds,
        chaos,
        source: Default::default(),
    })
}

fn validate_keys(keys: &KeyValueConfig, problems: &mut ProblemCollector) {
    problems.check_field_range("keys.space", f64::from(keys.space));
    problems.check_field_range("keys.first", f64::from(keys.first));
    problems.check_field_range("keys.known", f64::from(keys.known));
    problems.check_field_range("keys.value_bytes", f64::from(keys.value_bytes));
    problems.check_field_range("keys.exponent", keys.exponent);
}

/// The protocol that a plan refers to, or contains.
fn resolve_protocol(
    file: &ClusterSection,
    collector: &mut ProblemCollector,
) -> Option<Arc<Protocol>> {
    if file.custom.is_some() && file.protocol != CUSTOM_PROTOCOL {
        let text = "belongs to a plan with \"protocol\": \"custom\": set that, or leave it out";
        collector.add("cluster.custom", text);
    }
    if file.protocol == CUSTOM_PROTOCOL {
        let Some(custom) = &file.custom else {
            collector.add("cluster.custom", "is missing: the plan's protocol is “custom”");
            return None;
        };
        return match compile_protocol(CUSTOM_PROTOCOL, custom.clone()) {
            Ok(protocol) => Some(Arc::new(protocol)),
            Err(problems) => {
                for (field, message) in problems {
                    let dot = if field.is_empty() { "" } else { "." };
                    collector.add(&format!("cluster.custom{dot}{field}"), message);
                }
                None
            }
        };
    }
    let protocol = built_in_protocol(&file.protocol);
    if protocol.is_none() {
        let known = BUILT_IN_PROTOCOLS
            .iter()
            .chain(&[SIMULATED_PROTOCOL, CUSTOM_PROTOCOL])
            .copied()
            .collect::<Vec<_>>();
        collector.add(
            "cluster.protocol",
            format!(
                "“{}” is not known; {}",
                file.protocol,
                crate::json::suggest_name(&file.protocol, &known)
            ),
        );
    }
    protocol
}

/// A protocol that can't create keys is returned unchanged, so that the rest of the plan is checked.
fn add_key_per_client(protocol: Arc<Protocol>, problems: &mut ProblemCollector) -> Arc<Protocol> {
    if let Some(with_keys) = with_key_per_client(&protocol) {
        return with_keys;
    }
    problems.add(
        "key_per_client",
        "is for the protocol insi. In your own protocol, capture “client_key” in “client_setup” \
         instead",
    );
    protocol
}

/// The nodes that clients use, and the simulated cluster, if the plan is for one.
fn resolve_nodes(
    file: &PlanFile,
    problems: &mut ProblemCollector,
) -> (Vec<NodeConfig>, Option<SimCluster>) {
    if file.is_simulated() {
        return resolve_simulated_cluster(file, problems);
    }
    let nodes = validate_nodes(&file.cluster.nodes, problems);
    if file.cluster.sim.is_some() {
        problems.add(
            "cluster.sim",
            "belongs to a simulated cluster: set \"protocol\": \"sim\", or leave it out",
        );
    }
    (nodes, None)
}

/// A simulated cluster, and those of its nodes that clients may use: all, if the plan lists none.
fn resolve_simulated_cluster(
    file: &PlanFile,
    problems: &mut ProblemCollector,
) -> (Vec<NodeConfig>, Option<SimCluster>) {
    let protocol = built_in_protocol(SIMULATED_PROTOCOL);
    let operations: Vec<&str> =
        protocol.iter().flat_map(|d| d.operations()).map(|o| o.name.as_str()).collect();
    let sim = super::sim::validate_sim_cluster(file.cluster.sim.as_ref(), &operations, problems);
    let all = sim.as_ref().map(SimCluster::to_plan_nodes).unwrap_or_default();
    if file.cluster.nodes.is_empty() {
        return (all, sim);
    }
    let mut selected = validate_nodes(&file.cluster.nodes, problems);
    for (i, node) in selected.iter_mut().enumerate() {
        match all.iter().find(|n| n.url == node.url) {
            Some(known) if node.extra_addresses.is_empty() => node.name.clone_from(&known.name),
            Some(_) => problems.add(
                &format!("cluster.nodes.{i}.extra_addresses"),
                "a simulated node has no extra addresses: its clients share no browser",
            ),
            None => problems.add(
                &format!("cluster.nodes.{i}.url"),
                "is not a node of the simulated cluster: leave the list empty, and all of its \
                 nodes are used",
            ),
        }
    }
    (selected, sim)
}

/// Validates the section `load` of a plan file.
fn validate_load(
    plan: &PlanFile,
    protocol: Option<&Protocol>,
    problems: &mut ProblemCollector,
) -> LoadConfig {
    let file = &plan.load;
    let is_shared = has_shared_load(plan, protocol);
    if is_shared {
        problems.check_field_range("load.clients", f64::from(file.clients));
    } else if protocol.is_some() {
        refuse_unused_shared_load(file, problems);
    }
    problems.check_field_range("load.warmup", file.warmup_s);
    problems.check_field_range("load.duration", file.duration_s);
    problems.check_field_range("load.timeout", file.timeout_ms);
    problems.check_field_range("load.queue_max", f64::from(file.queue_max.unwrap_or(1)));
    let limit = validate_count_limit(file, problems);

    let model = match file.model.as_str() {
        OPEN_MODEL => validate_open_model(file, is_shared, problems),
        CLOSED_MODEL => validate_closed_model(file, problems),
        other => {
            problems.add("load.model", format!("“{other}” is not known; choose closed or open"));
            validate_closed_model(file, problems)
        }
    };
    let mut load = LoadConfig {
        model,
        clients: file.clients,
        warmup: Micros::from_secs(file.warmup_s),
        duration: Micros::from_secs(file.duration_s),
        limit,
        timeout: Micros::from_millis(file.timeout_ms),
        queue_max: file.queue_max.unwrap_or(DEFAULT_QUEUE_CAPACITY),
        failover: file.failover.unwrap_or(true),
        stages: stages::validate_stages(file, problems),
        flows: BTreeMap::new(),
    };
    if !load.stages.is_empty() {
        apply_stages(&mut load);
    }
    load
}

/// False if the mix has only flows with their own load. Without a protocol, it may have.
fn has_shared_load(file: &PlanFile, protocol: Option<&Protocol>) -> bool {
    let weights =
        protocol.map(|protocol| file.weights_for(protocol.source_file())).unwrap_or_default();
    let is_shared =
        |(name, weight): &(String, u32)| *weight > 0 && !file.load.flows.contains_key(name);
    file.load.flows.is_empty() || weights.iter().any(is_shared)
}

fn validate_count_limit(file: &LoadSection, problems: &mut ProblemCollector) -> Option<CountLimit> {
    problems.check_field_range("load.requests", f64::from(file.requests));
    problems.check_field_range("load.passes", f64::from(file.passes));
    let limit = match (file.requests, file.passes) {
        (0, 0) => return None,
        (count, 0) => CountLimit { count, unit: CountUnit::Requests },
        (0, count) => CountLimit { count, unit: CountUnit::Passes },
        _ => {
            problems.add("load.passes", "can't be used with “requests”: choose one");
            return None;
        }
    };
    if file.warmup_s > 0.0 {
        let unit = limit.unit.plural();
        let text = format!("must be 0 with a number of {unit}, because all of them are measured");
        problems.add("load.warmup", text);
    }
    Some(limit)
}

fn validate_open_model(
    file: &LoadSection,
    is_shared: bool,
    problems: &mut ProblemCollector,
) -> LoadModel {
    let think_times = [("load.think", file.think_ms), ("load.think_jitter", file.think_jitter_ms)];
    for (field, value) in think_times {
        if value.is_some() {
            problems.add(field, "belongs to the closed model: the open one has no think time");
        }
    }

    let rate_per_s =
        if is_shared { checked_or_default("load.rate", file.rate_per_s, problems) } else { 0.0 };
    let arrivals = match file.arrivals.as_deref() {
        None | Some("poisson") => ArrivalDistribution::Poisson,
        Some("constant") => ArrivalDistribution::Constant,
        Some(other) => {
            let text = format!("“{other}” is not known; choose poisson or constant");
            problems.add("load.arrivals", text);
            ArrivalDistribution::Poisson
        }
    };
    LoadModel::Open { rate_per_s, arrivals }
}

fn validate_closed_model(file: &LoadSection, problems: &mut ProblemCollector) -> LoadModel {
    if file.queue_max.is_some() {
        problems.add(
            "load.queue_max",
            "belongs to the open model: in the closed one, the number of clients limits the queue",
        );
    }
    if file.rate_per_s.is_some() || file.arrivals.is_some() {
        problems.add("load.rate", "belongs to the open model: set \"model\": \"open\"");
    }

    let think_ms = checked_or_default("load.think", file.think_ms, problems);
    let jitter_ms = checked_or_default("load.think_jitter", file.think_jitter_ms, problems);
    LoadModel::Closed {
        think: Micros::from_millis(think_ms),
        jitter: Micros::from_millis(jitter_ms),
    }
}

fn checked_or_default(field: &str, value: Option<f64>, problems: &mut ProblemCollector) -> f64 {
    let value = value.unwrap_or_else(|| numeric_field_default(field));
    problems.check_field_range(field, value);
    value
}

/// Stages determine the duration, and the number of clients or the rate.
fn apply_stages(load: &mut LoadConfig) {
    let peak_level = load.stages.iter().map(|stage| stage.target).fold(0.0, f64::max);
    load.duration = stages::total_duration(&load.stages) - load.warmup;
    match &mut load.model {
        LoadModel::Closed { .. } => load.clients = peak_level as u32,
        LoadModel::Open { rate_per_s, .. } => *rate_per_s = peak_level,
    }
}

/// Validates the weights of a plan's operations.
fn validate_mix(
    file: &PlanFile,
    protocol: Option<&Protocol>,
    problems: &mut ProblemCollector,
) -> Vec<(String, u32)> {
    let Some(protocol) = protocol else { return Vec::new() };
    let mut weights = file.weights_for(protocol.source_file());
    for (name, weight) in &file.mix {
        if !weights.iter().any(|(known, _)| known == name) {
            let known: Vec<_> = weights.iter().map(|(name, _)| name.as_str()).collect();
            let text =
                format!("is not an operation of {}; it has: {}", protocol.name(), known.join(", "));
            problems.add(&format!("mix.{name}"), text);
        }
        problems.check_field_range(&format!("mix.{name}"), f64::from(*weight));
        if *weight > 1 && file.load.flows.contains_key(name) {
            let text = "has its own “clients” or “rate”, so it takes no weight: leave it out";
            problems.add(&format!("mix.{name}"), text);
        }
    }
    file.apply_routing_to_mix(&mut weights);

    let operations = protocol.operations();
    for (op, (name, weight)) in weights.iter().enumerate().take(operations.len()) {
        if *weight > 0
            && let Some(missing) = describe_missing_input(protocol, op)
        {
            let text = format!(
                "“{name}” needs {missing} from an earlier step: put it into a flow, and give only \
                 that a weight"
            );
            problems.add(&format!("mix.{name}"), text);
        }
        if *weight > 0 && protocol.step_of(op).is_some_and(|step| step.retry.is_some()) {
            let text = "has “retry”, which works only in a flow: give only its flow a weight";
            problems.add(&format!("mix.{name}"), text);
        }
    }
    if weights.iter().all(|(_, weight)| *weight == 0) {
        problems.add("mix", "every weight is 0: give at least one operation a weight");
    }
    weights
}

/// What an operation lacks if it is sent outside a flow.
fn describe_missing_input(protocol: &Protocol, op: usize) -> Option<String> {
    let operations = protocol.operations();
    let (operation, step) = (&operations[op], protocol.step_of(op));
    if step.is_none() && protocol.source_file().is_in_flow(&operation.name) {
        // It is off.
        return None;
    }
    let is_missing = |name: &&String| step.is_none_or(|step| !step.sets(name));
    let of_other_clients = protocol.source_file().values_of_other_clients(None);
    let of_setup = operation.used_names().filter(|name| of_other_clients.contains(name));
    if let Some(value) = operation.pass_names.iter().chain(of_setup).find(is_missing) {
        return Some(format!("${{{value}}}"));
    }
    let pool = operation.named_pool()?;
    let has_provider = operations.iter().any(|other| other.provides_keys_of(pool));
    if has_provider { None } else { Some("a key of its pool".into()) }
}

/// A larger preload is probably a mistake, and could fill the disks of a shared system.
const MAX_PRELOAD_GIB: u64 = 256;
const BYTES_PER_GIB: u64 = 1 << 30;

/// Checks the login's origin, the preloading and the data files against the protocol.
fn validate_workload(file: &PlanFile, protocol: &Protocol, problems: &mut ProblemCollector) {
    if let Some(Err(message)) =
        protocol.login().and_then(|login| login.origin()).map(BaseUrl::parse)
    {
        problems.add("cluster.custom.login.origin", message);
    }
    if file.keys.preload && protocol.preload_operation().is_none() {
        problems.add("keys.preload", "needs a write that stores a value under ${key}, and this protocol has none. Use “setup” requests instead");
    }
    let preload_gib =
        (u64::from(file.keys.space) * u64::from(file.keys.value_bytes)) / BYTES_PER_GIB;
    if file.keys.preload && preload_gib > MAX_PRELOAD_GIB {
        problems.add("keys.preload", format!("would write {preload_gib} GiB, and the limit is {MAX_PRELOAD_GIB} GiB: use fewer keys or smaller values"));
    }
    if let Some(name) = protocol
        .find_oversized_request(file.keys.value_bytes, &|_, _| None)
        .filter(|_| protocol.name() == CUSTOM_PROTOCOL)
    {
        problems.add("keys.value_bytes", format!("makes the request “{name}” longer than {MAX_RENDERED_MIB} MiB: use smaller values, or repeat fewer items"));
    }
    let used = protocol.data_file_names();
    for name in file.data.keys().filter(|name| !used.contains(name.as_str())) {
        problems.add(
            &format!("data.{name}"),
            format!(
                "no request uses it: write ${{{name}.COLUMN}} in the protocol, or leave it out"
            ),
        );
    }
}

/// Number of connections that a browser opens to an origin over HTTP/1.1.
const CONNECTIONS_PER_ORIGIN: usize = 6;
/// The search for the limit ends here, far above the range of the field.
const MAX_SEARCHED_SUBSCRIBERS: usize = 1_000;

/// Validates the number of subscribers, whose streams may use up a browser's connections.
fn validate_subscribers(
    count: u32,
    protocol: Option<&Protocol>,
    nodes: &[NodeConfig],
    problems: &mut ProblemCollector,
) {
    problems.check_field_range("subscribers", f64::from(count));
    let Some(protocol) = protocol else { return };
    if count > 0 && !protocol.supports_event_subscriptions() {
        problems.add("subscribers", "this protocol has no event stream to listen to: write 0");
    }
    if protocol.stream_occupies_connection() {
        let limit = max_subscribers_within_connection_limit(nodes);
        if count > limit {
            let text = format!(
                "each uses one of the browser's six connections to an address: up to {limit} here"
            );
            problems.add("subscribers", text);
        }
    }
}

/// The maximum number of subscribers if each stream occupies a connection. Subscribers are assigned
/// round-robin to nodes, and within a node to its addresses. Each address keeps one connection for
/// requests.
fn max_subscribers_within_connection_limit(nodes: &[NodeConfig]) -> u32 {
    if nodes.is_empty() {
        return 0;
    }
    for subscriber in 0..MAX_SEARCHED_SUBSCRIBERS {
        let addresses = Vec::from_iter(nodes[subscriber % nodes.len()].request_target_urls());
        let earlier_at_node = subscriber / nodes.len();
        let address = addresses[earlier_at_node % addresses.len()];
        let streams_at_address = earlier_at_node / addresses.len() + 1;
        if streams_at_address >= connections_of(address, nodes) {
            return subscriber as u32;
        }
    }
    MAX_SEARCHED_SUBSCRIBERS as u32
}

/// Addresses with the same origin share its connections.
fn connections_of(address: &BaseUrl, nodes: &[NodeConfig]) -> usize {
    let origin = address.without_path();
    let addresses = nodes.iter().flat_map(NodeConfig::request_target_urls);
    let sharing = addresses.filter(|other| other.without_path() == origin).count();
    (CONNECTIONS_PER_ORIGIN / sharing.max(1)).max(1)
}

/// Maximum number of lines of each kind.
const MAX_LINES: usize = 50;

fn parse_thresholds(
    texts: &[String],
    protocol: Option<&Protocol>,
    problems: &mut ProblemCollector,
) -> Vec<Threshold> {
    // Without the protocol's operations, the lines can't be checked.
    let Some(protocol) = protocol else { return Vec::new() };
    let flows = Vec::from_iter(protocol.flows().iter().map(|flow| flow.name.as_str()));
    let mut ops: Vec<&str> = protocol.operations().iter().map(|op| op.name.as_str()).collect();
    ops.extend(&flows);
    if texts.len() > MAX_LINES {
        problems.add(
            "thresholds",
            format!("{} thresholds are too many: up to {MAX_LINES}", texts.len()),
        );
    }
    let mut list = Vec::new();
    for (i, text) in texts.iter().enumerate().filter(|(_, text)| !text.trim().is_empty()) {
        match threshold::parse_threshold(text, &ops) {
            Ok(Threshold { op: Some(name), measure, .. })
                if flows.contains(&name.as_str())
                    && !matches!(measure, Measure::Cluster | Measure::Response) =>
            {
                problems.add(
                    &format!("thresholds.{i}"),
                    format!("a flow has only its duration: write {name}.p95"),
                );
            }
            Ok(threshold) => list.push(threshold),
            Err(error) => problems.add(&format!("thresholds.{i}"), error.to_string()),
        }
    }
    list
}

fn parse_chaos_rules(
    file: &PlanFile,
    protocol: Option<&Protocol>,
    nodes: &[NodeConfig],
    problems: &mut ProblemCollector,
) -> Vec<ChaosRule> {
    let texts = file.chaos.as_deref().unwrap_or_default();
    let Some(protocol) = protocol else { return Vec::new() };
    if texts.len() > MAX_LINES {
        problems.add("chaos", format!("{} lines are too many: up to {MAX_LINES}", texts.len()));
    }
    let names: Vec<String> = nodes.iter().map(|node| node.name.clone()).collect();
    let mut list = Vec::new();
    for (i, text) in texts.iter().enumerate().filter(|(_, text)| !text.trim().is_empty()) {
        match chaos::parse_chaos_rule(text, protocol, &names) {
            Ok(line) => {
                let removes = matches!(line.action, chaos::ChaosAction::RemoveClient(_));
                if removes && file.load.is_open() {
                    let text = "a fixed-rate load has no client to remove";
                    problems.add(&format!("chaos.{i}"), text);
                }
                list.push(line);
            }
            Err(error) => problems.add(&format!("chaos.{i}"), error),
        }
    }
    list
}

/// Refuses a mix that would send nothing, or a request that the guard would always withhold.
fn require_sendable_mix(plan: Plan) -> Result<Plan, Vec<ValidationProblem>> {
    let mut problems = ProblemCollector::default();
    if plan.populations().any(|clients| plan.weights_of(&clients).all(|weight| weight == 0)) {
        let reason = plan.describe_operations_without_ids().pop();
        problems.add("mix", reason.unwrap_or("all its steps are off: switch one on".into()));
    }
    check_setups_of_flows(&plan, &mut problems);
    for (op, operation) in plan.cluster.protocol.operations().iter().enumerate() {
        let Some(source) = find_source_of_foreign_ids(&plan, op) else { continue };
        let text = format!(
            "“{}” would update or delete existing records, whose IDs come from “{}”. To allow \
             that, add “changes_listed_records: true” to it. If it changes none of them, add \
             “effect: read” or “effect: create”",
            operation.name, source.name
        );
        problems.add(&format!("cluster.custom.operations.{op}"), text);
    }
    problems.finish().map(|()| plan)
}

/// The operation that gives a guarded request of the load an ID which can never be the run's.
fn find_source_of_foreign_ids(plan: &Plan, op: usize) -> Option<&Operation> {
    let operations = plan.cluster.protocol.operations();
    let operation = Some(&operations[op]).filter(|it| it.access.guard != RecordGuard::AnyId)?;
    let is_list = |other: &&Operation| other.fills_pool && other.kind == OperationKind::Read;
    let in_flow = plan.steps_in_mix().filter(|step| step.op == op).find_map(|step| {
        let of_item = step.records.item_of.map(|op| &operations[op]).filter(is_list);
        step.records.foreign_id_of.map(|op| &operations[op]).or(of_item)
    });
    in_flow.or_else(|| {
        let pool =
            operation.named_pool().filter(|_| !operation.fills_pool && plan.has_weight(op))?;
        plan.operations_in_mix().filter(is_list).find(|list| list.named_pool() == Some(pool))
    })
}

#[cfg(test)]
mod tests;
