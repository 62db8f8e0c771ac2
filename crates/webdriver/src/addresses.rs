//! Finds extra addresses of nodes on the browser's machine, for more connections, as the page's
//! form does before a start.

use std::time::Duration;

use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_plan::plan::{Plan, serialization, validate_plan};
use serde_json::{Value, json};

use crate::fleet::BrowserFleet;
use crate::job_request::page_options;
use crate::settings::BrowserSettings;

/// The search itself takes about a second.
const ADDRESS_SEARCH_TIMEOUT: Duration = Duration::from_secs(20);

/// A page of another version may not have this function.
const FIND_ADDRESSES_SCRIPT: &str =
    "return fwit.findLanes ? await fwit.findLanes(args.plan, args.options) : null;";

/// The plan with the extra addresses that the first browser finds; unchanged if it finds none.
pub(crate) async fn with_discovered_extra_addresses(
    plan: Plan,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
) -> Plan {
    let missing = plan.cluster.nodes.iter().any(|node| node.extra_addresses.is_empty());
    let Some(browser) = fleet.browsers.first().filter(|_| missing) else { return plan };
    let args =
        json!({ "plan": serialization::plan_to_json(&plan), "options": page_options(settings) });
    let response =
        browser.session.execute_script(FIND_ADDRESSES_SCRIPT, args, ADDRESS_SEARCH_TIMEOUT).await;
    // The plan works without extra addresses, so a failed search is no error.
    let plan_found = response.ok().filter(Value::is_object);
    plan_found.and_then(|found| serialization::parse_plan(&found.to_string()).ok()).unwrap_or(plan)
}

/// The experiment with the extra addresses that a browser finds for the nodes of its base plan. An
/// experiment that is continued keeps its original plan.
pub(crate) async fn add_extra_addresses_to_experiment(
    experiment: Experiment,
    fleet: &BrowserFleet,
    settings: &BrowserSettings,
) -> Experiment {
    if !experiment.file.periods.is_empty() {
        return experiment;
    }
    let Ok(base) = validate_plan(&experiment.file.base) else { return experiment };
    let base =
        serialization::to_plan_file(&with_discovered_extra_addresses(base, fleet, settings).await);
    Experiment::from_file(&ExperimentFile { base, ..experiment.file.clone() }).unwrap_or(experiment)
}
