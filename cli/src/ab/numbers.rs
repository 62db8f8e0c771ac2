//! Reads the numbers in a benchmark's output.

use std::io::Cursor;

use anyhow::{Context as _, Result, bail, ensure};
use fwit_present::figure::percent;
use fwit_report::experiment::benchmark::Number;
use fwit_report::experiment::view::MetricUnit;
use fwit_report::run::columns::Column;
use fwit_report::run::view::{Measure, RunView};
use fwit_stats::verdict::Metric;
use regex_lite::Regex;

use crate::files::{self, Opened};

/// With a larger share of failed requests, a period's numbers say nothing about the build's speed.
const FAILED_MAX: f64 = 0.05;

/// Units of time, in µs.
const TIMES: [(&[&str], f64); 5] = [
    (&["ns", "nsec", "nanoseconds"], 1e-3),
    (&["us", "µs", "μs", "usec", "usecs", "micros", "microseconds"], 1.0),
    (&["ms", "msec", "msecs", "millis", "milliseconds"], 1e3),
    (&["s", "sec", "secs", "second", "seconds"], 1e6),
    (&["min", "minutes"], 6e7),
];

/// Prefixes of rates. Tools choose them by the value, so they may change from period to period.
const PREFIXES: [(&str, f64); 3] = [("k", 1e3), ("m", 1e6), ("g", 1e9)];

pub struct Reader {
    /// A name, and two expressions: the whole flag, and the part after the name.
    wanted: Vec<(String, Vec<Regex>)>,
    /// Names, and whether higher is better.
    better: Vec<(String, bool)>,
    line: Regex,
    rate: Regex,
    colours: Regex,
}

impl Reader {
    /// The arguments are those of `--number` and `--better`.
    pub fn new(numbers: &[String], better: &[String]) -> Result<Reader> {
        let number = |flag: &String| {
            let wrong = || {
                format!(
                    "--number {flag}: write NAME=REGEX with one group, such as 'p99=([0-9.]+) ms'"
                )
            };
            let (name, expression) = flag.split_once('=').with_context(wrong)?;
            let after = Regex::new(&format!("(?m){expression}")).with_context(wrong)?;
            ensure!(after.captures_len() == 2 && !name.is_empty(), wrong());
            let whole = Regex::new(&format!("(?m){}=(?:{expression})", regex_lite::escape(name)))?;
            Ok((name.to_owned(), vec![whole, after]))
        };
        let direction = |flag: &String| match flag.rsplit_once('=') {
            Some((name, way @ ("lower" | "higher"))) => Ok((name.to_owned(), way == "higher")),
            _ => bail!("--better {flag}: write NAME=lower or NAME=higher"),
        };
        Ok(Reader {
            wanted: numbers.iter().map(number).collect::<Result<_>>()?,
            better: better.iter().map(direction).collect::<Result<_>>()?,
            line: Regex::new(r"^\s*([^:]{1,60}?)\.*\s*:\s*(\d+(?:[.,]\d+)*(?:[eE][-+]?\d+)?)(.*)")?,
            rate: Regex::new(r"(?i)/s(ec(ond)?)?\b|per sec|\b([rqt]ps|iops|throughput)\b")?,
            colours: Regex::new(r"\x1b\[[0-9;]*[A-Za-z]")?,
        })
    }

    /// The numbers of one period, with times in µs. There is at least one, and all are above zero.
    pub fn read(&self, output: &[u8]) -> Result<Vec<(Number, f64)>> {
        if self.wanted.is_empty()
            && let Ok(mut items) = files::read("output", Cursor::new(output), &Default::default())
            && let Some(Opened::Run(run)) = items.pop()
        {
            return of_run(&run.view);
        }
        let text =
            self.colours.replace_all(&String::from_utf8_lossy(output), "").replace('\r', "\n");
        if !self.wanted.is_empty() {
            return self
                .wanted
                .iter()
                .map(|(name, expressions)| self.find(name, expressions, &text))
                .collect();
        }
        let mut numbers: Vec<(Number, f64)> = Vec::new();
        for line in text.lines().filter_map(|line| self.line.captures(line)) {
            // Earlier lines with the same name show progress.
            numbers.retain(|(known, _)| known.name != line[1]);
            numbers.extend(self.number(&line[1], &line[2], &line[3]));
        }
        ensure!(
            !numbers.is_empty(),
            "it printed no time or rate above zero. Print lines such as `p99: 4.2 ms`, or use --number"
        );
        Ok(numbers)
    }

