//! Exports a plan as a script for [k6](https://grafana.com/docs/k6/), with the same mix, keys,
//! values, think times, arrivals, stages, stickiness, thresholds and protocol.
//!
//! `script.js` and `protocol.js` are the same for all plans, and read the plan and its protocol as
//! data. The script never contains an API key; it reads the key from its environment.
//!
//! Invariant: everything in a plan that the script does not do is listed in
//! [`K6Script::limitations`] and in the script's header. `fwit-import` can import the script's
//! results, which it recognizes by their tags.
//!
//! Tests: tests/k6.rs runs the script against a mock of k6, and `cargo xtask prove k6` runs it with
//! k6 itself.

use std::collections::BTreeMap;

use fwit_analysis::judgement::failures::MOSTLY_FAILED_SHARE;
use fwit_plan::json;
use fwit_plan::plan::threshold::ComparisonOperator;
use fwit_plan::plan::{
    ArrivalDistribution, CountUnit, LoadConfig, LoadModel, Plan, StageRamp, Threshold,
    serialization,
};
use fwit_plan::protocol::file::{ProtocolFile, RequestSpec};
use fwit_plan::protocol::{OperationKind, ProtocolFeature};
use fwit_quantities::sample::Measure;
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::Micros;
use fwit_run_file::unsent_load::MAX_UNSENT_SHARE;
use serde_json::{Value, json};

/// The parts of the script that are the same for all plans: one for users and nodes, one that
/// interprets the protocol.
const SCRIPT_TEMPLATE: &str = include_str!("k6/script.js");
const PROTOCOL_INTERPRETER: &str = include_str!("k6/protocol.js");
/// Marks where the plan, protocol and options are inserted into the script.
const DATA_PLACEHOLDER: &str = "/* plan, protocol and options */\n";
/// Largest integer that JavaScript can represent exactly.
const MAX_SEED: u64 = (1 << 53) - 1;

/// A plan as a k6 script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct K6Script {
    /// The name of its file, made from the plan's name: `….k6.js`.
    pub name: String,
    /// The script.
    pub text: String,
    /// What the script omits from the plan or does differently, as sentences for users.
    pub limitations: Vec<String>,
}

/// Why a plan can't be exported as a k6 script.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum K6ExportError {
    /// The cluster is simulated, so k6 can't send requests to it.
    #[error(
        "A simulated cluster is a part of fwit, and k6 can't reach it: choose the protocol and the \
         nodes of a real one."
    )]
    Simulated,
    /// The plan uses features that the script lacks. Contains their names.
    #[error(
        "The k6 script can't reproduce a plan with {0}. For a higher load, use `fwit run --native`, or `fwit run --part` on several machines."
    )]
    Unsupported(String),
    /// The script would send the masks of a plan that is from a result or a link.
    #[error("{0}")]
    MissingSecrets(String),
}

/// Generates the k6 script for a plan.
pub fn export_k6_script(plan: &Plan) -> Result<K6Script, K6ExportError> {
    if plan.cluster.sim.is_some() {
        return Err(K6ExportError::Simulated);
    }
    let features = plan.cluster.protocol.features().into_iter().map(ProtocolFeature::label);
    let unsupported: Vec<&str> = features
        .chain(plan.keys.preload.then_some("preloaded keys"))
        .chain((!plan.routing.is_stickiness()).then_some("a routing (read_from or write_to)"))
        .chain(plan.load.limit.map(|limit| match limit.unit {
            CountUnit::Requests => "a number of requests",
            CountUnit::Passes => "a number of passes",
        }))
        .collect();
    if !unsupported.is_empty() {
        return Err(K6ExportError::Unsupported(unsupported.join(", ")));
    }
    if let Some(message) = plan.cluster.protocol.describe_missing_secrets() {
        return Err(K6ExportError::MissingSecrets(message));
    }
    let limitations = describe_limitations(plan);
    let mut file = serialization::to_plan_file(plan);
    file.seed &= MAX_SEED;
    let data = format!(
        "// The plan, as fwit's files have it.\nconst PLAN = {};\n\n\
         // What its nodes speak (docs/reference/protocols.md of fwit).\nconst PROTOCOL = {};\n\n\
         const OPERATIONS_WITH_ERROR_THRESHOLD = {};\n\n\
         export const options = {};\n",
        json::to_pretty_string(&file),
        json::to_pretty_string(&normalize_protocol(plan.cluster.protocol.source_file())),
        json::to_compact_string(&operations_with_error_threshold(plan)),
        json::to_pretty_string(&build_k6_options(plan)),
    );
    let name = script_file_name(&plan.name);
    let script = SCRIPT_TEMPLATE.replacen(DATA_PLACEHOLDER, &data, 1);
    let text =
        format!("{}\n{script}\n{PROTOCOL_INTERPRETER}", header_comment(plan, &name, &limitations));
    Ok(K6Script { name, text, limitations })
}

