//! Rules against a baseline, such as `get.service.p95 +5 %`: decides whether a run is worse than
//! the baseline by more than the allowed change, and not only by noise.
//!
//! Invariant: a change is a regression only if noise can't explain that it is beyond the limit. All
//! rules of one run together give a false alarm in at most 5 of 100 cases, as far as noise within
//! the two runs is concerned. The intervals do not cover what changed between the runs (time of
//! day, other load). If delays of the machine that sent the load could explain the whole
//! regression, the rule is not judged.

use fwit_model::plan::threshold::{Metric, Stat, subject};
use fwit_quantities::ratio::{ratio_range, ratio_signs};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::{Micros, decimal};
use fwit_stats::sections::{Estimate, FEWEST_SECONDS, RunEstimates, section_values};

use super::{Seconds, grain, problem};
use crate::run::columns::Column;
use crate::run::compare::FAILURES;
use crate::run::view::{PERCENTILES, Row, RunView};
use fwit_run::wire::RunFile;

/// The number that a rule is about.
#[derive(Clone, Copy, Debug, PartialEq)]
enum What {
    /// Answers per second.
    Rate,
    /// A percentile, 0 to 1, of one of the latencies.
    Percentile(Measure, f64),
}

/// How much worse than the baseline a metric may be.
#[derive(Clone, Debug, PartialEq)]
pub struct Rule {
    /// The rule's text, trimmed.
    pub text: String,
    op: Option<String>,
    what: What,
    /// The largest allowed ratio, or, if below 1, the smallest.
    limit: f64,
}

/// The result of a rule.
#[derive(Clone, Debug, PartialEq)]
pub enum Judgement {
    /// The metric got worse by more than the limit.
    Worse,
    /// The metric did not get worse by more than the limit.
    Holds,
    /// Noise alone could explain a change beyond the limit. Contains why that can't be decided.
    Open(String),
    /// The rule can't be judged. Contains why, and what to do.
    Unknown(String),
}

/// A rule with its result.
#[derive(Clone, Debug, PartialEq)]
pub struct Judged {
    /// The rule's text.
    pub text: String,
    /// Its result.
    pub judgement: Judgement,
    /// The change with its interval, as text; empty if it is not known.
    pub words: String,
}

/// Parses a rule for these operations: `[OPERATION.]MEASURE.PERCENTILE +N %`, or `rate -N %`.
pub fn parse(text: &str, ops: &[&str]) -> Result<Rule, String> {
    let text = text.trim();
    let wrong = |why: &str| format!("“{text}”: {why}");
    let Some(at) = text.find(['+', '-', '−']) else {
        return Err(wrong("write how much worse it may be, such as “get.cluster.p95 +5 %”"));
    };
    let (left, right) = text.split_at(at);
    let (op, metric) = subject(left.trim(), ops).map_err(|(_, why)| wrong(&why))?;
    let what = match metric {
        Metric::Rate => What::Rate,
        Metric::Latency(Measure::Wait, _) => {
            return Err(wrong("a wait is not kept by second: choose cluster or response"));
        }
        Metric::Latency(measure, Stat::Percentile(p)) => What::Percentile(measure, p),
        Metric::Latency(..) => {
            return Err(wrong("a mean and a maximum have no interval: choose a percentile"));
        }
        Metric::Errors => {
            return Err(wrong(
                "errors need no baseline: write a threshold into the plan, such as “errors < 1%”",
            ));
        }
        Metric::LostEvents | Metric::LostEventShare => {
            return Err(wrong("write a threshold into the plan, such as “events.lost = 0”"));
        }
        Metric::Health => return Err(wrong("health has no interval: write a threshold")),
    };
    let falls = !right.starts_with('+');
    let number = right.trim_start_matches(['+', '-', '−']).trim();
    match (what, falls) {
        (What::Rate, false) => {
            let better = format!("more is better: write “{} -{number}”", left.trim());
            return Err(wrong(&better));
        }
        (What::Percentile(..), true) => {
            let better = format!("less is better: write “{} +{number}”", left.trim());
            return Err(wrong(&better));
        }
        _ => {}
    }
    let share = number.strip_suffix('%').and_then(|n| decimal(n.trim())).map(|n| n / 100.0);
    let share = share.filter(|s| *s >= 0.0 && (!falls || *s < 1.0));
    let share = share.ok_or_else(|| wrong("the change is not a number of %, such as +5 %"))?;
    let limit = if falls { 1.0 - share } else { 1.0 + share };
    Ok(Rule { text: text.into(), op, what, limit })
}