    /// The last match counts.
    fn find(&self, name: &str, expressions: &[Regex], text: &str) -> Result<(Number, f64)> {
        let found = expressions.iter().find_map(|regex| regex.captures_iter(text).last()?.get(1));
        let found =
            found.with_context(|| format!("its output has no match for --number {name}"))?;
        self.number(name, found.as_str(), text[found.end()..].lines().next().unwrap_or_default())
    }

    /// `after` is the rest of the value's line, which begins with its unit.
    fn number(&self, name: &str, value: &str, after: &str) -> Result<(Number, f64)> {
        let value = parse(value)
            .with_context(|| format!("{name} is “{value}”, not a number above zero"))?;
        let unit = after
            .split(|c: char| c.is_ascii_digit() || ",;".contains(c))
            .next()
            .unwrap_or_default()
            .to_lowercase();
        let word = unit
            .trim_start_matches([' ', '\t', '[', '('])
            .split(|c: char| !c.is_alphabetic())
            .next()
            .unwrap_or_default();
        let time =
            |word: &str| TIMES.iter().find(|(names, _)| names.contains(&word)).map(|time| time.1);
        let in_name =
            || time(name.trim_end_matches([')', ']']).rsplit_once(['(', '[', '_', ' '])?.1);
        let is_rate = self.rate.is_match(&unit) || self.rate.is_match(name);
        let (unit, scale, higher) = match time(word).or_else(|| in_name().filter(|_| !is_rate)) {
            Some(us) => (MetricUnit::Micros, us, Some(false)),
            None if is_rate => (MetricUnit::PerSecond, prefix(word), Some(true)),
            None => (MetricUnit::Plain, prefix(word), None),
        };
        let given = self.better.iter().find(|(known, _)| known == name).map(|(_, higher)| *higher);
        let higher_is_better = given.or(higher).with_context(|| {
            format!("{name} is neither a time nor a rate: add --better '{name}=lower' or '{name}=higher'")
        })?;
        let margin = Metric::throughput().margin;
        Ok((Number { name: name.into(), unit, higher_is_better, margin }, value * scale))
    }
}

/// The factor of `k`, `MB`, `GiB` or `Mops`; 1 for other words.
fn prefix(word: &str) -> f64 {
    let factor = PREFIXES.iter().find_map(|(prefix, factor)| match word.strip_prefix(prefix)? {
        "" | "b" | "ops" | "req" | "bytes" => Some(*factor),
        "ib" => Some(1024_f64.powf(factor.log10() / 3.0)),
        _ => None,
    });
    factor.unwrap_or(1.0)
}

/// A comma separates thousands if three digits follow, unless it follows a lone zero.
fn parse(text: &str) -> Option<f64> {
    let whole = text.trim().split('.').next()?;
    let is_grouped =
        !whole.starts_with('0') && whole.split(',').skip(1).all(|group| group.len() == 3);
    let plain = if is_grouped {
        whole.replace(',', "") + &text.trim()[whole.len()..]
    } else {
        text.trim().replace(',', ".")
    };
    plain.parse().ok().filter(|value| (1e-100..1e100).contains(value))
}

