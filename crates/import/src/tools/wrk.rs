//! Reads the output of wrk and wrk2; a file may have several tests. Spec:
//! <https://github.com/wg/wrk>, <https://github.com/giltene/wrk2>, `src/wrk.c`. Made with:
//! `wrk -t2 -c8 -d4s --latency URL`, version 4.1.0 (Debian); wrk2's by hand.
//!
//! Reads: address, connections, mean and maximum of the latency, its percentiles or wrk2's detailed
//! spectrum, requests, errors, time. Ignores: values of single threads, deviations, bytes, because
//! a run has none; Requests/sec, which follows from requests and time.
//! Clock: no start, only the duration. wrk measures latency from send, and since 4.0 adds latencies
//! that it assumes were omitted. wrk2 measures from the intended time, and with `-U` also from
//! send: such a file gives two runs.
//! Loses: when the run was, values by second, the statuses of failed requests, whether requests
//! read or wrote.

use fwit_model::protocol::Kind;
use fwit_quantities::sample::Outcome;
use fwit_run::source::{Carries, Correction, GivenFile};

use super::hgrm::{Spectrum, is_header};
use super::{Importer, Layout, RUNS_ENOUGH};
use crate::draft::{About, Draft, Place};
use crate::error::ImportError;
use crate::input::Input;
use crate::units::{LONGEST_US, go_duration, micros};

/// The importer.
pub const OUTPUT: Importer =
    Importer { tool: "wrk", form: "output", layout: Layout::Whole, recognizes: is_wrk, read };

const FORM: &str = "wrk output";
/// After ten seconds, wrk2 calibrates and throws away what it has measured. Runs that are shorter
/// than this don't get there, s.
const CALIBRATED_S: f64 = 10.5;
/// Largest accepted count.
const COUNT_MAX: u64 = 1 << 50;

/// Latencies, measured either from when requests were due, or from when they were sent.
#[derive(Debug, Default)]
struct Block {
    percentiles: Vec<(f64, u64)>,
    spectrum: Spectrum,
}

impl Block {
    /// The spectrum, with the percentiles that are printed above it.
    fn whole(&self) -> Spectrum {
        let mut spectrum = self.spectrum.clone();
        self.percentiles.iter().for_each(|(p, us)| spectrum.add(*p, *us as f64 / 1e3));
        spectrum
    }
}

/// The output of one test.
#[derive(Debug, Default)]
struct Test {
    url: String,
    connections: Option<(u32, u32)>,
    /// Whether it is output of wrk2.
    second: bool,
    /// Whether the current block has uncorrected latencies.
    unadjusted: bool,
    in_spectrum: bool,
    mean_us: Option<f64>,
    max_us: Option<u64>,
    main: Block,
    sent: Block,
    requests: Option<u64>,
    duration_s: Option<f64>,
    /// Numbers of errors: connect, read, write, timeout.
    socket: [u64; 4],
    status: u64,
    whole: bool,
}

impl Test {
    fn block(&mut self) -> &mut Block {
        if self.unadjusted { &mut self.sent } else { &mut self.main }
    }

    fn line(&mut self, line: &str, number: u64) {
        let text = line.trim();
        if is_header(text) {
            self.in_spectrum = true;
        } else if text.starts_with("---") {
            self.in_spectrum = false;
        } else if self.in_spectrum && self.block().spectrum.line(text, number) {
        } else if let Some(found) = connections(text) {
            self.connections = Some(found);
        } else if text.starts_with("Latency Distribution") {
            self.second |= text.contains("HdrHistogram");
            self.unadjusted = text.contains("Uncorrected");
            self.in_spectrum = false;
        } else if text.starts_with("Thread calibration") {
            self.second = true;
        } else if let Some(rate) = text.strip_prefix("Req/Sec ") {
            // Without a calibration, wrk2 has no rates to average.
            self.second |= rate.split_whitespace().any(|word| word.trim_matches('-') == "nan");
        } else if let Some(figures) = text.strip_prefix("Latency ") {
            let mut figures = figures.split_whitespace().map(go_duration);
            self.mean_us = figures.next().flatten().filter(|us| *us <= LONGEST_US);
            self.max_us = figures.nth(1).flatten().and_then(|us| micros(us, 1.0));
        } else if let Some((p, value)) = percentile(text) {
            let list = &mut self.block().percentiles;
            if list.len() < 100 && list.last().is_none_or(|last| last.0 < p && last.1 <= value) {
                list.push((p, value));
            }
        } else if let Some((requests, rest)) = text.split_once(" requests in ") {
            let time = rest.split(',').next().and_then(go_duration);
            self.duration_s = time.map(|us| us / 1e6);
            self.requests = count(requests);
        } else if let Some(list) = text.strip_prefix("Socket errors: ") {
            let names = ["connect", "read", "write", "timeout"];
            for (slot, name) in self.socket.iter_mut().zip(names) {
                let number = list.split(", ").find_map(|part| part.strip_prefix(name));
                *slot = number.and_then(|n| count(n.trim())).unwrap_or_default();
            }
        } else if let Some(n) = text.strip_prefix("Non-2xx or 3xx responses: ") {
            self.status = count(n.trim()).unwrap_or_default();
        } else if text.starts_with("Requests/sec:") {
            self.whole = true;
        }
    }

