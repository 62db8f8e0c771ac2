//! Flows: operations in a fixed order. One *pass* through a flow owns its values and data rows.

use fwit_quantities::units::Micros;

use super::login_stage::LoginStage;
use super::placeholder::{DynamicValues, ValueText};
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
    pub think: Option<ThinkTime>,
    pub retry: Option<Retry>,
    /// Whether the pass goes on after its failure.
    pub continues_on_failure: bool,
    /// The indices of the earlier steps whose values or records it needs.
    pub suppliers: Vec<usize>,
    pub login_stage: LoginStage,
    pub records: StepRecords,
    pub(super) fixed_values: Vec<(String, TextTemplate)>,
}

impl FlowStep {
    /// Whether its `set` has a value with this name.
    pub fn sets(&self, name: &str) -> bool {
        self.fixed_values.iter().any(|(other, _)| other == name)
    }

    /// The values of `set`, with their names.
    pub fn generate_values(&self, dynamic: &dyn DynamicValues) -> Vec<(String, ValueText)> {
        let values = TemplateValues { dynamic: Some(dynamic), ..TemplateValues::default() };
        let render = |(name, template): &(String, TextTemplate)| {
            (name.clone(), template.render(&values).into_owned().into())
        };
        self.fixed_values.iter().map(render).collect()
    }
}

/// How a read is repeated until its response meets `expect`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retry {
    /// From the start of one try to that of the next.
    pub interval: Micros,
    /// From the first try to the deadline.
    pub timeout: Micros,
}

/// A pause of `min`, plus a uniform random part of `jitter`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ThinkTime {
    pub min: Micros,
    pub jitter: Micros,
}

impl ThinkTime {
    /// `share` is from 0 to 1.
    pub fn at(self, share: f64) -> Micros {
        self.min + Micros((share * self.jitter.0 as f64) as u64)
    }
}
