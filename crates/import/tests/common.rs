//! Loads fixtures with their expected figures and golden summaries, and corrupts files for fuzzing.
#![allow(
    dead_code,
    clippy::unwrap_used,
    clippy::panic,
    reason = "each test file takes what it needs"
)]

use std::io::{Cursor, Write};
use std::path::PathBuf;

use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::StatsRow;
use fwit_import::{ImportEntry, ImportedItem, import_file};
use fwit_run_file::format::RunFile;
use serde::Deserialize;

/// A file written by a tool.
pub struct Fixture {
    pub folder: String,
    pub name: String,
    pub path: PathBuf,
    pub bytes: Vec<u8>,
    pub expected: Option<Vec<ExpectedFigures>>,
    pub golden: Option<String>,
}

/// Figures that the tool itself printed. `null` or missing: the tool does not print it.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ExpectedFigures {
    /// Requests, failed ones too.
    pub requests: Option<u64>,
    /// Failed requests, as the tool counts them.
    pub errors: Option<u64>,
    /// Number of requests that the latencies are of.
    pub timed: Option<u64>,
    pub rate_per_s: Option<f64>,
    pub duration_s: Option<f64>,
    pub mean_ms: Option<f64>,
    pub max_ms: Option<f64>,
    pub p50_ms: Option<f64>,
    pub p90_ms: Option<f64>,
    pub p95_ms: Option<f64>,
    pub p99_ms: Option<f64>,
    pub p999_ms: Option<f64>,
    /// Accepted relative difference of all figures: a tool that prints two digits needs 0.05.
    pub within: Option<f64>,
    /// Operation to requests.
    pub ops: std::collections::BTreeMap<String, u64>,
    /// Where the figures were printed, for readers.
    pub from: String,
}

impl ExpectedFigures {
    pub fn assert_matches_run(&self, context: &str, run: &RunFile) {
        let view = fwit_analysis::run::summary::build_run_view(run);
        let total = &view.total;
        let within = self.within.unwrap_or(0.002);
        let near = |name: &str, expected: Option<f64>, found: f64| {
            let Some(expected) = expected else { return };
            let off = (found - expected).abs();
            assert!(
                off <= within * expected.abs() + 1e-9,
                "{context}: {name} is {found}, the tool says {expected}"
            );
        };
        let same = |name: &str, expected: Option<u64>, found: u64| {
            if let Some(expected) = expected {
                assert_eq!(found, expected, "{context}: {name}");
            }
        };
        same("requests", self.requests, total.issued);
        same("errors", self.errors, total.errors());
        // The tool's figures may include the failed requests that fwit leaves out.
        let failed = if view.latencies_include_failures() || self.timed == Some(total.cluster.count)
        {
            0
        } else {
            total.errors()
        };
        same("timed", self.timed, total.cluster.count + failed);
        near("rate", self.rate_per_s, total.rate_per_s);
        near("duration", self.duration_s, view.file.window.measured_s);
        near("mean", self.mean_ms.filter(|_| failed == 0), total.cluster.mean_us / 1e3);
        near("max", self.max_ms.filter(|_| failed == 0), total.cluster.max_us as f64 / 1e3);
        let at = [self.p50_ms, self.p90_ms, self.p95_ms, self.p99_ms, self.p999_ms];
        for (i, expected) in at.into_iter().enumerate() {
            if failed == 0 {
                near(&format!("percentile {i}"), expected, total.cluster.at_us[i] as f64 / 1e3);
                continue;
            }
            let measured = fwit_run_file::measurements::Measurements::from_run(run);
            let successes = measured
                .success_latency_histogram(fwit_quantities::sample::Measure::Cluster, &|_, _| true);
            let rank = fwit_run_file::percentiles::PERCENTILES[i] * total.issued as f64;
            let ms_at = |rank: f64| match rank / successes.len() as f64 {
                1.0.. => f64::MAX,
                ..=0.0 => 0.0,
                share => successes.value_at_quantile(share) as f64 / 1e3,
            };
            near(
                &format!("percentile {i}"),
                expected,
                expected.unwrap_or_default().clamp(ms_at(rank - failed as f64), ms_at(rank)),
            );
        }
        for (op, expected) in &self.ops {
            let row = view.by_op.iter().find(|r| r.op.as_deref() == Some(op));
            let row = row.unwrap_or_else(|| panic!("{context}: no operation “{op}”"));
            assert_eq!(row.issued, *expected, "{context}: {op}");
        }
    }
}

