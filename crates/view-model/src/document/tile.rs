//! A tile, which shows one figure of a result.

use fwit_analysis::judgement::{JudgedMetric, Metric, Scope};
use fwit_analysis::run::view::OperationKind;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::capitalize;

use crate::comparison::change::{ChangeDescription, format_number, unit_label};
use crate::tone::ColorTone;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetricTile {
    pub name: String,
    /// `p50`, `at 48 clients`.
    pub qualifier: String,
    /// The baseline's value.
    pub before: Option<String>,
    pub value: String,
    pub unit: String,
    pub tone: ColorTone,
    pub change: Option<(ColorTone, String)>,
}

impl MetricTile {
    pub fn new(name: &str, qualifier: &str, value: String, unit: &str) -> MetricTile {
        let name = name.into();
        let qualifier = qualifier.into();
        let unit = unit.into();
        MetricTile { name, qualifier, value, unit, ..MetricTile::default() }
    }

    /// A count of failures among `total`, which is highlighted unless it is zero.
    pub fn from_failures(name: &str, count: u64, total: &str) -> MetricTile {
        let value = crate::number_format::format_integer(count);
        let tone = if count > 0 { ColorTone::Bad } else { ColorTone::Plain };
        MetricTile { tone, ..MetricTile::new(name, "", value, &format!("of {total}")) }
    }

    /// Without a value yet.
    pub(super) fn from_metric(metric: &Metric) -> MetricTile {
        let statistic = Metric::new(metric.statistic, Scope::All).name;
        let (name, qualifier) = match &metric.scope {
            Scope::All if !metric.is_latency() => (capitalize(&metric.name), ""),
            Scope::All => ("Latency".into(), &*statistic),
            Scope::Kind(kind) => (kind_heading(*kind).into(), &*statistic),
            Scope::Operation(op) => (op.clone(), &*statistic),
        };
        MetricTile::new(&name, qualifier, "–".into(), unit_label(metric))
    }

    pub(super) fn from_change(judged: &JudgedMetric) -> MetricTile {
        let metric = &judged.estimate.metric;
        let Sides { baseline: before, candidate: value } =
            judged.estimate.values.map(|value| format_number(metric, value));
        let change = Some(ChangeDescription::new(judged).tone_and_text());
        MetricTile { before: Some(before), value, change, ..MetricTile::from_metric(metric) }
    }

    #[must_use]
    pub(super) fn qualified(self, text: &str) -> MetricTile {
        MetricTile { qualifier: format!("{} {text}", self.qualifier).trim().into(), ..self }
    }

    /// `Reads p50` and `424 → 42.6 ms (10× faster)`.
    pub fn label_and_value(&self) -> (String, String) {
        let before = self.before.as_ref().map(|before| format!("{before} → ")).unwrap_or_default();
        let change = self.change.as_ref().map(|(_, text)| format!(" ({text})")).unwrap_or_default();
        let unit = if self.value == "–" { "" } else { &self.unit };
        let value = format!("{before}{} {unit}", self.value).replace(" /", "/");
        let label = format!("{} {}", self.name, self.qualifier);
        (label.trim_end().into(), value.trim_end().to_owned() + &change)
    }
}

pub(super) fn kind_heading(kind: OperationKind) -> &'static str {
    if kind == OperationKind::Read { "Reads" } else { "Writes" }
}
