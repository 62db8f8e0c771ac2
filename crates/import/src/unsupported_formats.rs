//! The error for a file that no importer reads.

use crate::detection::all_importers;
use crate::error::ImportError;
use crate::quotation::quote_line;

/// How much of an unknown file the error quotes.
const MAX_QUOTED_CHARS: usize = 60;

/// The error for a file that no importer reads.
pub fn unsupported_format_error(head: &[u8]) -> ImportError {
    let text = String::from_utf8_lossy(head);
    if let Some(format) = find_known_format(&text) {
        return match format.role {
            FileRole::Result => ImportError::Unsupported(format.advice.into()),
            FileRole::Report | FileRole::Companion => ImportError::Unrelated(format.advice.into()),
        };
    }
    // A time in ns since 1970, as a spreadsheet saves it.
    if text.split([',', ';', '\t']).next().is_some_and(|cell| cell.trim().ends_with("E+18")) {
        return ImportError::Unsupported(
            "A spreadsheet has rounded its times. Open the file that the tool wrote.".into(),
        );
    }
    let mut tools: Vec<&str> = all_importers().map(|i| i.tool).collect();
    tools.sort_unstable_by_key(|tool| tool.to_lowercase());
    tools.dedup();
    let start: String = text.chars().take(MAX_QUOTED_CHARS).collect();
    ImportError::UnknownFormat {
        reason: format!("it begins with “{}”", quote_line(&start)),
        advice: format!(
            " Supported files are runs, experiments and plans of fwit, and files of {}.",
            tools.join(", ")
        ),
    }
}

const K6_SCRIPT_ADVICE: &str = "This is a k6 script, and fwit runs no scripts. To load one URL: `fwit run URL`. To see k6's results: `k6 run --out json=k6.json SCRIPT`, then `fwit show k6.json`. To compare two builds with the script: `fwit ab --load 'k6 run SCRIPT'`.";

const VEGETA_ADVICE: &str = "This is a histogram of vegeta, without a rate. Open what `vegeta report` prints without -type.";
const JMETER_REPORT_ADVICE: &str =
    "This is a report of JMeter, with sums only. Open the .jtl file that it was made of.";
const ARTILLERY_ADVICE: &str = "This is what Artillery prints. Run it with --output FILE.";
const WEB_PAGE_ADVICE: &str = "This is a web page. Open the file of results that it was made of.";
const SIEGE_ADVICE: &str = "This is a result of siege, which fwit does not read. Files of oha and hey are \
                        read.";
const H2LOAD_ADVICE: &str = "This is what h2load prints, which fwit does not read. Files of oha are read; it \
                         has --http2.";

#[derive(Clone, Copy, PartialEq, Eq)]
enum FileRole {
    /// A tool's result, in a format that fwit does not read.
    Result,
    /// A report or a web page that was made from results.
    Report,
    /// Another file that usually lies next to results, such as a script.
    Companion,
}

/// A kind of file that can't be imported.
struct KnownFormat {
    /// Strings that must all occur at the start of such a file, in any case.
    signature: &'static [&'static str],
    role: FileRole,
    advice: &'static str,
}

const fn result(signature: &'static [&'static str], advice: &'static str) -> KnownFormat {
    KnownFormat { signature, role: FileRole::Result, advice }
}

const fn report(signature: &'static [&'static str], advice: &'static str) -> KnownFormat {
    KnownFormat { signature, role: FileRole::Report, advice }
}

const fn companion(signature: &'static [&'static str], advice: &'static str) -> KnownFormat {
    KnownFormat { signature, role: FileRole::Companion, advice }
}

