//! Reads Gatling's `js/stats.json` and `js/global_stats.json` of its HTML report, which versions up
//! to 3.13.4 wrote, and its `simulation.log` as text, as versions up to 3.12 wrote it. Spec:
//! <https://github.com/gatling/gatling>, `StatsJsonTemplate` and `LogFileDataWriter`. Made with:
//! `gatling.sh -s Simulation`, 3.9 (by hand).
//!
//! Reads: counts, mean, maximum and percentiles of each request and of all; from the log, each
//! request, and when users started and ended. Ignores: groups and their times, because they are
//! sums of requests and pauses; minimum and deviation.
//! Clock: the log has the start and the end of each request, ms since 1970; the reports have no
//! times.
//! Loses: methods and addresses, which Gatling does not write; from the reports also the reasons of
//! failures, and all values over time.

use std::collections::BTreeMap;

use fwit_model::protocol::Kind;
use fwit_quantities::sample::Outcome;
use fwit_run::source::{Carries, Correction, GivenFile};
use serde::Deserialize;
use serde_json::Value;

use super::{Importer, Layout};
use crate::draft::{About, Draft, Sample, failure_of, kind_of};
use crate::error::ImportError;
use crate::input::Input;
use crate::units::from_ms;

/// The reports' figures.
pub const STATS: Importer = Importer {
    tool: "Gatling",
    form: "statistics",
    layout: Layout::Whole,
    recognizes: is_stats,
    read: read_stats,
};
/// The log as text.
pub const LOG: Importer = Importer {
    tool: "Gatling",
    form: "simulation.log",
    layout: Layout::Whole,
    recognizes: is_log,
    read: read_log,
};
/// Recognized files that can't be read.
pub const OTHERS: Importer = Importer {
    tool: "Gatling",
    form: "other file",
    layout: Layout::Whole,
    recognizes: is_other,
    read: refuse,
};

/// Gatling's default percentiles.
const PERCENTILES: [f64; 4] = [0.5, 0.75, 0.95, 0.99];
/// The operation of requests without a name.
const UNNAMED: &str = "request";
/// Deepest nesting of groups.
const DEPTH_MAX: usize = 50;
/// Largest accepted number of requests.
const COUNT_MAX: f64 = 1e12;

fn has(head: &[u8], what: &[u8]) -> bool {
    head.windows(what.len()).any(|w| w == what)
}

fn is_stats(head: &[u8]) -> bool {
    let object = head.trim_ascii_start().first() == Some(&b'{');
    object && has(head, b"\"numberOfRequests\"") && has(head, b"\"percentiles1\"")
}

fn is_log(head: &[u8]) -> bool {
    let line = |l: &[u8]| {
        let mut fields = l.split(|b| *b == b'\t');
        // Up to version 2.0, the simulation's class and name come before it.
        let is_run = fields.next() == Some(&b"RUN"[..]) || fields.nth(1) == Some(&b"RUN"[..]);
        is_run && l.iter().filter(|b| **b == b'\t').count() >= 4
    };
    head.split(|b| *b == b'\n').take(100).any(line)
}

fn is_other(head: &[u8]) -> bool {
    head.starts_with(b"var stats = {") && has(head, b"numberOfRequests")
}

fn refuse(_: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let message = "This is js/stats.js of Gatling’s HTML report, a script. Open the report’s \
                simulation.log instead.";
    Err(ImportError::Refused(message.into()))
}

pub(super) fn about(form: &'static str, carries: Carries) -> About {
    About {
        tool: "Gatling",
        form,
        unit: "ms",
        carries,
        corrected: Correction::Uncorrected,
        latency: "from the sending of a request to the last byte of its answer, connecting \
                  included; failed requests too",
    }
}

/// A figure of all requests, of successful ones and of failed ones. Each is a number, a string with
/// spaces and commas, or `-`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Three {
    total: Value,
    ok: Value,
    ko: Value,
}

fn number(value: &Value) -> Option<f64> {
    let found = match value {
        Value::Number(n) => n.as_f64(),
        Value::String(text) => text.trim().replace(',', "").parse().ok(),
        _ => None,
    };
    found.filter(|n| n.is_finite() && *n >= 0.0)
}

