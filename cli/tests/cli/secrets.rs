//! Every place where a secret can enter, in every kind of result, is searched for in every output.
//! The server checks that each secret arrives, and quotes it in its errors.

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_analysis::experiment::read_and_analyze_experiment;
use fwit_analysis::run::link::{LinkOptions, decode_run_link, encode_run_link};
use fwit_analysis::run::settings::RunSettings;
use fwit_analysis::run::view::Percentile;
use fwit_export::{ExportFormat, pack_file_for_report, render_html_report};
use fwit_plan::plan::{decode_plan_link, encode_plan_link};
use fwit_test_support::rest_api::RestApi;
use fwit_view_model::document::BuiltTabs;
use fwit_view_model::document::experiment::experiment_document;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fwit_command;

/// Each secret is one of these, followed by the name of its place. Only a literal in a plan, a
/// query or a body may stay in a printed plan.
const UNSAVED: &str = "Unsaved7";
const LITERAL: &str = "Literal7";

const HEADER_FLAGS: [&str; 8] = [
    "-H",
    "Cookie: sid=Unsaved7cookie; visitor=${uuid}",
    "-H",
    r#"Authorization: OAuth oauth_token="Unsaved7oauth", oauth_nonce="${uuid}""#,
    "-H",
    "X-Api-Key: Unsaved7header",
    "-H",
    "X-Signature: Unsaved7prefix.${now_s}",
];
const QUERY: &str = "?api_key=Literal7query&sig=Literal7signed-${int(1,9)}";
const BODY: &str = r#"{"password":"Literal7body"}"#;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Source {
    Urls,
    Plan,
    /// A result saves its text too.
    ShortPlan,
    /// A plan in which each client has its own key, login and cookies.
    Identities,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    PrintedPlan,
    Trial,
    Run,
    /// The checkpoint of a killed run.
    Checkpoint,
    Sweep,
    Capacity,
    Experiment,
}

/// Every third response is an error that quotes one of its request's secrets, without its context.
/// The others repeat them all in headers.
fn start_server() -> RestApi {
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |request, _| {
        count += 1;
        let secrets = secrets_in(&format!("{request:?}{}", String::from_utf8_lossy(&request.body)));
        Some(match request.path.as_str() {
            "/login" => (200, json!({ "token": "Unsaved7token" })),
            "/keys" => {
                let client = request.json()["client"].as_str()?.to_owned();
                let [key, cookie] = ["key", "jar"].map(|name| format!("{UNSAVED}{name}{client}"));
                (201, json!({ "key": key, "cookies": [format!("own={cookie}")] }))
            }
            "/drop" => (200, json!({})),
            "/setup" => (201, json!({ "handle": "Unsaved7captured" })),
            _ if count % 3 == 0 && !secrets.is_empty() => {
                (403, json!({ "error": secrets[count / 3 % secrets.len()] }))
            }
            _ => {
                let echoes =
                    secrets.iter().enumerate().map(|(n, it)| format!("X-Echo-{n}: for {it}"));
                let timings = secrets.iter().map(|it| format!("Server-Timing: {it};dur=0"));
                let id = secrets
                    .get(count % secrets.len().max(1))
                    .map(|it| format!("X-Request-Id: {it}"));
                let headers = echoes.chain(timings).chain(id).chain(["X-Pool: public-pool".into()]);
                (200, json!({ "headers": Vec::from_iter(headers) }))
            }
        })
    });
    api
}

fn secrets_in(text: &str) -> Vec<String> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric());
    let secrets = words.filter(|word| word.contains(UNSAVED) || word.contains(LITERAL));
    std::collections::BTreeSet::from_iter(secrets.map(String::from)).into_iter().collect()
}