fn script_file_name(plan_name: &str) -> String {
    let name = fwit_view_model::library::run_file_name(plan_name, "");
    let name = name.trim_end_matches(".fwit.json").trim_end_matches('-');
    format!("{}.k6.js", if name.is_empty() { "plan" } else { name })
}

const LIMITATIONS_OF_EVERY_SCRIPT: [&str; 3] = [
    "An operation that always fails also fails the script if it has fewer than 20 requests.",
    "Leader history, elections, server metrics and load generator health are not recorded.",
    "Users share nothing: each finds the leader by itself, and has its own random numbers.",
];

/// Describes, in sentences for users, what the script omits or does differently. The limitations
/// that are specific to this plan come first.
fn describe_limitations(plan: &Plan) -> Vec<String> {
    let mut list = omitted_features(plan);
    list.extend(
        plan.thresholds.iter().filter_map(|threshold| threshold_limitation(threshold, &plan.load)),
    );
    list.extend(load_limitations(plan));
    list.extend(LIMITATIONS_OF_EVERY_SCRIPT.map(String::from));
    list
}

fn omitted_features(plan: &Plan) -> Vec<String> {
    let mut list = Vec::new();
    if plan.subscribers > 0 {
        list.push(format!(
            "Subscribers: events are published, but the plan's {} do not listen, and none is \
             accounted for.",
            plan.subscribers
        ));
    }
    if plan.switches.verify {
        list.push("Verification: no key is read back, and no history is checked.".into());
    }
    if plan.has_cleanup() {
        list.push("Cleanup: the keys that k6 writes remain.".into());
    }
    if plan.cluster.protocol.has_optional_login() {
        list.push("The login: FWIT_API_KEY must be a token, not user:password.".into());
    }
    if plan.load.failover && plan.cluster.nodes.len() > 1 {
        list.push(
            "Failover: if a node can't be reached, k6 neither pauses nor uses another one.".into(),
        );
    }
    if !plan.chaos.is_empty() {
        let faults = Vec::from_iter(plan.chaos.iter().map(|step| format!("“{}”", step.text)));
        list.push(format!("Faults: {} must be injected manually.", faults.join(", ")));
    }
    list
}

fn threshold_limitation(threshold: &Threshold, load: &LoadConfig) -> Option<String> {
    let text = &threshold.text;
    match convert_threshold(threshold, load) {
        Err(reason) => Some(format!("The threshold “{text}”: {reason}.")),
        Ok(_) if threshold.abort => Some(format!(
            "“{text}” ends the run as soon as the figure is past its limit, not only where that \
             is certain."
        )),
        Ok(_) => None,
    }
}