fn counted(value: &Value) -> Option<u64> {
    number(value).filter(|n| *n <= COUNT_MAX && n.fract() == 0.0).map(|n| n as u64)
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Stats {
    name: String,
    number_of_requests: Three,
    max_response_time: Three,
    mean_response_time: Three,
    percentiles1: Three,
    percentiles2: Three,
    percentiles3: Three,
    percentiles4: Three,
    mean_number_of_requests_per_second: Three,
}

impl Stats {
    fn counts(&self) -> Option<[u64; 3]> {
        let Three { total, ok, ko } = &self.number_of_requests;
        let (total, ok) = (counted(total)?, counted(ok)?);
        // Some versions write `-` if no request failed.
        let ko = counted(ko).unwrap_or(total.saturating_sub(ok));
        (ok + ko == total).then_some([total, ok, ko])
    }

    fn given(&self, op: Option<&str>, count: u64) -> GivenFile {
        let us = |three: &Three| number(&three.total).and_then(from_ms);
        let all = [&self.percentiles1, &self.percentiles2, &self.percentiles3, &self.percentiles4];
        let mut percentiles: Vec<(f64, u64)> = Vec::new();
        for (p, us) in PERCENTILES.into_iter().zip(all.map(us)) {
            let last = percentiles.last().map_or(0, |(_, us)| *us);
            percentiles.extend(us.filter(|us| *us >= last).map(|us| (p, us)));
        }
        GivenFile {
            op: op.map(Into::into),
            node: None,
            count,
            mean_us: us(&self.mean_response_time).map(|us| us as f64),
            max_us: us(&self.max_response_time),
            percentiles,
        }
    }
}

/// A group or a request of `stats.json`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Node {
    #[serde(rename = "type")]
    kind: String,
    name: String,
    path: String,
    stats: Stats,
    contents: BTreeMap<String, Node>,
}

fn read_stats(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let text = input.text()?;
    let form = "Gatling statistics";
    let broken = |e: serde_json::Error| {
        let place = format!("line {}, column {}", e.line(), e.column());
        ImportError::broken(form, place, e.to_string())
    };
    let mut draft = Draft::new(about("statistics", Carries::Percentiles));
    let whole: Value = serde_json::from_str(&text).map_err(broken)?;
    let stats = if whole.get("contents").is_some() || whole.get("stats").is_some() {
        let root: Node = serde_json::from_str(&text).map_err(broken)?;
        request_rows(&mut draft, &root, 0);
        root.stats
    } else {
        let stats: Stats = serde_json::from_str(&text).map_err(broken)?;
        draft.warn("It has the figures of all requests together only.");
        add_requests(&mut draft, "all requests", &stats);
        stats
    };
    let Some([total, ..]) = stats.counts() else {
        return Err(ImportError::broken(form, "numberOfRequests", "its counts do not add up"));
    };
    draft.given.insert(0, stats.given(None, total));
    let rate = number(&stats.mean_number_of_requests_per_second.total).filter(|r| *r > 0.0);
    draft.duration_s = rate.map(|rate| total as f64 / rate);
    draft.warn(
        "The percentiles are taken as 50, 75, 95 and 99, which are Gatling's \
         defaults: the file does not say which they are.",
    );
    draft.warn("Its duration is its requests over their rate: the file does not say it.");
    Ok(vec![draft])
}

fn request_rows(draft: &mut Draft, node: &Node, depth: usize) {
    if node.kind == "REQUEST" {
        let name = [&node.path, &node.name, &node.stats.name].into_iter().find(|n| !n.is_empty());
        add_requests(draft, name.map_or(UNNAMED, String::as_str), &node.stats);
    }
    if depth < DEPTH_MAX {
        node.contents.values().for_each(|child| request_rows(draft, child, depth + 1));
    }
}

fn add_requests(draft: &mut Draft, name: &str, stats: &Stats) {
    let Some([total, ok, ko]) = stats.counts() else {
        draft.warn("Requests whose counts are missing or do not add up were left out.");
        return;
    };
    let place = draft.place(name, kind(name), "");
    draft.count(place, Outcome::Ok, ok);
    if ko > 0 {
        let outcome = failure_of(0, "");
        draft.count(place, outcome, ko);
        draft.errors(place, outcome, "KO; the file does not say why", ko, None);
    }
    if total > 0 && draft.given.iter().all(|g| g.op.as_deref() != Some(name)) {
        draft.given.push(stats.given(Some(name), total));
    }
}

/// The kind of an operation, from the method at the beginning of its name. Without a method, it
/// counts as a read.
fn kind(name: &str) -> Kind {
    let word = name.rsplit(" / ").next().unwrap_or(name).split_whitespace().next();
    let known = ["GET", "HEAD", "OPTIONS", "POST", "PUT", "PATCH", "DELETE"];
    word.filter(|w| known.contains(w)).map_or(Kind::Read, kind_of)
}