fn plan(url: &str, source: Source) -> Value {
    let request = json!({
        "method": "POST",
        "path": format!("/items/${{handle}}{QUERY}&who=${{users.token}}"),
        "headers": { "X-Session": "id=Literal7template; n=${uuid}" },
        "body": { "password": "${users.password}", "secret": "Literal7body" },
    });
    let mut protocol = json!({
        "version": 3, "title": "API",
        "headers": { "X-Token": "Literal7header" },
        "auth": { "header": "X-Login" },
        "login": {
            "request": { "method": "POST", "path": "/login", "body": { "user": "${user}", "password": "${password}" } },
            "token": { "pointer": "/token" },
        },
        "setup": [{ "request": { "method": "POST", "path": "/setup" }, "capture": { "handle": { "pointer": "/handle" } } }],
        "operations": [{ "name": "post", "kind": "write", "key": "any", "pool": "none", "request": request }],
    });
    if source == Source::Identities {
        let create =
            json!({ "method": "POST", "path": "/keys", "body": { "client": "${client}" } });
        let delete =
            json!({ "method": "POST", "path": "/drop", "body": { "key": "${client_key}" } });
        protocol["cookies"] = json!(true);
        protocol["client_setup"] =
            json!([{ "request": create, "capture": { "client_key": { "pointer": "/key" } } }]);
        protocol["client_teardown"] = json!([{ "request": delete }]);
    }
    let load = json!({ "clients": 2, "warmup_s": 0, "duration_s": 60, "think_ms": 5, "think_jitter_ms": 0 });
    if source == Source::ShortPlan {
        let step = json!({ "post": request["path"], "headers": request["headers"], "json": request["body"] });
        let basic = json!({ "user": "me", "password": "Literal7basic" });
        return json!({
            "url": url, "headers": protocol["headers"], "auth": protocol["auth"], "login": protocol["login"],
            "setup": [{ "post": "/setup", "capture": { "handle": "/handle" } }],
            "flows": { "post": { "basic": basic, "steps": [step] } },
            "load": load,
        });
    }
    json!({ "cluster": { "protocol": "custom", "custom": protocol, "nodes": [url] }, "load": load })
}

/// Writes the input files. Returns the arguments, and the number of secrets that the server gets.
fn prepare(folder: &Path, source: Source, kind: Kind, url: &str) -> (Vec<String>, usize) {
    let (command, flags) = match kind {
        Kind::PrintedPlan => ("plan", ""),
        Kind::Trial => ("run", "--trial"),
        Kind::Run => {
            ("run", "-n 60 --details --json -o out/run.json --junit j.xml --markdown m.md")
        }
        Kind::Checkpoint => ("run", "-z 60s -o out/run.json"),
        Kind::Sweep => (
            "run",
            "-n 30 --vary cluster.custom.headers.X-Token=Literal7first,Literal7second --json -o out --junit j.xml --markdown m.md",
        ),
        Kind::Capacity => ("capacity", "--time 20 --at-most 50 --json -o out/run.json"),
        Kind::Experiment => (
            "experiment",
            "--pairs 2 --period 2 --json -o out/run.json --junit j.xml --markdown m.md",
        ),
    };
    let mut args = Vec::from_iter([command].into_iter().chain(flags.split_terminator(' ')));
    // This flag would replace the short plan's `basic`.
    let is_given =
        |flag: &&[&str]| source != Source::ShortPlan || !flag[1].starts_with("Authorization");
    let header_flags = Vec::from_iter(HEADER_FLAGS.chunks(2).filter(is_given));
    args.extend(header_flags.concat());
    let urls = ["a", "b"].map(|path| format!("{url}/{path}{QUERY}"));
    let mut count = header_flags.len() + usize::from(kind == Kind::Sweep) * 2;
    if source == Source::Urls {
        args.extend([&urls[0], &urls[1], "--body", BODY, "--set", "think=5ms", "-c", "2"]);
        count += 3;
    } else {
        let mut file = plan(url, source);
        count += if kind == Kind::Sweep { 9 } else { 10 };
        if kind == Kind::Experiment {
            let changes = json!({
                "cluster.custom.headers.X-Token": "Literal7variant",
                "cluster.custom.operations.0.request.body.secret": "Literal7changed",
            });
            let variants =
                json!([{ "name": "A", "changes": {} }, { "name": "B", "changes": changes }]);
            let base = fwit_plan::plan::serialization::parse_plan(&file.to_string()).unwrap();
            let base = fwit_plan::plan::serialization::to_plan_file(&base);
            file = json!({ "format": "fwit-experiment", "version": 3, "name": "x", "base": base, "arms": variants });
            count += 2;
        }
        fs::write(folder.join("input.json"), file.to_string()).unwrap();
        // The sample has no value that only the requests of one row have received.
        fs::write(
            folder.join("users.csv"),
            "token,password\n".to_owned() + &"Unsaved7cell,Unsaved7column\n".repeat(2),
        )
        .unwrap();
        args.push("input.json");
        if kind != Kind::PrintedPlan {
            args.extend(["--data", "users=users.csv", "--key-env", "LOGIN"]);
            args.extend((kind != Kind::Capacity).then_some("--native"));
        }
    }
    (args.into_iter().map(String::from).collect(), count)
}

