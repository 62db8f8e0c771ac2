//! Finds extra addresses of nodes on the browser's machine, for more connections, as the page's
//! form does before a start.

use std::time::Duration;

use fwit_plan::plan::{Plan, serialization};
use serde_json::{Value, json};

use crate::fleet::BrowserFleet;
use crate::plan::page_options;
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
    let args = json!({ "plan": serialization::plan_to_json(&plan), "options": page_options(settings, None) });
    let response =
        browser.session.execute_script(FIND_ADDRESSES_SCRIPT, args, ADDRESS_SEARCH_TIMEOUT).await;
    let plan_found = response.ok().filter(Value::is_object);
    plan_found.and_then(|found| serialization::parse_plan(&found.to_string()).ok()).unwrap_or(plan)
}