fn read_log(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let mut draft = Draft::new(about("simulation.log", Carries::Samples));
    let (mut users, mut most) = (0_u32, 0_u32);
    let (mut wrong, mut first, mut number) = (0_u64, 0, 0);
    while let Some(line) = input.line()? {
        number += 1;
        let mut fields: Vec<&str> = line.split('\t').collect();
        if matches!(fields.get(2), Some(&("RUN" | "REQUEST" | "USER" | "GROUP"))) {
            // Up to version 2.0, a line has the scenario, the user, and then its kind.
            if let Some(first) = fields.get_mut(..3) {
                first.rotate_right(1);
            }
        }
        let read = match fields.first() {
            Some(&"RUN") => run(&mut draft, &fields),
            Some(&"REQUEST") => request(&mut draft, &fields),
            Some(&"USER") => {
                if fields.contains(&"START") {
                    users = users.saturating_add(1);
                } else if fields.contains(&"END") {
                    users = users.saturating_sub(1);
                }
                most = most.max(users);
                Some(())
            }
            // Other lines are groups, assertions, and errors of the script.
            _ => Some(()),
        };
        if read.is_none() {
            wrong += 1;
            first = if wrong == 1 { number } else { first };
        }
    }
    if wrong > 0 {
        draft.warn(format!(
            "Lines that can't be read were left out: {wrong}, the first is line {first}. The file \
             may be cut off."
        ));
    }
    draft.clients_planned = (most > 0).then_some(most);
    Ok(vec![draft])
}

/// A time, ms since 1970, as µs.
fn time_of(text: &str) -> Option<i64> {
    time(text.parse().ok()?)
}

/// Converts ms since 1970 to µs. `None` before 2001 and after 2201.
pub(super) fn time(ms: i64) -> Option<i64> {
    (1_000_000_000_000..7_300_000_000_000).contains(&ms).then(|| ms * 1_000)
}

fn run(draft: &mut Draft, fields: &[&str]) -> Option<()> {
    let at = fields.iter().position(|f| time_of(f).is_some())?;
    draft.started_us = fields.get(at).and_then(|f| time_of(f));
    let text = |field: Option<&&str>| field.map(|f| f.trim().to_string()).filter(|f| !f.is_empty());
    draft.version = text(fields.get(at + 2));
    let title = text(fields.get(at + 1)).or_else(|| text(fields.get(1)));
    draft.name = title.map(|title| format!("Gatling: {title}")).unwrap_or_default();
    Some(())
}

/// Reads the fields of a request: `REQUEST`, in old versions the scenario and the user, then
/// groups, name, start, end, status, message.
fn request(draft: &mut Draft, fields: &[&str]) -> Option<()> {
    let is = |i: usize, what: &str| fields.get(i) == Some(&what);
    let at = (4..10_usize).find(|i| {
        let timed =
            |back: usize| i.checked_sub(back).and_then(|i| time_of(fields.get(i)?)).is_some();
        (is(*i, "OK") || is(*i, "KO")) && timed(1) && timed(2)
    })?;
    let field = |back: usize| at.checked_sub(back).and_then(|i| fields.get(i)).copied();
    // Old versions write four times: start and end of the request, and of the answer.
    let four = field(3).and_then(time_of).is_some() && field(4).and_then(time_of).is_some();
    let before = if four { 4 } else { 2 };
    let (began, ended) = (time_of(field(before)?)?, time_of(field(1)?)?);
    let took_ms = u32::try_from(ended.checked_sub(began)? / 1_000).ok()?;
    let name = field(before + 1)?;
    let groups = if at > before + 2 { field(before + 2)? } else { "" };
    let op = &operation(groups.split(','), name);
    let message = fields.get(at + 1).map_or("", |m| m.trim());
    Answered { op, began_us: began, took_ms, ok: is(at, "OK") }.book(draft, message);
    Some(())
}

/// The operation of a request: its groups and its name. A request may have no name.
pub(super) fn operation<'a>(groups: impl Iterator<Item = &'a str>, name: &'a str) -> String {
    let name = if name.trim().is_empty() { UNNAMED } else { name };
    groups.filter(|group| !group.is_empty()).chain([name]).collect::<Vec<_>>().join(" / ")
}