/// How k6 sends the load differently.
fn load_limitations(plan: &Plan) -> Vec<String> {
    let mut list = Vec::new();
    if let LoadModel::Open { arrivals, .. } = plan.load.model {
        if arrivals == ArrivalDistribution::Poisson {
            list.push(
                "Poisson arrivals: k6 spaces requests evenly, which is easier for a cluster."
                    .into(),
            );
        }
        let (ready, max_users) = (preallocated_users(&plan.load), max_virtual_users(&plan.load));
        list.push(format!("The queue: k6 drops a request if no virtual user is free (dropped_iterations). It starts \
             with {ready} users, and has at most {max_users}."));
    }
    if plan.cluster.nodes.iter().any(|node| !node.extra_addresses.is_empty()) {
        list.push(
            "Extra addresses: k6 opens as many connections as it needs, to the nodes' own \
             addresses."
                .into(),
        );
    }
    list
}

/// Shortest measured time before a threshold may end the run, s.
const ABORT_GRACE_S: f64 = 10.0;

struct K6Threshold {
    /// With its tags: `fwit_errors{phase:measured}`.
    metric: String,
    /// A text such as `rate<0.01`, or an object if it may end the run.
    condition: Value,
}

fn operation_tag(threshold: &Threshold) -> String {
    threshold.op.as_ref().map(|op| format!(",op:{op}")).unwrap_or_default()
}

/// Converts a threshold for k6.
///
/// # Errors
/// k6 has no equivalent. The error is the reason, worded to follow “is left out: ”.
fn convert_threshold(
    threshold: &Threshold,
    load: &LoadConfig,
) -> Result<K6Threshold, &'static str> {
    let operator = match threshold.operator {
        ComparisonOperator::Less => "<",
        ComparisonOperator::AtMost => "<=",
        ComparisonOperator::More => ">",
        ComparisonOperator::AtLeast => ">=",
        ComparisonOperator::Equal => "==",
    };
    let limit = threshold.limit;
    let latency = |aggregate: String| {
        (format!("fwit_{}_with_timeouts", threshold.measure.name()), "", aggregate, limit / 1e3)
    };
    let (metric, extra_tags, aggregate, limit) = match threshold.statistic {
        _ if threshold.measure == Measure::Wait => return Err("requests of k6 wait in no queue"),
        _ if threshold.measure == Measure::FirstByte => {
            return Err("the script does not measure the time to the first byte");
        }
        Statistic::LostEvents | Statistic::LostEventShare => {
            return Err("the script has no subscribers");
        }
        Statistic::Health => return Err("k6 does not check its own health"),
        Statistic::Spread => return Err("k6 does not compare the medians of groups"),
        Statistic::OUTAGE => return Err("k6 does not measure outages"),
        Statistic::Percentile(p) => latency(format!("p({})", (p * 1e5).round() / 1e3)),
        Statistic::Mean => latency("avg".into()),
        Statistic::Max => latency("max".into()),
        Statistic::ERRORS => ("fwit_errors".into(), "", "rate".into(), limit),
        // k6's own rate includes the warm-up.
        Statistic::Throughput => {
            let successes = limit * load.duration.as_secs();
            ("fwit_requests".into(), ",answered:true", "count".into(), successes)
        }
        _ => return Err("k6 does not measure it"),
    };
    let op = operation_tag(threshold);
    let text = format!("{aggregate}{operator}{limit}");
    let condition = if threshold.abort {
        // A count is too low until the end, so it is only checked then.
        let is_count = threshold.statistic == Statistic::Throughput;
        let after = if is_count { load.duration.as_secs() } else { ABORT_GRACE_S };
        let after = format_k6_duration(load.warmup.as_secs() + after.min(load.duration.as_secs()));
        json!({ "threshold": text, "abortOnFail": true, "delayAbortEval": after })
    } else {
        json!(text)
    };
    Ok(K6Threshold { metric: format!("{metric}{{phase:measured{extra_tags}{op}}}"), condition })
}

const FORM_CONTENT_TYPE: &str = "application/x-www-form-urlencoded";

