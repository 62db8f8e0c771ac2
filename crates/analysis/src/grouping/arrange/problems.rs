//! Explains why a part of the user's choice was not followed.

use fwit_plan::plan::settings::short_name_of_path;

use crate::grouping::axes::find_dimension;
use crate::grouping::dimensions::Dimension;
use crate::grouping::layout::{BY_ALL, BY_RUN, GroupingChoice, NO_DIMENSION};

pub(super) fn describe_unknown_dimension(
    all: &[Dimension],
    choice: &GroupingChoice,
) -> Option<String> {
    let describe = |name: &str, keywords: &[&str]| {
        if name.is_empty() || keywords.contains(&name) || find_dimension(all, name).is_some() {
            return None;
        }
        let mut options = Vec::from_iter(all.iter().map(|known| known.name.as_str()));
        options.extend_from_slice(keywords);
        Some(format!("The runs don't differ in “{name}”. Choose one of: {}.", options.join(", ")))
    };
    describe(&choice.by, &[NO_DIMENSION, BY_RUN, BY_ALL])
        .or_else(|| describe(&choice.across, &[NO_DIMENSION]))
}

pub(super) fn describe_unknown_baseline(
    choice: &GroupingChoice,
    found: Option<usize>,
    names: &[String],
) -> Option<String> {
    if choice.baseline.is_empty() || found.is_some() {
        return None;
    }
    Some(format!("There is no group “{}”. Choose one of: {}.", choice.baseline, names.join(", ")))
}

pub(super) fn describe_ignored_across(
    choice: &GroupingChoice,
    by: &Dimension,
    across: Option<&Dimension>,
) -> Option<String> {
    let name = short_name_of_path(&choice.across);
    let is_followed = [NO_DIMENSION, ""].contains(&name)
        || across
            .is_some_and(|across| find_dimension(std::slice::from_ref(across), name).is_some());
    (!is_followed)
        .then(|| format!("“{name}” makes no rows, because it follows from “{}”.", by.name))
}
