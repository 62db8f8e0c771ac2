//! Where a captured URL may lead, and what is sent there.

use super::*;

fn start_server(link: &'static str) -> RestApi {
    let api = RestApi::default();
    api.respond_instead(move |request, _| {
        (request.path == "/link").then(|| (200, json!({ "url": link, "cookies": ["id=1"] })))
    });
    api
}

#[test]
fn credentials_and_shared_headers_stay_with_the_nodes() {
    let mut scenario = Scenario::from_short_form(
        "load: {clients: 1, passes: 3}
auth: {header: X-Key}
headers: {Tenant: shop}
steps:
  - {get: /link, capture: {url: /url}}
  - {get: '${url}', headers: {Accept: text/csv}}",
    );
    scenario.plan = json!(serialization::to_plan_file(&scenario.prepare().0));
    scenario.plan["cluster"]["trusted_origins"] = json!(["http://files:1"]);
    scenario.key = Some("the-key");
    for (link, host, headers) in [
        ("/file?a=%20", "http://a:1", "accept cookie host tenant x-key"),
        ("http://a:1/file?a=%20", "http://a:1", "accept cookie host tenant x-key"),
        ("http://files:1/file?a=%20", "http://files:1", "accept host"),
    ] {
        let api = start_server(link);
        assert_eq!(scenario.run(&api).unwrap().flows[0].completed, 3, "{link}");
        assert!(!scenario.trial(&api).steps[1].is_error, "{link}");
        let server = api.state();
        let downloads = server.requests_to("GET", "/file?a=%20");
        assert_eq!(downloads.len(), 4);
        for request in downloads {
            assert_eq!(request.headers["host"], host);
            assert_eq!(Vec::from_iter(request.headers.keys().cloned()).join(" "), headers);
        }
    }

    let api = start_server("http://elsewhere:1/file");
    let (file, trial) = (scenario.run(&api).unwrap(), scenario.trial(&api));
    assert_eq!(file.flows[0].steps[1].failed, 3);
    for shown in [json!(file.errors), json!(trial)] {
        assert!(shown.to_string().contains("add --trust http://elsewhere:1"), "{shown}");
    }
    assert!(api.state().requests_to("GET", "/file").is_empty());
}

#[test]
fn a_listed_url_is_not_deleted_without_consent() {
    let steps = "steps: [{get: /link, capture: {url: /url}}, {delete: '${url}'}]";
    let plan = Scenario::from_short_form(steps).plan.to_string();
    let problems = format!("{:?}", serialization::parse_plan(&plan).unwrap_err());
    assert!(problems.contains("changes_listed_records"), "{problems}");
}

#[test]
fn the_location_of_a_new_record_is_read_and_deleted() {
    let scenario = Scenario::from_short_form(
        "load: {clients: 2, passes: 10}\nsteps:
  - {post: /items, capture: {url: {header: Location}}}
  - get: ${url}
  - delete: ${url}",
    );
    let api = RestApi::default();
    assert_eq!(scenario.run(&api).unwrap().flows[0].completed, 10);
    let server = api.state();
    assert_eq!((server.items.len(), server.requests_to("GET", "/items/").len()), (0, 10));
}

#[test]
fn a_relative_url_leads_from_the_url_of_its_response() {
    let scenario = Scenario::from_short_form(
        "load: {clients: 1, passes: 1}\nsteps:
  - {get: '/api/jobs?page=1', capture: {url: /url}}
  - {get: '${url}', headers: {Text: '${url}'}}",
    );
    for (link, is_moved, expected) in [
        ("jobs/7", false, Some("/api/jobs/7")),
        ("?page=2", false, Some("/api/jobs?page=2")),
        ("../a?b=c:d#e", false, Some("/a?b=c:d")),
        ("7", true, Some("/new/7")),
        ("", false, None),
        ("#top", false, None),
        ("mailto:a", false, None),
    ] {
        let api = RestApi::default();
        api.respond_instead(move |request, _| match request.path.as_str() {
            "/api/jobs?page=1" if is_moved => Some((302, json!({ "location": "/new/list" }))),
            _ => Some((200, json!({ "url": link }))),
        });
        scenario.run(&api).unwrap();
        let server = api.state();
        let mut second = server.requests_to("GET", "/").into_iter().filter_map(|request| {
            Some((request.path.as_str(), request.headers.get("text")?.as_str()))
        });
        assert_eq!(second.next(), expected.map(|path| (path, link)), "{link}");
    }
}