/// The parts of the protocol's file that the script uses, with all defaults written out.
fn normalize_protocol(file: &ProtocolFile) -> ProtocolFile {
    let mut file = file.clone();
    file.notes = String::new();
    file.tested = String::new();
    file.spare_parameter = None;
    file.events = None;
    file.vitals = None;
    file.faults = Vec::new();
    for operation in &mut file.operations {
        operation.deleted_by = None;
        operation.cleanup = None;
        operation.local = false;
        operation.confirmed = false;
        let graphql_rules = operation.graphql_error_rules();
        operation.response_rules.extend(graphql_rules);
        if operation.request.has_untyped_json(&file.headers) {
            operation.request.content_type = Some("application/json".into());
        }
        let escapes_text = operation.kind != OperationKind::Publish;
        if escapes_text {
            add_json_encoders(&mut operation.request);
        }
        normalize_request(&mut operation.request, escapes_text);
    }
    if let Some(leader) = &mut file.leader {
        leader.redirected = None;
        leader.faults_when = None;
        if leader.request.has_untyped_json(&file.headers) {
            leader.request.content_type = Some("application/json".into());
        }
        normalize_request(&mut leader.request, false);
    }
    file
}

/// Also for JSON with the content type of a form, which is curl's default.
fn add_json_encoders(request: &mut RequestSpec) {
    let content_type = request.content_type.as_deref().unwrap_or_default();
    let may_be_json = content_type.contains("json") || content_type == FORM_CONTENT_TYPE;
    if let Some(Value::String(text)) = &mut request.body
        && may_be_json
        && text.trim_start().starts_with(['{', '['])
    {
        *text = fwit_plan::protocol::with_json_encoders(text);
    }
}

/// `escapes_text`: whether a text body is escaped according to its content type.
fn normalize_request(request: &mut RequestSpec, escapes_text: bool) {
    let content_type = request.content_type.clone().filter(|_| escapes_text).unwrap_or_default();
    let text_encoder =
        ["json", "xml"].into_iter().find(|kind| content_type.contains(kind)).unwrap_or("raw");
    request.path = add_default_encoders(&request.path, "url");
    request.body = request.body.take().map(|body| {
        Value::String(match body {
            Value::String(text) if request.content_type.as_deref() == Some(FORM_CONTENT_TYPE) => {
                add_default_encoders(&text, "form")
            }
            Value::String(text) => add_default_encoders(&text, text_encoder),
            json => json_template(&json),
        })
    });
}

/// The text of a JSON body. A value that is one number or one typed placeholder has no quotes.
fn json_template(body: &Value) -> String {
    let join = |items: Vec<String>| items.join(",");
    match body {
        Value::Array(items) => format!("[{}]", join(items.iter().map(json_template).collect())),
        Value::Object(members) => {
            let member = |(name, value): (&String, &Value)| {
                format!("{}:{}", json_string_template(name), json_template(value))
            };
            format!("{{{}}}", join(members.iter().map(member).collect()))
        }
        Value::String(text) => match json::digits_of_placeholder(text) {
            Some(digits) => digits.into(),
            None if is_unquoted_placeholder(text) => add_default_encoders(text, "raw"),
            None => json_string_template(text),
        },
        scalar => json::to_compact_string(scalar),
    }
}

/// Whether a text is a single placeholder that is a number or typed.
fn is_unquoted_placeholder(text: &str) -> bool {
    let inner = text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}'));
    let Some(inner) = inner.filter(|inner| !inner.contains('}')).map(str::trim) else {
        return false;
    };
    let is_number = !inner.contains('|')
        && ["int(", "float(", "now_"].iter().any(|name| inner.starts_with(name));
    is_number || inner.ends_with("typed")
}

/// A JSON string whose text is escaped, but not its placeholders.
fn json_string_template(text: &str) -> String {
    let escape = |text: &str| {
        let quoted = json::to_compact_string(text);
        quoted[1..quoted.len() - 1].to_string()
    };
    let mut parts = text.split("${");
    let start = escape(parts.next().unwrap_or_default());
    let escaped = parts.fold(start, |out, part| {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        format!("{out}${{{placeholder}}}{}", escape(rest))
    });
    format!("\"{}\"", add_default_encoders(&escaped, "json"))
}

