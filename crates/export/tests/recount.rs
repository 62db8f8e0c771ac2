//! Compares what fwit shows of generated request logs with a naive recount. `FWIT_CASES` sets their
//! number.

mod client_groups;
mod cluster;
pub mod comparisons;
pub mod formats;
mod groups;
pub mod reference;
mod single_run;

use fwit_analysis::run::link::{LinkOptions, decode_run_link, encode_run_link};
use fwit_analysis::run::select::RunSelection;
use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;
use reference::{Filter, Log, NODES, OPERATIONS, Random};

/// The width of a bucket, in the histograms of a whole run and of a second.
const RUN_PRECISION: f64 = 0.001;
const SECOND_PRECISION: f64 = 0.008;
/// Text has three digits.
const TEXT_PRECISION: f64 = 0.005;

#[track_caller]
fn assert_near(shown: Option<f64>, expected: Option<f64>, precision: f64, what: &str) {
    let is_near = shown.zip(expected).is_some_and(|(a, b)| (a - b).abs() <= precision * b + 1e-6);
    assert!(
        is_near || shown == expected,
        "{what}: fwit shows {shown:?}, and the log has {expected:?}"
    );
}

fn precision_of(filter: &Filter) -> f64 {
    if filter.seconds.is_some() { SECOND_PRECISION } else { RUN_PRECISION }
}

fn selection_of(filter: &Filter) -> RunSelection {
    RunSelection {
        seconds: filter.seconds.map(|(from, to)| (from as u32, to as u32)),
        kind: filter
            .is_write
            .map(|is_write| if is_write { OperationKind::Write } else { OperationKind::Read }),
        ops: Vec::from_iter(filter.op.map(|op| OPERATIONS[op].into())),
        nodes: Vec::from_iter(filter.node.map(|node| NODES[node].into())),
    }
}

fn saved(file: &RunFile) -> RunFile {
    fwit_run_file::read_run_file(fwit_plan::json::to_compact_string(file).as_bytes()).unwrap()
}

/// The limit makes the longer logs lose detail.
fn linked(file: &RunFile, filter: &Filter) -> RunFile {
    let options = LinkOptions {
        max_chars: 6_000,
        selection: selection_of(filter),
        is_for_comparison: true,
        ..LinkOptions::default()
    };
    decode_run_link(&encode_run_link(file, &options).unwrap()).unwrap()
}

fn check_case(seed: u64) {
    let random = &mut Random(seed);
    let length_s = random.pick(&[8, 10, 15, 70]);
    let (convert, warmup_s): (fn(&Log) -> RunFile, _) = match seed % 4 {
        0 => (formats::through_jmeter, None),
        1 => (formats::through_k6, None),
        _ => (formats::record, Some(random.pick(&[0, 3]))),
    };
    let logs = [(); 2].map(|()| Log::generate(random, length_s, warmup_s));
    let filter = Filter::generate(random);
    let files = logs.each_ref().map(|log| saved(&convert(log)));
    let links = files.each_ref().map(|file| linked(file, &filter));
    for file in [&files[0], &links[0]] {
        single_run::check(file, &logs[0], &filter);
    }
    single_run::check_approximations(&links[0], &logs[0], &Filter::generate(random));
    single_run::check_locust(&Log { window_ms: None, ..logs[0].clone() }, random.pick(&[1, 2, 5]));
    comparisons::check(&files, &links, &logs, &filter);
    comparisons::check_fast_failures(&files[0], &logs[0], convert, random);
    if seed % 15 < 2 {
        groups::check(convert, warmup_s, &filter, random);
    }
}

#[test]
fn repeats_with_equal_totals_in_a_zoom_all_count() {
    check_case(4546);
}

#[test]
fn every_view_agrees_with_a_recount_of_the_log() {
    let cases = std::env::var("FWIT_CASES").map_or(100, |count| count.parse().unwrap());
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let first_failures = |first: usize| {
        let fails = |seed: &u64| std::panic::catch_unwind(|| check_case(*seed)).is_err();
        Vec::from_iter((first as u64..cases).step_by(threads).filter(fails).take(4))
    };
    let failed = std::thread::scope(|scope| {
        let parts = Vec::from_iter((0..threads).map(|i| scope.spawn(move || first_failures(i))));
        Vec::from_iter(parts.into_iter().flat_map(|part| part.join().unwrap()))
    });
    assert_eq!(failed, [0_u64; 0], "the first seeds that failed");
}