/// A run to judge.
#[derive(Clone, Copy, Debug)]
pub struct Side<'a> {
    pub file: &'a RunFile,
    pub view: &'a RunView,
}

impl Side<'_> {
    fn row(&self, op: Option<&str>) -> Option<&Row> {
        match op {
            None => Some(&self.view.total),
            Some(op) => self.view.by_op.iter().find(|row| row.op.as_deref() == Some(op)),
        }
    }
}

/// Why a run can't be a baseline for rules, if it can't.
pub fn unfit(run: Side<'_>) -> Option<String> {
    let seconds = Seconds::of(run.file, Measure::Cluster);
    if seconds.len() < FEWEST_SECONDS {
        return Some(format!("rules need {FEWEST_SECONDS} s of measured time"));
    }
    let found = RunEstimates::new(&seconds.cells(None), &[0.5]);
    problem("It", seconds.len(), found.as_ref())
}

/// Percentiles of service times are judged by latencies at the cluster, as long as the redirected
/// requests are at most this share of the requests above the percentile.
const REDIRECTED_MAX: f64 = 0.1;

/// Judges a run by all rules.
pub fn judge(rules: &[Rule], baseline: Side<'_>, run: Side<'_>) -> Vec<Judged> {
    // Each rule gets an equal share of the 5 %.
    let level = 1.0 - 0.05 / rules.len().max(1) as f64;
    let judged = |rule: &Rule| {
        let (judgement, words) = match change(rule, baseline, run, level) {
            Ok(change) => (change.judge(rule, baseline, run), change.words()),
            Err(why) => (Judgement::Unknown(why), String::new()),
        };
        Judged { text: rule.text.clone(), judgement, words }
    };
    rules.iter().map(judged).collect()
}

/// For rules on latencies: a text if more requests failed than in the baseline.
fn failures(rule: &Rule, baseline: Side<'_>, run: Side<'_>) -> Option<String> {
    let share = |side: Side<'_>| side.row(rule.op.as_deref()).map_or(0.0, Row::error_share);
    let (before, now) = (share(baseline), share(run));
    (rule.what != What::Rate && now > before + FAILURES).then(|| {
        let percent = |share: f64| format!("{:.1} %", 100.0 * share);
        format!(
            "{} of the requests failed instead of {}: those that fail are in no latency",
            percent(now),
            percent(before)
        )
    })
}

/// A text if delays of the machine that sent the load could explain a whole regression: without
/// those beyond the baseline's, the interval would not be beyond the limit.
fn own_delay(
    rule: &Rule,
    [low, high]: [f64; 2],
    baseline: Side<'_>,
    run: Side<'_>,
) -> Option<String> {
    let before = baseline.file.health.own_delay_us.unwrap_or_default();
    let after = run.file.health.own_delay_us?;
    let delays = [0, 1].map(|i| after[i].saturating_sub(before[i]));
    let row = run.row(rule.op.as_deref())?;
    let (delay, value) = match rule.what {
        What::Rate => (delays[0], row.response.at_us[0]),
        What::Percentile(measure, p) => {
            let place = PERCENTILES.iter().position(|known| *known == p)?;
            (delays[usize::from(p > 0.5)], Column::Percentile(place).value(row, measure)? as u64)
        }
    };
    let left = 1.0 - delay.min(value) as f64 / value.max(1) as f64;
    let without = if rule.what == What::Rate { high / left } else { low * left };
    let explains = if rule.limit < 1.0 { without >= rule.limit } else { without <= rule.limit };
    explains.then(|| {
        format!(
            "this machine delayed requests by up to {} more, which could explain that",
            Micros(delay)
        )
    })
}

/// A change from the baseline.
struct Change {
    ratio: f64,
    /// The interval of the ratio, or why there is none.
    interval: Result<[f64; 2], String>,
    /// The smallest and the largest ratio of a section of the run to one of the baseline.
    sections: [f64; 2],
}

