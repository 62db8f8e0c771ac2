//! Tracks which series of a view's charts are hidden.

use std::collections::BTreeMap;

use fwit_chart::readout::LegendEntry;
use leptos::prelude::*;

/// The names of hidden series, by the title of their chart. A view that provides this context keeps
/// the hidden series of its charts there.
#[derive(Clone, Copy, Debug)]
pub struct HiddenSeries(pub RwSignal<BTreeMap<String, Vec<String>>>);

impl HiddenSeries {
    /// Returns the indices of the chart's hidden series, in ascending order.
    pub fn hidden_indices(self, title: &str, entries: &[LegendEntry]) -> Vec<usize> {
        self.0.with(|all| {
            let Some(names) = all.get(title) else { return Vec::new() };
            let off = entries.iter().filter(|e| names.contains(&e.label));
            off.filter_map(|e| e.series).collect()
        })
    }

    /// Saves the hidden series of a chart.
    pub fn set_hidden(self, title: &str, entries: &[LegendEntry], hidden: &[usize]) {
        let off = entries.iter().filter(|e| e.series.is_some_and(|n| hidden.contains(&n)));
        let names: Vec<String> = off.map(|e| e.label.clone()).collect();
        self.0.update(|all| {
            if names.is_empty() {
                all.remove(title);
            } else {
                all.insert(title.to_string(), names);
            }
        });
    }
}