/// Throughput, the median or else the mean, and the highest of p99 and p95 that a tool reports.
fn of_run(run: &RunView) -> Result<Vec<(Number, f64)>> {
    let failed = run.total.error_share();
    ensure!(failed <= FAILED_MAX, "{} of its requests failed", percent(failed));
    let number = |column: Column, p: f64| {
        let value = column.compared(&run.total, Measure::Cluster).filter(|value| *value > 0.0)?;
        let unit = if column.is_latency() { MetricUnit::Micros } else { MetricUnit::PerSecond };
        let margin = Metric::latency("", p).margin;
        Some((
            Number { name: column.name(), unit, higher_is_better: !column.is_latency(), margin },
            value,
        ))
    };
    let centre = number(Column::Percentile(0), 0.5).or_else(|| number(Column::Mean, 0.5));
    let tail = number(Column::Percentile(3), 0.99).or_else(|| number(Column::Percentile(2), 0.95));
    let numbers: Vec<_> = [number(Column::Rate, 0.5), centre, tail].into_iter().flatten().collect();
    ensure!(!numbers.is_empty(), "its result has no answered requests");
    Ok(numbers)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `name value` with `+` if higher is better, or the error.
    fn read(number: &[&str], better: &[&str], output: &str) -> String {
        let owned = |flags: &[&str]| flags.iter().map(ToString::to_string).collect::<Vec<_>>();
        let shown = |(n, value): &(Number, f64)| {
            format!("{} {value}{}", n.name, if n.higher_is_better { "+" } else { "" })
        };
        let numbers =
            Reader::new(&owned(number), &owned(better)).and_then(|r| r.read(output.as_bytes()));
        numbers.map_or_else(
            |error| error.to_string(),
            |all| all.iter().map(shown).collect::<Vec<_>>().join(", "),
        )
    }

    #[test]
    fn times_and_rates_are_known_by_their_units() {
        for (output, wanted) in [
            (
                "SET: rps=9.0 (overall: 9.0)\r \rSET: 80000.50 requests per second, p50=0.3 msec\n",
                "SET 80000.5+",
            ),
            (
                "  Average:\t0.25 secs.\n  Requests/sec:\t1234.5\nkeys: 9",
                "Average 250000, Requests/sec 1234.5+",
            ),
            ("Requests per second:    5747.25 [#/sec]\r\n", "Requests per second 5747.25+"),
            ("put: 900 us\n\u{1b}[1mput:\u{1b}[0m 1,5ms\nget (ms): 2", "put 1500, get (ms) 2000"),
            (
                "a: 1,200 ops/s\nb: 1.5k ops/s\nc: 2 KiB/s\nd: 3 msgs/s",
                "a 1200+, b 1500+, c 2048+, d 3+",
            ),
        ] {
            assert_eq!(read(&[], &[], output), wanted);
        }
        assert!(
            read(&[], &[], "put: 5 ops/s\nput: 0 ops/s").contains("no time or rate above zero")
        );
    }

    #[test]
    fn flags_name_numbers_and_their_direction() {
        let p99 = ["p99=([0-9.]+) ms"];
        assert_eq!(read(&p99, &[], "p50=1 ms p99=4.5 ms max=9 ms"), "p99 4500");
        assert_eq!(read(&p99, &[], "99 % within 7 ms"), "p99 7000");
        assert!(read(&p99, &[], "refused").contains("no match for --number p99"));
        assert!(read(&[r"score=got (\d+)"], &[], "got 7").contains("add --better 'score=lower'"));
        assert_eq!(read(&[], &["score=higher"], "score: 7"), "score 7+");
        assert!(read(&["p99"], &[], "").contains("write NAME=REGEX"));
    }

    #[test]
    fn the_output_of_a_known_tool_needs_no_flags() {
        let numbers =
            read(&[], &[], include_str!("../../../crates/import/tests/fixtures/wrk/latency.txt"));
        assert!(
            numbers.starts_with("throughput ")
                && numbers.contains("+, p50 ")
                && numbers.contains(", p99 "),
            "{numbers}"
        );
    }

    #[test]
    fn any_output_gives_positive_numbers_or_an_error() {
        let pieces =
            ["a", ": ", "\n", "0", "17", ",", ".", "e999", " µs", "/s", "k", "İ", "(", "\u{1b}["];
        let mut random = fwit_stats::random::Stream::new(1, "output", 0);
        let readers = [vec![], vec!["n=(.)".into()]].map(|flags| Reader::new(&flags, &[]).unwrap());
        for reader in readers.iter().cycle().take(400) {
            let text: String =
                (0..8).map(|_| pieces[random.below(pieces.len() as _) as usize]).collect();
            let numbers = reader.read(format!("n: 1{text}").as_bytes()).unwrap_or_default();
            assert!(numbers.iter().all(|(_, value)| value.is_finite() && *value > 0.0), "{text}");
        }
    }
}
