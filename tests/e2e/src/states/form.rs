//! The plan form, the connection check, and the frame around all views.

use anyhow::Result;
use serde_json::json;

use super::StateWalker;
use crate::TestCluster;

const THREE_NODES_ROUTE: &str =
    "#/?nodes=n1=http://127.0.0.1:7101,n2=http://127.0.0.1:7102,n3=http://127.0.0.1:7103";

const HAS_PROBLEM: &str = "document.querySelector('#start-sentence.wrong')";

/// The initial form, and the form with each preset.
pub(super) fn visit_preset_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage("")?;
    walker.capture_when_text("first-visit", "Try an example")?;
    walker.run_user_script("field('Find capacity').click();", &[])?;
    walker.capture_when("capacity", "document.getElementById('f-limit')")?;
    walker.load_with_empty_storage(THREE_NODES_ROUTE)?;
    walker.capture_when("own-cluster", "states.all('.node').length === 3")?;
    for preset in ["quick", "fwit-t"] {
        walker.load_with_empty_storage(&format!("#/?preset={preset}"))?;
        walker.capture_when(&format!("preset-{preset}"), "location.hash === '#/'")?;
    }
    walker.run_user_script("choose('Protocol', 'sim');", &[])?;
    walker.wait_for("document.getElementById('f-sim-preset')")?;
    for preset in ["three regions", "busy leader", "drifting", "no difference"] {
        walker.run_user_script("choose('Simulated cluster', args[0]);", &[json!(preset)])?;
        let chosen = format!("states.field('Simulated cluster').value === {}", json!(preset));
        walker.capture_when(&format!("sim-{}", preset.replace(' ', "-")), &chosen)?;
    }
    walker.run_user_script("click('More settings');", &[])?;
    walker.capture_when("sim-parameters", "states.field('Parameters, JSON').checkVisibility()")?;
    walker.run_user_script("type('Parameters, JSON', '{ \"nodes\": 3 }'); click('Start');", &[])?;
    walker.capture_when("sim-problem", HAS_PROBLEM)?;
    // The next visit restores the plan that was used last.
    walker.load_with_empty_storage("#/?preset=busy leader")?;
    walker.load_route("")?;
    walker.capture_when(
        "second-visit",
        "document.getElementById('f-sim-preset')?.value === 'busy leader'",
    )
}

/// The form while its fields are edited.
pub(super) fn visit_field_editing_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage(THREE_NODES_ROUTE)?;
    walker
        .run_user_script("type('Clients', '0'); type('Duration', 'long'); click('Start');", &[])?;
    walker.capture_when("problems", HAS_PROBLEM)?;
    walker.run_user_script("click('More settings'); click('Names and connections');", &[])?;
    walker.run_user_script("click('Add *.localhost addresses', all('.node')[0]);", &[])?;
    walker.capture_when(
        "lanes-added",
        "states.field('All addresses of this node').value.includes('localhost')",
    )?;
    walker.run_user_script("type('All addresses of this node, one per line', 'nonsense');", &[])?;
    walker.capture_when(
        "lanes-problem",
        "states.field('All addresses of this node').value === 'nonsense'",
    )?;
    walker.run_user_script("click('More settings'); type('URLs or curl', '');", &[])?;
    walker.capture_when_text("no-node", "Enter a URL")?;
    let curl = "curl 127.0.0.1:1/a -H 'Authorization: Bearer abc'\ncurl -X DELETE 127.0.0.1:1/b/17";
    walker.run_user_script("type('URLs or curl', args[0]);", &[json!(curl)])?;
    walker.wait_for("states.all('.request').length === 2")?;
    walker.run_user_script("all('.request-title')[0].click();", &[])?;
    walker.capture_when("requests", "states.all('.request').length === 2")?;

    walker.load_with_empty_storage(THREE_NODES_ROUTE)?;
    walker.run_user_script("type('API key', 'secret');", &[])?;
    walker.capture_when("api-key", "states.field('API key').value === 'secret'")?;
    walker.run_user_script("type('URLs or curl', '127.0.0.1:7101 127.0.0.1:7102');", &[])?;
    walker.capture_when("addresses", "states.all('.node').length === 2")?;
    walker.run_user_script("click('More settings');", &[])?;
    walker.capture_when("more-settings", "states.field('Thresholds').checkVisibility()")?;
    walker.run_user_script("field('Fixed rate').click();", &[])?;
    walker.wait_for("document.getElementById('f-load-arrivals')")?;
    walker.run_user_script("choose('Arrivals', 'constant'); type('Rate', '200');", &[])?;
    walker.capture_when("open-load", "states.field('Arrivals').value === 'constant'")?;
    walker.run_user_script("type('Stages', '0→50 in 30s, 50 for 2m, 20 for 1m');", &[])?;
    walker.capture_when("stages", "states.field('Stages').value")?;
    walker.run_user_script(
        "type('Stages', 'up and down'); type('Thresholds', 'errors < 0.1%\\nfast please');",
        &[],
    )?;
    walker.capture_when(
        "stages-and-thresholds-problem",
        "states.field('Thresholds').ariaInvalid === 'true'",
    )?;
    // Start moves the focus to the first problem.
    walker.run_user_script("type('Stages', ''); type('Thresholds', '');", &[])?;
    walker
        .run_user_script("field('Fixed clients').click(); click('all 0'); click('Start');", &[])?;
    walker.capture_when("problem-shown", "document.activeElement.id === 'f-mix'")?;
    walker.run_user_script(
        "click('All equal'); field('Check correctness').click(); field('Compare both').click();",
        &[],
    )?;
    walker.capture_when("verify-not-sticky", "states.field('Check correctness').checked")
}