fn saved_files(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder.join("out")).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "json")).collect()
}

fn unpack(packed: &str) -> String {
    let bytes = BASE64.decode(packed).unwrap();
    let mut text = String::new();
    flate2::read::GzDecoder::new(&bytes[..]).read_to_string(&mut text).unwrap();
    text
}

/// Everything that can be made of a saved file and shared, with its name.
fn outputs_of(folder: &Path, path: &Path) -> Vec<(String, String)> {
    let text = fs::read_to_string(path).unwrap();
    let path = path.to_str().unwrap();
    let print = |args: &[&str]| {
        let output = fwit_command(folder, args).output().unwrap();
        assert!(output.status.code() != Some(2), "{output:?}");
        (args.join(" "), format!("{output:?}"))
    };
    let mut outputs = vec![
        print(&["show", path]),
        ("embedded file".into(), unpack(&pack_file_for_report(&text))),
    ];
    if let Ok((_, view)) = read_and_analyze_experiment(text.as_bytes()) {
        outputs.push((
            "report".into(),
            render_html_report(&experiment_document(&view, Percentile::P50, BuiltTabs::All)),
        ));
        return outputs;
    }
    outputs
        .extend(ExportFormat::ALL.map(|format| print(&["convert", path, "--to", format.name()])));
    outputs.push(print(&["check", path, "--json", "--junit", "-", "--markdown", "-"]));
    outputs.extend(
        ["--json", "--markdown", "--csv"].map(|flag| print(&["compare", "out", path, flag])),
    );
    let run = fwit_run_file::read_run_file(text.as_bytes()).unwrap();
    let link = encode_run_link(&run, &LinkOptions::default()).unwrap();
    outputs.push(("link".into(), json!(decode_run_link(&link).unwrap()).to_string()));
    let plan = decode_plan_link(&encode_plan_link(&run.to_plan().unwrap())).unwrap();
    outputs.push(("plan link".into(), fwit_plan::plan::serialization::plan_to_json(&plan)));
    outputs
}

