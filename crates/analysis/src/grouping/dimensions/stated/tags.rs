//! The dimensions in the tags of runs.

use crate::grouping::dimensions::{Dimension, DimensionKind};
use crate::run::view::RunView;

/// Tags with these keys only tell repeats apart.
const IGNORED_TAG_KEYS: [&str; 8] = ["", "seed", "date", "time", "run", "repeat", "rep", "round"];

/// The keys and values of a run's `key=value` tags.
fn tags(run: &RunView) -> impl Iterator<Item = (&str, &str)> {
    let pairs = run.file.labels.tags.iter().filter_map(|tag| tag.split_once('='));
    pairs.map(|(key, value)| (key.trim(), value.trim()))
}

pub(in crate::grouping::dimensions) fn tag_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let mut dimensions = Vec::<Dimension>::new();
    for (key, _) in runs.iter().flat_map(|run| tags(run)) {
        if IGNORED_TAG_KEYS.contains(&key) || dimensions.iter().any(|known| known.name == key) {
            continue;
        }
        let values = runs.iter().map(|run| tag_value(run, key)).collect();
        dimensions.push(Dimension::new(DimensionKind::Tag, key, values));
    }
    dimensions
}

/// `a+b` if the run has several tags with this key.
fn tag_value(run: &RunView, key: &str) -> String {
    let values = tags(run).filter(|(own_key, _)| *own_key == key).map(|(_, value)| value);
    Vec::from_iter(values).join("+")
}
