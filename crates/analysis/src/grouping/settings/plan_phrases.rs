//! Words a plan's field for the name of a run.

use fwit_plan::plan::fields::{field_label, format_field_value};

use super::plan_fields::STICKINESS_PATH;
use super::setting::{DifferingSetting, RunSetting};
use crate::generated_names::{NOT_STICKY, STICKY};
use crate::run::compare::PlanDifference;

const RATE_PATH: &str = "load.rate_per_s";
const PROTOCOL_PATH: &str = "cluster.dialect";

#[derive(Clone, Copy)]
enum ValueKind {
    On,
    Off,
    Absent,
    Other,
}

impl ValueKind {
    /// A [`PlanDifference`] has its values only as text. `value` is from [`format_field_value`].
    fn of_formatted(value: &str) -> ValueKind {
        match value {
            "yes" => ValueKind::On,
            "no" => ValueKind::Off,
            PlanDifference::ABSENT | "none" => ValueKind::Absent,
            _ => ValueKind::Other,
        }
    }
}

impl DifferingSetting {
    pub(in crate::grouping) fn from_plans(difference: &PlanDifference) -> DifferingSetting {
        let PlanDifference { field, values } = difference;
        let label = field_label(field);
        let runs = Vec::from_iter(values.iter().map(|value| {
            let value = format_field_value(field, value);
            RunSetting { phrase: describe_value(field, &label, &value), value }
        }));
        DifferingSetting {
            is_basic: field == STICKINESS_PATH,
            ..DifferingSetting::new(label, runs)
        }
    }
}

fn describe_value(field: &str, label: &str, value: &str) -> Option<String> {
    let label = label.to_lowercase();
    Some(match (field, ValueKind::of_formatted(value)) {
        (STICKINESS_PATH, ValueKind::On) => STICKY.into(),
        (STICKINESS_PATH, _) => NOT_STICKY.into(),
        (_, ValueKind::Absent) => return None,
        (_, ValueKind::On) => format!("{label} on"),
        (_, ValueKind::Off) => format!("{label} off"),
        (RATE_PATH, _) => format!("{}/s", value.strip_suffix(".0").unwrap_or(value)),
        (PROTOCOL_PATH, _) => value.into(),
        _ => format!("{label} {value}"),
    })
}
