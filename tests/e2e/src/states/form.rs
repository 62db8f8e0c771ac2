//! The plan form, the connection check, and the frame around all views.

use crate::Cluster;
use anyhow::Result;
use serde_json::json;

use super::Stage;

const NODES: &str =
    "#/?nodes=n1=http://127.0.0.1:7101,n2=http://127.0.0.1:7102,n3=http://127.0.0.1:7103";

/// The initial form, and the form with each preset.
pub(super) fn plan(stage: &mut Stage<'_>) -> Result<()> {
    stage.first_visit("")?;
    stage.keep_saying("first-visit", "No cluster yet?")?;
    stage.act("click('Find capacity');", &[])?;
    stage.keep("capacity", "document.getElementById('capacity-limit')")?;
    stage.first_visit(NODES)?;
    stage.keep("own-cluster", "states.all('.node').length === 3")?;
    for preset in ["quick", "fwit-t"] {
        stage.first_visit(&format!("#/?preset={preset}"))?;
        stage.keep(&format!("preset-{preset}"), "location.hash === '#/'")?;
    }
    stage.act("field('Simulated cluster').click();", &[])?;
    stage.wait("document.getElementById('f-sim-preset')")?;
    for preset in ["three regions", "busy leader", "drifting", "no difference"] {
        stage.act("choose('What is simulated', args[0]);", &[json!(preset)])?;
        let chosen = format!("states.field('What is simulated').value === {}", json!(preset));
        stage.keep(&format!("sim-{}", preset.replace(' ', "-")), &chosen)?;
    }
    stage.act("click('Parameters');", &[])?;
    stage.keep("sim-parameters", "states.field('Parameters, JSON').checkVisibility()")?;
    stage.act("type('Parameters, JSON', '{ \"nodes\": 3 }'); click('Start');", &[])?;
    stage.keep_saying("sim-problem", "The run can't start yet")?;
    // The next visit restores the plan that was used last.
    stage.first_visit("#/?preset=busy leader")?;
    stage.visit("")?;
    stage.keep("second-visit", "document.getElementById('f-sim-preset')?.value === 'busy leader'")
}

/// The form while its fields are edited.
pub(super) fn fields(stage: &mut Stage<'_>) -> Result<()> {
    stage.first_visit(NODES)?;
    stage.act("click('Names and connections'); click('Add node');", &[])?;
    stage.keep("node-added", "states.all('.node').length === 4")?;
    stage.act("click('Remove node n2');", &[])?;
    stage.keep("node-removed", "states.all('.node').length === 3")?;
    stage.act("type('Clients', '0'); type('Duration', 'long'); click('Start');", &[])?;
    stage.keep_saying("problems", "The run can't start yet")?;
    stage.act("click('Addresses', all('.node')[0]);", &[])?;
    stage.keep("lanes-open", "states.all('.node details')[0].open")?;
    stage.act("click('Add *.localhost addresses', all('.node')[0]);", &[])?;
    stage.keep_saying("lanes-added", "Addresses: ")?;
    stage.act("type('All addresses of this node, one per line', 'nonsense');", &[])?;
    stage
        .keep("lanes-problem", "states.field('All addresses of this node').value === 'nonsense'")?;
    for left in (0..3).rev() {
        stage.act("click('Remove node');", &[])?;
        stage.wait(&format!("states.all('.node').length === {left}"))?;
    }
    stage.keep("no-node", "states.field('Where does').value === ''")?;

    stage.first_visit(NODES)?;
    stage.act("type('API key', 'secret');", &[])?;
    stage.keep("api-key", "states.field('API key').value === 'secret'")?;
    stage.act("type('Where does', 'localhost:7101 10.0.0.300:7102'); ", &[])?;
    stage.keep("addresses", "states.all('.node').length === 2")?;
    stage.act("click('More settings');", &[])?;
    stage.keep("more-settings", "states.field('Thresholds').checkVisibility()")?;
    stage.act("field('Open').click();", &[])?;
    stage.wait("document.getElementById('f-load-arrivals')")?;
    stage.act("choose('Arrivals', 'constant'); type('Rate', '200');", &[])?;
    stage.keep("open-load", "states.field('Arrivals').value === 'constant'")?;
    stage.act("type('Stages', '0→50 in 30s, 50 for 2m, 20 for 1m');", &[])?;
    stage.keep("stages", "states.field('Stages').value")?;
    stage.act(
        "type('Stages', 'up and down'); type('Thresholds', 'errors < 0.1%\\nfast please');",
        &[],
    )?;
    stage.keep(
        "stages-and-thresholds-problem",
        "states.field('Thresholds').ariaInvalid === 'true'",
    )?;
    stage.act("field('Closed').click(); click('all 0'); click('Start');", &[])?;
    stage.keep_saying("mix-problem", "The run can't start yet")?;
    // A click on a problem moves the focus to its field.
    stage.act("click('Mix');", &[])?;
    stage.keep("problem-shown", "document.activeElement.id === 'f-mix'")?;
    stage.act(
        "click('All equal'); field('Check correctness').click(); field('Leader-sticky').click();",
        &[],
    )?;
    stage.keep("verify-not-sticky", "states.field('Check correctness').checked")
}