    fn drafts(&self) -> Vec<Draft> {
        if self.second && !self.sent.spectrum.is_empty() {
            let mut sent = self.draft(&self.sent, Correction::Uncorrected);
            sent.name = format!("wrk2, uncorrected: {}", address(&self.url));
            return vec![self.draft(&self.main, Correction::Corrected), sent];
        }
        let corrected = if self.second { Correction::Corrected } else { Correction::Unknown };
        vec![self.draft(&self.main, corrected)]
    }

    fn draft(&self, block: &Block, corrected: Correction) -> Draft {
        let carries = match block {
            Block { spectrum, .. } if !spectrum.is_empty() => Carries::Histogram,
            Block { percentiles, .. } if !percentiles.is_empty() => Carries::Percentiles,
            Block { .. } => Carries::Means,
        };
        let latency = match corrected {
            Correction::Corrected if self.duration_s.is_some_and(|s| s < CALIBRATED_S) => {
                "from when a request was due to its whole answer; answered requests"
            }
            Correction::Corrected => {
                "from when a request was due to its whole answer; answered requests after the \
                 first ten seconds, in which wrk2 calibrates"
            }
            Correction::Uncorrected => {
                "from when a request was sent to its whole answer; answered requests after the \
                 first ten seconds, in which wrk2 calibrates"
            }
            Correction::Unknown => {
                "from when a request was sent to its whole answer, if that came in time; wrk adds \
                 what it believes was omitted"
            }
        };
        let form = if self.second { "wrk2 output" } else { "output" };
        let unit =
            if carries == Carries::Histogram { "ms" } else { "two decimals of µs, ms or s" };
        let mut draft = Draft::new(About { tool: "wrk", form, unit, carries, corrected, latency });
        draft.duration_s = self.duration_s;
        if let Some((threads, connections)) = self.connections {
            draft.clients_planned = Some(connections);
            draft.facts.push(("threads".into(), threads.to_string()));
        }
        let op = crate::error::clip(path(&self.url));
        let place = draft.place(&op, Kind::Read, &self.url);
        let timed = self.count(&mut draft, place, &block.spectrum);
        if carries == Carries::Histogram {
            block.whole().fill(&mut draft, place, 1e3);
        } else {
            let given = GivenFile {
                op: None,
                node: None,
                count: timed,
                mean_us: self.mean_us,
                max_us: self.max_us,
                percentiles: block.percentiles.clone(),
            };
            draft.given.push(GivenFile { op: Some(op), ..given.clone() });
            draft.given.push(given);
        }
        if corrected == Correction::Unknown {
            draft.warn(
                "wrk 4 adds latencies to its figures that it believes were omitted while answers \
                 were slow; the file does not say which version it was.",
            );
        }
        if carries == Carries::Means {
            draft.warn("wrk ran without --latency: there are no percentiles.");
        }
        if !self.whole {
            draft.warn("It is cut off before “Requests/sec”: figures are missing.");
        }
        draft
    }

    /// Counts requests. Returns how many of them the latencies are of.
    fn count(&self, draft: &mut Draft, place: Place, spectrum: &Spectrum) -> u64 {
        let all = self.requests.unwrap_or(spectrum.total());
        if self.requests.is_none() && all > 0 {
            draft.warn("It does not say how many requests there were: those with a latency count.");
        }
        let [connect, read, write, timeout] = self.socket;
        // wrk's requests include answers that came too late. wrk2 instead checks every two seconds,
        // and counts how often a connection had waited too long.
        let failed = self.status.min(all);
        let late = if self.second { 0 } else { timeout.min(all - failed) };
        draft.count(place, Outcome::Ok, all - failed - late);
        for (outcome, n, text) in [
            (Outcome::Rejected, failed, "answers other than 2xx and 3xx"),
            (Outcome::Network, connect, "connecting failed"),
            (Outcome::Network, read, "reading failed"),
            (Outcome::Network, write, "writing failed"),
            (Outcome::Timeout, timeout, "timeout"),
        ] {
            if n > 0 {
                draft.count(place, outcome, n);
                draft.errors(place, outcome, text, n, None);
            }
        }
        if failed > 0 {
            draft
                .warn("wrk does not say which status failed requests had: they count as rejected.");
        }
        if self.second && timeout > 0 {
            draft.warn(
                "wrk2 counts a timeout every two seconds that a connection waits too long: one \
                 request may be several.",
            );
        }
        all - late
    }
}

