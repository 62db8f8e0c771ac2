//! Interprets the label of a differing setting. The settings come from plans, measurements and other
//! tools, so a label is the only identity that all of them have.

use fwit_analysis::grouping::settings::DifferingSetting;

pub(super) fn is_seed(setting: &DifferingSetting) -> bool {
    setting.label == "Seed"
}

/// The label of such a field is only a path, such as `outages.0.at_s`.
pub(super) fn is_field_of_list_entry(setting: &DifferingSetting) -> bool {
    setting.label.split('.').any(|part| part.parse::<usize>().is_ok())
}

/// What a setting is about, in words that fit within a sentence.
pub(super) enum Subject {
    WeightOf { operation: String },
    Other(String),
}

const WEIGHT_PREFIX: &str = "weight of ";

impl Subject {
    pub fn of(setting: &DifferingSetting) -> Subject {
        let label = label_within_sentence(&setting.label);
        match label.strip_prefix(WEIGHT_PREFIX) {
            Some(operation) => Subject::WeightOf { operation: operation.into() },
            None => Subject::Other(label),
        }
    }

    pub fn label(&self) -> String {
        match self {
            Subject::WeightOf { operation } => format!("{WEIGHT_PREFIX}{operation}"),
            Subject::Other(label) => label.clone(),
        }
    }
}

/// An abbreviation such as `RTT` keeps its capital.
fn label_within_sentence(label: &str) -> String {
    let label = label.trim_start_matches("Simulated cluster, ").replace(", ", " ");
    let is_word = label.chars().nth(1).is_some_and(char::is_lowercase);
    if is_word { lowercase_first(&label) } else { label }
}

fn lowercase_first(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().into_iter().flat_map(char::to_lowercase).chain(chars).collect()
}
