//! Finds the first field in which a part's plan is not the expected one.

use fwit_plan::plan::serialization::PlanFile;

use crate::run::plan_fields::PlanFields;

/// The value of a plan that lacks the field.
const ABSENT: &str = "nothing";

pub(super) struct PlanMismatch {
    pub field: String,
    pub found: String,
    pub expected: String,
}

pub(super) fn find_plan_mismatch(found: &PlanFile, expected: &PlanFile) -> Option<PlanMismatch> {
    if found == expected {
        return None;
    }
    let found = fields_of(found);
    let expected = fields_of(expected);
    let field = found
        .paths()
        .chain(expected.paths())
        .find(|path| value_at(&found, path) != value_at(&expected, path))?;
    Some(PlanMismatch {
        field: field.into(),
        found: value_at(&found, field).into(),
        expected: value_at(&expected, field).into(),
    })
}

fn fields_of(plan: &PlanFile) -> PlanFields {
    serde_json::to_value(plan).map(|json| PlanFields::from_json(&json)).unwrap_or_default()
}

fn value_at<'a>(fields: &'a PlanFields, path: &str) -> &'a str {
    fields.value_at(path).unwrap_or(ABSENT)
}
