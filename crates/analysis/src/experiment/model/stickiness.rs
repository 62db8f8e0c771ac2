//! The experiment “Sticky or not?”.

use std::collections::BTreeMap;

use fwit_plan::plan::Plan;
use serde_json::Value;

use super::defaults::{default_experiment_file, template_design};
use super::{Experiment, ExperimentVariant};
use crate::experiment::format::{ExperimentFile, VariantSpec};
use crate::generated_names::{NOT_STICKY, STICKY};

/// The fields in which the variants of “Sticky or not?” differ.
pub const STICKINESS_PATHS: [&str; 2] = ["disable_leader_stickiness", "send_to_leader"];

/// The experiment “Sticky or not?”: one plan, run with clients that send everything to the leader
/// and with clients that stay on their chosen node. Many systems never redirect, so sticky clients
/// use the leader that the nodes report.
pub fn stickiness_experiment(plan: &Plan) -> ExperimentFile {
    let [disable_stickiness, send_to_leader] = STICKINESS_PATHS;
    let not_sticky = BTreeMap::from([(disable_stickiness.to_owned(), Value::Bool(true))]);
    let mut sticky = BTreeMap::from([(disable_stickiness.to_owned(), Value::Bool(false))]);
    if plan.cluster.protocol.supports_leader_discovery() {
        sticky.insert(send_to_leader.to_owned(), Value::Bool(true));
    }
    let variants = vec![
        VariantSpec { name: NOT_STICKY.into(), changes: not_sticky },
        VariantSpec { name: STICKY.into(), changes: sticky },
    ];
    let mut file = default_experiment_file(plan, "Sticky or not?", variants);
    file.design = template_design();
    file
}

impl Experiment {
    /// Whether the variants differ only in whether clients stick to the leader.
    pub fn compares_only_stickiness(&self) -> bool {
        let neutral = |variant: &ExperimentVariant| {
            let mut plan = variant.plan.clone();
            plan.disable_leader_stickiness = false;
            plan.send_to_leader = false;
            plan
        };
        let sticky = |variant: &ExperimentVariant| !variant.plan.disable_leader_stickiness;
        let Some((first, others)) = self.variants.split_first() else { return false };
        let same = neutral(first);
        others.iter().all(|variant| sticky(variant) != sticky(first) && neutral(variant) == same)
    }
}
