//! Words a single judged metric.

use fwit_quantities::ratio::{describe_ratio, describe_ratio_rounded_down};
use fwit_quantities::sides::Sides;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::text_format::format_percent;

use crate::grouping::run_names::capitalize_generated;
use crate::judgement::evidence::Estimate;
use crate::judgement::judge::JudgedMetric;
use crate::judgement::metric::Metric;
use crate::judgement::statistic::{Scope, Statistic};
use crate::run::columns::ValueUnit;
use crate::run::view::OperationKind;

const AT_LEAST: &str = "at least ";

impl Metric {
    pub(in crate::judgement) fn is_typical_latency(&self) -> bool {
        self.is_latency() && !self.is_tail() && self.column().is_some()
    }

    /// `reads` for their median, and otherwise its name.
    pub fn subject(&self) -> String {
        match &self.scope {
            Scope::Kind(OperationKind::Read) if self.is_typical_latency() => "reads".into(),
            Scope::Kind(_) if self.is_typical_latency() => "writes".into(),
            Scope::Operation(op) if self.is_typical_latency() => format!("“{op}”"),
            _ => self.name.clone(),
        }
    }
}

impl JudgedMetric {
    /// `48 % slower`. `at_least` precedes a size that is a bound.
    pub fn describe_size(&self, at_least: &str) -> String {
        let wording = self.estimate.metric.unit.ratio_wording();
        if let Some(ratio) = self.verdict.bound() {
            return format!("{at_least}{}", describe_ratio_rounded_down(ratio, wording));
        }
        let mark = match self.estimate {
            Estimate { is_lower_bound: true, .. } => ">",
            Estimate { is_approximate: true, .. } => "≈",
            _ => "",
        };
        format!("{mark}{}", describe_ratio(self.estimate.ratio, wording))
    }

    /// `reads 48 % slower`, or `errors rose from 0 % to 31.0 %`. `qualifier` precedes a size.
    pub fn describe(&self, qualifier: &str) -> String {
        let Estimate { metric, values, ratio, .. } = &self.estimate;
        let verb = if *ratio > 1.0 { "rose" } else { "fell" };
        if let Statistic::Share(class) = metric.statistic {
            let Sides { baseline: before, candidate: after } = values.map(format_percent);
            let op = metric.operation().map(|op| format!(" in “{op}”")).unwrap_or_default();
            return format!("{} {verb} from {before} to {after}{op}", class.label());
        }
        if metric.unit == ValueUnit::Count && (metric.counts_failures() || values.contains(&0.0)) {
            let Sides { baseline: before, candidate: after } =
                values.map(format_three_significant_digits);
            return format!("{} {verb} from {before} to {after}", metric.name);
        }
        format!("{} {qualifier}{}", metric.subject(), self.describe_size(AT_LEAST))
    }
}

/// `B is 48 % slower`, or `B: reads 48 % slower`.
pub fn describe_variant(name: &str, judged: &JudgedMetric, qualifier: &str) -> String {
    let metric = &judged.estimate.metric;
    let name = capitalize_generated(name);
    let is_overall = metric.is_typical_latency() && metric.scope == Scope::All;
    // “50 clients is slower” would not be English.
    let is_noun = !name.starts_with(|c: char| c.is_ascii_digit()) && !name.contains(", ");
    if is_overall && is_noun {
        return format!("{name} is {qualifier}{}", judged.describe_size(AT_LEAST));
    }
    format!("{name}: {}", judged.describe(qualifier))
}
