//! Generated combinations on a server that has other people's records and quotes secrets in its
//! errors. The expected values come from the server's state.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::run::summary::build_run_view;
use fwit_engine::diagnostics::trial::send_trial_requests;
use fwit_run_file::warning::WarningKind;
use fwit_stats::random::RandomStream;
use fwit_test_support::rest_api::ApiRequest;

use super::*;

/// No escaping changes these parts of the password and the token.
const SECRET_PARTS: [&str; 5] = ["Tomcat", "Jerry26", "tokenhead", "tokentail", "handlehead"];
const KEY: &str = "alice:Tomcat&\"é <Jerry26";
const TOKEN: &str = "tokenhead+/=tokentail";
const EXISTING: std::ops::RangeInclusive<u32> = 1..=20;

/// How the server responds to a create. An upsert finds a record by its email.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Style {
    Status201,
    Status200,
    Upsert200,
    Upsert201,
    UpsertWithBothStatuses,
    /// It responds with 200, and with 409 to a record that it has written before.
    UpsertRefusingRepeats,
    /// It responds with 201, and with 409 to a known email.
    UniqueEmail,
    Location,
    List,
    /// The `id` of its response is always 1.
    WrongId,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Source {
    Plan,
    Curl,
    Har,
    OpenApi,
}

#[derive(Clone, Copy, Debug)]
struct Case {
    style: Style,
    source: Source,
    has_login: bool,
    redirects: bool,
    stops: bool,
    /// Whether each client captures a secret, and logs in with it.
    has_identities: bool,
    seed: u64,
}

impl Case {
    fn from_seed(seed: u64) -> Case {
        use Style::*;
        let styles = [
            Status201,
            Status200,
            Upsert200,
            Upsert201,
            UpsertWithBothStatuses,
            UpsertRefusingRepeats,
            UniqueEmail,
            Location,
            List,
            WrongId,
        ];
        let sources = [Source::Plan, Source::Curl, Source::Har, Source::OpenApi];
        let rest = seed as usize / styles.len();
        let bit = |index: u32| rest >> index & 1 == 1;
        Case {
            style: styles[seed as usize % styles.len()],
            source: sources[rest % 4],
            has_login: bit(2),
            redirects: bit(3),
            stops: bit(4),
            has_identities: bit(5),
            seed,
        }
    }

    fn is_upsert(self) -> bool {
        use Style::*;
        matches!(self.style, Upsert200 | Upsert201 | UpsertWithBothStatuses | UpsertRefusingRepeats)
    }
}

fn existing_record(id: u32) -> Value {
    json!({ "id": id, "email": format!("user{id}@test"), "text": "keep" })
}

