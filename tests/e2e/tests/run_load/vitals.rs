//! Compares the nodes' server metrics with the kernel's data about their processes.
#![cfg(target_os = "linux")]

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::json;

use crate::support::runs::{RUN_TIMEOUT, start_run, wait_for_run};

/// What /proc says about a process.
#[derive(Clone, Copy)]
struct Reading {
    at: Instant,
    rss_bytes: f64,
    cpu_s: f64,
}

/// The least CPU time that the process has certainly used in any period of this length, s.
fn least_cpu_s(readings: &[Reading], period: Duration) -> f64 {
    let in_period = |pair: &[Reading]| {
        let after_end = readings.iter().position(|it| it.at > pair[0].at + period)?;
        Some(readings[after_end - 1].cpu_s - pair[1].cpu_s)
    };
    readings.windows(2).filter_map(in_period).reduce(f64::min).unwrap()
}

fn read_proc(pid: u32) -> Option<Reading> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let fields: Vec<f64> = stat
        .rsplit_once(')')?
        .1
        .split_whitespace()
        .skip(1)
        .map(|field| field.parse().unwrap_or_default())
        .collect();
    // Fields are numbered as in proc(5). The first one here is number 4.
    let field = |number: usize| fields.get(number - 4).copied();
    let cpu_s = (field(14)? + field(15)?) / 100.0;
    Some(Reading { at: Instant::now(), rss_bytes: field(24)? * 4_096.0, cpu_s })
}

#[test]
fn server_metrics_match_procfs() {
    let page = PageServer::serve().unwrap();
    let cluster = TestCluster::start(3, &[]).unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/runs")).unwrap();
    browser.wait_for("window.fwit", RUN_TIMEOUT).unwrap();
    let plan = json!({
        "format": "fwit-plan", "name": "vitals",
        "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes_json() },
        "load": { "entities": 10, "think_ms": 100, "warmup_s": 0, "duration_s": 9 },
    });
    let pids: Vec<u32> = cluster.nodes().iter().map(|n| n.pid.unwrap()).collect();
    let finished = Arc::new(AtomicBool::new(false));
    let until = finished.clone();
    let watched = pids;
    let watch = std::thread::spawn(move || {
        let mut seen: Vec<Vec<Reading>> = vec![Vec::new(); watched.len()];
        while !until.load(Ordering::Relaxed) {
            for (list, pid) in seen.iter_mut().zip(&watched) {
                list.extend(read_proc(*pid));
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        seen
    });
    start_run(&browser, &plan);
    let (_, _, view) = wait_for_run(&browser);
    finished.store(true, Ordering::Relaxed);
    let seen = watch.join().unwrap();
    let vitals = view.file.vitals.as_ref().unwrap();
    assert_eq!(vitals.nodes.len(), 3);
    for (node, seen) in vitals.nodes.iter().zip(&seen) {
        let memory: Vec<f64> = node.memory_bytes.iter().flatten().copied().collect();
        let min_rss = seen.iter().map(|it| it.rss_bytes).fold(f64::MAX, f64::min);
        let max_rss = seen.iter().map(|it| it.rss_bytes).fold(0.0, f64::max);
        println!("{}: {memory:?}, /proc {min_rss} to {max_rss}; CPU {:?}", node.node, node.cpu);
        assert!(memory.len() >= 3, "{node:?}");
        // Memory may have changed briefly between two reads of /proc.
        let inside = |m: &f64| *m >= 0.98 * min_rss && *m <= 1.02 * max_rss;
        assert!(memory.iter().all(inside), "{memory:?} {min_rss} {max_rss}");
        let read: f64 = vitals
            .t_s
            .windows(2)
            .zip(node.cpu.iter().skip(1))
            .filter_map(|(t, cpu)| Some((*cpu)? * (t[1] - t[0])))
            .sum();
        let most = seen.last().unwrap().cpu_s - seen[0].cpu_s;
        let period = Duration::from_secs_f64(vitals.t_s.last().unwrap() - vitals.t_s[0]);
        let least = least_cpu_s(seen, period);
        // The kernel counts in hundredths of a second. /proc was read before the first reading and
        // after the last one.
        assert!((0.7 * least - 0.03..=most + 0.03).contains(&read), "{read} s, {least} to {most}");
        assert!(node.tasks.iter().flatten().all(|n| *n >= 1.0));
        assert!(node.open_files.iter().flatten().all(|n| *n >= 5.0));
    }
}
