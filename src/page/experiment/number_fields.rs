//! The fields that edit single numbers in the text of an experiment's file.
//!
//! They work on untyped JSON, because the file may be invalid while the user types.

use fwit_plan::json;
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

    /// Text that is not a number is written as a string, so that the field keeps it. `None` if the
    /// file lacks the field's section.
    fn with_typed_text(self, mut file: Value, typed: String) -> Option<Value> {
        let section = file.get_mut(self.quantity.section())?.as_object_mut()?;
        let number =
            parse_decimal(&typed.replace(',', ".")).map(|number| number / self.quantity.scale());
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
pub(super) fn render_number_fields(text: RwSignal<String>) -> impl IntoView {
    FIELDS.map(|field| render_number_field(text, field))
}

fn render_number_field(text: RwSignal<String>, field: NumberField) -> impl IntoView {
    let NumberField { name, label, quantity } = field;
    let file = move || json::parse_json::<Value>(text.read().as_bytes()).ok();
    let shown =
        Memo::new(move |_| file().and_then(|file| field.text_in(&file)).unwrap_or_default());
    let set = move |typed: String| {
        if let Some(edited) = untrack(file).and_then(|file| field.with_typed_text(file, typed)) {
            text.set(json::to_pretty_string(&edited));
        }
    };
    view! {
        <label class="field">
            <span>{label}</span>
            <span class="field-box">
                <input type="text" id=format!("x-{name}") inputmode="decimal" prop:value=shown on:input:target=move |event| set(event.target().value()) />
                <span class="field-unit">{quantity.unit()}</span>
            </span>
        </label>
    }
}