fn assert_no_secret_escapes(source: Source, kind: Kind) {
    let folder = TempDir::new().unwrap();
    let api = start_server();
    let folder = folder.path();
    let case = format!("{source:?}, {kind:?}");
    fs::create_dir(folder.join("out")).unwrap();
    let (args, secret_count) = prepare(folder, source, kind, &api.serve());
    let mut command = fwit_command(folder, &Vec::from_iter(args.iter().map(String::as_str)));
    command.env("LOGIN", "alice:Unsaved7password").stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    if kind == Kind::Checkpoint {
        let deadline = Instant::now() + Duration::from_secs(50);
        while saved_files(folder).is_empty() && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(50));
        }
        child.kill().unwrap();
    }
    let output = child.wait_with_output().unwrap();
    let [stdout, stderr] =
        [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap());
    assert!(!matches!(output.status.code(), Some(1 | 2)), "{case}: {stderr}");
    let mut outputs = vec![("stderr".to_string(), stderr.clone())];
    if kind == Kind::PrintedPlan {
        assert!(stdout.contains(LITERAL) && !stdout.contains(UNSAVED), "{case}: {stdout}");
        let warning = stderr.lines().find(|line| line.contains("looks like a credential")).unwrap();
        assert!(warning.contains("api_key") && !warning.contains("Cookie"), "{case}: {warning}");
    } else {
        let requests = api.state().requests.clone().into_iter();
        let log = requests.map(|request| format!("{request:?}{}", request.json()));
        let received = secrets_in(&log.collect::<String>());
        let (own, shared): (Vec<_>, Vec<_>) =
            received.iter().partition(|secret| secret.ends_with(char::is_numeric));
        assert_eq!(shared.len(), secret_count, "{case}: {received:?}");
        let identities = if kind == Kind::Trial { 1 } else { 2 };
        assert_eq!(own.len() >= 2 * identities, source == Source::Identities, "{case}: {own:?}");
        outputs.push(("stdout".into(), stdout));
        assert_eq!(saved_files(folder).is_empty(), kind == Kind::Trial, "{case}");
    }
    for name in ["j.xml", "m.md"] {
        outputs.extend(fs::read_to_string(folder.join(name)).map(|text| (name.into(), text)));
    }
    for path in saved_files(folder) {
        outputs.push(("saved file".into(), fs::read_to_string(&path).unwrap()));
        outputs.push(("file name".into(), path.display().to_string()));
        outputs.extend(outputs_of(folder, &path));
    }
    let has_sample = outputs.iter().any(|(_, text)| text.contains("public-pool"));
    assert!(has_sample || kind != Kind::Run, "{case}");
    if source == Source::ShortPlan {
        for path in saved_files(folder) {
            let run = fwit_run_file::read_run_file(&fs::read(path).unwrap()).unwrap();
            assert!(run.plan_source.is_some_and(|source| source.is_short()), "{case}");
        }
    }
    for (name, text) in outputs {
        assert_eq!(secrets_in(&text), [""; 0], "{case}: {name}");
    }
}

#[test]
fn no_secret_reaches_an_output_of_any_result() {
    use Kind::*;
    std::thread::scope(|scope| {
        for source in [Source::Urls, Source::Plan, Source::ShortPlan, Source::Identities] {
            for kind in [PrintedPlan, Trial, Run, Checkpoint, Sweep, Capacity, Experiment] {
                // An experiment's file has the long form.
                if (source, kind) != (Source::ShortPlan, Experiment) {
                    scope.spawn(move || assert_no_secret_escapes(source, kind));
                }
            }
        }
    });
}

#[test]
fn an_error_never_quotes_the_password_of_a_url() {
    let folder = TempDir::new().unwrap();
    for sign in ["#", "/", "?", ""] {
        let url = format!("http://alice:{UNSAVED}{sign}x@127.0.0.1:1/");
        fs::write(folder.path().join("commands"), format!("curl '{url}'")).unwrap();
        let setting = format!("nodes={url}");
        for args in [
            &["plan", &url][..],
            &["protocol", "commands", "--plan"],
            &["plan", "quick", "--nodes", &url],
            &["plan", "quick", "--set", &setting],
        ] {
            let output = format!("{:?}", fwit_command(&folder, args).output().unwrap());
            assert!(!output.contains(UNSAVED), "{args:?}: {output}");
            assert!(sign.is_empty() || args.len() > 3 || output.contains("%23"), "{output}");
        }
    }
}

#[test]
fn every_command_that_writes_a_plan_warns_of_its_secrets() {
    let folder = TempDir::new().unwrap();
    let url = "http://127.0.0.1:9/items?api_key=s3cr3t-value";
    let (_, plan, _) = crate::shell::run_fwit(folder.path(), &["plan", url]);
    std::fs::write(folder.path().join("plan.json"), plan).unwrap();
    for line in [&format!("plan {url}"), "plan plan.json --yaml", "export k6 plan.json"] {
        let printed = crate::run_line(folder.path(), line);
        assert!(printed.text.contains("“api_key” looks like a credential"), "{line}: {printed:?}");
    }
}

