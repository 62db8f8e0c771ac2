//! How figures changed from run to run: throughput, latencies and errors in order of time, from the
//! library's cards, and where the plan changed.
//!
//! May not enter: run files (a card has all the data, so that hundreds of runs can be shown at
//! once).
//! Invariant: no line connects runs of different plans or tools, or a real run with a simulated
//! one.
//! Tests: beside the code.

use fwit_chart::axis::Axis;
use fwit_chart::colour::ColourName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, Series};
use fwit_chart::number::Quantity;
use fwit_chart::region::{Marks, Region, RegionKind, Stretch};
use fwit_report::run::compare::{differences, letter};

use crate::charts::{Drawn, drawn};
use crate::form::{label, value_words};
use crate::library::{Card, CardKind};
use crate::source::has_time;

/// Most changes of the plan that are labelled in the charts: more labels would not be readable.
const NAMED: usize = 8;

/// A time in the user's time zone.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Moment {
    /// In words: `2026-12-18 14:03:10`.
    pub words: String,
    /// Seconds since 1970, in that time zone.
    pub seconds: f64,
}

#[derive(Clone, Debug, PartialEq)]
pub struct TrendRun {
    pub card: Card,
    /// When it began.
    pub began: Moment,
    /// A letter for its plan, tool and setting, which equal runs share.
    pub plan: String,
    /// How the plan differs from that of the run before: parts of a sentence. Empty if it does not
    /// differ.
    pub changed: Vec<String>,
    /// Its position on the x axis.
    x: f64,
    /// The number that the letter stands for.
    group: usize,
}

impl TrendRun {
    /// What changed, in short: `Clients: 50 → 100 and 2 more`. Empty if nothing changed.
    pub fn changed_words(&self) -> String {
        match self.changed.as_slice() {
            [] => String::new(),
            [one] => one.clone(),
            [first, more @ ..] => format!("{first} and {} more", more.len()),
        }
    }
}

/// Runs in the order in which they began.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Trend {
    /// The runs, oldest first.
    pub runs: Vec<TrendRun>,
    /// Number of runs that were left out because their files have no start time.
    pub without_time: usize,
    by_time: bool,
}

impl Trend {
    /// The trend of these runs, without experiments. `by_time`: positions on the axis follow from
    /// the start times; otherwise, distances are equal. `moment` converts a time (RFC 3339) to the
    /// user's time zone.
    pub fn of(cards: &[&Card], by_time: bool, moment: impl Fn(&str) -> Moment) -> Trend {
        let mut cards: Vec<&Card> =
            cards.iter().copied().filter(|card| card.kind == CardKind::Run).collect();
        cards.sort_by(|a, b| (&a.started_at, &a.id).cmp(&(&b.started_at, &b.id)));
        let all = cards.len();
        if by_time {
            cards.retain(|card| has_time(&card.started_at));
        }
        let mut settings: Vec<(&str, bool, u64)> = Vec::new();
        let mut runs: Vec<TrendRun> = Vec::with_capacity(cards.len());
        for (n, card) in cards.iter().enumerate() {
            let setting = (card.tool.as_str(), card.simulated, card.setting);
            let group = settings.iter().position(|s| *s == setting).unwrap_or_else(|| {
                settings.push(setting);
                settings.len() - 1
            });
            let began = moment(&card.started_at);
            let last = runs.last().map_or(f64::NEG_INFINITY, |run| run.x);
            runs.push(TrendRun {
                // Runs that began in the same second get different positions.
                x: if by_time { began.seconds.max(last + 1.0) } else { n as f64 + 1.0 },
                changed: match n.checked_sub(1).and_then(|before| cards.get(before)) {
                    Some(before) => changes(before, card),
                    None => Vec::new(),
                },
                card: (*card).clone(),
                began,
                plan: letter(group),
                group,
            });
        }
        Trend { runs, without_time: all - cards.len(), by_time }
    }

    /// Number of different plans.
    pub fn plans(&self) -> usize {
        self.runs.iter().map(|run| run.group + 1).max().unwrap_or_default()
    }

    /// The number of runs and plans, and notes on them, one sentence each.
    pub fn words(&self) -> Vec<String> {
        let (Some(first), Some(last)) = (self.runs.first(), self.runs.last()) else {
            return Vec::new();
        };
        let n = self.runs.len();
        let has_times = has_time(&first.card.started_at);
        let days = if has_times {
            format!(", from {} to {}", first.began.words, last.began.words)
        } else {
            String::new()
        };
        let mut words = vec![match self.plans() {
            1 => format!("{n} runs of one plan{days}."),
            plans => format!(
                "{n} runs of {plans} plans{days}. A line ends where the plan changes, because the \
                 difference may come from the plan."
            ),
        }];
        if self.runs.iter().any(|run| !run.card.tool.is_empty()) {
            words.push(
                "What other tools ran is not known: their plans count as one a tool.".to_string(),
            );
        }
        match self.without_time {
            0 => {}
            1 => words.push("One run is left out: its file does not say when it ran.".into()),
            n => {
                words.push(format!("{n} runs are left out: their files do not say when they ran."));
            }
        }
        words
    }

