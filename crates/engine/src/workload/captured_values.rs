//! The values that setup requests have captured from their responses.

use fwit_plan::protocol::ValueText;

#[derive(Default)]
pub(crate) struct CapturedValues(Vec<CapturedValue>);

struct CapturedValue {
    name: String,
    value: ValueText,
}

impl CapturedValues {
    /// An earlier value of the same name stays known, so that it can be masked.
    pub fn add(&mut self, names_and_values: &[(String, ValueText)]) {
        let new = names_and_values.iter().cloned();
        self.0.extend(new.map(|(name, value)| CapturedValue { name, value }));
    }

    /// Forgets the earlier values of these names.
    pub fn replace(&mut self, names_and_values: &[(String, ValueText)]) {
        self.0.retain(|known| names_and_values.iter().all(|(name, _)| *name != known.name));
        self.add(names_and_values);
    }

    /// The value that was captured last under this name.
    pub fn latest(&self, name: &str) -> Option<ValueText> {
        let captured = self.0.iter().rev().find(|captured| captured.name == name)?;
        Some(captured.value.clone())
    }

    /// Includes those that were replaced. The oldest comes first.
    pub fn all(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|captured| captured.value.text.as_str())
    }
}
