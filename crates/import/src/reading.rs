//! What some files leave open, and how the user chose to read it: the unit of times, the order of
//! dates, the decimal sign.

use crate::units::{MICROSECONDS, MILLISECONDS, NANOSECONDS, SECONDS, Unit};

/// A way to read something that the file leaves open.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Reading {
    /// The unit of its times.
    Times(Unit),
    /// Whether `03/04/2026` is the third of April, not the fourth of March.
    DayFirst(bool),
    /// Whether the comma in `1,234` is a decimal comma.
    DecimalComma(bool),
}

impl Reading {
    /// All readings, by the names that programs use.
    pub const ALL: [(&'static str, Reading); 8] = [
        ("s", Reading::Times(SECONDS)),
        ("ms", Reading::Times(MILLISECONDS)),
        ("us", Reading::Times(MICROSECONDS)),
        ("ns", Reading::Times(NANOSECONDS)),
        ("day-first", Reading::DayFirst(true)),
        ("month-first", Reading::DayFirst(false)),
        ("decimal-comma", Reading::DecimalComma(true)),
        ("decimal-point", Reading::DecimalComma(false)),
    ];

    /// By its name.
    pub fn of(name: &str) -> Option<Reading> {
        Reading::ALL.into_iter().find(|(known, _)| *known == name).map(|(_, reading)| reading)
    }

    pub fn name(self) -> &'static str {
        Reading::ALL.into_iter().find(|(_, reading)| *reading == self).map_or("", |(name, _)| name)
    }

    /// The other answers to the same question.
    pub fn others(self) -> Vec<Reading> {
        let same = |other: &Reading| {
            *other != self && std::mem::discriminant(other) == std::mem::discriminant(&self)
        };
        Reading::ALL.into_iter().map(|(_, reading)| reading).filter(same).collect()
    }
}

/// What the user chose. Of several answers to one question, the last is used.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Readings(pub Vec<Reading>);

impl Readings {
    fn last<T>(&self, value_of: impl Fn(&Reading) -> Option<T>) -> Option<T> {
        self.0.iter().rev().find_map(value_of)
    }

    pub(crate) fn unit(&self) -> Option<Unit> {
        self.last(|reading| match reading {
            Reading::Times(unit) => Some(*unit),
            _ => None,
        })
    }

    pub(crate) fn day_first(&self) -> Option<bool> {
        self.last(|reading| match reading {
            Reading::DayFirst(day) => Some(*day),
            _ => None,
        })
    }

    pub(crate) fn decimal_comma(&self) -> Option<bool> {
        self.last(|reading| match reading {
            Reading::DecimalComma(comma) => Some(*comma),
            _ => None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Item, open_as};

    fn open(text: &str, readings: &[&str]) -> fwit_run::wire::RunFile {
        let readings = Readings(readings.iter().filter_map(|name| Reading::of(name)).collect());
        let mut runs = Vec::new();
        let file = std::io::Cursor::new(text.as_bytes().to_vec());
        open_as(&readings, "x", file, &mut |_| true, &mut |found| match found.item {
            Ok(Item::Run(run)) => runs.push(*run),
            other => panic!("{other:?}"),
        });
        runs.remove(0)
    }

    fn offered(run: &fwit_run::wire::RunFile) -> Vec<&str> {
        run.source.as_ref().unwrap().readings.iter().map(String::as_str).collect()
    }

    #[test]
    fn a_unit_can_be_chosen_where_the_file_has_none() {
        let text = "Value Percentile TotalCount 1/(1-Percentile)\n1000 0.5 5 2\n9000 1.0 10\n";
        let assumed = open(text, &[]);
        assert_eq!(
            (assumed.latency[0].max_us, offered(&assumed)),
            (9_000_000, vec!["s", "us", "ns"])
        );
        let chosen = open(text, &["ns", "us"]);
        assert_eq!((chosen.latency[0].max_us, offered(&chosen)), (9_000, vec!["s", "ms", "ns"]));
        // This file states its unit.
        let with_unit = format!("latency (us)\n{text}");
        assert_eq!(
            (open(&with_unit, &["ms"]).latency[0].max_us, offered(&open(&with_unit, &[]))),
            (9_000, vec![])
        );
    }

    #[test]
    fn dates_and_numbers_can_be_read_in_the_other_way() {
        let header = "timeStamp,elapsed,label,responseCode,success\n";
        let dates = format!(
            "{header}03/04/2026 10:00:00,12,a,200,true\n03/04/2026 10:00:01,13,a,200,true\n"
        );
        assert!(open(&dates, &[]).started_at.starts_with("2026-03-04"));
        assert_eq!(offered(&open(&dates, &[])), ["day-first"]);
        let day = open(&dates, &["day-first"]);
        assert!(day.started_at.starts_with("2026-04-03") && offered(&day) == ["month-first"]);
        let clear = dates.replace("03/04/2026 10:00:01", "03/14/2026 10:00:01");
        assert!(open(&clear, &["day-first"]).started_at.starts_with("2026-03-04"));

        let numbers = header.replace(',', ";") + "1795814721500;1,234;a;200;true\n";
        let first = open(&numbers, &[]);
        assert_eq!((first.latency[0].max_us, offered(&first)), (1_234_000, vec!["decimal-comma"]));
        assert_eq!(open(&numbers, &["decimal-comma"]).latency[0].max_us, 1_234);
    }
}