/// One request in a log.
pub(super) struct Answered<'a> {
    /// Its groups and its name.
    pub(super) op: &'a str,
    /// Start, µs since 1970.
    pub(super) began_us: i64,
    pub(super) took_ms: u32,
    pub(super) ok: bool,
}

impl Answered<'_> {
    /// Adds it to a draft. `message`: Gatling's text about a failure.
    pub(super) fn book(&self, draft: &mut Draft, message: &str) {
        // `status.find.in(200,201), found 404`
        let found = message.rsplit_once("found ").and_then(|(_, n)| n.get(..3)?.parse().ok());
        let status = found.filter(|n| (100..600).contains(n)).unwrap_or_default();
        draft.sample(&Sample {
            op: self.op,
            kind: kind(self.op),
            url: "",
            began_us: Some(self.began_us),
            latency_us: from_ms(f64::from(self.took_ms)),
            outcome: match status {
                _ if self.ok => Outcome::Ok,
                // A check of the answer failed, so there was an answer.
                0 if message.contains(".find") => Outcome::Rejected,
                _ => failure_of(status, message),
            },
            redirected: false,
            client: None,
            status,
            error: message,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_can_not_be_read_is_refused_with_what_to_do() {
        let script = b"var stats = {\n type: \"GROUP\", \"numberOfRequests\": {";
        let mut message = String::new();
        crate::open("x", std::io::Cursor::new(script), &mut |_| true, &mut |found| {
            message = found.item.unwrap_err().to_string();
        });
        assert!(message.contains("a script") && message.contains("simulation.log"), "{message}");
    }

    #[test]
    fn requests_without_a_name_are_requests() {
        let log = "RUN\tshop.Basket\tbasket\t1793613600120\t \t3.9.5\n\
            REQUEST\t\t\t1793613600320\t1793613600327\tOK\t \n\
            REQUEST\tPay\t\t1793613600330\t1793613600350\tOK\t \n\
            REQUEST\t\tGET a\t1793613600355\t1793613600361\tOK\t \n";
        let draft = read_log(&mut Input::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        assert_eq!(draft.warnings(), Vec::<String>::new());
        let run = draft.finish("x").unwrap();
        let issued: Vec<_> = run.totals.iter().map(|(op, c)| (op.as_str(), c.issued)).collect();
        assert_eq!(issued, [("GET a", 1), ("Pay / request", 1), ("request", 1)]);

        let three = r#"{"total": 3, "ok": 3, "ko": 0}"#;
        let stats = format!(r#""numberOfRequests": {three}, "percentiles1": {three}"#);
        let text = format!(
            r#"{{"type": "GROUP", "stats": {{{stats}}}, "contents":
            {{"a": {{"type": "REQUEST", "stats": {{{stats}}}}}}}}}"#
        );
        let draft = read_stats(&mut Input::new("x", text.as_bytes()).unwrap()).unwrap().remove(0);
        let run = draft.finish("x").unwrap();
        assert_eq!(
            (run.totals["request"].issued, run.given[1].op.as_deref()),
            (3, Some("request"))
        );
    }

    #[test]
    fn the_log_of_2_0_has_its_kind_in_third_place() {
        let log = "shop.Basket\tbasket\tRUN\t1448309155252\t \t2.0\n\
            B\t1-0\tUSER\tSTART\t1448309155266\t0\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155292\t1448309155293\t1448309155604\t1448309155604\tOK\t \n\
            B\t1-0\tREQUEST\tPay\tPOST b\t1448309155633\t1448309155634\t1448309155963\t1448309155964\tKO\t\
            status.find.is(201), but actually found 500\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155692\t1448309155693\t1448309155704\t1448309155704\tKO\t\
            jsonPath($.x).find.exists, found nothing\n";
        assert!(is_log(log.as_bytes()));
        let draft = read_log(&mut Input::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        let run = draft.finish("x").unwrap();
        assert_eq!(run.totals["GET a"].rejected, 1);
        assert_eq!(run.totals["Pay / POST b"].unavailable, 1);
        assert_eq!(run.latency.iter().map(|l| l.max_us).max(), Some(331_000));
    }

    #[test]
    fn counts_are_numbers_or_texts() {
        let count_of = |text: &str| counted(&serde_json::from_str(text).unwrap());
        assert_eq!(
            (count_of("388"), count_of("\"   32,682\""), count_of("\"-\"")),
            (Some(388), Some(32_682), None)
        );
        assert_eq!((count_of("-1"), count_of("1e300"), count_of("1.5")), (None, None, None));
    }
}
