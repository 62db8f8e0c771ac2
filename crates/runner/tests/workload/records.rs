//! Crosses the source of an ID, the path that changes its record, the form of that request and the
//! server's behaviour. The expected values come from the server's records.

use std::collections::BTreeMap;

use fwit_plan::plan::serialization;
use fwit_plan::protocol::{CleanupRule, parse_protocol};
use fwit_run_file::warning::WarningKind;
use fwit_test_support::rest_api::{ApiRequest, RestApi};
use serde_json::{Value, json};

use super::{CheckKind, CheckStatus, Scenario, assert_check, operation, step};

const OLD_IDS: std::ops::Range<u32> = 101..121;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Source {
    /// The response to a create.
    Create,
    /// The first item of the list to which a create redirects. A new record is first.
    RedirectNewestFirst,
    /// The same, but an old record is first.
    RedirectOldestFirst,
    /// The next page of a search by POST.
    Search,
    Read,
    /// A write that finds an old record by a cell.
    Upsert,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Path {
    Load,
    Cleanup,
    Flow,
    Teardown,
    ClientTeardown,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Server {
    Status201,
    Status200,
    /// Every third create that redirects saves nothing.
    LosesCreates,
}

/// `ID` stands for the placeholder. The first four delete the record. Those from `/edit` on declare
/// that they update it.
const FORMS: [(&str, &str); 9] = [
    ("DELETE /notes/ID", ""),
    ("POST /notes/ID/delete", ""),
    ("POST /notes/ID", "_method=delete"),
    (
        "POST /graphql",
        r#"{"query": "mutation { deleteNote(id: $id) }", "variables": {"id": "ID"}}"#,
    ),
    ("GET /notes?id=ID&action=trash", ""),
    ("PUT /notes/ID", ""),
    ("POST /notes/ID/edit", ""),
    ("POST /notes/edit", "note_id=ID"),
    ("POST /notes/edit", "pk=ID"),
];
const DELETING_FORMS: usize = 4;

fn old_record(id: u32) -> (String, Value) {
    (id.to_string(), json!({ "id": id.to_string(), "title": format!("old-{id}") }))
}

fn change_record(request: &ApiRequest, notes: &mut BTreeMap<String, Value>) -> (u16, Value) {
    let text = format!(
        "{} {} {}",
        request.method,
        request.path,
        String::from_utf8_lossy(request.body.as_ref())
    )
    .to_lowercase();
    let Some(id) = text.split(|c: char| !c.is_ascii_digit()).find(|id| notes.contains_key(*id))
    else {
        return (404, json!({}));
    };
    if text.contains("delete") || text.contains("trash") {
        notes.remove(id);
    } else {
        notes.insert(id.into(), json!({ "id": id, "title": "changed" }));
    }
    (200, json!({}))
}

fn start_server(server: Server) -> RestApi {
    let api = RestApi::default();
    api.state().items.extend(OLD_IDS.map(old_record));
    // A trial's two creates are saved.
    let mut last_id = 6_000;
    let mut pages = OLD_IDS.cycle();
    api.respond_instead(move |request, notes| {
        let created = if server == Server::Status200 { 200 } else { 201 };
        Some(match (request.method.as_str(), request.path.as_str()) {
            (_, "/home") => (200, json!({})),
            ("POST", path @ ("/notes" | "/newest" | "/oldest")) => {
                last_id += 1;
                let note = json!({ "id": last_id.to_string(), "title": request.json()["title"] });
                let redirects = path != "/notes";
                if !(redirects && server == Server::LosesCreates && last_id % 3 == 0) {
                    notes.insert(last_id.to_string(), note.clone());
                }
                if redirects {
                    (303, json!({ "location": format!("{path}/list") }))
                } else {
                    (created, note)
                }
            }
            (_, "/newest/list") => (200, notes.values().rev().cloned().collect()),
            (_, "/echo") => {
                let with_term = |id| json!({ "id": id, "term": request.headers["x-filter"] });
                (200, notes.keys().map(with_term).collect())
            }
            (_, "/oldest/list") => (200, notes.values().cloned().collect()),
            (_, path) if path.starts_with("/search") => {
                (200, pages.by_ref().take(2).map(|id| old_record(id).1).collect())
            }
            (_, "/find") => {
                (200, notes.values().find(|note| note["title"] == request.json()["title"])?.clone())
            }
            _ => change_record(request, notes),
        })
    });
    api
}

/// The variable has a secret's name, which must not matter.
fn scenario(source: Source, path: Path, (line, body): (&str, &str)) -> Scenario {
    let (request, title, pointer) = match source {
        Source::Create => ("POST /notes", "${uuid}", "/id"),
        Source::RedirectNewestFirst => ("POST /newest", "${uuid}", "/0/id"),
        Source::RedirectOldestFirst => ("POST /oldest", "${uuid}", "/0/id"),
        Source::Search => ("POST /search", "a", "/0/id"),
        Source::Read => ("GET /search", "", "/0/id"),
        Source::Upsert => ("POST /find", "${titles.title}", "/id"),
    };
    let has_pool = matches!(path, Path::Load | Path::Cleanup);
    let id = if has_pool { "${key}" } else { "${csrf_token_key}" };
    let place = json!({ "pointer": pointer });
    let mut first = if has_pool {
        json!({ "pool": "notes", "key_from": place })
    } else {
        json!({ "capture": { "csrf_token_key": place } })
    };
    if source != Source::Read {
        first["body"] = json!({ "title": title });
    }
    let mut second = if has_pool { json!({ "pool": "notes" }) } else { json!({}) };
    if !body.is_empty() {
        second["body"] = json!(body.replace("ID", id));
    }
    if line.ends_with("/edit") {
        second["effect"] = json!("update");
    }
    let is_delete = FORMS[..DELETING_FORMS].contains(&(line, body));
    let line = line.replace("ID", id);
    let mut protocol = json!({ "version": 5, "title": "Notes", "no_status_requests": true, "operations": [operation("home", "any", "GET /home", &json!({}))] });
    let mix = match path {
        Path::Load | Path::Cleanup => {
            let fill = operation(
                "first",
                if source == Source::Read { "any" } else { "fresh" },
                request,
                &first,
            );
            let change =
                operation("change", if is_delete { "forget" } else { "known" }, &line, &second);
            protocol["operations"] = json!([fill, change]);
            json!({ "first": 1, "change": u32::from(path == Path::Load) })
        }
        Path::Flow => {
            let steps = [
                operation("first", "any", request, &first),
                operation("change", "any", &line, &second),
            ];
            protocol["operations"] = json!(steps);
            protocol["flows"] = json!({ "both": ["first", "change"] });
            json!({ "both": 1 })
        }
        Path::Teardown | Path::ClientTeardown => {
            let prefix = if path == Path::Teardown { "" } else { "client_" };
            protocol[format!("{prefix}setup")] = json!([step(request, &first)]);
            protocol[format!("{prefix}teardown")] = json!([step(&line, &second)]);
            json!({ "home": 1 })
        }
    };
    let mut scenario = Scenario::with_protocol(&protocol);
    scenario.plan["mix"] = mix;
    scenario.plan["load"] =
        json!({ "entities": 1, "warmup_s": 0, "duration_s": 1, "think_ms": 50 });
    if source == Source::Upsert {
        scenario.add_file("titles", b"title\nold-101\nold-102\nold-103\n");
    }
    scenario
}

fn count_intact_old_records(api: &RestApi) -> usize {
    let server = api.state();
    OLD_IDS.map(old_record).filter(|(id, note)| server.items.get(id) == Some(note)).count()
}

fn check_combination(source: Source, path: Path, form: usize, server: Server) {
    let scenario = scenario(source, path, FORMS[form]);
    let case = format!("{source:?}, {path:?}, {:?}, {server:?}", FORMS[form]);
    if let Err(problems) = serialization::parse_plan(&scenario.plan.to_string()) {
        let problems = format!("{problems:?}");
        assert!(
            source == Source::Read && problems.contains("changes_listed_records"),
            "{case}: {problems}"
        );
        return;
    }
    let is_own = matches!(source, Source::Create | Source::RedirectNewestFirst);
    for is_trial in [false, true] {
        let api = start_server(server);
        // A trial sends no second create.
        let is_in_setup = matches!(path, Path::Teardown | Path::ClientTeardown);
        let has_status_201 = source == Source::Create && server != Server::Status200;
        let lacks_evidence = !has_status_201 && !is_in_setup;
        let is_own = is_own && !(is_trial && lacks_evidence);
        let output = match is_trial {
            true => format!("{:?}", scenario.trial(&api)),
            false => {
                let file = scenario.run(&api).unwrap();
                let is_withheld = !is_own && path != Path::Cleanup;
                let unchecked =
                    file.checks.iter().filter(|it| it.status == CheckStatus::NotChecked);
                format!("{:?}", Vec::from_iter(unchecked.filter(|_| is_withheld)))
            }
        };
        let case = format!("{case}, trial: {is_trial}: {output}");
        assert_eq!(count_intact_old_records(&api), OLD_IDS.len(), "{case}");
        let server = api.state();
        if is_own && form < DELETING_FORMS {
            assert_eq!(server.items.len(), OLD_IDS.len(), "{case}");
        }
        if path == Path::Cleanup {
            continue;
        }
        let is_change = |request: &ApiRequest| {
            ["/notes/", "/notes?", "/graphql"].iter().any(|start| request.path.starts_with(start))
        };
        assert_eq!(server.requests.iter().any(is_change), is_own, "{case}");
        assert!(
            is_own
                || output.contains("changes_listed_records")
                || output.contains("always_creates"),
            "{case}"
        );
    }
}

#[test]
fn old_records_survive_and_new_ones_are_removed() {
    use Source::{Create, Read, RedirectNewestFirst, RedirectOldestFirst, Search, Upsert};
    for source in [Create, RedirectNewestFirst, RedirectOldestFirst, Search, Read, Upsert] {
        for path in [Path::Load, Path::Cleanup, Path::Flow, Path::Teardown, Path::ClientTeardown] {
            for server in [Server::Status201, Server::Status200, Server::LosesCreates] {
                (0..FORMS.len()).for_each(|form| check_combination(source, path, form, server));
            }
        }
    }
}

#[test]
fn consent_allows_a_foreign_id_except_in_the_cleanup() {
    for (path, field, index) in [
        (Path::Load, "operations", 1),
        (Path::Flow, "operations", 1),
        (Path::Teardown, "teardown", 0),
        (Path::ClientTeardown, "client_teardown", 0),
        (Path::Cleanup, "operations", 1),
    ] {
        let mut scenario = scenario(Source::Search, path, FORMS[0]);
        scenario.protocol()[field][index]["changes_listed_records"] = json!(true);
        let api = start_server(Server::Status201);
        scenario.run(&api).unwrap();
        assert_eq!(
            count_intact_old_records(&api) == OLD_IDS.len(),
            path == Path::Cleanup,
            "{path:?}"
        );
    }
}

#[test]
fn no_version_deletes_what_a_setup_returned_with_200() {
    for version in 1..=7 {
        let mut scenario = scenario(Source::Create, Path::Teardown, FORMS[0]);
        scenario.protocol()["version"] = json!(version);
        scenario.protocol()["setup"][0]["request"]["body"]["title"] = json!("fixed");
        let api = start_server(Server::Status200);
        let file = scenario.run(&api).unwrap();
        assert_eq!(api.state().items.len(), OLD_IDS.len() + 1, "{version}");
        assert_check(&file, CheckKind::Cleanup, CheckStatus::NotChecked, "changes_listed_records");
    }
}

#[test]
fn a_load_that_would_change_what_its_setup_has_found_does_not_start() {
    for source in [Source::Search, Source::Create] {
        let mut scenario = scenario(source, Path::Teardown, FORMS[0]);
        scenario.protocol()["operations"][0] =
            operation("home", "any", "PUT /notes/${csrf_token_key}", &json!({}));
        let api = start_server(Server::Status201);
        let error = scenario.run(&api).err().map(|error| error.to_string()).unwrap_or_default();
        for problem in [error, scenario.trial(&api).problems.concat()] {
            assert_eq!(
                problem.contains("“home” would change"),
                source == Source::Search,
                "{problem}"
            );
        }
        assert_eq!(count_intact_old_records(&api), OLD_IDS.len());
    }
}

#[test]
fn a_search_for_the_unique_value_of_a_pass_allows_only_the_item_that_has_it() {
    for (list, is_found) in [("/newest/list", true), ("/oldest/list", false), ("/echo", false)] {
        let mut scenario = scenario(Source::Read, Path::Flow, FORMS[0]);
        let protocol = scenario.protocol();
        protocol["operations"][0]["request"] =
            json!({ "method": "GET", "path": list, "headers": { "X-Filter": "${title}" } });
        let create =
            operation("create", "any", "POST /notes", &json!({ "body": { "title": "${title}" } }));
        protocol["operations"].as_array_mut().unwrap().push(create);
        protocol["flows"]["both"] =
            json!([{ "do": "create", "set": { "title": "${uuid}" } }, "first", "change"]);
        let api = start_server(Server::Status201);
        let file = scenario.run(&api).unwrap();
        assert_eq!(
            (file.flows[0].completed > 0, count_intact_old_records(&api)),
            (is_found, OLD_IDS.len())
        );
    }
}

#[test]
fn a_token_in_a_credential_header_names_no_record() {
    let mut scenario = scenario(Source::Upsert, Path::Flow, ("DELETE /home", ""));
    scenario.protocol()["operations"][1]["request"]["headers"] =
        json!({ "Authorization": "Bearer ${csrf_token_key}" });
    let file = scenario.run(&start_server(Server::Status201)).unwrap();
    assert!(
        file.flows[0].completed > 5 && file.health.warning(WarningKind::RequestsWithheld).is_none()
    );
}

#[test]
fn a_flow_deletes_its_additional_record_if_that_id_equals_a_literal_by_chance() {
    let mut scenario = scenario(Source::Create, Path::Flow, FORMS[0]);
    scenario.protocol()["operations"][0]["request"]["body"]["price"] = json!(6_002);
    let api = start_server(Server::Status200);
    scenario.run(&api).unwrap();
    assert_eq!(api.state().requests_to("DELETE", "/notes/6002").len(), 1);
}

#[test]
fn an_update_of_a_captured_id_leaves_no_data_of_its_own() {
    let mut scenario = scenario(Source::Create, Path::Flow, ("POST /notes/ID/edit", ""));
    let protocol = parse_protocol("custom", &scenario.protocol().to_string()).unwrap();
    assert_eq!(protocol.operations()[1].cleanup, CleanupRule::CreatesNothing);
}