pub fn load_fixtures() -> Vec<Fixture> {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    let only = std::env::var("ONLY").unwrap_or_default();
    let mut found = Vec::new();
    for folder in std::fs::read_dir(root).unwrap().map(|e| e.unwrap().path()) {
        for path in std::fs::read_dir(&folder).unwrap().map(|e| e.unwrap().path()) {
            let name = path.file_name().unwrap().to_str().unwrap().to_string();
            let beside = [".golden", ".truth.json", ".printed", ".md"];
            let folder = folder.file_name().unwrap().to_str().unwrap().to_string();
            if beside.iter().any(|end| name.ends_with(end)) || !folder.contains(&only) {
                continue;
            }
            let read = |end: &str| {
                std::fs::read_to_string(path.with_file_name(format!("{name}{end}"))).ok()
            };
            let truth = read(".truth.json")
                .map(|text| serde_json::from_str(&text).unwrap_or_else(|e| panic!("{name}: {e}")));
            let golden = read(".golden");
            let bytes = std::fs::read(&path).unwrap();
            found.push(Fixture { folder, name, bytes, expected: truth, golden, path });
        }
    }
    found.sort_by(|a, b| (&a.folder, &a.name).cmp(&(&b.folder, &b.name)));
    found
}

pub fn import_bytes(name: &str, bytes: &[u8]) -> Vec<ImportEntry> {
    let mut found = Vec::new();
    import_file(name, Cursor::new(bytes), &mut |_| true, &mut |f| found.push(f));
    found
}

/// Returns the item if it is a run, or panics.
pub fn expect_run(found: ImportEntry) -> RunFile {
    match found.item {
        Ok(ImportedItem::Run(run)) => *run,
        other => panic!("{}: {other:?}", found.name),
    }
}

pub fn import_fixture_runs(fixture: &Fixture) -> Vec<RunFile> {
    import_bytes(&fixture.name, &fixture.bytes).into_iter().map(expect_run).collect()
}

fn format_summary_row(name: &str, row: &StatsRow) -> String {
    let s = &row.cluster;
    let ms = |has: bool, us: f64| if has { format!("{:.3}", us / 1e3) } else { "-".into() };
    let at: Vec<String> =
        Percentile::ALL.map(|p| ms(s.has_percentile(p), s.at_us[p] as f64)).into();
    format!(
        "  {name}: {} requests, {} answers, {} errors, {} redirected, {:.3}/s; {} timed, ms: mean {}, {} (p50 p90 \
         p95 p99 p99.9), max {}\n",
        row.issued,
        row.successes(),
        row.errors(),
        row.redirected,
        row.rate_per_s,
        s.count,
        ms(s.has_mean(), s.mean_us),
        at.join(" "),
        ms(s.has_max(), s.max_us as f64),
    )
}

