//! Measures the cost of merging: CPU time, file size and memory, by number of browsers, length and
//! operations. Each browser is simulated completely, and its file is written, read and merged like
//! a real one.
//!
//! `cargo run --release -p fwit-studies --bin merge_scale -- [most browsers] [longest, s]`
//! prints the table of docs/dev/evidence.md.
#![allow(clippy::unwrap_used, reason = "a measurement that fails may panic")]

use std::time::Duration;

use fwit_analysis::run::merge::{ClockOffset, RunMerger, RunPart};
use fwit_plan::plan::{Plan, preset_plan, split::split_plan};
use fwit_quantities::units::Micros;
use fwit_run_file::read_run_file;
use fwit_runner::report::RunMetadata;
use fwit_test_support::simulated;

/// Number of browsers, clients per browser, seconds, and operations.
#[derive(Clone, Copy)]
struct MergeBenchmarkSize(u32, u32, u32, usize);

fn main() {
    let number = |n: usize| std::env::args().nth(n).and_then(|n| n.parse().ok());
    let (browsers, longest): (u32, u32) = (number(1).unwrap_or(1_000), number(2).unwrap_or(3_600));
    println!(
        "| browsers | clients | s | operations | requests | a browser’s file | read | merge | finish | merged file | memory |"
    );
    println!("| ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");
    for case in [
        MergeBenchmarkSize(browsers / 100, 10, 60, 9),
        MergeBenchmarkSize(browsers / 10, 10, 60, 9),
        MergeBenchmarkSize(browsers, 10, 60, 9),
        MergeBenchmarkSize(browsers / 10, 10, 60, 1),
        MergeBenchmarkSize(8, 50, longest / 60, 9),
        MergeBenchmarkSize(8, 50, longest / 6, 9),
        MergeBenchmarkSize(8, 50, longest, 9),
    ] {
        measure_merge(case);
    }
}

fn plan_for_size(
    MergeBenchmarkSize(browsers, clients, seconds, operations): MergeBenchmarkSize,
) -> Plan {
    let mut plan = preset_plan("three regions").unwrap();
    plan.load.clients = browsers.max(2) * clients;
    plan.load.warmup = Micros(0);
    plan.load.duration = Micros::from_secs(f64::from(seconds.max(2)));
    plan.subscribers = 0;
    plan.mix.iter_mut().skip(operations).for_each(|(_, weight)| *weight = 0);
    plan
}

fn measure_merge(case: MergeBenchmarkSize) {
    let plan = plan_for_size(case);
    let browsers = case.0.max(2);
    let before = resident_memory_bytes();
    let mut merge = RunMerger::new(&plan, browsers).unwrap();
    let (mut reading, mut merging, mut bytes) = (Duration::ZERO, Duration::ZERO, 0);
    for (number, part) in (0..).zip(split_plan(&plan, browsers).unwrap().parts) {
        let file = simulated_run_json(&part);
        bytes += file.len();
        let began = thread_cpu_time();
        let run = read_run_file(&file).unwrap();
        reading += thread_cpu_time() - began;
        drop(file);
        let name = format!("browser {}", number + 1);
        let began = thread_cpu_time();
        merge
            .add_part(RunPart { number, name, clock: ClockOffset::default(), error: None, run })
            .unwrap();
        merging += thread_cpu_time() - began;
    }
    let taken = resident_memory_bytes().saturating_sub(before);
    let began = thread_cpu_time();
    let merged = merge.into_merged_run("merged").unwrap();
    let finishing = thread_cpu_time() - began;
    let requests: u64 = merged.totals.values().map(|counts| counts.issued).sum();
    assert!(
        merged.totals.values().all(fwit_run_file::format::OutcomeCounts::outcomes_sum_to_issued)
    );
    let size = serde_json::to_vec(&merged).unwrap().len();
    let mb = |bytes: usize| format!("{:.1} MB", bytes as f64 / 1e6);
    println!(
        "| {browsers} | {} | {} | {} | {requests} | {} | {:.2} s | {:.2} s | {:.2} s | {} | {} |",
        plan.load.clients,
        plan.load.duration.as_secs(),
        plan.mix.iter().filter(|(_, weight)| *weight > 0).count(),
        mb(bytes / browsers as usize),
        reading.as_secs_f64(),
        merging.as_secs_f64(),
        finishing.as_secs_f64(),
        mb(size),
        mb(taken),
    );
}

/// The file of one browser's run.
fn simulated_run_json(plan: &Plan) -> Vec<u8> {
    let about =
        RunMetadata { started_at: "2026-11-21T10:00:00.000Z".into(), ..RunMetadata::default() };
    serde_json::to_vec(&simulated::simulate_plan(plan.clone(), "part", None, &about)).unwrap()
}

/// CPU time of this thread so far. Other load on the machine changes it little.
fn thread_cpu_time() -> Duration {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    Duration::from_nanos(text.split(' ').next().and_then(|ns| ns.parse().ok()).unwrap_or_default())
}

/// 0 if the system does not report it.
fn resident_memory_bytes() -> usize {
    let statm = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    statm.split(' ').nth(1).and_then(|pages| pages.parse::<usize>().ok()).unwrap_or_default()
        * 4_096
}
