//! Reduces the metrics that an output repeats to one value for each distinct name.

use std::collections::BTreeMap;

use fwit_analysis::experiment::view::MetricUnit;

use super::metric::MetricValue;

/// The headings above a line; empty if there is none.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct SectionHeadings<'a> {
    /// The last banner, such as `== SET ==`.
    pub banner: &'a str,
    /// The last plain heading after it.
    pub heading: &'a str,
}

/// A metric's value, and where it was found.
pub(super) struct Occurrence<'a> {
    /// Among all values of the text.
    pub position: usize,
    pub section: SectionHeadings<'a>,
    pub value: MetricValue,
}

/// The values are in the order of their first occurrence.
pub(super) fn last_values_with_distinct_names(
    found: Vec<Occurrence<'_>>,
    warnings: &mut Vec<String>,
) -> Vec<MetricValue> {
    let mut kept = Vec::new();
    for mut same_name in group_last_values_by_name(found, warnings).into_values() {
        make_names_distinct(&mut same_name);
        kept.append(&mut same_name);
    }
    kept.sort_by_key(|occurrence| occurrence.position);
    kept.into_iter().map(|occurrence| occurrence.value).collect()
}

/// A metric that is repeated within a section keeps its first position, and gets its last value.
fn group_last_values_by_name<'a>(
    found: Vec<Occurrence<'a>>,
    warnings: &mut Vec<String>,
) -> BTreeMap<String, Vec<Occurrence<'a>>> {
    let mut by_name: BTreeMap<String, Vec<Occurrence<'a>>> = BTreeMap::new();
    for new in found {
        let name = &new.value.number.name;
        let list = by_name.entry(name.clone()).or_default();
        let same = list.iter().rposition(|known| {
            known.section == new.section && known.value.number == new.value.number
        });
        let Some(index) = same else {
            list.push(new);
            continue;
        };
        let warning = format!("“{name}” appears several times. Only its last value is compared.");
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
        list[index].value = new.value;
    }
    by_name
}

/// Adds the headings that differ between metrics of one name, and the units that differ from the
/// last one's.
fn make_names_distinct(same_name: &mut [Occurrence<'_>]) {
    let Some(last) = same_name.last() else { return };
    let last_unit = last.value.number.unit;
    let banners_differ = same_name.iter().any(|other| other.section.banner != last.section.banner);
    let headings_differ =
        same_name.iter().any(|other| other.section.heading != last.section.heading);
    for Occurrence { section, value, .. } in same_name {
        let mut prefix = String::new();
        for (title, differs) in
            [(section.banner, banners_differ), (section.heading, headings_differ)]
        {
            if differs && !title.is_empty() {
                prefix.extend([title, ": "]);
            }
        }
        let suffix = match value.number.unit {
            unit if unit == last_unit => "",
            MetricUnit::Micros => " (time)",
            MetricUnit::PerSecond => " (rate)",
            MetricUnit::Plain => " (count)",
        };
        value.number.name = format!("{prefix}{}{suffix}", value.number.name);
    }
}
