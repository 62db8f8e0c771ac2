//! Plans with several flows in the browser.

use fwit_e2e::PageServer;
use fwit_test_support::generated_flows::{GeneratedPlan, start_server};
use fwit_test_support::rest_api::RestApi;
use serde_json::json;

use crate::build_test::custom::run_from_form;
use crate::support::clicks::{BOX, fill_field};
use crate::support::runs::{RUN_TIMEOUT, open_library, start_run, wait_for_run};

#[test]
fn generated_plans_send_and_report_what_they_say() {
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    for seed in 8..12 {
        let (api, plan) = (start_server(), GeneratedPlan::new(seed));
        start_run(&browser, &plan.to_json(&api.serve()));
        let (_, file, _) = wait_for_run(&browser);
        plan.assert_matches(&file, &api.state().requests);
    }
}

#[test]
fn the_editor_shows_each_flow_and_keeps_what_it_has_no_field_for() {
    let api = RestApi::default();
    let page = PageServer::serve().unwrap();
    let browser = open_library(&page);
    browser.open(&page.url("#/")).unwrap();
    let wait = |condition: &str| browser.wait_for(condition, RUN_TIMEOUT).unwrap();
    let plan = format!(
        "url: {}\nload: {{clients: 1, passes: 30}}\nflows:
  browse: {{weight: 3, steps: [get: /products]}}
  export:
    clients: 2
    steps:
      - {{post: /items, capture: {{id: /id}}}}
      - get: /items/${{id}}
        expect: [{{status: 200}}, {{pointer: /id, is: '${{id}}'}}]
        retry: {{every: 50ms, for: 5s}}
        on_failure: continue
      - delete: /items/${{id}}",
        api.serve()
    );
    fill_field(&browser, BOX, &plan);
    wait("document.body.innerText.includes('Repeated for up to 5s')");
    wait("document.body.innerText.includes('Flow export, with its own load of 2 clients')");
    fill_field(&browser, "f-load-clients", "3");

    let (file, _) =
        fwit_analysis::run::read_run_with_view(run_from_form(&browser).as_bytes()).unwrap();
    assert_eq!((file.plan.load.total_clients(), file.plan.load.passes), (5, 30));
    let protocol = json!(file.plan.cluster.custom);
    let step = &protocol["flows"]["export"][1];
    assert_eq!(
        (&step["retry"]["every"], &step["on_failure"]),
        (&json!("50ms"), &json!("continue"))
    );
    assert_eq!(file.flows[1].completed, api.state().requests_to("GET", "/items/").len() as u64);
    wait("document.body.innerText.includes('mean tries')");
}
