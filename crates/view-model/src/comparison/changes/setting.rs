//! Words the change of one setting.

use fwit_analysis::grouping::settings::DifferingSetting;
use fwit_quantities::sides::Sides;

use crate::comparison::setting_labels::Subject;

/// The value of what a plan omits: an operation that it lacks, or a switch that is off.
const OMITTED: &str = "–";
/// The value of a switch that is on.
const ON: &str = "yes";

pub(super) fn describe_changed_setting(setting: &DifferingSetting, values: Sides<&str>) -> String {
    let Sides { baseline: before, candidate: after } = values;
    let subject = Subject::of(setting);
    let label = subject.label();
    match (subject, before, after) {
        (Subject::WeightOf { operation }, OMITTED, _) => format!("“{operation}” added"),
        (Subject::WeightOf { operation }, _, OMITTED) => format!("“{operation}” removed"),
        (_, OMITTED, ON) => format!("{label} no → yes"),
        (_, ON, OMITTED) => format!("{label} yes → no"),
        _ if setting.has_short_values() => format!("{label} {before} → {after}"),
        _ => label,
    }
}
