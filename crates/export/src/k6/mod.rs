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

mod header;
mod implied_checks;
mod limitations;
mod options;
mod protocol;
mod scenario;
mod templates;
mod thresholds;

use fwit_plan::json;
use fwit_plan::plan::{Plan, serialization};
use fwit_plan::protocol::ProtocolFeature;

use self::header::header_comment;
use self::implied_checks::operations_with_error_threshold;
pub use limitations::describe_limitations;

/// The parts of the script that are the same for all plans: one for users and nodes, one that
/// interprets the protocol.
const SCRIPT_TEMPLATE: &str = include_str!("script.js");
const PROTOCOL_INTERPRETER: &str = include_str!("protocol.js");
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
}

/// Generates the k6 script for a plan.
pub fn export_k6_script(plan: &Plan) -> Result<K6Script, K6ExportError> {
    if plan.cluster.sim.is_some() {
        return Err(K6ExportError::Simulated);
    }
    let features = plan.cluster.protocol.features().into_iter().map(ProtocolFeature::label);
    let unsupported: Vec<&str> = features
        .chain(plan.keys.preload.then_some("preloaded keys"))
        .chain(plan.load.requests.map(|_| "a number of requests"))
        .collect();
    if !unsupported.is_empty() {
        return Err(K6ExportError::Unsupported(unsupported.join(", ")));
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
        json::to_pretty_string(&protocol::normalize_protocol(plan.cluster.protocol.source_file())),
        json::to_compact_string(&operations_with_error_threshold(plan)),
        json::to_pretty_string(&options::build_k6_options(plan)),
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