/// Whether a file that begins like this is output of wrk.
pub(super) fn is_wrk(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    let mut lines = text.lines();
    let has_title = lines.any(|line| title(line).is_some());
    let next = lines.find(|line| !line.trim().is_empty());
    has_title && next.is_some_and(|next| connections(next).is_some())
}

/// Whether a line is a command of wrk2: `wrk2 …`, or `wrk` with a rate (`-R1000`, `--rate 1000`),
/// which wrk does not have.
fn runs_wrk2(line: &str) -> bool {
    let mut words = line.split_whitespace();
    let program = words.find_map(|word| {
        let name = word.rsplit('/').next().filter(|name| matches!(*name, "wrk" | "wrk2"));
        name.filter(|_| !word.contains("://"))
    });
    let is_rate = |word: &str| word.starts_with("-R") || word.starts_with("--rate");
    program
        .is_some_and(|name| words.clone().any(is_rate) || (name == "wrk2" && words.any(is_option)))
}

fn is_option(word: &str) -> bool {
    word.starts_with('-')
}

/// The address in `Running 30s test @ http://…`.
fn title(line: &str) -> Option<&str> {
    let (time, url) = line.split_once("Running ")?.1.split_once(" test @ ")?;
    (!time.contains(' ')).then(|| url.trim())
}

/// Threads and connections in `12 threads and 400 connections`.
fn connections(line: &str) -> Option<(u32, u32)> {
    let (threads, rest) = line.trim().split_once(" threads and ")?;
    Some((threads.parse().ok()?, rest.strip_suffix(" connections")?.parse().ok()?))
}

/// Reads a row such as `99% 5.80ms` or `99.900% 5.80ms`.
fn percentile(text: &str) -> Option<(f64, u64)> {
    let mut cells = text.split_whitespace();
    let percent: f64 = cells.next()?.strip_suffix('%')?.parse().ok()?;
    let us = go_duration(cells.next()?).and_then(|us| micros(us, 1.0))?;
    let fits = (0.0..=100.0).contains(&percent) && cells.next().is_none();
    fits.then_some((percent / 100.0, us))
}

fn count(text: &str) -> Option<u64> {
    text.parse().ok().filter(|n| *n <= COUNT_MAX)
}

/// The path of an address, without its query, which may contain secrets.
fn path(url: &str) -> &str {
    let after = url.split_once("://").map_or(url, |(_, rest)| rest);
    let path = after.find('/').and_then(|at| after.get(at..)).unwrap_or("/");
    path.split(['?', '#']).next().unwrap_or(path)
}

/// An address without user name, password and query.
fn address(url: &str) -> String {
    format!("{}{}", crate::draft::origin(url), path(url))
}