/// Results of the connection check.
pub(super) fn visit_connection_check_states(walker: &mut StateWalker<'_>) -> Result<()> {
    // Bound without listening: it refuses connections, and no other test can take its port.
    let closed = tokio::net::TcpSocket::new_v4()?;
    closed.bind(([127, 0, 0, 1], 0).into())?;
    let dead = format!("http://{}", closed.local_addr()?);
    walker.add_text_replacement(&dead, "http://dead");
    walker.load_with_empty_storage(&format!("#/?nodes=n1={dead}"))?;
    // Results for the previous nodes disappear when the form has the nodes of the link.
    walker.wait_for(&format!("document.getElementById('f-cluster-nodes')?.value === '{dead}'"))?;
    walker.run_user_script("click('Check connections');", &[])?;
    walker.capture_when("nothing-there", "states.says('The browser says')")?;
    walker.run_user_script("click('Start');", &[])?;
    walker.wait_for("states.says('Starting anyway')")?;
    walker.run_user_script("click('Start anyway');", &[])?;
    walker.capture_when("cannot-start", "document.documentElement.dataset.fwit === 'error'")?;
    walker.navigate("#/run")?;
    walker.wait_for("states.says('did not start')")?;
    walker.run_user_script("click('Check connections');", &[])?;
    let checked = "location.hash === '#/' && states.says('The browser says')";
    walker.capture_when("checked-from-there", checked)?;

    let cluster = TestCluster::start(3, &["--page-origin", &walker.origin()])?;
    // Put the leader first, whichever node it is.
    let mut nodes = cluster.nodes().to_vec();
    nodes.sort_by_key(|node| node.role != "leader");
    let mut link = Vec::new();
    for (node, name) in nodes.iter().zip(["first", "second", "third"]) {
        walker.add_text_replacement(&node.url, &format!("http://{name}"));
        link.push(format!("{name}={}", node.url));
    }
    walker.load_with_empty_storage(&format!("#/?nodes={}", link.join(",")))?;
    // Remove the extra addresses that were found, since their ports differ between runs.
    walker.wait_for(
        "document.querySelector('.lane-notes').textContent.includes('addresses found')",
    )?;
    walker.run_user_script("click('Remove extra addresses');", &[])?;
    walker.run_user_script("click('Check connections');", &[])?;
    walker.capture_when("all-there", "states.says(' addresses ')")?;
    cluster.stop()
}

/// Invalid routes, the API key, colour schemes and notices.
pub(super) fn visit_app_shell_states(walker: &mut StateWalker<'_>) -> Result<()> {
    walker.load_with_empty_storage("#/nowhere/at?all=1")?;
    walker.capture_when_text("unknown-route", "There is nothing here")?;
    for theme in ["light", "dark"] {
        walker.run_user_script("click('Colours');", &[])?;
        walker.capture_when(
            theme,
            &format!("document.documentElement.dataset.theme === '{theme}'"),
        )?;
    }
    walker.run_user_script("click('Help');", &[])?;
    walker.capture_when("keys", "document.querySelector('dialog').open")?;
    walker.run_user_script(
        "click('Close', document.querySelector('dialog')); click('Colours');",
        &[],
    )?;
    walker.capture_when("colours-of-the-system", "!document.documentElement.dataset.theme")?;
    walker.load_route("#/?plan=cut-off")?;
    walker.capture_when("broken-link", "states.notice('The plan in the link')")?;
    walker.run_user_script("click('Close', document.querySelector('.notices'));", &[])?;
    walker.capture_when("notice-closed", "!states.notice('')")?;
    walker.load_route("#/?preset=slow")?;
    walker.capture_when("unknown-preset", "states.notice('unknown preset')")?;
    walker.run_user_script("give('Open files', [['a.json', JSON.stringify({ ...fwit.preset('busy leader'), name: 'from a file' })]]);", &[])?;
    walker.capture_when("plan-from-a-file", "states.notice('is in the form')")?;
    walker.run_user_script("give('Open files', [['b.json', '{ \"format\": \"fwit-plan\", \"cluster\": {} }'], ['c.json', 'no json']]);", &[])?;
    walker.capture_when("broken-files", "states.notice('b.json') && states.notice('c.json')")
}