impl Change {
    fn words(&self) -> String {
        let [low, high] = *self.interval.as_ref().unwrap_or(&self.sections);
        format!("{} ({})", ratio_signs(self.ratio), ratio_range(low, high))
    }

    /// A regression is proven by the interval, or if each section of the run is worse than each of
    /// the baseline by more than the limit. In equal runs of a minute whose seconds have a
    /// correlation of 0.95, that happens in 0.5 % of pairs with a limit of 10 %, and in 1.7 % with
    /// 5 %.
    fn judge(&self, rule: &Rule, baseline: Side<'_>, run: Side<'_>) -> Judgement {
        let interval = self.interval.as_ref().ok();
        let proof = interval.into_iter().chain([&self.sections]);
        let mut worse = proof.filter(|found| is_beyond(rule.limit, **found) == Some(true));
        if let Some(found) = worse.next() {
            return own_delay(rule, *found, baseline, run).map_or(Judgement::Worse, |why| {
                Judgement::Unknown(format!("{}, but {why}", self.words()))
            });
        }
        if let Some(why) = failures(rule, baseline, run) {
            return Judgement::Unknown(format!("{}, but {why}", self.words()));
        }
        match &self.interval {
            Err(why) => Judgement::Open(why.clone()),
            Ok(found) if is_beyond(rule.limit, *found).is_none() => Judgement::Open(
                "the interval is too wide to exclude the limit: a longer run, or `fwit \
                 experiment`, can decide"
                    .into(),
            ),
            Ok(_) => Judgement::Holds,
        }
    }
}

/// Whether an interval is beyond the limit; `None` if it includes the limit.
fn is_beyond(limit: f64, [low, high]: [f64; 2]) -> Option<bool> {
    let (beyond, within) =
        if limit < 1.0 { (high < limit, low >= limit) } else { (low > limit, high <= limit) };
    (beyond || within).then_some(beyond)
}

/// How a metric changed from the baseline, or why it can't be compared.
fn change(rule: &Rule, baseline: Side<'_>, run: Side<'_>, level: f64) -> Result<Change, String> {
    let op = rule.op.as_deref();
    let name = op.unwrap_or("all operations");
    let measure = match rule.what {
        What::Rate => Measure::Cluster,
        What::Percentile(Measure::Service, p) => {
            // For all other requests, both measures are equal. So the percentile's rank moves at
            // most by the number of redirected requests, which is a tenth of those above it.
            let few = REDIRECTED_MAX * (1.0 - p);
            let many = |row: &Row| row.redirected as f64 > few * row.issued as f64;
            if [baseline, run].iter().any(|side| side.row(op).is_some_and(many)) {
                return Err(format!(
                    "Too many requests of {name} were redirected, and a run keeps by second what the \
                     cluster took with its redirects, not the last hop alone: write cluster \
                     instead of service."
                ));
            }
            Measure::Cluster
        }
        What::Percentile(measure, _) => measure,
    };
    let percentile = match rule.what {
        What::Rate => None,
        What::Percentile(_, p) => Some(p),
    };
    let sections = |label: &str, side: Side<'_>| -> Result<Sections, String> {
        if side.row(op).is_none_or(|row| row.answers() == 0) {
            return Err(format!("{label} has no answers of {name}."));
        }
        let seconds = Seconds::of(side.file, measure);
        let cells = seconds.cells(op);
        let found = RunEstimates::new(&cells, &percentile.map_or(Vec::new(), |p| vec![p]));
        let problem = || problem(label, seconds.len(), found.as_ref());
        let values = section_values(&cells, percentile).ok_or_else(|| {
            problem().unwrap_or_else(|| {
                format!(
                    "{label} has too few answers of {name} above this percentile in a sixth of its \
                     time: choose a lower percentile, or measure longer."
                )
            })
        })?;
        let estimate = found.as_ref().and_then(|found| match percentile {
            None => found.rate,
            Some(_) => found.at.first().copied().flatten(),
        });
        Ok(Sections { values, estimate: estimate.ok_or_else(|| problem().unwrap_or_default()) })
    };
    let (first, second) = (sections("The baseline", baseline)?, sections("The run", run)?);
    let grain = match rule.what {
        What::Rate => 0.0,
        What::Percentile(..) => grain(first.least()).max(grain(second.least())),
    };
    let wider = |[low, high]: [f64; 2]| [low / (1.0 + grain), high * (1.0 + grain)];
    let apart = wider([second.least() / first.most(), second.most() / first.least()]);
    let shown = shown_ratio(rule, baseline, run);
    let (ratio, interval) = match (first.estimate, second.estimate) {
        (Ok(first), Ok(second)) => {
            let (ratio, interval) = second.over(&first, level);
            // The histograms of whole runs have a higher resolution than those of seconds, so the
            // interval is moved to the ratio that is shown.
            let shown = shown.unwrap_or(ratio);
            let [low, high] = wider(interval).map(|end| end * shown / ratio);
            (shown, Ok([low.min(shown), high.max(shown)]))
        }
        (Err(why), _) | (_, Err(why)) => (shown.ok_or_else(|| why.clone())?, Err(why)),
    };
    Ok(Change { ratio, interval, sections: apart })
}

