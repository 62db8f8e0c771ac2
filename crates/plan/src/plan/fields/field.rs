//! The description of one scalar field of a plan.

use std::borrow::Cow;

#[derive(Clone, Debug, PartialEq)]
pub struct PlanField {
    /// Its path in the plan file.
    pub path: Cow<'static, str>,
    /// The form section that shows the field. `None` if it is not in the form.
    pub section: Option<&'static str>,
    /// The load model that the field applies to. `None` if it applies to both.
    pub model: Option<&'static str>,
    pub label: Cow<'static, str>,
    pub unit: Option<FieldUnit>,
    /// One sentence for the form and the manual.
    pub description: &'static str,
    pub kind: PlanFieldKind,
    /// The text of its default.
    pub default: &'static str,
    /// `None` unless it has a number.
    pub range: Option<FieldRange>,
}

/// The type of a field's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlanFieldKind {
    /// Any text.
    Text,
    Integer,
    Number,
    /// A number of seconds. Its text may have a unit: `2m`.
    Seconds,
    /// True or false.
    Switch,
    /// Addresses of nodes, in any list format.
    Nodes,
    /// One of these options: the value in the file, and its label.
    Choice(&'static [(&'static str, &'static str)]),
}

/// The unit of a field's value in the plan file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldUnit {
    Seconds,
    Milliseconds,
    PerSecond,
    Requests,
    Bytes,
}

/// The valid values of a field, with both ends.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct FieldRange {
    pub min: f64,
    pub max: f64,
}

impl PlanField {
    /// Whether the field applies to this load model.
    pub fn applies_to_model(&self, load_model: &str) -> bool {
        self.model.is_none_or(|model| model == load_model)
    }

    /// What the form shows after the value.
    pub fn unit_symbol(&self) -> &'static str {
        match self.unit {
            Some(FieldUnit::Seconds) => "s",
            Some(FieldUnit::Milliseconds) => "ms",
            Some(FieldUnit::PerSecond) => "/s",
            Some(FieldUnit::Requests) => "requests",
            Some(FieldUnit::Bytes) => "bytes",
            None => "",
        }
    }
}

/// The builder of the table's entries.
impl PlanField {
    /// A field for both load models, which is in no section of the form.
    pub(super) const fn new(
        path: &'static str,
        label: &'static str,
        kind: PlanFieldKind,
    ) -> PlanField {
        PlanField {
            path: Cow::Borrowed(path),
            section: None,
            model: None,
            label: Cow::Borrowed(label),
            unit: None,
            description: "",
            kind,
            default: "",
            range: None,
        }
    }

    pub(super) const fn in_section(mut self, section: &'static str) -> PlanField {
        self.section = Some(section);
        self
    }

    pub(super) const fn for_model(mut self, model: &'static str) -> PlanField {
        self.model = Some(model);
        self
    }

    pub(super) const fn with_unit(mut self, unit: FieldUnit) -> PlanField {
        self.unit = Some(unit);
        self
    }

    pub(super) const fn with_default(mut self, default: &'static str) -> PlanField {
        self.default = default;
        self
    }

    pub(super) const fn with_description(mut self, description: &'static str) -> PlanField {
        self.description = description;
        self
    }

    pub(super) const fn with_range(mut self, min: f64, max: f64) -> PlanField {
        self.range = Some(FieldRange { min, max });
        self
    }
}
