//! The values that setup requests have captured from their responses.

/// Values are only added, so that a replaced one is still known, and can be masked.
#[derive(Default)]
pub(crate) struct CapturedValues(Vec<CapturedValue>);

struct CapturedValue {
    name: String,
    value: String,
}

impl CapturedValues {
    pub fn add(&mut self, names_and_values: &[(String, String)]) {
        let new = names_and_values.iter().cloned();
        self.0.extend(new.map(|(name, value)| CapturedValue { name, value }));
    }

    /// The value that was captured last under this name.
    pub fn latest(&self, name: &str) -> Option<String> {
        let captured = self.0.iter().rev().find(|captured| captured.name == name)?;
        Some(captured.value.clone())
    }

    /// Includes those that were replaced. The oldest comes first.
    pub fn all(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|captured| captured.value.as_str())
    }
}
