//! The default set-up of a new experiment.

use std::collections::BTreeMap;

use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;

use crate::experiment::format::{
    ExperimentDesign, ExperimentFile, FORMAT_NAME, MetricMargins, VariantSpec,
};

/// An experiment with the default design and this base plan.
pub fn default_experiment_file(
    plan: &Plan,
    name: &str,
    variants: Vec<VariantSpec>,
) -> ExperimentFile {
    let mut file = ExperimentFile {
        cleanup: None,
        format: FORMAT_NAME.into(),
        version: crate::experiment::format::EXPERIMENT_FORMAT_VERSION,
        id: String::new(),
        name: name.into(),
        labels: fwit_run_file::labels::UserLabels::default(),
        seed: plan.seed,
        base: to_plan_file(plan),
        variants,
        design: ExperimentDesign { extendable: true, ..ExperimentDesign::default() },
        margins: MetricMargins::default(),
        started_at: String::new(),
        finished_at: String::new(),
        ended: None,
        problem: None,
        environment: BTreeMap::new(),
        calibration: BTreeMap::new(),
        extended: Vec::new(),
        comparisons: Vec::new(),
        periods: Vec::new(),
        benchmark: None,
    };
    file.set_required_version();
    file
}

/// The design of a template experiment, which takes about three minutes. Files without a design
/// have longer periods.
pub(in crate::experiment) fn template_design() -> ExperimentDesign {
    ExperimentDesign {
        period_s: 8.0,
        settle_s: 2.0,
        extendable: true,
        ..ExperimentDesign::default()
    }
}
