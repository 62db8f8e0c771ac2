//! Puts a judged change into words, for findings, tables and the details of checks.

use fwit_quantities::ratio::{describe_ratio, describe_ratio_rounded_down};
use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::ValueUnit;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::text_format::format_percent;

use super::evidence::{Estimate, Reason};
use super::generator_error::LoadGenerator;
use super::judge::JudgedMetric;
use super::metric::Metric;
use super::statistic::{Scope, Statistic};
use crate::run::view::OperationKind;

impl Reason {
    pub fn describe(self) -> String {
        match self {
            Reason::Responses(class) => return format!("the share of {} differs", class.label()),
            Reason::Mix => "the mix of operations differs",
            Reason::UnsentLoad => "a part of the load was never sent",
            Reason::OtherRate => "different rates were requested",
            Reason::FailuresInLatency => "the latencies include failed requests",
            Reason::GeneratorDelay(LoadGenerator::Browser) => {
                "the difference is within the browser's delay"
            }
            Reason::GeneratorDelay(_) => "the load generator delayed requests",
            Reason::ConnectionWait => "clients waited for connections",
            Reason::Rounding => "the difference is within the rounding of the files",
            Reason::LowerBound => "a value is only a lower bound",
            Reason::OtherLimit => "the limits differ",
            Reason::TwoPeaks => "the latencies have two peaks",
        }
        .into()
    }
}

const AT_LEAST: &str = "at least ";

impl Metric {
    pub fn is_typical_latency(&self) -> bool {
        matches!(self.statistic, Statistic::Mean | Statistic::P50)
    }

    /// `reads` for their median, and otherwise its name.
    pub fn subject(&self) -> String {
        // The group's place is only where its clients began, which needs more room than a headline has.
        if self.clients.is_some() && self.is_typical_latency() {
            return format!(
                "some clients' {}",
                Metric::new(self.statistic, self.scope.clone()).subject()
            );
        }
        match &self.scope {
            _ if self.statistic == Statistic::Spread => "reads".into(),
            Scope::Kind(OperationKind::Read) if self.is_typical_latency() => "reads".into(),
            Scope::Kind(_) if self.is_typical_latency() => "writes".into(),
            Scope::Operation(op) if self.is_typical_latency() => format!("“{op}”"),
            _ => self.name.clone(),
        }
    }
}

impl JudgedMetric {
    /// `slower`, `lower` or `more even`.
    pub fn comparative(&self) -> &'static str {
        let Estimate { metric, ratio, .. } = &self.estimate;
        match metric.statistic {
            Statistic::Spread if *ratio < 1.0 => "more even",
            Statistic::Spread => "less even",
            _ if metric.is_duration_of_fault() && *ratio < 1.0 => "shorter",
            _ if metric.is_duration_of_fault() => "longer",
            _ => metric.unit.ratio_wording().comparative(*ratio),
        }
    }

    /// `48 % slower`. `at_least` precedes a size that is a bound.
    pub fn describe_size(&self, at_least: &str) -> String {
        if self.estimate.metric.statistic == Statistic::Spread {
            return self.comparative().into();
        }
        if self.estimate.metric.is_duration_of_fault() {
            let Sides { baseline, candidate } = self.estimate.values;
            let bound = match self.estimate {
                Estimate { is_lower_bound: true, .. } => at_least,
                Estimate { is_approximate: true, .. } => "≈",
                _ => "",
            };
            return format!(
                "{bound}{:.1} s {}",
                (candidate - baseline).abs() / 1e6,
                self.comparative()
            );
        }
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
        let qualifier = if metric.statistic == Statistic::Spread { "" } else { qualifier };
        format!("{} {qualifier}{}", metric.subject(), self.describe_size(AT_LEAST))
    }
}
