//! The fields of `fwit ab --json`.

use std::path::Path;

use fwit_analysis::experiment::OverallVerdict;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_view_model::experiment::experiment_headline;

/// The machine-readable result. docs/reference/ab.md describes it.
pub fn result_json(view: &ExperimentView, file: Option<&Path>) -> serde_json::Value {
    let warnings = view.comparisons.iter().flat_map(|c| &c.warnings).chain(&view.notes);
    serde_json::json!({
        "verdict": OverallVerdict::of_experiment(view),
        "answer": experiment_headline(view).text,
        "warnings": Vec::from_iter(warnings),
        "pairs": view.pairs_used,
        "metrics": Vec::from_iter(view.comparisons.iter().flat_map(|c| &c.primaries)),
        "file": file.map(|path| path.display().to_string()),
    })
}