/// Adds the default encoder to placeholders that have none: `${key}` becomes `${key|url}`.
fn add_default_encoders(text: &str, default: &str) -> String {
    let mut parts = text.split("${");
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        let (name, encoder) = placeholder.split_once('|').unwrap_or((placeholder, default));
        out.push_str(&format!("${{{}|{}}}{rest}", name.trim(), encoder.trim()));
    }
    out
}

/// k6's options for a plan.
fn build_k6_options(plan: &Plan) -> Value {
    let converted = plan.thresholds.iter().flat_map(|threshold| {
        let own = convert_threshold(threshold, &plan.load).ok();
        let evidence = own.is_some().then(|| evidence_thresholds(threshold, &plan.load));
        own.into_iter().chain(evidence.into_iter().flatten())
    });
    let mut thresholds = BTreeMap::<String, Vec<Value>>::new();
    for K6Threshold { metric, condition } in
        converted.chain(default_checks(plan)).chain(unsent_load_threshold(plan))
    {
        let list = thresholds.entry(metric).or_default();
        if !list.contains(&condition) {
            list.push(condition);
        }
    }
    json!({
        "scenarios": { "load": build_scenario(&plan.load) },
        "thresholds": thresholds,
        "summaryTrendStats":
            ["count", "avg", "min", "p(50)", "p(90)", "p(95)", "p(99)", "p(99.9)", "max"],
        "systemTags": ["method", "status", "error_code", "proto"],
    })
}

fn operations_with_error_threshold(plan: &Plan) -> Vec<&str> {
    error_thresholds(plan).filter_map(|threshold| threshold.op.as_deref()).collect()
}

fn error_thresholds(plan: &Plan) -> impl Iterator<Item = &Threshold> {
    plan.thresholds.iter().filter(|threshold| threshold.statistic == Statistic::ERRORS)
}

/// k6 passes a threshold on a metric without values.
fn has_successes(tags: &str) -> K6Threshold {
    K6Threshold {
        metric: format!("fwit_requests{{phase:measured,answered:true{tags}}}"),
        condition: json!("count>0"),
    }
}

/// The checks that fwit makes without a threshold.
fn default_checks(plan: &Plan) -> Vec<K6Threshold> {
    let not_mostly = |metric: &str| K6Threshold {
        metric: metric.into(),
        condition: json!(format!("rate<={MOSTLY_FAILED_SHARE}")),
    };
    let mut checks = vec![has_successes(""), not_mostly("fwit_common_page{phase:measured}")];
    if error_thresholds(plan).all(|threshold| threshold.op.is_some()) {
        checks.push(not_mostly("fwit_errors{phase:measured,own_threshold:false}"));
    }
    let exempt = operations_with_error_threshold(plan);
    for operation in plan.operations_in_mix().filter(|op| !exempt.contains(&op.name.as_str())) {
        checks.push(K6Threshold {
            metric: format!("fwit_errors{{phase:measured,op:{}}}", operation.name),
            condition: json!("rate<1"),
        });
    }
    checks
}

/// What must also hold for a latency threshold to be proven.
fn evidence_thresholds(threshold: &Threshold, load: &LoadConfig) -> Vec<K6Threshold> {
    let op = operation_tag(threshold);
    // The latency of a timeout is only a lower bound, which can't prove that a limit is met.
    let max_share = match threshold.statistic {
        Statistic::Percentile(_) if threshold.limit < load.timeout.0 as f64 => {
            return vec![has_successes(&op)];
        }
        Statistic::Percentile(quantile) => ((1.0 - quantile) * 1e5).round() / 1e5,
        Statistic::Mean | Statistic::Max => 0.0,
        _ => return Vec::new(),
    };
    let few_timeouts = K6Threshold {
        metric: format!("fwit_timeouts{{phase:measured{op}}}"),
        condition: json!(format!("rate<={max_share}")),
    };
    vec![has_successes(&op), few_timeouts]
}

