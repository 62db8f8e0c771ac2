//! Recognizes files that can't be imported, and tells the user which file to open or to generate
//! instead.

use crate::detection::all_importers;
use crate::error::{ImportError, truncate_to_line};

const FWIT_EXPORT_ADVICE: &str =
    "This is a table that fwit exported. Open the run's own file, which “Save JSON” writes.";

const K6_SCRIPT_ADVICE: &str = "This is a k6 script, and fwit runs no scripts. To load one URL: `fwit run URL`. To see k6's results: `k6 run --out json=k6.json SCRIPT`, then `fwit show k6.json`. To compare two builds with the script: `fwit ab --load 'k6 run SCRIPT'`.";

const SIEGE_ADVICE: &str = "This is a result of siege, which fwit does not read. Files of oha and hey are \
                        read.";
const H2LOAD_ADVICE: &str = "This is what h2load prints, which fwit does not read. Files of oha are read; it \
                         has --http2.";

/// Strings that must all occur at the start of a file, and the advice to show for such a file.
const ADVICE_BY_SIGNATURE: &[(&[&str], &str)] = &[
    (&["k6/http", "export default"], K6_SCRIPT_ADVICE),
    (
        &["{\"answer\":", "\"requests\":{\"issued\":"],
        "This is the summary that `fwit run --json` prints. Open the saved run that its field `file` \
         names. -o FILE chooses that name.",
    ),
    (
        &["Requests      [total"],
        "This is what vegeta prints. Save it as JSON: vegeta report -type=json.",
    ),
    (&["Running ", " test @ ", "│"], "This is what autocannon prints. Run it with -j."),
    (
        &["# Samples", "Error %", "Throughput"],
        "This is a report of JMeter, with sums only. Open the .jtl file that it was made of.",
    ),
    (
        &["\"sampleCount\"", "\"transaction\"", "\"errorPct\""],
        "This is a report of JMeter, with sums only. Open the .jtl file that it was made of.",
    ),
    (
        &["Percentage served,Time in ms"],
        "This is what ab -e writes, which fwit does not read. Open what ab prints instead.",
    ),
    (
        &["starttime\tseconds\tctime\tdtime\tttime\twait"],
        "This is what ab -g writes, which fwit does not read. Open what ab prints instead.",
    ),
    (&["\"transaction_rate\"", "\"longest_transaction\""], SIEGE_ADVICE),
    (&["Transactions:", "Availability:", "Longest transaction:"], SIEGE_ADVICE),
    (&["Date & Time,", "Trans,", "Elap Time,"], SIEGE_ADVICE),
    (
        &["httperf ", "Reply rate [replies/s]"],
        "This is what httperf prints, which fwit does not read. vegeta and oha keep a rate too, and \
         their files are read.",
    ),
    (&["time for request:", "time for connect:", "req/s"], H2LOAD_ADVICE),
    (
        &["Target URL:", "Max requests:", "Effective rps:"],
        "This is what loadtest prints, which fwit does not read. Run autocannon with -j.",
    ),
    (
        &["# stats: dump at", "stats: users"],
        "This is a log of tsung, which fwit does not read. Files of JMeter, Locust and Gatling are \
         read.",
    ),
    (
        &["Bombarding ", "Reqs/sec", "Latency"],
        "This is what bombardier prints, which fwit does not read. Files of oha and hey are read.",
    ),
    (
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
    (
        &["Summary:", "Total:", "Slowest:"],
        "This is a part of what hey or oha prints: it lacks “Details”, with “DNS-lookup”. Copy all of it.",
    ),
    (
        &["Latency ", "Req/Sec", "Requests/sec:"],
        "This is a part of what wrk prints: it lacks the line with “requests in”. Copy all of it.",
    ),
    (
        &["latency average", "tps = "],
        "This is a part of what pgbench prints: it lacks “number of transactions actually processed”. Copy all of it.",
    ),
    (
        &["Scenarios launched:", "Requests completed:", "Response time (msec):"],
        "This is what Artillery 1 prints. fwit reads reports of Artillery 2: run it with --output \
         FILE.",
    ),
    (
        &["Type     Name", "# reqs", "# fails"],
        "This is what Locust prints. Run it with --csv NAME or --json-file NAME.",
    ),
    (
        &["All VUs finished", "http.response_time"],
        "This is what Artillery prints. Run it with --output FILE.",
    ),
    (
        &["---- Global Information ----", "> request count"],
        "This is what Gatling prints. Open js/stats.json of its HTML report.",
    ),
    (
        &["http.response_time", "vusers.created"],
        "This is what Artillery prints. Run it with --output FILE.",
    ),
    (
        &["\"aggregate\"", "\"scenariosCreated\""],
        "This is a report of Artillery 1. fwit reads those of Artillery 2.",
    ),
    (
        &["summary ", "Avg:", "Min:", "Max:", "Err:"],
        "This is what JMeter prints. Run it with -l FILE, and open that file.",
    ),
    (&["<jmeterTestPlan"], "This is a plan of JMeter. Run it with -l FILE, and open that file."),
    (
        &["Fortio", "Aggregated Function Time"],
        "This is what Fortio prints. Run it with -json FILE.",
    ),
    (
        &["Nighthawk", "benchmark_http_client"],
        "This is what Nighthawk prints. Run it with --output-format fortio.",
    ),
    (
        &["Bucket", "#", "%", "Histogram"],
        "This is what vegeta prints. Save it as JSON: vegeta report -type=json.",
    ),
    (&["# TYPE fwit_"], FWIT_EXPORT_ADVICE),
    (&["run_id,started_at,scope,operation"], FWIT_EXPORT_ADVICE),
    (&["second,time_utc,phase,scope,operation"], FWIT_EXPORT_ADVICE),
    (
        &["Label,# Proben"],
        "This is a report of JMeter, with sums only. Open the .jtl file that it was made of.",
    ),
    (
        &["Phase,Metric,Start,End,Requests,Responses"],
        "Open the file all.json of Hyperfoil's report.",
    ),
    (
        &["\"simulation\"", "\"simulationId\"", "\"assertions\""],
        "These are assertions of Gatling, without latencies. Open the simulation.log of that run.",
    ),
    (
        &["\"requests_per_second\"", "\"results\"", "\"statistics\""],
        "This is Nighthawk's own JSON. Run it with --output-format fortio.",
    ),
    (
        &["RUN ", "\nREQUEST ", "simulation"],
        "This seems to be a log of Gatling whose tabs became spaces. Open the file simulation.log itself.",
    ),
    (
        &["<!doctype html", "<title>Locust"],
        "This is a report of Locust. Run it with --csv NAME or --json-file NAME, and open those \
         files.",
    ),
    (
        &["<!doctype html", "Apache JMeter Dashboard"],
        "This is a report of JMeter. Open the .jtl file that it was made of.",
    ),
    (
        &["<!doctype html", "Gatling"],
        "This is a report of Gatling. Open the simulation.log that it was made of.",
    ),
    (&["<!doctype html"], "This is a web page. Open the file of results that it was made of."),
    (&["<html"], "This is a web page. Open the file of results that it was made of."),
];

/// The starts of the advice for files that usually lie next to results.
const UNRELATED_KINDS: [&str; 6] = [
    "This is a report of",
    "This is a web page",
    "This is a plan of",
    "These are assertions",
    K6_SCRIPT_ADVICE,
    FWIT_EXPORT_ADVICE,
];

/// The error for a file that no importer reads.
pub fn unsupported_format_error(head: &[u8]) -> ImportError {
    let text = String::from_utf8_lossy(head);
    let lower = text.to_lowercase();
    let has = |parts: &[&str]| parts.iter().all(|part| lower.contains(&part.to_lowercase()));
    // A report has the words of its tool's output.
    let is_page =
        ["<!doctype html", "<html"].iter().any(|start| lower.trim_start().starts_with(start));
    let is_about_pages = |advice: &str| {
        ["This is a report of", "This is a web page"].iter().any(|start| advice.starts_with(start))
    };
    let mut candidates =
        ADVICE_BY_SIGNATURE.iter().filter(|(_, advice)| !is_page || is_about_pages(advice));
    if let Some((_, advice)) = candidates.find(|(parts, _)| has(parts)) {
        let is_unrelated = UNRELATED_KINDS.iter().any(|start| advice.starts_with(start));
        let error = if is_unrelated { ImportError::Unrelated } else { ImportError::Unsupported };
        return error((*advice).into());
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
    let start: String = text.chars().take(60).collect();
    ImportError::UnknownFormat {
        reason: format!("it begins with “{}”", truncate_to_line(&start)),
        advice: format!(
            " Supported files are runs, experiments and plans of fwit, and files of {}.",
            tools.join(", ")
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminal_output_error_suggests_export_option() {
        for (text, advice) in [
            ("Requests      [total, rate, throughput]         200, 20.10, 18.02", "-type=json"),
            ("\nSummary:\n  Total:\t2.0312 secs\n  Slowest:\t0.0412 secs", "Copy all of it"),
            ("Label,# Samples,Average,Median,90% Line,Error %,Throughput", ".jtl"),
            ("second,time_utc,phase,scope,operation,answers", "Save JSON"),
        ] {
            let message = unsupported_format_error(text.as_bytes()).to_string();
            assert!(message.contains(advice), "{text}: {message}");
        }
        assert!(unsupported_format_error(b"hello").to_string().contains("“hello”"));
    }
}