/// Results of the connection check.
pub(super) fn check(stage: &mut Stage<'_>) -> Result<()> {
    // Bound without listening: it refuses connections, and no other test can take its port.
    let closed = tokio::net::TcpSocket::new_v4()?;
    closed.bind(([127, 0, 0, 1], 0).into())?;
    let dead = format!("http://{}", closed.local_addr()?);
    stage.replace(&dead, "http://dead");
    stage.first_visit(&format!("#/?nodes=n1={dead}"))?;
    // Results for the previous nodes disappear when the form has the nodes of the link.
    stage.wait(&format!("document.getElementById('f-cluster-nodes-0-url')?.value === '{dead}'"))?;
    stage.act("click('Check connections');", &[])?;
    stage.keep("nothing-there", "states.says('The browser says')")?;
    stage.act("click('Start');", &[])?;
    stage.wait("states.says('No node answers')")?;
    stage.act("click('Start anyway');", &[])?;
    stage.keep("cannot-start", "document.documentElement.dataset.fwit === 'error'")?;
    stage.go("#/run")?;
    stage.wait("states.says('did not start')")?;
    stage.act("click('Check connections');", &[])?;
    let checked = "location.hash === '#/' && states.says('The browser says')";
    stage.keep("checked-from-there", checked)?;

    let cluster = Cluster::start(3, &["--page-origin", &stage.origin()])?;
    // Put the leader first, whichever node it is.
    let mut nodes = cluster.nodes().to_vec();
    nodes.sort_by_key(|node| node.role != "leader");
    let mut link = Vec::new();
    for (node, name) in nodes.iter().zip(["first", "second", "third"]) {
        stage.replace(&node.url, &format!("http://{name}"));
        link.push(format!("{name}={}", node.url));
    }
    stage.first_visit(&format!("#/?nodes={}", link.join(",")))?;
    // Remove the extra addresses that were found, since their ports differ between runs.
    stage.wait("document.querySelector('.lane-notes').textContent.includes('addresses found')")?;
    stage.act("click('Remove extra addresses');", &[])?;
    stage.act("click('Check connections');", &[])?;
    stage.keep("all-there", "states.says(' addresses ')")?;
    cluster.stop()
}

/// Invalid routes, the API key, colour schemes and notices.
pub(super) fn frame(stage: &mut Stage<'_>) -> Result<()> {
    stage.first_visit("#/nowhere/at?all=1")?;
    stage.keep_saying("unknown-route", "There is nothing here")?;
    for theme in ["light", "dark"] {
        stage.act("click('Colours');", &[])?;
        stage.keep(theme, &format!("document.documentElement.dataset.theme === '{theme}'"))?;
    }
    stage.act("click('Help');", &[])?;
    stage.keep("keys", "document.querySelector('dialog').open")?;
    stage.act("click('Close', document.querySelector('dialog')); click('Colours');", &[])?;
    stage.keep("colours-of-the-system", "!document.documentElement.dataset.theme")?;
    stage.visit("#/?plan=cut-off")?;
    stage.keep("broken-link", "states.notice('The plan in the link')")?;
    stage.act("click('Close', document.querySelector('.notices'));", &[])?;
    stage.keep("notice-closed", "!states.notice('')")?;
    stage.visit("#/?preset=slow")?;
    stage.keep("unknown-preset", "states.notice('unknown preset')")?;
    stage.act("give('Load plan', [['a.json', JSON.stringify({ ...fwit.preset('busy leader'), name: 'from a file' })]]);", &[])?;
    stage.keep("plan-from-a-file", "states.notice('is in the form')")?;
    stage.act("give('Load plan', [['b.json', '{ \"format\": \"fwit-plan\", \"cluster\": {} }'], ['c.json', 'no json']]);", &[])?;
    stage.keep("broken-files", "states.notice('b.json') && states.notice('c.json')")
}