/// As in fwit, a load that was not sent proves no latency threshold, unless faults overload the
/// cluster on purpose. k6 does not tell the warm-up's dropped requests from the others.
fn unsent_load_threshold(plan: &Plan) -> Option<K6Threshold> {
    const STEPS: u32 = 1_000;
    let load = &plan.load;
    let limits_latency = |threshold: &Threshold| {
        threshold.statistic.is_latency() && convert_threshold(threshold, load).is_ok()
    };
    let has_faults = plan.chaos.iter().any(|step| step.action.is_checked_fault());
    if !matches!(load.model, LoadModel::Open { .. })
        || has_faults
        || !plan.thresholds.iter().any(limits_latency)
    {
        return None;
    }
    let step_s = load.total_duration().as_secs() / f64::from(STEPS);
    let rates = (0..STEPS)
        .map(|step| load.target_load_at(Micros::from_secs((f64::from(step) + 0.5) * step_s)));
    let scheduled = (rates.sum::<f64>() * step_s).round();
    Some(K6Threshold {
        metric: "dropped_iterations".into(),
        condition: json!(format!("count<={}", (MAX_UNSENT_SHARE * scheduled).floor())),
    })
}

/// Applies to open loads. Each virtual user needs its own JavaScript engine.
const MAX_VIRTUAL_USERS: f64 = 10_000.0;
/// How much longer than the timeout a request may take if it searches for the leader, s.
const LEADER_SEARCH_S: f64 = 5.0;

/// The graceful stop waits for requests in flight.
fn build_scenario(load: &LoadConfig) -> Value {
    let graceful_stop = format_k6_duration(load.timeout.as_secs() + LEADER_SEARCH_S);
    let staged = !load.stages.is_empty();
    match load.model {
        LoadModel::Closed { .. } if staged => json!({
            "executor": "ramping-vus",
            "startVUs": 0,
            "stages": build_stages(load, 1.0),
            "gracefulRampDown": graceful_stop,
            "gracefulStop": graceful_stop,
        }),
        LoadModel::Closed { .. } => json!({
            "executor": "constant-vus",
            "vus": load.clients,
            "duration": format_k6_duration(load.total_duration().as_secs()),
            "gracefulStop": graceful_stop,
        }),
        LoadModel::Open { rate_per_s, .. } => {
            let max_users = max_virtual_users(load);
            let users = preallocated_users(load);
            // k6 accepts only integer rates.
            let unit = if has_integer_rates(load) { 1.0 } else { 1_000.0 };
            let mut scenario = json!({
                "executor": if staged { "ramping-arrival-rate" } else { "constant-arrival-rate" },
                "timeUnit": format_k6_duration(unit),
                "preAllocatedVUs": users,
                "maxVUs": max_users,
                "gracefulStop": graceful_stop,
            });
            if staged {
                scenario["startRate"] = json!(0);
                scenario["stages"] = build_stages(load, unit);
            } else {
                scenario["rate"] = json!((rate_per_s * unit).round() as u64);
                scenario["duration"] = json!(format_k6_duration(load.total_duration().as_secs()));
            }
            scenario
        }
    }
}

/// For an open load. A request occupies a virtual user until its response arrives, so at most
/// rate × timeout can be busy. No more than the plan's clients plus its queue are needed.
fn max_virtual_users(load: &LoadConfig) -> u32 {
    let busy = (peak_rate(load) * load.timeout.as_secs()).ceil();
    let needed = f64::from(load.clients) + f64::from(load.queue_max);
    busy.min(needed).clamp(1.0, MAX_VIRTUAL_USERS) as u32
}

