//! How a run's value differs from the baseline's, in the same words on the page and in exports.
//! Words show it, so that nobody depends on colours.

use fwit_quantities::ratio::ratio_signs;
use fwit_quantities::units::three_digits;
use fwit_report::run::compare::{Change, Metric, Tendency, Unit};

use crate::document::Tone;
use crate::figure;
use crate::method::{CONTROL, SECTIONS};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeWords {
    /// `12.3 % slower`, followed by `: better` or `: worse` if it is one of them.
    pub words: String,
    pub tone: Tone,
    /// The difference in the metric's unit.
    pub title: String,
    /// Its 95 % interval, and an explanation of it.
    pub interval: Option<(String, String)>,
}

impl ChangeWords {
    /// A change of a metric.
    pub fn of(metric: &Metric, change: &Change) -> ChangeWords {
        // Errors are counted exactly. Any other change may be noise, unless its interval excludes
        // no change.
        let excludes = |[low, high]: [f64; 2]| low > 1.0 || high < 1.0;
        let sure = metric.unit == Unit::Share || change.interval.is_some_and(excludes);
        let tone = match change.tendency {
            Tendency::Better if sure => Tone::Good,
            Tendency::Worse if sure => Tone::Bad,
            _ => Tone::Plain,
        };
        let judged = match tone {
            Tone::Good => ": better",
            Tone::Bad => ": worse",
            _ => "",
        };
        let d = change.difference.abs();
        let size = match metric.unit {
            Unit::PerSecond => format!("{}/s", three_digits(d)),
            Unit::Micros => format!("{} ms", figure::ms(d)),
            Unit::Share => format!("{} points", three_digits(d * 100.0)),
            Unit::Count => three_digits(d),
        };
        ChangeWords {
            words: format!("{}{judged}", change.words),
            tone,
            title: format!(
                "{} by {size}",
                if change.difference < 0.0 { "lower" } else { "higher" }
            ),
            interval: change.interval.map(|ends| interval(metric.unit, ends, change.control)),
        }
    }
}

fn interval(unit: Unit, [low, high]: [f64; 2], control: Option<f64>) -> (String, String) {
    let held = if low <= 1.0 && high >= 1.0 { " It holds no change as well." } else { "" };
    let mut title = format!("95 % interval of the change.{held} {}", SECTIONS.title());
    if let Some(moved) = control {
        title += &format!("\n{}: {} by itself.", CONTROL.name, ratio_signs(moved));
    }
    (unit.words().range(low, high), title)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::compare::compare;
    use fwit_report::run::sample::sample;
    use fwit_report::run::view::Measure;

    #[test]
    fn a_change_reads_without_its_colour() {
        let c = compare(&[&sample("a", 1.0), &sample("b", 2.0)], &[], Measure::Cluster);
        let p50 = c.metrics.iter().find(|m| m.name == "p50").unwrap();
        let mut change = p50.changes[1].clone().unwrap();
        assert_eq!(ChangeWords::of(p50, &change).tone, Tone::Plain, "it may be noise");
        change.interval = Some([0.9, 2.2]);
        let noise = ChangeWords::of(p50, &change);
        assert!(noise.tone == Tone::Plain && noise.interval.unwrap().1.contains("holds no change"));
        change.interval = Some([1.8, 2.2]);
        let words = ChangeWords::of(p50, &change);
        assert_eq!((words.tone, words.title.as_str()), (Tone::Bad, "higher by 4.00 ms"));
        assert!(words.words.ends_with(": worse"), "{}", words.words);
    }
}
