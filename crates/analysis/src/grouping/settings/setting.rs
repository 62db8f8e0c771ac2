//! One setting in which runs differ.

/// Longer values are not shown outside the table of settings.
const MAX_SHORT_VALUE_CHARS: usize = 20;

/// The lists have one entry per run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DifferingSetting {
    pub label: String,
    pub values: Vec<String>,
    /// The value in a run's name: `20 clients`, `not sticky`. Empty if it does not name the run.
    pub phrases: Vec<String>,
    /// Whether it is the number of clients or stickiness, which are the first choice for names.
    pub is_basic: bool,
}

/// A setting in one run.
pub(super) struct RunSetting {
    pub value: String,
    /// `None` if the value does not name the run.
    pub phrase: Option<String>,
}

impl DifferingSetting {
    pub fn has_short_values(&self) -> bool {
        self.values.iter().all(|value| value.chars().count() <= MAX_SHORT_VALUE_CHARS)
    }

    pub(super) fn new(label: String, runs: Vec<RunSetting>) -> DifferingSetting {
        let (values, phrases) =
            runs.into_iter().map(|run| (run.value, run.phrase.unwrap_or_default())).unzip();
        DifferingSetting { label, values, phrases, is_basic: false }
    }

    /// `None` if all values are equal.
    pub(super) fn if_different(label: &str, runs: Vec<RunSetting>) -> Option<DifferingSetting> {
        let differs = runs.windows(2).any(|pair| pair[0].value != pair[1].value);
        differs.then(|| DifferingSetting::new(label.into(), runs))
    }
}