/// k6 drops requests while it starts further users, so a stall needs them to be ready.
fn preallocated_users(load: &LoadConfig) -> u32 {
    /// Each takes about a megabyte. The plan's clients can ask for more.
    const DEFAULT_USERS: u32 = 1_000;
    load.clients.max(DEFAULT_USERS).min(max_virtual_users(load))
}

fn peak_rate(load: &LoadConfig) -> f64 {
    match load.model {
        LoadModel::Open { rate_per_s, .. } if load.stages.is_empty() => rate_per_s,
        _ => load.stages.iter().map(|stage| stage.target).fold(0.0, f64::max),
    }
}

fn has_integer_rates(load: &LoadConfig) -> bool {
    match load.model {
        LoadModel::Open { rate_per_s, .. } if load.stages.is_empty() => rate_per_s.fract() == 0.0,
        _ => load.stages.iter().all(|stage| stage.target.fract() == 0.0),
    }
}

/// k6 has no steps. A step becomes a stage without duration, followed by a constant one.
fn build_stages(load: &LoadConfig, time_unit_s: f64) -> Value {
    let stage = |length: Micros, target: f64| {
        let duration = format_k6_duration(length.as_secs());
        let target = (target * time_unit_s).round() as u64;
        json!({ "duration": duration, "target": target })
    };
    let all = load.stages.iter().flat_map(|s| {
        let jump = (s.ramp == StageRamp::Step).then(|| stage(Micros::ZERO, s.target));
        jump.into_iter().chain([stage(s.duration, s.target)])
    });
    all.collect()
}

fn format_k6_duration(s: f64) -> String {
    if s.fract() == 0.0 { format!("{s}s") } else { format!("{}ms", (s * 1e3).round()) }
}

/// The comment at the top of the script.
fn header_comment(plan: &Plan, file: &str, limitations: &[String]) -> String {
    let mut lines = vec![
        format!("“{}”: a plan of fwit as a k6 script.", plan.name),
        String::new(),
        format!("    k6 run --out json=results.json.gz {file}"),
        String::new(),
        "Open results.json.gz in fwit, or fwit-k6-summary.json, which it writes at its end.".into(),
    ];
    if plan.cluster.protocol.source_file().auth.is_some() {
        lines.push("An API key is taken from the environment: k6 run -e FWIT_API_KEY=…".into());
    }
    lines.push(String::new());
    lines.push("k6 does not do all that fwit does:".into());
    lines.extend(limitations.iter().map(|text| format!("- {text}")));
    // A plan's name must not end the comment.
    let comment = |line: String| {
        let line: String =
            line.chars().map(|c| if is_js_line_terminator(c) { ' ' } else { c }).collect();
        format!("// {line}").trim_end().to_string() + "\n"
    };
    lines.into_iter().map(comment).collect()
}

/// Whether a character ends a line in JavaScript, or might do so.
fn is_js_line_terminator(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_get_default_encoder() {
        assert_eq!(
            add_default_encoders("/${key}/${ value | sql }?$", "url"),
            "/${key|url}/${value|sql}?$"
        );
    }

    #[test]
    fn a_latency_threshold_needs_most_of_the_scheduled_load() {
        let options = |load: Value, threshold: &str| {
            let plan = json!({ "cluster": { "protocol": "insi", "nodes": ["http://127.0.0.1:9"] }, "load": load, "thresholds": [threshold] });
            build_k6_options(&serialization::parse_plan(&plan.to_string()).unwrap())
        };
        let constant = json!({ "rate": 100, "warmup": "2s", "duration": "18s", "timeout": "5s" });
        let limited = options(constant.clone(), "p90 < 500ms");
        assert_eq!(limited["thresholds"]["dropped_iterations"], json!(["count<=100"]));
        assert_eq!(limited["scenarios"]["load"]["preAllocatedVUs"], 500);
        let left_out = options(constant, "first_byte.p50 < 1s").to_string();
        assert!(!left_out.contains("dropped") && !left_out.contains("first_byte"), "{left_out}");
    }
}
