//! Analyzes several experiments that lead to one verdict.

use fwit_run_file::RunFileError;

use super::analyze::analyze_among_others;
use super::format::ExperimentFile;
use super::view::ExperimentView;

/// The views of experiments that lead to one verdict, with p-values corrected for their number.
///
/// # Errors
/// If a period's run is inconsistent.
pub fn analyze_experiments_together(
    files: &[ExperimentFile],
) -> Result<Vec<ExperimentView>, RunFileError> {
    let smallest_p = |file: &ExperimentFile| {
        let comparisons = analyze_among_others(file, 0.0)?.comparisons;
        let primaries = comparisons.iter().flat_map(|comparison| &comparison.primaries);
        Ok(primaries.map(|metric| metric.p_corrected).fold(1.0, f64::min))
    };
    let smallest = files.iter().map(smallest_p).collect::<Result<Vec<f64>, RunFileError>>()?;
    let corrected = fwit_stats::multiplicity::hochberg_adjust(&smallest)
        .map_err(|error| super::compare::stats_error_to_file_error(&error))?;
    files.iter().zip(corrected).map(|(file, p)| analyze_among_others(file, p)).collect()
}