/// A short summary of a run.
pub fn format_golden_summary(run: &RunFile) -> String {
    let view = fwit_analysis::run::summary::build_run_view(run);
    let source = run.source.as_ref().unwrap();
    let mut out = format!(
        "{} {} {}, {:?}, {:?}, times in {}\n  “{}” from {} for {:.3} s, {} entities planned, {} seen, {} seconds\n",
        source.tool,
        source.version.as_deref().unwrap_or("(version not said)"),
        source.form,
        source.carries,
        source.corrected,
        source.unit,
        run.name,
        run.started_at,
        run.window.measured_s,
        run.concurrency.clients,
        run.clients.len(),
        run.series.seconds.len(),
    );
    out += &format_summary_row("all", &view.total);
    for r in view.by_op.iter().take(12) {
        out += &format_summary_row(r.op.as_deref().unwrap_or_default(), r);
    }
    for r in view.by_node.iter().take(6) {
        out += &format_summary_row(&format!("node {}", r.node.as_deref().unwrap_or_default()), r);
    }
    for e in run.errors.iter().take(6) {
        out += &format!("  error: {} × {} {:?} “{}”\n", e.count, e.op, e.outcome, e.text);
    }
    for t in &run.thresholds {
        out += &format!("  threshold: {} {:?} {:?}\n", t.text, t.value, t.pass);
    }
    for (name, value) in &run.environment {
        out += &format!("  {name}: {value}\n");
    }
    for w in &source.warnings {
        out += &format!("  warning: {w}\n");
    }
    out
}

pub fn gzip_bytes(bytes: &[u8]) -> Vec<u8> {
    let mut z = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    z.write_all(bytes).unwrap();
    z.finish().unwrap()
}

pub fn wrap_in_zip(bytes: &[u8]) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    zip.start_file("runs/x", zip::write::SimpleFileOptions::default()).unwrap();
    zip.write_all(bytes).unwrap();
    zip.finish().unwrap().into_inner()
}

/// Number of damaged copies per fixture. `cargo xtask prove damaged-files` makes more.
pub fn fuzz_rounds() -> u32 {
    std::env::var("FWIT_FUZZ_ROUNDS").ok().and_then(|n| n.parse().ok()).unwrap_or(6)
}

/// Corrupts files reproducibly, with a seeded xorshift64* generator.
pub struct Fuzzer(u64);

impl Fuzzer {
    pub fn new(seed: u64) -> Fuzzer {
        Fuzzer(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1)
    }

    pub fn random_index(&mut self, len: usize) -> usize {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        (self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 11) as usize % len.max(1)
    }

    /// Returns a corrupted copy.
    pub fn corrupt(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut out = bytes.to_vec();
        for _ in 0..=self.random_index(4) {
            let at = self.random_index(out.len());
            match self.random_index(6) {
                0 => out.iter_mut().skip(at).take(1).for_each(|b| *b ^= 1 << (at % 8)),
                1 => out = self.replace_random_number(&out),
                2 => out = self.mutate_lines(&out),
                3 => out.truncate(at),
                4 => out.splice(at..at, *b"\xff\x00\"").for_each(drop),
                _ => {
                    let end = (at + self.random_index(200)).min(out.len());
                    out.drain(at..end);
                }
            }
        }
        out
    }

    /// Replaces a number with an extreme or invalid one.
    fn replace_random_number(&mut self, bytes: &[u8]) -> Vec<u8> {
        const EXTREME_NUMBERS: [&str; 10] = [
            "-1",
            "0",
            "1e308",
            "-1e308",
            "9223372036854775807",
            "18446744073709551616",
            "NaN",
            "null",
            "1e-320",
            "99999999999999999999999999",
        ];
        let from = self.random_index(bytes.len());
        let digit = |b: &u8| b.is_ascii_digit();
        let Some(at) = bytes.iter().skip(from).position(digit).map(|at| from + at) else {
            return bytes.to_vec();
        };
        let end = at + bytes[at..].iter().take_while(|b| digit(b) || **b == b'.').count();
        let new = EXTREME_NUMBERS[self.random_index(EXTREME_NUMBERS.len())].as_bytes();
        [&bytes[..at], new, &bytes[end..]].concat()
    }

    /// Doubles, swaps or removes lines.
    fn mutate_lines(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut lines: Vec<&[u8]> = bytes.split_inclusive(|b| *b == b'\n').collect();
        if lines.is_empty() {
            return Vec::new();
        }
        let a = self.random_index(lines.len());
        let b = self.random_index(lines.len());
        match self.random_index(3) {
            0 => lines.swap(a, b),
            1 => lines.insert(a, lines[b]),
            _ => {
                lines.remove(a);
            }
        }
        lines.concat()
    }
}
