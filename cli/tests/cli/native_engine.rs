//! `fwit serve --native`, with this test in the place of the page: what it refuses, and what
//! becomes of a load without a page.

use std::fs;
use std::net::TcpStream;
use std::time::Duration;

use fwit_analysis::run::view::RunEndReason;
use fwit_engine::workload::interrupted::{InterruptedRun, KeyRemoval};
use fwit_test_support::native_server::NativeServer;
use fwit_test_support::rest_api::{RestApi, read_plan};
use fwit_worker_protocol::native::{MAX_MESSAGE_BYTES, NativeStatus, QueuedRun};
use fwit_worker_protocol::{
    DeleteLeftoverKeys, FromWorker, OpenFile, OpenedRun, StartRequest, ToWorker, WorkerQuery as _,
    decode_message, encode_message,
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tempfile::TempDir;
use tungstenite::{ClientRequestBuilder, Message, WebSocket};

use crate::fwit_command;
use crate::interruptions::wait_until;

const KEY: &str = "key-from-the-command-line";

fn serve(folder: &TempDir, flags: &[&str]) -> NativeServer {
    fs::write(folder.path().join("index.html"), "").unwrap();
    let mut fwit = fwit_command(folder, &[]);
    fwit.env("KEY", KEY).env("TMPDIR", folder.path());
    NativeServer::start(fwit, folder.path(), folder.path(), flags)
}

fn start_request(plan: &Value, id: &str) -> StartRequest {
    StartRequest { plan_json: plan.to_string(), run_id: id.into(), ..StartRequest::default() }
}

struct Page(WebSocket<TcpStream>);

impl Page {
    /// Empty headers are left out.
    fn open(server: &NativeServer, [host, origin, token]: [&str; 3]) -> Result<Page, String> {
        let mut request = ClientRequestBuilder::new(format!("ws://{host}/engine").parse().unwrap());
        for (name, value) in [("Origin", origin), ("Sec-WebSocket-Protocol", token)] {
            if !value.is_empty() {
                request = request.with_header(name, value);
            }
        }
        let stream = TcpStream::connect(&server.host).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(90))).unwrap();
        tungstenite::client(request, stream)
            .map(|(socket, _)| Page(socket))
            .map_err(|error| error.to_string())
    }

    fn connect(server: &NativeServer) -> (Page, NativeStatus) {
        let mut page =
            Page::open(server, [&server.host, &format!("http://{}", server.host), &server.token])
                .unwrap();
        let Some(FromWorker::NativeStatus(status)) = page.messages().nth(1) else {
            panic!("no status")
        };
        (page, status)
    }

    /// Until the connection ends.
    fn messages(&mut self) -> impl Iterator<Item = FromWorker> {
        std::iter::from_fn(|| self.0.read().ok())
            .filter(Message::is_binary)
            .map(|message| decode_message(&message.into_data()).unwrap())
    }

    fn send(&mut self, message: &ToWorker) {
        self.0.send(Message::binary(encode_message(message).unwrap())).unwrap();
    }

    fn result(&mut self) -> Result<Box<OpenedRun>, String> {
        let result = self.messages().find_map(|message| match message {
            FromWorker::Finished(run) => Some(Ok(run)),
            FromWorker::Failed(failure) => Some(Err(failure.messages.join(" "))),
            _ => None,
        });
        result.unwrap()
    }

    fn run(&mut self, plan: &Value) -> Result<Box<OpenedRun>, String> {
        self.send(&ToWorker::Start(start_request(plan, "id").into()));
        self.result()
    }

    fn delete_keys(&mut self, plan: &Value, run: &InterruptedRun) -> Result<KeyRemoval, String> {
        let (plan_json, run) = (plan.to_string(), run.clone());
        let query = DeleteLeftoverKeys { plan_json, api_key: None, inputs: Box::default(), run };
        self.send(&ToWorker::Query { number: 1, request: query.into() });
        let reply = self.messages().find_map(|message| match message {
            FromWorker::QueryResponse { reply, .. } => DeleteLeftoverKeys::unwrap_reply(reply),
            _ => None,
        });
        reply.unwrap()
    }
}

#[test]
fn only_its_own_page_with_the_token_may_connect() {
    let folder = TempDir::new().unwrap();
    let server = serve(&folder, &[]);
    let other = serve(&folder, &[]);
    let host = &*server.host;
    let origin = &*format!("http://{}", server.host);
    let token = &*server.token;
    for headers in [
        [host, origin, ""],
        [host, origin, &other.token],
        [host, origin, &token[..31]],
        [host, "", token],
        [host, "null", token],
        [host, "http://127.0.0.1:1", token],
        [host, "https://site.example", token],
        ["site.example:80", "http://site.example:80", token],
        ["127.0.0.1.site.example", "http://127.0.0.1.site.example", token],
    ] {
        assert!(
            Page::open(&server, headers).is_err_and(|error| error.contains("403")),
            "{headers:?}"
        );
    }
    for tunnel in ["localhost:9", "127.0.0.1:9", "[::1]:9"] {
        assert!(
            Page::open(&server, [tunnel, &format!("http://{tunnel}"), token]).is_ok(),
            "{tunnel}"
        );
    }
}

