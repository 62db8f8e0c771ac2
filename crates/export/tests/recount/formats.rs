//! Turns a request log into a run file, with the recorder or through another tool's format.

use std::io::Cursor;

use fwit_engine::recorder::Recorder;
use fwit_engine::run_windows::RunWindows;
use fwit_import::{ImportedItem, import_file};
use fwit_plan::protocol::OperationKind::{Read, Write};
use fwit_quantities::sample::{RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::format::{
    NodeRecord, OperationRecord, PerSecondRecord, RunFile, WindowDurations,
};

use super::reference::{Filter, Log, NODES, OPERATIONS, Request, TIMED_OUT, TIMEOUT_MS};

/// 2026-01-01T00:00:00Z.
const START_S: u64 = 1_767_225_600;

pub fn record(log: &Log) -> RunFile {
    let us = |ms| Micros(1000 * ms);
    let (from, to) = log.bounds_ms();
    let nodes = NODES.map(String::from);
    // Further operations are reads.
    let further =
        OPERATIONS.len()..=log.requests.iter().map(|request| request.op).max().unwrap_or(0);
    let ops = Vec::from_iter(
        OPERATIONS.map(String::from).into_iter().chain(further.map(|op| format!("GET /{op}"))),
    );
    let windows = RunWindows { start: us(0), measured_from: us(from), measured_to: us(to) };
    let mut recorder = Recorder::new(ops.clone(), nodes.to_vec(), 1, windows);
    let mut events = Vec::from_iter(log.requests.iter().flat_map(|request| {
        [(request.start_ms, true, request), (request.end_ms(), false, request)]
    }));
    events.sort_by_key(|(at_ms, ..)| *at_ms);
    for (at_ms, is_start, request) in events {
        let op = request.op as u8;
        let first_node = request.first_node as u16;
        let last_node = request.last_node as u16;
        let issued = us(request.start_ms);
        let redirected = first_node != last_node;
        if is_start {
            recorder.record_request_issued(op, first_node, issued);
            continue;
        }
        if redirected {
            recorder.record_hop_end(first_node, us(at_ms));
            recorder.record_next_hop(last_node, us(at_ms));
        }
        let redirect = us(if redirected { request.latency_ms / 2 } else { 0 });
        let outcome = match request.status {
            TIMED_OUT => RequestOutcome::Timeout,
            status => fwit_plan::protocol::outcome_for_http_status(status),
        };
        let sample = RequestSample {
            client: 0,
            op,
            first_node,
            is_expected_refusal: false,
            responding_node: Some(last_node),
            redirected,
            due: issued,
            issued,
            sent: issued + redirect,
            redirect,
            redirect_overhead: Micros::ZERO,
            earlier_tries: Micros::ZERO,
            done: us(at_ms),
            outcome,
            bytes: Default::default(),
        };
        recorder.record_request_outcome(sample, Some(last_node), None, None);
    }
    let mut file = RunFile::new(Default::default());
    file.id = "recorded".into();
    file.plan.load.timeout_ms = TIMEOUT_MS as f64;
    file.started_at = "2026-01-01T00:00:00Z".into();
    file.finished_at = "2026-01-01T00:02:00Z".into();
    file.window =
        WindowDurations { warmup_s: us(from).as_secs(), measured_s: us(to - from).as_secs() };
    file.operations = ops
        .iter()
        .cloned()
        .zip([Read, Read, Write].into_iter().chain(std::iter::repeat(Read)))
        .map(|(name, kind)| OperationRecord::new(name, kind))
        .collect();
    file.nodes =
        nodes.iter().cloned().map(|name| NodeRecord { name, ..Default::default() }).collect();
    recorder.measurements().write_to_run(&mut file);
    file.series.seconds = (0..)
        .zip(recorder.second_tallies())
        .map(|(t_s, tally)| PerSecondRecord {
            t_s,
            ops: ops
                .iter()
                .cloned()
                .zip(tally.ops.clone())
                .filter(|(_, op)| !op.is_empty())
                .collect(),
            nodes: nodes
                .iter()
                .cloned()
                .zip(tally.nodes.iter().map(|node| node.to_array()))
                .collect(),
            ..Default::default()
        })
        .collect();
    file
}

pub fn import(text: &str) -> RunFile {
    let mut found = Vec::new();
    import_file("x", Cursor::new(text.as_bytes()), &mut |_| true, &mut |item| found.push(item));
    let ImportedItem::Run(run) = found.remove(0).item.unwrap() else { panic!("not a run") };
    *run
}

fn message(request: &Request) -> &'static str {
    if request.status == TIMED_OUT { "timeout" } else { "" }
}

pub fn through_jmeter(log: &Log) -> RunFile {
    let rows = log.requests.iter().enumerate().map(|(index, r)| {
        format!(
            "{},{},{},{},{},T {},{},http://{}/\n",
            1000 * START_S + r.start_ms,
            r.latency_ms,
            OPERATIONS[r.op],
            r.status,
            message(r),
            index % 100,
            r.is_success(),
            NODES[r.first_node]
        )
    });
    import(&format!(
        "timeStamp,elapsed,label,responseCode,responseMessage,threadName,success,URL\n{}",
        String::from_iter(rows)
    ))
}

pub fn through_k6(log: &Log) -> RunFile {
    import(&String::from_iter(log.requests.iter().map(|r| {
let (method, name) = OPERATIONS[r.op].split_once(' ').unwrap();
let time = format!("2026-01-01T00:{:02}:{:06.3}Z", r.end_ms() / 60_000, (r.end_ms() % 60_000) as f64 / 1e3);
let tags = format!(r#""method":"{method}","name":"{name}","url":"http://{}/","status":"{}","error":"{}","expected_response":"{}""#, NODES[r.first_node], r.status, message(r), r.is_success());
format!(r#"{{"metric":"http_req_duration","type":"Point","data":{{"time":"{time}","value":{},"tags":{{{tags}}}}}}}"#, r.latency_ms) + "\n"
})))
}

pub fn through_locust(log: &Log, interval_s: u64) -> RunFile {
    let rows = (0..=log.bounds_ms().1 / 1000 / interval_s + 1).map(|row| {
        let ended = log.ended_between(&Filter::default(), 0, 1000 * row * interval_s);
        let failures = ended.iter().filter(|request| !request.is_success()).count();
        format!(
            "{},5,,Aggregated,0,0,9,9,{},{failures},9,9,9,9\n",
            START_S + row * interval_s,
            ended.len()
        )
    });
    import(&format!(
        "Timestamp,User Count,Type,Name,Requests/s,Failures/s,50%,99%,Total Request Count,Total Failure Count,Total Median Response Time,Total Average Response Time,Total Min Response Time,Total Max Response Time\n{}",
        String::from_iter(rows)
    ))
}
