//! The user's choices for what a file leaves ambiguous: the time unit, the date order and the
//! decimal separator.

use crate::units::{MICROSECONDS, MILLISECONDS, NANOSECONDS, SECONDS, TimeUnit};

/// One way to interpret something that is ambiguous in a file.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ValueInterpretation {
    /// The unit of the file's times.
    TimeUnit(TimeUnit),
    /// Whether `03/04/2026` is the third of April, not the fourth of March.
    DayFirst(bool),
    /// Whether the comma in `1,234` is a decimal comma.
    DecimalComma(bool),
}

impl ValueInterpretation {
    /// All interpretations, with their machine-readable names.
    pub const ALL: [(&'static str, ValueInterpretation); 8] = [
        ("s", ValueInterpretation::TimeUnit(SECONDS)),
        ("ms", ValueInterpretation::TimeUnit(MILLISECONDS)),
        ("us", ValueInterpretation::TimeUnit(MICROSECONDS)),
        ("ns", ValueInterpretation::TimeUnit(NANOSECONDS)),
        ("day-first", ValueInterpretation::DayFirst(true)),
        ("month-first", ValueInterpretation::DayFirst(false)),
        ("decimal-comma", ValueInterpretation::DecimalComma(true)),
        ("decimal-point", ValueInterpretation::DecimalComma(false)),
    ];

    pub fn from_name(name: &str) -> Option<ValueInterpretation> {
        ValueInterpretation::ALL
            .into_iter()
            .find(|(known, _)| *known == name)
            .map(|(_, interpretation)| interpretation)
    }

    pub(crate) fn name(self) -> &'static str {
        ValueInterpretation::ALL
            .into_iter()
            .find(|(_, interpretation)| *interpretation == self)
            .map_or("", |(name, _)| name)
    }

    /// The other interpretations of the same ambiguity.
    pub(crate) fn alternatives(self) -> Vec<ValueInterpretation> {
        let same = |other: &ValueInterpretation| {
            *other != self && std::mem::discriminant(other) == std::mem::discriminant(&self)
        };
        ValueInterpretation::ALL
            .into_iter()
            .map(|(_, interpretation)| interpretation)
            .filter(same)
            .collect()
    }
}

/// The interpretations that the user chose. If several apply to the same ambiguity, the last one
/// wins.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ImportOverrides(pub Vec<ValueInterpretation>);

impl ImportOverrides {
    fn find_last<T>(&self, value_of: impl Fn(&ValueInterpretation) -> Option<T>) -> Option<T> {
        self.0.iter().rev().find_map(value_of)
    }

    pub(crate) fn time_unit(&self) -> Option<TimeUnit> {
        self.find_last(|interpretation| match interpretation {
            ValueInterpretation::TimeUnit(unit) => Some(*unit),
            _ => None,
        })
    }

    pub(crate) fn day_first(&self) -> Option<bool> {
        self.find_last(|interpretation| match interpretation {
            ValueInterpretation::DayFirst(day) => Some(*day),
            _ => None,
        })
    }

    pub(crate) fn decimal_comma(&self) -> Option<bool> {
        self.find_last(|interpretation| match interpretation {
            ValueInterpretation::DecimalComma(comma) => Some(*comma),
            _ => None,
        })
    }
}

pub(crate) fn chosen_time_unit_warning(unit: TimeUnit) -> String {
    format!("Times were read as {}, as you chose: the file does not say their unit.", unit.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ImportedItem, import_file_with_overrides};

    fn import_with_overrides(text: &str, readings: &[&str]) -> fwit_run_file::format::RunFile {
        let readings = ImportOverrides(
            readings.iter().filter_map(|name| ValueInterpretation::from_name(name)).collect(),
        );
        let mut runs = Vec::new();
        let file = std::io::Cursor::new(text.as_bytes().to_vec());
        import_file_with_overrides(&readings, "x", file, &mut |_| true, &mut |found| match found
            .item
        {
            Ok(ImportedItem::Run(run)) => runs.push(*run),
            other => panic!("{other:?}"),
        });
        runs.remove(0)
    }

    fn offered_alternatives(run: &fwit_run_file::format::RunFile) -> Vec<&str> {
        run.source.as_ref().unwrap().readings.iter().map(String::as_str).collect()
    }

    #[test]
    fn a_unit_can_be_chosen_where_the_file_has_none() {
        let text = "Value Percentile TotalCount 1/(1-Percentile)\n1000 0.5 5 2\n9000 1.0 10\n";
        let assumed = import_with_overrides(text, &[]);
        assert_eq!(
            (assumed.latency[0].max_us, offered_alternatives(&assumed)),
            (9_000_000, vec!["s", "us", "ns"])
        );
        let chosen = import_with_overrides(text, &["ns", "us"]);
        assert_eq!(
            (chosen.latency[0].max_us, offered_alternatives(&chosen)),
            (9_000, vec!["s", "ms", "ns"])
        );
        // This file states its unit.
        let with_unit = format!("latency (us)\n{text}");
        assert_eq!(
            (
                import_with_overrides(&with_unit, &["ms"]).latency[0].max_us,
                offered_alternatives(&import_with_overrides(&with_unit, &[]))
            ),
            (9_000, vec![])
        );
    }

    #[test]
    fn date_order_and_decimal_separator_can_be_overridden() {
        let header = "timeStamp,elapsed,label,responseCode,success\n";
        let dates = format!(
            "{header}03/04/2026 10:00:00,12,a,200,true\n03/04/2026 10:00:01,13,a,200,true\n"
        );
        assert!(import_with_overrides(&dates, &[]).started_at.starts_with("2026-03-04"));
        assert_eq!(offered_alternatives(&import_with_overrides(&dates, &[])), ["day-first"]);
        let day = import_with_overrides(&dates, &["day-first"]);
        assert!(
            day.started_at.starts_with("2026-04-03")
                && offered_alternatives(&day) == ["month-first"]
        );
        let clear = dates.replace("03/04/2026 10:00:01", "03/14/2026 10:00:01");
        assert!(import_with_overrides(&clear, &["day-first"]).started_at.starts_with("2026-03-04"));

        let numbers = header.replace(',', ";") + "1795814721500;1,234;a;200;true\n";
        let first = import_with_overrides(&numbers, &[]);
        assert_eq!(
            (first.latency[0].max_us, offered_alternatives(&first)),
            (1_234_000, vec!["decimal-comma"])
        );
        assert_eq!(import_with_overrides(&numbers, &["decimal-comma"]).latency[0].max_us, 1_234);
    }
}