#[test]
fn unsafe_command_lines_are_refused() {
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("index.html"), "").unwrap();
    for (flags, expected) in [
        ("--native --address=0.0.0.0", "ssh -L"),
        ("--native --key-env=PATH", "--trust"),
        ("--native --client-cert=c.pem", "--trust"),
        ("--native --fault=kill=${node}", "--trust"),
        ("--insecure", "needs --native"),
    ] {
        let output = fwit_command(&folder, &["serve", "--port=0", "--page=."])
            .args(flags.split(' '))
            .output()
            .unwrap();
        assert!(
            !output.status.success() && String::from_utf8_lossy(&output.stderr).contains(expected),
            "{output:?}"
        );
    }
}

#[test]
fn key_and_commands_are_only_for_the_named_origins() {
    let folder = TempDir::new().unwrap();
    let named = RestApi::default();
    let other = RestApi::default();
    let named_url = named.serve();
    let other_url = other.serve();
    let server =
        serve(&folder, &["--key-env=KEY", "--trust", &named_url, "--fault=mark=touch ${node}"]);
    let (mut page, _) = Page::connect(&server);
    let mut plan = read_plan(&named_url, "/read", 2);
    let mut foreign = read_plan(&other_url, "/read", 2);
    for plan in [&mut plan, &mut foreign] {
        plan["cluster"]["custom"]["auth"] = json!({ "header": "X-Key" });
    }
    page.run(&foreign).unwrap();
    for plan in [&mut plan, &mut foreign] {
        plan["chaos"] = json!(["at 0s: mark n1"]);
    }
    let mut mixed = read_plan(&named_url, "/read", 1);
    mixed["cluster"]["trusted_origins"] = json!([other_url]);
    for refused in [&mixed, &foreign] {
        assert!(page.run(refused).unwrap_err().contains(&format!("not for {other_url}")));
    }
    assert!(named.state().requests.is_empty() && !folder.path().join("n1").exists());
    let run = page.run(&plan).unwrap();
    assert!(folder.path().join("n1").exists());
    assert!(!run.json.contains(KEY) && !run.json.contains(&server.token));
    let got_key = |api: &RestApi| format!("{:?}", api.state().requests).contains(KEY);
    assert_eq!([&named, &other].map(got_key), [true, false]);
    assert_eq!(server.saved_runs().len(), 2, "a run with the same ID replaces no file");
}

#[test]
fn the_client_certificate_is_only_for_the_named_origins() {
    let (url, folder) = crate::client_certificates::start_server();
    let run = |origin: &str| {
        let server = serve(&folder, &["--ca=ca.pem", "--client-cert=both.pem", "--trust", origin]);
        Page::connect(&server).0.run(&read_plan(&url, "/read", 1))
    };
    assert!(run(&url).is_ok_and(|run| run.view.total.errors() == 0));
    assert!(run("https://127.0.0.1:1").unwrap_err().contains("--trust does not name"));
}

#[test]
fn a_load_survives_other_pages_and_bad_messages_until_ctrl_c() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let mut server = serve(&folder, &[]);
    let plan = read_plan(&api.serve(), "/read", 600);
    let (mut page, _) = Page::connect(&server);
    page.send(&ToWorker::Start(start_request(&plan, "../elsewhere").into()));
    assert!(page.result().unwrap_err().contains("An ID must"));
    assert!(page.run(&json!({ "load": [] })).is_err());
    let start = ToWorker::Start(start_request(&plan, "id").into());
    page.send(&start);
    wait_until(|| api.state().requests_to("GET", "/read").len() > 10);

    let (mut second, status) = Page::connect(&server);
    assert!(!status.load.unwrap().is_unattended);
    second.send(&ToWorker::Stop);
    assert!(second.run(&plan).unwrap_err().contains("already in progress"));
    let valid = encode_message(&start).unwrap();
    let unsupported = ToWorker::Query { number: 0, request: OpenFile { bytes: Vec::new() }.into() };
    // Bytes after a message are ignored, so only the limit rejects this one.
    let oversized = [valid.clone(), vec![0; MAX_MESSAGE_BYTES]].concat();
    let truncated = (0..valid.len()).step_by(17).map(|length| valid[..length].to_vec());
    for bytes in truncated.chain([vec![0xff; 99], encode_message(&unsupported).unwrap(), oversized])
    {
        let (mut bad, _) = Page::connect(&server);
        let _ = bad.0.send(Message::binary(bytes));
        assert_eq!(bad.messages().next(), None);
    }

    kill_process(Pid::from_child(&server.process), Signal::INT).unwrap();
    assert_eq!(page.result().unwrap().view.file.ended, RunEndReason::Stopped);
    assert_eq!(server.process.wait().unwrap().code(), Some(130));
    assert_eq!(server.saved_runs().len(), 1);
}