fn read(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let mut drafts = Vec::new();
    let mut test = None::<Test>;
    // Whether the command above the next test is wrk2's.
    let mut second = false;
    while drafts.len() < RUNS_ENOUGH {
        let number = input.line_number() + 1;
        let Some(line) = input.line()? else { break };
        // Copied text may have other spaces.
        let line = line.replace('\u{a0}', " ");
        if let Some(url) = title(&line) {
            let second = std::mem::take(&mut second);
            let next = Test { url: url.to_string(), second, ..Test::default() };
            drafts.extend(test.replace(next).iter().flat_map(Test::drafts));
        } else if line.contains("wrk") {
            second = runs_wrk2(&line);
        } else if let Some(test) = &mut test {
            test.line(&line, number);
        }
    }
    drafts.extend(test.iter().flat_map(Test::drafts));
    if drafts.is_empty() {
        return Err(ImportError::empty(FORM, "it has no test"));
    }
    Ok(drafts)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn opened(text: &str) -> Vec<Draft> {
        assert!(is_wrk(text.as_bytes()), "{text}");
        read(&mut Input::new("x", text.as_bytes()).unwrap()).unwrap()
    }

    #[test]
    fn short_runs_of_wrk2_are_known_by_their_rate() {
        let output = |command: &str, rates: &str| {
            format!(
                "{command}\nRunning 10s test @ http://h:1\n  4 threads and 50 connections\n  \
                 Thread Stats   Avg      Stdev     Max   +/- Stdev\n    Latency     1.75ms    1.11ms  \
                 13.44ms   89.33%\n    Req/Sec {rates}\n  10000 requests in 10.00s, 2.33MB read\n\
                 Requests/sec:    999.84\n"
            )
        };
        let rates = "1.00k   231.13     1.71k    89.47%";
        for (command, rates, form) in [
            ("$ ./wrk -t4 -c50 -d10s -R1000 http://h:1", rates, "wrk2 output"),
            ("wrk2 -t4 -c50 http://h:1", rates, "wrk2 output"),
            ("wrk --rate 1000 http://h:1", rates, "wrk2 output"),
            ("", "-nan      -nan   0.00      0.00%", "wrk2 output"),
            ("", "nan       nan   0.00      0.00%", "wrk2 output"),
            ("wrk -t4 -c50 -d10s http://h:1", rates, "output"),
            ("Unlike wrk2, this has no rate:", rates, "output"),
        ] {
            let drafts =
                opened(&(output(command, rates) + &output("wrk http://h:1", "1.00k 2.00 3.00 4%")));
            let forms: Vec<_> = drafts.iter().map(|draft| draft.about.form).collect();
            assert_eq!(forms, [form, "output"], "{command}");
        }
    }

    /// wrk2 prints the percentile 99 %, which lies between two rows of its spectrum.
    #[test]
    fn printed_percentiles_are_those_of_the_run() {
        let text = "Running 30s test @ http://h:1\n  2 threads and 100 connections\n  \
            Latency Distribution (HdrHistogram - Recorded Latency)\n 50.000%    8.61ms\n \
            99.000%    1.27s\n100.000%    1.42s\n  Detailed Percentile spectrum:\n       \
            Value   Percentile   TotalCount 1/(1-Percentile)\n       \
            1.317     0.000000            1         1.00\n       \
            8.615     0.500000        20000         2.00\n     \
            1231.871     0.989062        39563        91.43\n    \
            1276.927     0.990625        39625       106.67\n    \
            1415.167     1.000000        40000          inf\n\
            #[Mean    =       63.665, StdDeviation   =      223.374]\n\
            #[Max     =     1415.168, Total count    =        40000]\n\
            ----------------------------------------------------------\n  \
            60055 requests in 30.00s, 19.88MB read\nRequests/sec:   2001.70\n";
        let run = opened(text).remove(0).finish("x").unwrap();
        let times = run.latency[0].hist.histogram();
        let at = [0.5, 0.99].map(|p| (times.value_at_quantile(p) as f64 / 1e4).round() * 10.0);
        assert_eq!((at, run.latency[0].count), ([10.0, 1270.0], 40_000));
    }

    #[test]
    fn secrets_of_an_address_are_not_kept() {
        let text = "Running 1s test @ http://me:pw@h:1/a?token=x\n  1 threads and 1 connections\n  \
                    2 requests in 1.00s, 1KB read\nRequests/sec:  2.00\n";
        let run = opened(text).remove(0).finish("x").unwrap();
        let json = fwit_model::json::write(&run);
        assert!(!json.contains("pw") && !json.contains("token"), "{json}");
        assert_eq!(run.totals["/a"].issued, 2);
        assert!(run.nodes[0].url.ends_with("h:1"));
    }

    #[test]
    fn several_tests_are_several_runs_and_the_cut_off_one_says_so() {
        let output = |n: u32| {
            format!(
                "$ wrk …\nRunning 2s test @ http://h:1\n  1 threads and 1 connections\n  Thread Stats\n    \
                 Latency   635.91us    0.89ms  12.92ms   93.69%\n  {n} requests in 2.00s, 1KB read\n\
                 Requests/sec:  2.00\n"
            )
        };
        let text = output(4) + &output(5);
        let drafts = opened(&text[..text.len() - 30]);
        assert_eq!(drafts.len(), 2);
        assert!(!drafts[0].warnings().join(" ").contains("cut off"));
        assert!(drafts[1].warnings().join(" ").contains("cut off"));
        assert_eq!(drafts[0].given[0].max_us, Some(12_920));
        // autocannon's output begins in the same way.
        assert!(!is_wrk(b"Running 10s test @ http://h:1\n10 connections\n"));
    }
}