    /// Answers per second.
    pub fn throughput(&self) -> Result<Drawn, ChartError> {
        let axis = Axis::linear("answers", Quantity::PerSecond);
        self.chart("Throughput", axis, &[("answers", 0)])
    }

    /// p50, p95 and p99 of the latency.
    pub fn latency(&self) -> Result<Drawn, ChartError> {
        let axis = Axis::log("latency", Quantity::Micros);
        self.chart("Latency", axis, &[("p50", 1), ("p95", 2), ("p99", 3)])
    }

    /// The share of failed requests.
    pub fn errors(&self) -> Result<Drawn, ChartError> {
        self.chart("Errors", Axis::linear("failed", Quantity::Share), &[("errors", 4)])
    }

    /// A chart of figures over the runs. Runs that have intervals are shown with error bars.
    fn chart(&self, title: &str, y: Axis, series: &[(&str, usize)]) -> Result<Drawn, ChartError> {
        if self.runs.is_empty() {
            return Ok(None);
        }
        let x = self.runs.iter().map(|run| run.x).collect();
        let along = if self.by_time {
            Axis::linear("began", Quantity::Date)
        } else {
            Axis::linear("run", Quantity::Count)
        };
        let name = |run: &TrendRun| format!("{}, {}", run.card.name, run.began.words);
        let mut chart = LineChart::new(title, along, y, x)?
            .from_zero(true)
            .with_names(self.runs.iter().map(name).collect())?
            .with_marks(self.marks())
            .with_breaks(self.changes().map(|(n, _, _)| n).collect())
            .with_whiskers();
        for (place, (label, figure)) in series.iter().enumerate() {
            let value = |run: &TrendRun| figures(&run.card)[*figure].unwrap_or(f64::NAN);
            let ends = |run: &TrendRun| run.card.intervals.get(*figure).copied().flatten();
            let some = self.runs.iter().any(|run| ends(run).is_some());
            let edge = |i: usize| {
                self.runs.iter().map(|run| ends(run).map_or(f64::NAN, |ends| ends[i])).collect()
            };
            chart = chart.with(Series {
                label: (*label).to_string(),
                colour: ColourName::series(place),
                y: self.runs.iter().map(value).collect(),
                band: some.then(|| [edge(0), edge(1)]),
            })?;
        }
        Ok(drawn(chart))
    }

    /// Where the plan changes: the index of the run, the middle between its position and that of
    /// the run before, and the run.
    fn changes(&self) -> impl Iterator<Item = (usize, f64, &TrendRun)> {
        let pairs = self.runs.iter().zip(self.runs.iter().skip(1)).enumerate();
        pairs
            .filter(|(_, (a, b))| a.group != b.group)
            .map(|(n, (a, b))| (n + 1, f64::midpoint(a.x, b.x), b))
    }

    /// Marks for the charts: a line with a label at each change, and a lane that shows which plan
    /// was run.
    fn marks(&self) -> Marks {
        let (Some(first), Some(last)) = (self.runs.first(), self.runs.last()) else {
            return Marks::default();
        };
        let count = self.changes().count();
        if count == 0 {
            return Marks::default();
        }
        let thin = (last.x - first.x) * 0.001;
        let region = |(_, at, run): (usize, f64, &TrendRun)| Region {
            from: at - thin,
            to: at + thin,
            label: if count <= NAMED { run.changed_words() } else { String::new() },
            kind: RegionKind::Event,
        };
        let starts = std::iter::once((first.x, first)).chain(self.changes().map(|c| (c.1, c.2)));
        let ends = self.changes().map(|c| c.1).chain([last.x]);
        let stretch = |((from, run), to): ((f64, &TrendRun), f64)| Stretch {
            from,
            to,
            label: run.plan.clone(),
            colour: Some(ColourName::series(run.group)),
        };
        let lane = starts.zip(ends).map(stretch).collect();
        Marks { regions: self.changes().map(region).collect(), lane: ("plan".into(), lane) }
    }
}