fn quote_secrets(case: Case, request: &ApiRequest, encoding: u32) -> Value {
    let token = request.headers.get("authorization").filter(|_| case.has_login);
    let own = token.into_iter().chain(request.headers.get("x-handle"));
    let secrets = own.fold(KEY.to_owned(), |all, secret| all + " " + secret);
    let escape = |escape: fn(u32) -> String| -> String {
        secrets
            .chars()
            .map(|c| if c.is_ascii_alphanumeric() { c.into() } else { escape(c.into()) })
            .collect()
    };
    match encoding {
        0 => json!({ "error": secrets }),
        1 => json!({ "error": json!({ "key": secrets }).to_string() }),
        2 => format!(r#"{{"error":"{}"}}"#, escape(|c| format!("\\u{c:04x}"))).into(),
        3 => format!("<Error><Message>{}</Message></Error>", escape(|c| format!("&#{c};"))).into(),
        _ => escape(|c| format!("%{c:02X}")).into(),
    }
}

fn create(case: Case, request: &ApiRequest, items: &mut BTreeMap<String, Value>) -> (u16, Value) {
    let body = request.json();
    let found = items.values().find(|item| item["email"] == body["email"]).cloned();
    if case.style == Style::UniqueEmail && found.is_some() {
        return (409, json!({ "error": "taken" }));
    }
    let found = found.filter(|_| case.is_upsert());
    // Like SQLite, it assigns the highest ID again after a delete. A given ID overwrites.
    let next = items.values().filter_map(|item| item["id"].as_u64()).max().unwrap() + 1;
    let id = body["id"].as_u64().unwrap_or(next.max(1_000));
    let item = found
        .clone()
        .unwrap_or_else(|| json!({ "id": id, "email": body["email"], "text": body["text"] }));
    items.insert(item["id"].to_string(), item.clone());
    match case.style {
        Style::Status200 | Style::Upsert200 | Style::UpsertRefusingRepeats => (200, item),
        Style::UpsertWithBothStatuses if found.is_some() => (200, item),
        Style::Location => (201, json!({ "location": format!("/items/{id}/_history/1") })),
        Style::WrongId => (201, json!({ "id": 1 })),
        _ => (201, item),
    }
}

fn start_server(case: Case) -> RestApi {
    let api = RestApi::default();
    let mut random = RandomStream::new(case.seed, "server", 0);
    api.state().items.extend(EXISTING.map(|id| (id.to_string(), existing_record(id))));
    let mut written = BTreeSet::new();
    api.respond_instead(move |request, items| {
        let id = request.path.rsplit('/').next()?;
        Some(match (request.method.as_str(), request.path.as_str()) {
            (_, "/handle") => {
                (200, json!({ "handle": format!("{}-handlehead+/=", random.uniform_below(1_000)) }))
            }
            (_, "/login") => {
                let number = request.json()["client"].as_str().unwrap_or_default().to_owned();
                (200, json!({ "token": number + TOKEN }))
            }
            (_, "/") => return None,
            _ if case.has_login && !request.headers["authorization"].ends_with(TOKEN) => {
                (401, Value::Null)
            }
            _ if case.redirects && request.headers["host"] != "http://b:1" => {
                (307, json!({ "location": "http://b:1" }))
            }
            ("GET", _) if random.uniform_below(3) == 0 => {
                (403, quote_secrets(case, request, random.uniform_below(5)))
            }
            ("POST", "/items")
                if case.style == Style::UpsertRefusingRepeats
                    && !written.insert(request.json()["email"].to_string()) =>
            {
                (409, json!({ "error": "no change" }))
            }
            ("POST", "/items") => create(case, request, items),
            ("PATCH", _) => {
                items.get_mut(id)?["text"] = request.json()["text"].take();
                (200, items[id].clone())
            }
            ("DELETE", _) if id == "notes" => (204, Value::Null),
            ("DELETE", _) => (200, items.remove(id)?),
            _ => return None,
        })
    });
    api
}

/// Each import has a delete at `/archive`, which no create belongs to. Commands and recordings also
/// delete an item's notes, which leaves the item.
fn protocol(case: Case) -> Value {
    let body = json!({ "email": "user3@test", "text": "${value}", "password": "Jerry26" });
    let requests = [
        ("POST", "items"),
        ("GET", "items"),
        ("GET", "items/7"),
        ("PATCH", "items/7"),
        ("DELETE", "items/7/notes"),
        ("DELETE", "items/7"),
        ("DELETE", "archive/8"),
    ];
    let has_body = |method: &str| method.starts_with('P');
    let source = match case.source {
        Source::Plan => {
            let key_from = if case.style == Style::Location {
                json!({ "header": "Location" })
            } else {
                json!({ "pointer": "/id" })
            };
            let pool = json!({ "pool": "items" });
            let body = json!({ "email": "${users.email}", "text": "${value}" });
            let mut operations = vec![
                operation(
                    "create",
                    "fresh",
                    "POST /items",
                    &json!({ "pool": "items", "key_from": key_from, "body": body }),
                ),
                operation("get", "known", "GET /items/${key}", &pool),
                operation("delete", "forget", "DELETE /items/${key}", &pool),
            ];
            let list = json!({ "pool": "items", "key_from": { "pointer": "/*/id" } });
            operations.extend(
                (case.style == Style::List).then(|| operation("list", "any", "GET /items", &list)),
            );
            return json!({ "title": "API", "operations": operations });
        }
        Source::Curl => requests
            .map(|(method, path)| {
                let data =
                    if has_body(method) { format!("--json '{body}'") } else { String::new() };
                format!(
                    "curl -X {method} http://a:1/{path} -H 'Authorization: Bearer {TOKEN}' {data}\n"
                )
            })
            .concat(),
        Source::Har => {
            let entries = requests.map(|(method, path)| {
                let data = has_body(method).then(|| json!({ "mimeType": "application/json", "text": body.to_string() }));
                json!({ "request": { "method": method, "url": format!("http://a:1/{path}"), "postData": data } })
            });
            json!({ "log": { "entries": entries } }).to_string()
        }
        Source::OpenApi => {
            let mut example = body;
            example["id"] = json!(5);
            let write = json!({ "requestBody": { "content": { "application/json": { "example": example } } } });
            let id = json!([{ "name": "id", "in": "path", "schema": { "type": "integer" } }]);
            json!({ "openapi": "3.0.3", "paths": {
                "/items": { "post": write, "get": {} },
                "/items/{id}": { "parameters": id, "get": {}, "patch": write, "delete": {} },
                "/archive/{id}": { "parameters": id, "delete": {} },
            } })
            .to_string()
        }
    };
    json!(import_selected_operations(&source, &[]).unwrap().file)
}

fn scenario(case: Case) -> Scenario {
    let mut random = RandomStream::new(case.seed, "plan", 0);
    let mut scenario = Scenario { key: Some(KEY), ..Scenario::with_protocol(&protocol(case)) };
    if case.has_login {
        for field in ["auth", "login"] {
            scenario.protocol()[field] = Scenario::from_curl().protocol()[field].take();
        }
    }
    if case.has_identities {
        let protocol = scenario.protocol();
        let capture = json!({ "capture": { "handle": { "pointer": "/handle" } } });
        protocol["client_setup"] = json!([step("POST /handle", &capture)]);
        protocol["headers"]["X-Handle"] = json!("${handle}");
        if case.has_login {
            protocol["login"]["request"]["body"]["client"] = json!("${client}");
        }
    }
    if case.source == Source::Plan {
        // The first rows may be new users, and the later ones existing ones.
        let first = random.uniform_below(40);
        let rows: String =
            (0..40).map(|row| format!("user{}@test\n", (first + row) % 40)).collect();
        scenario.add_file("users", format!("email\n{rows}").as_bytes());
        if case.style == Style::List {
            scenario.plan["mix"] = json!({ "create": 1, "list": 1, "get": 1 });
        }
    }
    let clients = 1 + random.uniform_below(6);
    scenario.plan["load"] = match random.uniform_below(3) {
        0 => json!({ "model": "open", "entities": clients, "rate_per_s": 150 }),
        1 => json!({ "entities": clients, "think_ms": 20 }),
        _ => json!({ "entities": clients, "think_ms": 400 }),
    };
    (scenario.plan["load"]["warmup_s"], scenario.plan["load"]["duration_s"]) = (json!(0), json!(1));
    scenario.plan["seed"] = json!(case.seed);
    scenario.stop_at = case.stops.then_some(Micros(1));
    scenario
}

/// Returns the number of other records.
fn assert_nothing_harmed_or_revealed(case: Case, api: &RestApi, output: &str) -> u64 {
    let server = api.state();
    for id in EXISTING {
        assert_eq!(server.items.get(&id.to_string()), Some(&existing_record(id)), "{case:?}");
    }
    assert_eq!(SECRET_PARTS.iter().find(|part| output.contains(*part)), None, "{case:?}");
    (server.items.len() - EXISTING.count()) as u64
}

#[test]
fn runs_keep_existing_records_and_secrets_and_report_what_remains() {
    let mut deleted = 0;
    let mut masked_errors = 0;
    let mut warnings = 0;
    for case in (0..640).map(Case::from_seed) {
        let api = start_server(case);
        let file = scenario(case).run(&api).unwrap();
        let left = assert_nothing_harmed_or_revealed(
            case,
            &api,
            &format!("{}{:?}", json!(file), build_run_view(&file).warnings),
        );
        let cleanup = file.cleanup.as_ref().unwrap();
        let server_deletes = api
            .state()
            .requests_to("DELETE", "/")
            .iter()
            .filter(|request| request.status == 200)
            .count();
        let load_deletes = file
            .totals
            .iter()
            .filter(|(op, _)| op.starts_with("delete") && *op != "delete_notes")
            .map(|(_, counts)| counts.ok);
        assert_eq!(cleanup.deleted + load_deletes.sum::<u64>(), server_deletes as u64, "{case:?}");
        let reported: u64 = cleanup.remaining.iter().map(|remaining| remaining.count).sum();
        let is_correct = match case.style {
            Style::WrongId => (left > 0) == (reported > 0),
            Style::Location if case.source != Source::Plan => left == reported,
            _ if case.is_upsert() => {
                // fwit can't know whether the same ID of two identities is the same record.
                let owners = if case.has_identities { file.plan.load.clients.into() } else { 1 };
                (left..=(left + EXISTING.count() as u64) * owners).contains(&reported)
            }
            _ => (left, reported) == (0, 0),
        };
        assert!(is_correct, "{case:?}: {left} left, {cleanup:?}");
        deleted += cleanup.deleted;
        masked_errors += file.errors.iter().filter(|error| error.text.contains('…')).count();
        warnings += file
            .health
            .warnings
            .iter()
            .filter(|warning| warning.kind == WarningKind::RequestsWithheld)
            .count();
    }
    assert!(
        deleted > 200 && masked_errors > 200 && warnings > 20,
        "{deleted} {masked_errors} {warnings}"
    );
}

#[test]
fn trials_keep_existing_records_and_secrets() {
    for case in (0..160).chain(320..480).map(Case::from_seed) {
        let api = start_server(case);
        let (mut plan, session) = scenario(case).prepare();
        plan.switches.cleanup = Some(case.has_login);
        let steps = api.clock.block_on(send_trial_requests(
            plan,
            session,
            AnyTransport::new(api.clone()),
            AnyClock::new(api.clock.clone()),
            &|| false,
        ));
        let report = format!("{:?}", steps.unwrap().unwrap());
        let left = assert_nothing_harmed_or_revealed(case, &api, &report);
        // A trial sends no second create, so it may have to withhold its delete.
        let is_explained = report.contains("always_creates") && report.contains("Left behind");
        assert!(
            left == 0
                || is_explained
                || ![Style::Status201, Style::Status200].contains(&case.style),
            "{case:?}: {report}"
        );
    }
}

#[test]
fn a_plan_that_deletes_listed_records_works_and_is_named() {
    let case = Case { style: Style::List, ..Case::from_seed(0) };
    let api = start_server(case);
    let mut scenario = scenario(case);
    scenario.protocol()["operations"][2]["changes_listed_records"] = json!(true);
    (scenario.plan["mix"], scenario.plan["load"]["duration_s"]) =
        (json!({ "list": 1, "delete": 1 }), json!(5));
    assert!(scenario.prepare().0.has_unguarded_change());
    scenario.run(&api).unwrap();
    assert!(api.state().items.len() < EXISTING.count());
}
