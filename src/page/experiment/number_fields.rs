//! The fields that edit single numbers in the text of an experiment's file.
//!
//! They work on untyped JSON, because the file may be invalid while the user types.

use fwit_plan::json;
use fwit_plan::plan::duration::parse_duration_to_seconds;
use fwit_quantities::units::parse_decimal;
use leptos::prelude::*;
use serde_json::Value;

/// The part of a period that is not measured, after the user has changed its length.
const SETTLE_FRACTION: f64 = 0.25;
/// Numbers are shown with up to six decimals, which hides the error of scaling a fraction.
const ROUNDING_FACTOR: f64 = 1e6;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Quantity {
    Count,
    /// In seconds. The time to settle follows it.
    PeriodLength,
    /// The field has a percentage, and the file a fraction.
    Margin,
}

impl Quantity {
    fn unit(self) -> &'static str {
        match self {
            Quantity::Count => "",
            Quantity::PeriodLength => "s",
            Quantity::Margin => "%",
        }
    }

    /// The object in the file that has such numbers.
    fn section(self) -> &'static str {
        match self {
            Quantity::Count | Quantity::PeriodLength => "design",
            Quantity::Margin => "margins",
        }
    }

    fn parse(self, text: &str) -> Option<f64> {
        let text = text.replace(',', ".");
        match self {
            Quantity::Count => text.trim().parse::<u32>().ok().map(f64::from),
            Quantity::PeriodLength => parse_duration_to_seconds(&text),
            Quantity::Margin => parse_decimal(text.trim().trim_end_matches('%')),
        }
    }

    /// The field's number divided by the file's.
    fn scale(self) -> f64 {
        if self == Quantity::Margin { 100.0 } else { 1.0 }
    }
}

#[derive(Clone, Copy)]
struct NumberField {
    /// Its key in the file.
    name: &'static str,
    label: &'static str,
    quantity: Quantity,
}

const FIELDS: [NumberField; 5] = [
    NumberField { name: "pairs", label: "Pairs", quantity: Quantity::Count },
    NumberField { name: "period_s", label: "Period", quantity: Quantity::PeriodLength },
    NumberField { name: "throughput", label: "Throughput margin", quantity: Quantity::Margin },
    NumberField { name: "p50", label: "p50 margin", quantity: Quantity::Margin },
    NumberField { name: "p99", label: "p99 margin", quantity: Quantity::Margin },
];

impl NumberField {
    fn text_in(self, file: &Value) -> Option<String> {
        match &file[self.quantity.section()][self.name] {
            Value::String(typed) => Some(typed.clone()),
            value => {
                let number = value.as_f64()? * self.quantity.scale();
                Some(((number * ROUNDING_FACTOR).round() / ROUNDING_FACTOR).to_string())
            }
        }
    }

    /// `None` if the file has a valid number in this field, or nothing.
    fn describe_problem(self, file: &Value) -> Option<String> {
        let expected = if self.quantity == Quantity::Count { "a whole number" } else { "a number" };
        let is_invalid = self.quantity.parse(&self.text_in(file)?).is_none();
        is_invalid.then(|| format!("{} must be {expected}.", self.label))
    }

    /// Text that is not a number is written as a string, so that the field keeps it. `None` if the
    /// file lacks the field's section.
    fn with_typed_text(self, mut file: Value, typed: String) -> Option<Value> {
        let section = file.get_mut(self.quantity.section())?.as_object_mut()?;
        let number = self.quantity.parse(&typed).map(|number| number / self.quantity.scale());
        if let (Some(period_s), Quantity::PeriodLength) = (number, self.quantity) {
            section.insert("settle_s".into(), (SETTLE_FRACTION * period_s).into());
        }
        // As text, 10.0 becomes the integer that the file needs.
        let value = number.and_then(|number| json::parse_json(number.to_string().as_bytes()).ok());
        section.insert(self.name.into(), value.unwrap_or(typed.into()));
        Some(file)
    }
}

/// `text` is the experiment's file.
pub(super) fn describe_first_problem(text: &str) -> Option<String> {
    let file = json::parse_json::<Value>(text.as_bytes()).ok()?;
    FIELDS.iter().find_map(|field| field.describe_problem(&file))
}

/// `text` is the experiment's file.
pub(super) fn render_number_fields(text: RwSignal<String>) -> impl IntoView {
    FIELDS.map(|field| render_number_field(text, field))
}

fn render_number_field(text: RwSignal<String>, field: NumberField) -> impl IntoView {
    let NumberField { name, label, quantity } = field;
    let file = move || json::parse_json::<Value>(text.read().as_bytes()).ok();
    // While the field has the focus, it keeps the user's spelling of the number.
    let as_typed = RwSignal::new(None);
    let shown =
        Memo::new(move |_| as_typed.get().or_else(|| field.text_in(&file()?)).unwrap_or_default());
    let problem = Memo::new(move |_| field.describe_problem(&file()?));
    let set = move |typed: String| {
        as_typed.set(Some(typed.clone()));
        if let Some(edited) = untrack(file).and_then(|file| field.with_typed_text(file, typed)) {
            text.set(json::to_pretty_string(&edited));
        }
    };
    view! {
        <label class="field" class:field-wrong=move || problem.read().is_some()>
            <span>{label}</span>
            <span class="field-box">
                <input type="text" id=format!("x-{name}") inputmode="decimal" prop:value=shown on:input:target=move |event| set(event.target().value()) on:blur=move |_| drop(as_typed.try_set(None)) />
                <span class="field-unit">{quantity.unit()}</span>
            </span>
            <span class="problems" role="alert">{move || problem.get().map(|text| view! { <p>{text}</p> })}</span>
        </label>
    }
}