/// Rate, p50, p95, p99 and share of errors; `None` if a run lacks the figure.
fn figures(card: &Card) -> [Option<f64>; 5] {
    let us = |us: Option<u64>| us.map(|us| us as f64);
    let ran = card.rate_per_s > 0.0 || card.errors > 0;
    [
        Some(card.rate_per_s),
        us(card.p50_us),
        us(card.p95_us),
        us(card.p99_us),
        ran.then_some(card.error_share),
    ]
}

/// The differences between two runs that are not due to chance or the cluster.
fn changes(before: &Card, card: &Card) -> Vec<String> {
    let mut list = Vec::new();
    let tool = |card: &Card| match (card.tool.as_str(), card.simulated) {
        ("", true) => "simulated".to_string(),
        ("", false) => "fwit".to_string(),
        (tool, _) => tool.to_string(),
    };
    if tool(before) != tool(card) {
        list.push(format!("Measured by: {} → {}", tool(before), tool(card)));
    }
    if before.setting != card.setting && before.tool.is_empty() && card.tool.is_empty() {
        let of_plan = differences(&[&before.plan, &card.plan]);
        list.extend(of_plan.iter().filter(|d| d.field != "seed").map(|d| {
            let words: Vec<String> = d.values.iter().map(|v| value_words(&d.field, v)).collect();
            format!("{}: {}", label(&d.field), words.join(" → "))
        }));
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::intervals::{RunSpread, Spread};
    use fwit_report::run::sample::sample;

    /// A run on the n-th day with this number of clients.
    fn run(day: usize, clients: usize) -> Card {
        let mut view = sample(&format!("r{day}"), 1.0 + day as f64 / 10.0);
        view.started_at = format!("2026-11-{:02}T10:00:00Z", day + 1);
        (view.plan.name, view.plan.seed) = (day.to_string(), day as u64);
        view.plan.load.clients = clients as u32;
        let rate = Some(Spread { value: 90.0, low: 80.0, high: 99.0 });
        view.spread = (day == 2).then(|| RunSpread { rate, ..RunSpread::default() });
        Card::of(&view, 1)
    }

    fn trend(cards: &[Card], by_time: bool) -> Trend {
        let day = |text: &str| text.get(8..10).and_then(|d| d.parse::<f64>().ok());
        let moment = |text: &str| Moment {
            words: text.chars().take(10).collect(),
            seconds: day(text).unwrap_or_default() * 86_400.0,
        };
        Trend::of(&cards.iter().rev().collect::<Vec<_>>(), by_time, moment)
    }

    #[test]
    fn a_change_of_the_plan_is_no_change_of_the_cluster() {
        let cards = [run(0, 50), run(1, 50), run(2, 100), run(3, 100), run(6, 50)];
        let trend = trend(&cards, false);
        let plans: String = trend.runs.iter().map(|run| run.plan.as_str()).collect();
        assert_eq!(plans, "AABBA", "seed and name are no plan");
        assert_eq!(trend.runs[2].changed_words(), "Clients: 50 → 100");
        assert!(trend.words()[0].starts_with("5 runs of 2 plans, from 2026-11-01 to 2026-11-07"));
        let chart = trend.throughput().unwrap().unwrap();
        assert!(chart.sentence().contains("Clients: 50 → 100"), "{}", chart.sentence());
        let table = chart.table();
        let row = table.rows(2, 1).next().unwrap();
        assert_eq!(row, ["run r2, 2026-11-03", "83.3/s", "80.0/s", "99.0/s"]);
    }

    #[test]
    fn runs_stand_evenly_or_where_they_began() {
        let mut cards = [run(0, 50), run(1, 50), run(6, 50)];
        cards[1].started_at = cards[0].started_at.clone();
        let places = |trend: &Trend| trend.runs.iter().map(|run| run.x).collect::<Vec<_>>();
        assert_eq!(places(&trend(&cards, false)), [1.0, 2.0, 3.0]);
        let spread = trend(&cards, true);
        assert!(spread.runs[2].x > 86_400.0 * 5.0, "{:?}", places(&spread));
        assert!(spread.latency().unwrap().is_some() && spread.errors().unwrap().is_some());
        cards[0].started_at = "1970-01-01T00:00:00Z".into();
        assert_eq!(trend(&cards, true).without_time, 1);
        assert_eq!(trend(&[], true).latency().unwrap().map(|_| ()), None);
    }

    #[test]
    fn other_tools_are_told_apart() {
        let k6 = Card { tool: "k6".into(), setting: 0, ..run(1, 50) };
        let trend = trend(&[run(0, 50), k6], false);
        assert_eq!(trend.runs[1].changed, ["Measured by: fwit → k6"]);
        assert_eq!(trend.plans(), 2);
    }
}