#[test]
fn a_sweep_ends_without_its_page_and_the_next_page_gets_the_results() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let server = serve(&folder, &[]);
    let plan = read_plan(&api.serve(), "/read", 1);
    let sweep = ["a", "b"].map(|id| QueuedRun {
        id: id.into(),
        plan_json: plan.to_string(),
        ..QueuedRun::default()
    });
    let (mut page, _) = Page::connect(&server);
    page.send(&ToWorker::Start(
        StartRequest { sweep: sweep.into(), ..StartRequest::default() }.into(),
    ));
    assert!(matches!(page.messages().next(), Some(FromWorker::Started { .. })));
    drop(page);
    wait_until(|| server.saved_runs().len() == 2);
    let (mut page, status) = Page::connect(&server);
    assert!(status.load.unwrap().is_unattended);
    let issued = ["a", "b"].map(|id| {
        page.send(&ToWorker::Follow { run_id: id.into() });
        page.result().unwrap().view.total.issued
    });
    assert_eq!(issued[0] + issued[1], api.state().requests_to("GET", "/read").len() as u64);
}

#[test]
fn a_failed_save_is_reported_to_the_current_page_and_to_a_later_one() {
    let folder = TempDir::new().unwrap();
    let api = RestApi::default();
    let parent = TempDir::new().unwrap();
    let output = parent.path().join("runs");
    std::fs::create_dir(&output).unwrap();
    let server = serve(&folder, &["--output", output.to_str().unwrap()]);
    // A missing folder would be created again.
    std::fs::remove_dir(&output).unwrap();
    std::fs::write(&output, "").unwrap();
    let start = start_request(&read_plan(&api.serve(), "/read", 1), "id");
    for request in [ToWorker::Start(start.into()), ToWorker::Follow { run_id: "id".into() }] {
        let (mut page, _) = Page::connect(&server);
        page.send(&request);
        let save_errors = page
            .messages()
            .take_while(|message| !matches!(message, FromWorker::Finished(_)))
            .filter(|message| matches!(message, FromWorker::SaveFailed(_)));
        assert_eq!(save_errors.count(), 1);
    }
    assert_eq!(server.saved_runs().len(), 1, "the temporary folder has the result");
}

#[test]
fn the_keys_of_a_killed_run_are_deleted_unless_a_load_is_running() {
    let (folder, api) = (TempDir::new().unwrap(), RestApi::default());
    let url = api.serve();
    let operation = |name: &str, key: &str, method: &str| {
        let request = json!({ "method": method, "path": "/items/${key}" });
        json!({ "name": name, "kind": "write", "key": key, "pool": "values", "request": request })
    };
    let mut plan = read_plan(&url, "/read", 600);
    plan["cluster"]["custom"]["operations"] =
        json!([operation("put", "any", "PUT"), operation("delete", "forget", "DELETE")]);
    (plan["mix"], plan["keys"]) = (json!({ "put": 1 }), json!({ "space": 5 }));
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    api.state().items.insert("foreign".into(), json!({}));

    let mut fwit = fwit_command(&folder, &["run", "plan.json", "--native"]);
    let mut killed = fwit.stderr(std::process::Stdio::null()).spawn().unwrap();
    let find_checkpoint = || {
        let mut paths = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path());
        let path = paths.find(|path| path.to_string_lossy().ends_with(".checkpoint.json"))?;
        InterruptedRun::from_file(&fwit_run_file::read_run_file(&fs::read(path).ok()?).ok()?)
    };
    wait_until(|| find_checkpoint().is_some() && api.state().items.len() == 6);
    killed.kill().unwrap();
    killed.wait().unwrap();
    let run = find_checkpoint().unwrap();

    let server = serve(&folder, &[]);
    let (mut page, _) = Page::connect(&server);
    page.send(&ToWorker::Start(start_request(&read_plan(&url, "/read", 600), "id").into()));
    wait_until(|| !api.state().requests_to("GET", "/read").is_empty());
    assert!(page.delete_keys(&plan, &run).unwrap_err().contains("already in progress"));
    assert!(api.state().requests_to("DELETE", "/").is_empty());
    page.send(&ToWorker::Stop);
    page.result().unwrap();

    let removal = page.delete_keys(&plan, &run).unwrap();
    assert!(removal.deleted == 5 && removal.is_complete(), "{removal:?}");
    assert_eq!(Vec::from_iter(api.state().items.keys()), ["foreign"]);
}