/// Every encoding changes a secret that ends like this.
const SIGNS: &str = "/+=z";
/// How a server may quote a secret.
const ENCODINGS: [fn(&str) -> String; 6] = [
    |secret| secret.into(),
    |secret| secret.replace('/', r"\/"),
    |secret| secret.replace('=', r"\u003d"),
    fwit_plan::protocol::encode_query_value,
    |secret| secret.replace('/', "&#x2F;"),
    |secret| BASE64.encode(secret),
];
const FLOW_SOURCES: [&str; 6] = [
    "Unsaved7token",
    "Unsaved7cookie",
    "Unsaved7cell",
    "Unsaved7header",
    "Literal7set",
    "Literal7choice",
];

fn flow_with_secrets(url: &str) -> Value {
    let write = |name: &str, request: Value| json!({ "name": name, "kind": "write", "pool": "none", "request": request });
    let mut login = write("login", json!({ "method": "POST", "path": "/keys" }));
    login["capture"] = json!({ "a": { "pointer": "/token" } });
    let headers = json!({ "Authorization": "Bearer ${b}", "X-Token": format!("${{choice(Literal7choice{SIGNS})}}"), "X-Cell": "${users.word}" });
    let revoke = write(
        "revoke",
        json!({ "method": "POST", "path": "/keys/revoke", "headers": headers, "body": { "token": "${a}" } }),
    );
    login["always_creates"] = json!(true);
    let steps = json!([{ "do": "login", "set": { "b": format!("Literal7set{SIGNS}") } }, "revoke"]);
    let protocol = json!({ "title": "API", "cookies": true, "operations": [login, revoke], "flows": { "main": steps } });
    json!({ "cluster": { "protocol": "custom", "custom": protocol, "nodes": [url] }, "load": { "clients": 1, "warmup_s": 0, "think_ms": 0, "think_jitter_ms": 0 } })
}

fn assert_no_secrets_in(outputs: &[(String, String)], case: &str) {
    // Base64 of the first six bytes.
    let encoded = [UNSAVED, LITERAL].map(|start| BASE64.encode(&start[..6]));
    for (name, text) in outputs {
        assert_eq!(secrets_in(text), [""; 0], "{case}: {name}");
        assert!(!encoded.iter().any(|start| text.contains(start)), "{case}: {name}");
    }
}

#[test]
fn no_secret_of_a_flow_reaches_an_output_in_any_encoding() {
    for encode in ENCODINGS {
        let quoted = FLOW_SOURCES.map(|source| encode(&format!("{source}{SIGNS}"))).join(" ");
        let api = RestApi::default();
        // Only the name of its field shows that the last one is a secret.
        let error = format!(
            r#"{{"error": "refused {quoted} Unsaved7new/", "refresh_token": "Unsaved7new\/"}}"#
        );
        api.respond_instead(move |request, _| Some(match request.path.as_str() {
"/keys" => (200, json!({ "token": format!("Unsaved7token{SIGNS}"), "cookies": [format!("s=Unsaved7cookie{SIGNS}")] })),
"/keys/revoke" => (403, json!(error)),
_ => (200, json!({})),
}));
        let folder = TempDir::new().unwrap();
        let folder = folder.path();
        fs::create_dir(folder.join("out")).unwrap();
        fs::write(folder.join("plan.json"), flow_with_secrets(&api.serve()).to_string()).unwrap();
        // The sample has no value that only the requests of one row have received.
        fs::write(folder.join("users.csv"), format!("word\nUnsaved7cell{SIGNS}\n")).unwrap();

        let mut outputs = Vec::new();
        for flags in
            ["--trial", "-n 2 --cleanup --details -o out/run.json --junit j --markdown m --log l"]
        {
            let line = format!(
                "run plan.json --native --data users=users.csv -H X-Api-Key:Unsaved7header{SIGNS} {flags}"
            );
            let printed = format!("{:?}", crate::run_line(folder, &line));
            assert!(printed.contains("refused …"), "{printed}");
            outputs.push((flags.into(), printed));
        }
        let sent = api.state().requests_to("POST", "/keys/revoke")[0].clone();
        assert_eq!(secrets_in(&format!("{sent:?}{}", sent.json())).len(), FLOW_SOURCES.len());

        let read = |name: &str| fs::read_to_string(folder.join(name)).unwrap();
        outputs.extend(["j", "m", "l"].map(|name| (name.into(), read(name))));
        outputs.push(("the saved run".into(), read("out/run.json")));
        outputs.extend(outputs_of(folder, &folder.join("out/run.json")));
        assert_no_secrets_in(&outputs, &quoted);
    }
}

