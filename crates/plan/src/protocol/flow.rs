//! Flows: operations in a fixed order. One *pass* through a flow owns its values and data rows.

use fwit_quantities::units::Micros;

use super::placeholder::DynamicValues;
use super::provenance::StepRecords;
use super::template::{TemplateValues, TextTemplate};

pub const MAX_FLOW_STEPS: usize = 1_000;

#[derive(Debug)]
pub struct Flow {
    pub name: String,
    /// Those that are on. At least one.
    pub steps: Vec<FlowStep>,
}

#[derive(Debug)]
pub struct FlowStep {
    /// The index of its operation.
    pub op: usize,
    /// The pause after it, if that is not the plan's.
    pub think: Option<Micros>,
    pub records: StepRecords,
    pub(super) fixed_values: Vec<(String, TextTemplate)>,
}

impl FlowStep {
    /// The values of `set`, with their names.
    pub fn generate_values(&self, dynamic: &dyn DynamicValues) -> Vec<(String, String)> {
        let values = TemplateValues { dynamic: Some(dynamic), ..TemplateValues::default() };
        let render = |(name, template): &(String, TextTemplate)| {
            (name.clone(), template.render(&values).into_owned())
        };
        self.fixed_values.iter().map(render).collect()
    }
}