/// The first that matches a file applies.
const KNOWN_FORMATS: &[KnownFormat] = &[
    companion(&["k6/http", "export default"], K6_SCRIPT_ADVICE),
    result(
        &["Requests", "[total, rate"],
        "This is a part of what vegeta prints: it lacks “Latencies”. Copy all of it.",
    ),
    result(&["Running ", " test @ ", "│"], "This is what autocannon prints. Run it with -j."),
    report(&["# Samples", "Error %", "Throughput"], JMETER_REPORT_ADVICE),
    result(
        &["Percentage served,Time in ms"],
        "This is what ab -e writes, which fwit does not read. Open what ab prints instead.",
    ),
    result(
        &["starttime\tseconds\tctime\tdtime\tttime\twait"],
        "This is what ab -g writes, which fwit does not read. Open what ab prints instead.",
    ),
    result(&["\"transaction_rate\"", "\"longest_transaction\""], SIEGE_ADVICE),
    result(&["Transactions:", "Availability:", "Longest transaction:"], SIEGE_ADVICE),
    result(&["Date & Time,", "Trans,", "Elap Time,"], SIEGE_ADVICE),
    result(
        &["httperf ", "Reply rate [replies/s]"],
        "This is what httperf prints, which fwit does not read. vegeta and oha keep a rate too, and \
         their files are read.",
    ),
    result(&["time for request:", "time for connect:", "req/s"], H2LOAD_ADVICE),
    result(
        &["Target URL:", "Max requests:", "Effective rps:"],
        "This is what loadtest prints, which fwit does not read. Run autocannon with -j.",
    ),
    result(
        &["# stats: dump at", "stats: users"],
        "This is a log of tsung, which fwit does not read. Files of JMeter, Locust and Gatling are \
         read.",
    ),
    result(
        &["Bombarding ", "Reqs/sec", "Latency"],
        "This is what bombardier prints, which fwit does not read. Files of oha and hey are read.",
    ),
    result(
        &[
            "Summary:",
            "Count:",
            "Slowest:",
            "Response time histogram:",
            "Status code distribution:",
            "[OK]",
        ],
        "This is what ghz prints, which fwit does not read: it reads results of HTTP requests.",
    ),
    result(
        &["Summary:", "Total:", "Slowest:"],
        "This is a part of what hey or oha prints: it lacks “Average” or “Requests/sec”. Copy all of it.",
    ),
    result(
        &["Latency ", "Req/Sec", "Requests/sec:"],
        "This is a part of what wrk prints: it lacks the line with “requests in”. Copy all of it.",
    ),
    result(
        &["latency average", "tps = "],
        "This is a part of what pgbench prints: it lacks “number of transactions actually processed”. Copy all of it.",
    ),
    result(
        &["Scenarios launched:", "Requests completed:"],
        "This is what Artillery 1 prints. fwit reads reports of Artillery 2: run it with --output \
         FILE.",
    ),
    result(
        &["Type     Name", "# reqs", "# fails"],
        "This is what Locust prints. Run it with --csv NAME or --json-file NAME.",
    ),
    result(&["All VUs finished", "http.response_time"], ARTILLERY_ADVICE),
    result(
        &["---- Global Information ----", "> request count"],
        "This is what Gatling prints. Open js/stats.json of its HTML report.",
    ),
    result(&["http.response_time", "vusers.created"], ARTILLERY_ADVICE),
    result(
        &["\"aggregate\"", "\"scenariosCreated\""],
        "This is a report of Artillery 1. fwit reads those of Artillery 2.",
    ),
    result(
        &["summary ", "Avg:", "Min:", "Max:", "Err:"],
        "This is what JMeter prints. Run it with -l FILE, and open that file.",
    ),
    companion(
        &["<jmeterTestPlan"],
        "This is a plan of JMeter. Run it with -l FILE, and open that file.",
    ),
    result(
        &["Fortio", "Aggregated Function Time"],
        "This is what Fortio prints. Run it with -json FILE.",
    ),
    result(
        &["Nighthawk", "benchmark_http_client"],
        "This is what Nighthawk prints. Run it with --output-format fortio.",
    ),
    result(&["Bucket", "#", "%", "Histogram"], VEGETA_ADVICE),
    report(&["Label,# Proben"], JMETER_REPORT_ADVICE),
    result(
        &["Phase,Metric,Start,End,Requests,Responses"],
        "Open the file all.json of Hyperfoil's report.",
    ),
    companion(
        &["\"simulation\"", "\"simulationId\"", "\"assertions\""],
        "These are assertions of Gatling, without latencies. Open the simulation.log of that run.",
    ),
    result(
        &["\"requests_per_second\"", "\"results\"", "\"statistics\""],
        "This is Nighthawk's own JSON. Run it with --output-format fortio.",
    ),
    result(
        &["RUN ", "\nREQUEST ", "simulation"],
        "This seems to be a log of Gatling whose tabs became spaces. Open the file simulation.log itself.",
    ),
    report(
        &["<!doctype html", "<title>Locust"],
        "This is a report of Locust. Run it with --csv NAME or --json-file NAME, and open those \
         files.",
    ),
    report(
        &["<!doctype html", "Apache JMeter Dashboard"],
        "This is a report of JMeter. Open its statistics.json, or the .jtl file that it was made of.",
    ),
    report(
        &["<!doctype html", "Gatling"],
        "This is a report of Gatling. Open the simulation.log that it was made of.",
    ),
    report(&["<!doctype html"], WEB_PAGE_ADVICE),
    report(&["<html"], WEB_PAGE_ADVICE),
];

fn find_known_format(text: &str) -> Option<&'static KnownFormat> {
    let lower = text.to_lowercase();
    // A page quotes its tool's output, so it must not be mistaken for that.
    let is_page =
        ["<!doctype html", "<html"].iter().any(|start| lower.trim_start().starts_with(start));
    KNOWN_FORMATS
        .iter()
        .filter(|format| !is_page || format.role == FileRole::Report)
        .find(|format| format.signature.iter().all(|part| lower.contains(&part.to_lowercase())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminal_output_error_suggests_export_option() {
        for (text, advice) in [
            ("Requests      [total, rate, throughput]         200, 20.10, 18.02", "“Latencies”"),
            ("\nSummary:\n  Total:\t2.0312 secs\n  Slowest:\t0.0412 secs", "Copy all of it"),
            ("Label,# Samples,Average,Median,90% Line,Error %,Throughput", ".jtl"),
        ] {
            let message = unsupported_format_error(text.as_bytes()).to_string();
            assert!(message.contains(advice), "{text}: {message}");
        }
        assert!(unsupported_format_error(b"hello").to_string().contains("“hello”"));
    }
}