#[test]
fn no_secret_of_an_imported_file_reaches_an_output() {
    let mut csv =
        "timeStamp,elapsed,label,responseCode,responseMessage,threadName,success\n".to_owned();
    for text in [
        "/a?api_key=Unsaved7query%2F",
        "http://me:Unsaved7url@a/",
        "Bearer Unsaved7bearer",
        r#"{""token"":""Unsaved7json\/""}"#,
    ] {
        csv += &format!(
            "1700000000000,5,\"name {text}\",403,\"refused {text}\",\"client {text}\",false\n"
        );
    }
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("a.jtl"), csv).unwrap();
    let conversions =
        ExportFormat::ALL.map(|format| format!("convert a.jtl --to {}", format.name()));
    let lines = ["show a.jtl --details".into(), "check a.jtl --junit -".into()]
        .into_iter()
        .chain(conversions);
    let mut outputs = Vec::from_iter(lines.map(|line: String| {
        (line.clone(), format!("{:?}", crate::run_line(folder.path(), &line)))
    }));
    crate::run_line(folder.path(), "convert a.jtl -o run.json");
    outputs.push(("the run".into(), fs::read_to_string(folder.path().join("run.json")).unwrap()));
    assert!(outputs[0].1.contains("api_key=…"), "{}", outputs[0].1);
    assert_no_secrets_in(&outputs, "JMeter");
}

#[test]
fn a_plan_omits_each_header_that_links_omit() {
    let folder = tempfile::TempDir::new().unwrap();
    for name in ["Key", "Cookie", "X-Api-Key"] {
        let printed = crate::run_line(
            folder.path(),
            &format!("plan http://127.0.0.1:1/a -H '{name}: s3cret'"),
        );
        assert!(printed.code == 0 && !printed.text.contains("s3cret"), "{printed:?}");
    }
}

fn write_flow(folder: &Path, url: &str, step: &Value) {
    let plan = json!({ "url": url, "steps": [step], "load": { "clients": 1, "requests": 3 } });
    fs::write(folder.join("flow.json"), plan.to_string()).unwrap();
}

#[test]
fn a_saved_run_is_repeated_only_with_its_secrets_and_then_has_the_same_settings() {
    let (folder, api) = (TempDir::new().unwrap(), RestApi::default());
    let run = |line: &str| crate::run_line(folder.path(), line);
    let step = json!({ "get": "/items", "headers": { "X-Token": "Literal7first" } });
    write_flow(folder.path(), &api.serve(), &step);
    assert_eq!(run("run flow.json -o first.json").code, 0);
    api.state().requests.clear();

    for line in ["run first.json --no-save", "run first.json --trial"] {
        let refused = run(line);
        assert!(refused.code != 0 && refused.text.contains("value of “X-Token”"), "{refused:?}");
    }
    assert!(api.state().requests.is_empty());

    assert_eq!(
        run("run first.json --native -H 'x-token: Literal7second' --cleanup -o second.json").code,
        0
    );
    assert!(
        api.state().requests.iter().all(|request| request.headers["x-token"] == "Literal7second")
    );
    let [first, second] = ["first.json", "second.json"]
        .map(|name| fwit_run_file::read_run_file(&fs::read(folder.path().join(name)).unwrap()));
    let [first, second] = [first, second].map(|run| RunSettings::from_plan(&run.unwrap().plan));
    assert!(first.is_same_as(&second));
}

#[test]
fn a_saved_run_is_not_repeated_without_a_header_that_was_given_with_a_flag() {
    let (folder, api) = (TempDir::new().unwrap(), RestApi::default());
    let run = |line: &str| crate::run_line(folder.path(), line);
    let header = "-H 'X-Api-Key: Unsaved7key'";
    assert_eq!(run(&format!("run {}/items -c 1 -n 2 {header} -o a.json", api.serve())).code, 0);
    api.state().requests.clear();

    let refused = run("run a.json --native --no-save");
    assert!(refused.code == 1 && refused.text.contains("value of “X-Api-Key”"), "{refused:?}");
    assert!(api.state().requests.is_empty());
    assert_eq!(run(&format!("run a.json --native --no-save {header}")).code, 0);
}

