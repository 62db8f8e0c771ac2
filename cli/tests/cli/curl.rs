//! Sends generated commands to a recording server twice: with the real curl through bash, and with
//! fwit. Each difference must be in the list of docs/reference/protocols.md, or have a note of the importer.

mod commands;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::mpsc;

use fwit_request_import::import_selected_operations;
use serde_json::json;
use tempfile::TempDir;

use self::commands::CommandGenerator;
use crate::fwit_command;

/// The parts of a request by name: `method`, `target`, `body`, and each header in lower case.
type Request = BTreeMap<String, String>;

fn read_request(stream: &TcpStream) -> Option<Request> {
    let mut reader = BufReader::new(stream);
    let mut lines =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let first = lines.next()?;
    let (method, target) = first.rsplit_once(' ')?.0.split_once(' ')?;
    let mut request =
        Request::from([("method".into(), method.into()), ("target".into(), target.into())]);
    for line in lines {
        let (name, value) = line.split_once(':')?;
        let list = request.entry(name.to_lowercase());
        list.and_modify(|list| *list = format!("{list}, {}", value.trim()).trim().into())
            .or_insert(value.trim().into());
    }
    let mut body = vec![0; request.remove("content-length").map_or(Ok(0), |n| n.parse()).ok()?];
    reader.read_exact(&mut body).ok()?;
    request.insert("body".into(), String::from_utf8_lossy(&body).into());
    Some(request)
}

/// Returns its origin. A request is recorded before it gets its response.
fn start_recording_server() -> (String, mpsc::Receiver<Request>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let origin = format!("http://{}", listener.local_addr().unwrap());
    let (sender, requests) = mpsc::channel();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let sender = sender.clone();
            std::thread::spawn(move || {
                sender.send(read_request(&stream)?).ok()?;
                stream
                    .write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
                    .ok()
            });
        }
    });
    (origin, requests)
}

/// JSON without white space, and with one spelling of each string. Numbers stay as they are.
fn canonical_json(text: &str) -> Option<String> {
    serde_json::from_str::<serde::de::IgnoredAny>(text)
        .ok()
        .filter(|_| text.trim().starts_with(['{', '[']))?;
    let mut out = String::new();
    let mut rest = text;
    while let Some(start) = rest.find('"') {
        out.extend(rest[..start].split_whitespace());
        let mut strings = serde_json::Deserializer::from_str(&rest[start..]).into_iter::<String>();
        out += &json!(strings.next()?.ok()?).to_string();
        rest = &rest[start + strings.byte_offset()..];
    }
    Some(out + &String::from_iter(rest.split_whitespace()))
}

/// Removes the documented differences.
fn normalize(mut request: Request) -> Request {
    request.retain(|name, value| match name.as_str() {
        "user-agent" => !value.starts_with("curl/") && !value.starts_with("fwit/"),
        "accept-encoding" => value == "identity",
        _ => true,
    });
    let kind = request.get("content-type").cloned().unwrap_or_default();
    if let Some((_, boundary)) = kind.split_once("boundary=") {
        request.values_mut().for_each(|value| *value = value.replace(boundary, "BOUNDARY"));
    }
    if let Some(json) =
        canonical_json(&request["body"]).filter(|_| !kind.starts_with("application/x-ndjson"))
    {
        request.insert("body".into(), json);
    }
    let encoded = request["target"].bytes().map(|byte| match byte {
        0x80.. | b'"' | b'<' | b'>' | b'\\' | b'^' | b'`' | b'{' | b'|' | b'}' => {
            format!("%{byte:02X}")
        }
        _ => char::from(byte).into(),
    });
    let target = String::from_iter(encoded);
    let mut parts = target.split('%').map(String::from).collect::<Vec<_>>();
    parts
        .iter_mut()
        .skip(1)
        .for_each(|part| part.get_mut(..2).into_iter().for_each(str::make_ascii_uppercase));
    request.insert("target".into(), parts.join("%"));
    request
}

/// Whether a note is about this part of a request.
fn explains(note: &str, part: &str) -> bool {
    let words: &[&str] = match part {
        "method" => &["the method", "with post instead"],
        "target" => &["in an address", "after an address", "became ${"],
        "body" => &["in a body", "form's body", "became ${", "can't be read here"],
        "authorization" | "x-api-key" => &["one api key"],
        _ => &[],
    };
    let note = note.to_lowercase();
    words.iter().any(|word| note.contains(word))
        || words.is_empty() && note.contains(part)
        || note.contains("those of cmd")
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Equal,
    DifferentWithNote,
    RefusedByCurl,
    RefusedByFwit,
}

fn compare_with_curl(
    command: &str,
    origin: &str,
    requests: &mpsc::Receiver<Request>,
) -> Result<Outcome, String> {
    let folder = TempDir::new().unwrap();
    let mut shell = Command::new("bash");
    shell
        .args(["-c", command])
        .current_dir(&folder)
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap());
    let output = shell.stdin(Stdio::null()).output().unwrap();
    assert_ne!(output.status.code(), Some(127), "this test needs curl");
    let Some(expected) =
        requests.try_iter().last().filter(|request| !request["target"].contains([' ', '\t']))
    else {
        return Ok(Outcome::RefusedByCurl);
    };
    let mut imported = import_selected_operations(command, &[])?;
    imported.file.no_status_requests = true;
    let plan = json!({
        "cluster": { "protocol": "custom", "custom": imported.file, "nodes": [origin] },
        "mix": { &imported.file.operations[0].name: 1 },
    });
    std::fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    let mut fwit = fwit_command(&folder, &["run", "plan.json", "--native", "--trial"]);
    if let Some(credentials) = &imported.credentials {
        fwit.args(["--key-env", "KEY"]).env("KEY", &credentials.0);
    }
    let error = String::from_utf8(fwit.output().unwrap().stderr).unwrap();
    let Some(sent) = requests.try_iter().last() else {
        return if error.contains("not allowed in a header") {
            Ok(Outcome::RefusedByFwit)
        } else {
            Err(error)
        };
    };
    let [expected, sent] = [expected, sent].map(normalize);
    let mut outcome = Outcome::Equal;
    for part in BTreeSet::from_iter(expected.keys().chain(sent.keys())) {
        let curl = expected.get(part);
        let fwit = sent.get(part);
        if curl != fwit && !imported.notes.iter().any(|note| explains(note, part)) {
            return Err(format!("{part}:\n curl {curl:?}\n fwit {fwit:?}\n{:?}", imported.notes));
        }
        outcome =
            outcome.max(if curl == fwit { Outcome::Equal } else { Outcome::DifferentWithNote });
    }
    Ok(outcome)
}

/// `CURL_CASES=5000` tries more commands.
#[test]
fn fwit_sends_what_curl_sends_or_says_why_not() {
    let count = std::env::var("CURL_CASES").map_or(200, |count| count.parse().unwrap());
    let (origin, requests) = start_recording_server();
    let mut outcomes = BTreeMap::new();
    let mut faults = Vec::new();
    for seed in 0..count {
        let command = CommandGenerator::new(seed).command(&origin);
        match compare_with_curl(&command, &origin, &requests) {
            Ok(outcome) => *outcomes.entry(outcome).or_insert(0) += 1,
            Err(fault) => faults.push(format!("seed {seed}: {command}\n{fault}")),
        }
    }
    println!("{outcomes:?}");
    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n\n"));
    assert!(outcomes[&Outcome::Equal] > count * 6 / 10, "{outcomes:?}");
}
