use super::*;
use crate::plan::settings::{Setting, change_plan};
use crate::plan::source::to_plain_json;
use crate::secret::find_missing_secrets;

const SHOP: &str = r#"url: http://a:1
flows:
  browse:
    weight: 9
    headers:
      X-Client: editor
    steps:
      - get: /products
  buy:
    steps:
      - post: /orders
        json: {price: 19.90}
load:
  duration: 1m
"#;

fn read(yaml: &str) -> Plan {
    parse_plan(&String::from_utf8(to_plain_json(yaml.as_bytes()).unwrap()).unwrap()).unwrap()
}

#[test]
fn a_document_stays_as_it_was_written() {
    assert_eq!(read(&format!("# nightly\n{SHOP}")).to_document().to_yaml(), SHOP);
}

#[test]
fn a_setting_changes_only_its_own_line() {
    for (setting, from, to) in [
        ("duration=5s", "duration: 1m", "duration: 5s"),
        ("load.timeout_ms=700", "duration: 1m\n", "duration: 1m\n  timeout: 700ms\n"),
        ("mix.browse=3", "weight: 9", "weight: 3"),
        ("flows.browse.steps.0.get=/all", "/products", "/all"),
        ("url=http://b:2", "a:1", "b:2"),
    ] {
        let changed = change_plan(&read(SHOP), &[setting.parse::<Setting>().unwrap()]).unwrap();
        let mut document = changed.to_document();
        document.remove("name");
        assert_eq!(document.to_yaml(), SHOP.replace(from, to));
    }
}

#[test]
fn a_setting_that_only_the_long_form_has_changes_nothing_else() {
    let plan = read(SHOP);
    let mut changed = change_plan(&plan, &[Setting::new("cluster.traceparent", "true")]).unwrap();
    assert!(std::mem::take(&mut changed.cluster.traceparent) && !changed.to_document().is_short());
    assert_eq!(changed, plan);
}

#[test]
fn the_document_of_a_derived_plan_compiles_to_that_plan() {
    let mut plan = read(SHOP).with_routing(Routing::new(
        crate::plan::Target::RoundRobin,
        crate::plan::Target::RoundRobin,
    ));
    (plan.seed, plan.load.clients) = (7, 3);
    plan.cluster.nodes[0].name = "far".into();
    let document = plan.to_document();
    assert!(document.is_short());
    assert_eq!(document.compile(), Ok(plan));
}

#[test]
fn every_spelling_of_a_secret_is_masked_and_can_be_supplied_again() {
    const SECRET: &str = "918273645546372";
    for lines in [
        "steps: [{get: '/a?token=S3'}, {get: /b/S3}]",
        "steps: [{post: /a, json: {password: S3}}]",
        "steps: [{post: /a, form: {password: 'S3'}, expect: {contains: 'is S3'}}]",
        "steps: [{post: /a, multipart: {secret: 'S3'}}]",
        "steps: [{get: /a, set: {k: 'S3'}, headers: {X-Api-Key: '${k}'}}]",
        "setup: [{put: '/a?api_key=S3'}]\nsteps: [{get: /a}]",
        "basic: {user: '${uuid}', password: S3}\nsteps: [{get: /a}]",
        "basic: {user: S3, password: S3}\nsteps: [{get: /a}]",
        "flows: {a: {headers: {Authorization: Bearer S3}, steps: [{get: /a}]}}",
        "steps: [{get: /a, headers: {X-Api-Key: S3}}]",
        "steps: [{post: /a, form: {token: S3}}]",
    ] {
        let plan = read(&format!("url: http://a\n{}", lines.replace("S3", SECRET)));
        let source = plan.source_for_result(&[]).unwrap();
        assert!(!source.to_yaml().contains(SECRET), "{}", source.to_yaml());
        assert!(source.is_short(), "{lines}");

        let masked = source.compile().unwrap();
        let missing = find_missing_secrets(masked.cluster.protocol.source_file());
        let supply = |secret: crate::secret::MissingSecret| {
            let scheme = if secret.is_header("Authorization") { "Bearer " } else { "" };
            (secret, format!("{scheme}{SECRET}"))
        };
        let supplied = masked.with_secrets(&missing.into_iter().map(supply).collect()).unwrap();
        let requests = |plan: &Plan| {
            let file = plan.cluster.protocol.source_file();
            let all = json!([file.headers, file.setup, file.operations, file.flows]);
            all.to_string().replace(&format!("\"{SECRET}\""), SECRET)
        };
        assert_eq!(requests(&supplied), requests(&plan), "{lines}");
        assert!(supplied.to_document().is_short(), "{lines}");
    }
}

#[test]
fn a_secret_that_only_the_long_form_shows_is_saved_in_the_long_form() {
    // In JSON, a number is a secret only as a password. The form's body is text.
    let json = r#"{"url": "http://a", "steps": [{"post": "/a", "form": {"token": 918273645}}]}"#;
    let source = parse_plan(json).unwrap().source_for_result(&[]).unwrap();
    assert!(!source.is_short() && !source.to_yaml().contains("918273645"));
}

#[test]
fn a_number_that_is_sent_keeps_its_digits_in_a_setting() {
    let plan = |[header, price]: [&str; 2]| {
        let step = format!("{{post: /a, json: {{price: {price}}}}}");
        let yaml = format!("url: http://a:1\nheaders: {{X-Ver: {header}}}\nsteps: [{step}]");
        parse_plan(&String::from_utf8_lossy(&to_plain_json(yaml.as_bytes()).unwrap())).unwrap()
    };
    let settings =
        [Setting::new("headers.X-Ver", "2.10"), Setting::new("steps.0.json.price", "1.50")];
    let changed = change_plan(&plan(["1", "1"]), &settings).unwrap();
    assert_eq!(changed.cluster.protocol.source_file().headers["X-Ver"], "2.10");
    assert_eq!(changed.cluster, plan(["2.10", "1.50"]).cluster);
}