#[test]
fn the_secrets_of_a_sweep_stay_distinct() {
    let (folder, api) = (TempDir::new().unwrap(), RestApi::default());
    let step = json!({ "get": "/items", "headers": { "X-Token": "Literal7c" } });
    write_flow(folder.path(), &api.serve(), &step);
    let varied = "cluster.custom.operations.0.request.headers.X-Token=Literal7a,Literal7b";
    crate::run_line(folder.path(), &format!("run flow.json --vary {varied} --repeat 2 -o out"));
    let mask = |path: PathBuf| {
        let run = fwit_run_file::read_run_file(&fs::read(path).unwrap()).unwrap();
        run.plan.cluster.custom.unwrap().operations[0].request.headers["X-Token"].clone()
    };
    let mut masks = Vec::from_iter(saved_files(folder.path()).into_iter().map(mask));
    masks.sort();
    assert_eq!(masks, ["left out", "left out", "left out 2", "left out 2"]);
}

#[test]
fn a_run_of_an_earlier_release_is_masked_when_it_is_exported() {
    let (folder, api) = (TempDir::new().unwrap(), RestApi::default());
    write_flow(folder.path(), &api.serve(), &json!({ "get": "/items?api_key=x123456789" }));
    crate::run_line(folder.path(), "run flow.json -o new.json");
    let new = fs::read_to_string(folder.path().join("new.json")).unwrap();
    let old = new.replace("left-out", "Literal7stored");
    fs::write(folder.path().join("old.json"), &old).unwrap();
    let exported = crate::run_line(folder.path(), "convert old.json").text;
    assert!(old != new && exported.contains("api_key=left-out") && !exported.contains(LITERAL));
    let [old, new] = [old, new].map(|text| fwit_run_file::read_run_file(text.as_bytes()).unwrap());
    assert!(RunSettings::from_plan(&old.plan).is_same_as(&RunSettings::from_plan(&new.plan)));
}

#[test]
fn a_redirect_to_a_trusted_origin_goes_without_credentials() {
    let (api, files) = (RestApi::default(), RestApi::default());
    let (url, files_url) = (api.serve(), files.serve());
    let base = files_url.clone();
    api.respond_instead(move |request, _| {
        let (status, path) = match request.path.split('?').next()? {
            "/other" => (302, "/file"),
            same => (307, same),
        };
        Some((status, json!({ "location": format!("{base}{path}") })))
    });
    let folder = TempDir::new().unwrap();
    let paths = ["/other", "/same", "/same?api_key=Literal7query"];
    for path in paths {
        let flags = format!("{} -n 2 -c 1 --trust {files_url}", shell_words::join(HEADER_FLAGS));
        let printed = crate::run_line(folder.path(), &format!("run '{url}{path}' {flags}"));
        assert_eq!(printed.code, 0, "{printed:?}");
    }
    assert!(
        api.state().requests.iter().all(|request| request.headers["x-api-key"] == "Unsaved7header")
    );
    let received = &files.state().requests;
    assert_eq!(received.len(), 2 * paths.len());
    assert_eq!(secrets_in(&format!("{received:?}")), [""; 0]);
}