/// A metric in the sections of a run.
struct Sections {
    values: Vec<f64>,
    /// That of the whole run, or why it has no interval.
    estimate: Result<Estimate, String>,
}

impl Sections {
    fn least(&self) -> f64 {
        self.values.iter().copied().fold(f64::MAX, f64::min)
    }

    fn most(&self) -> f64 {
        self.values.iter().copied().fold(f64::MIN, f64::max)
    }
}

/// The ratio that tables and comparisons show.
fn shown_ratio(rule: &Rule, baseline: Side<'_>, run: Side<'_>) -> Option<f64> {
    let value = |side: Side<'_>| {
        let row = side.row(rule.op.as_deref())?;
        match rule.what {
            What::Rate => Some(row.rate_per_s),
            What::Percentile(measure, p) => {
                let i = PERCENTILES.iter().position(|known| *known == p)?;
                Column::Percentile(i).value(row, measure)
            }
        }
    };
    let (first, second) = (value(baseline)?, value(run)?);
    (first > 0.0 && second > 0.0).then_some(second / first)
}

#[cfg(test)]
mod tests {
    use super::*;

    const OPS: [&str; 2] = ["get", "set"];

    #[test]
    fn rules_are_read_or_refused_with_what_to_write() {
        let rule = parse(" get.service.p95 +5 % ", &OPS).unwrap();
        assert_eq!((rule.text.as_str(), rule.op.as_deref()), ("get.service.p95 +5 %", Some("get")));
        assert_eq!(rule.what, What::Percentile(Measure::Service, 0.95));
        assert!((rule.limit - 1.05).abs() < 1e-9);
        assert!((parse("rate −10%", &OPS).unwrap().limit - 0.9).abs() < 1e-9);
        for (text, wanted) in [
            ("get.service.p95", "+5 %"),
            ("get.service.p95 +5", "+5 %"),
            ("rate -100 %", "+5 %"),
            ("rate +5 %", "write “rate -5 %”"),
            ("get.cluster.p95 -5 %", "write “get.cluster.p95 +5 %”"),
            ("fly.cluster.p50 +1 %", "“fly” is not an operation"),
            ("wait.p50 +1 %", "choose cluster"),
            ("cluster.max +1 %", "choose a percentile"),
            ("errors +1 %", "threshold"),
        ] {
            let error = parse(text, &OPS).unwrap_err();
            assert!(error.contains(wanted), "{text}: {error}");
        }
    }

    #[test]
    fn only_an_interval_beyond_the_limit_is_a_regression() {
        assert_eq!(is_beyond(1.05, [1.051, 1.2]), Some(true));
        assert_eq!(is_beyond(1.05, [1.04, 1.2]), None);
        assert_eq!(is_beyond(1.05, [0.9, 1.05]), Some(false));
        assert_eq!(is_beyond(0.9, [0.8, 0.89]), Some(true));
        assert_eq!(is_beyond(0.9, [0.85, 0.95]), None);
        assert_eq!(is_beyond(0.9, [0.9, 1.1]), Some(false));
    }
}