#[test]
fn a_trusted_origin_gets_credentials_only_as_the_leader() {
    let hint = json!({ "hint": { "pointer": "/leader" } });
    let leader = json!({ "request": { "method": "GET", "path": "/status" }, "leads": { "pointer": "/leads", "is": true } });
    let status = json!({ "leader": leader });
    for (fields, path, is_hinted, is_reached, is_leader) in [
        (&hint, "/file", false, true, false),
        (&hint, "/read", false, true, false),
        (&hint, "/read", true, true, true),
        (&status, "/file", false, false, false),
        (&status, "/read", false, true, true),
    ] {
        let (api, other) = (RestApi::default(), RestApi::default());
        let (url, other_url) = (api.serve(), other.serve());
        let location = format!("{other_url}{path}");
        let redirect = json!({ "location": location, "leader": is_hinted.then_some(&other_url) });
        api.respond_instead(move |request, _| match &*request.path {
            "/status" => Some((200, json!({ "leads": true }))),
            "/read" => Some((if is_hinted { 421 } else { 307 }, redirect.clone())),
            _ => None,
        });
        let mut plan = fwit_test_support::rest_api::read_plan(&url, "/read", 1);
        let protocol = plan["cluster"]["custom"].as_object_mut().unwrap();
        protocol.extend(fields.as_object().unwrap().clone());
        let folder = TempDir::new().unwrap();
        fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
        let flags = format!("{} -n 4 --trust {other_url}", shell_words::join(HEADER_FLAGS));
        let printed = crate::run_line(folder.path(), &format!("run plan.json --native {flags}"));

        let context = format!("{fields}, {path}, {is_hinted}: {printed:?}");
        let received = &other.state().requests;
        assert!(!api.state().requests_to("GET", "/read").is_empty(), "{context}");
        assert_eq!(!received.is_empty(), is_reached, "{context}");
        assert_eq!(!secrets_in(&format!("{received:?}")).is_empty(), is_leader, "{context}");
    }
}

#[test]
fn an_experiment_is_resumed_with_the_flags_that_its_error_lists() {
    const CODE: &str = "Zk3vQ9xL+2mN8pR4tW7yB%3D%3D";
    let api = RestApi::default();
    let url = api.serve();
    let folder = TempDir::new().unwrap();
    let command = |args: &[&str]| {
        let mut command = fwit_command(&folder, &[&["experiment", "--native"], args].concat());
        command.stdout(Stdio::null());
        command
    };
    let run_until_first_request = |args: &[&str]| {
        api.state().requests.clear();
        let mut child = command(args).stderr(Stdio::null()).spawn().unwrap();
        crate::interruptions::wait_until(|| !api.state().requests.is_empty());
        std::process::Command::new("sh")
            .args(["-c", &format!("kill -INT {}", child.id())])
            .status()
            .unwrap();
        child.wait().unwrap();
        api.state().requests[0].path.clone()
    };
    let query = format!("?code={CODE}&password=Literal7");
    let [a, b] = ["a", "b"].map(|name| format!("{url}/{name}{query}"));
    run_until_first_request(&[&a, &b, "-c", "1", "-o", "e.json"]);
    let saved = fs::read_to_string(folder.path().join("e.json")).unwrap();
    assert!(!saved.contains("Zk3vQ9xL") && !saved.contains(LITERAL));

    let error = String::from_utf8(command(&["e.json"]).output().unwrap().stderr).unwrap();
    let listed = shell_words::split(&error[error.find("--secret").unwrap()..]).unwrap();
    let values = ["", CODE, "", "Literal7"];
    assert_eq!(listed.len(), values.len(), "{error}");
    let flags = listed.iter().zip(values).map(|(flag, value)| flag.replace("VALUE", value));
    let args = Vec::from_iter(["e.json".to_owned()].into_iter().chain(flags));
    let args = Vec::from_iter(args.iter().map(String::as_str));
    assert!(run_until_first_request(&args).ends_with(&query));
}

#[test]
fn a_failed_expectation_does_not_quote_the_secret_that_it_repeats() {
    let folder = TempDir::new().unwrap();
    let key = "Literal7header";
    let expect = json!([{ "contains": key }, { "contains": "Unsaved7flag" }]);
    let step = json!({ "get": "/a", "headers": { "X-Api-Key": key }, "expect": expect });
    write_flow(folder.path(), &RestApi::default().serve(), &step);
    let line = "run flow.json -o run.json -H 'Authorization: Bearer Unsaved7flag'";
    let printed = crate::run_line(folder.path(), line);
    let saved = fs::read_to_string(folder.path().join("run.json")).unwrap();
    assert!(printed.text.contains("expected the body to contain"), "{printed:?}");
    assert_eq!(secrets_in(&(printed.text + &saved)), [""; 0]);
}
