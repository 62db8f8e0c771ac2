//! Omits data from a run until its link is short enough.

use fwit_run_file::format::RunFile;

use super::error::LinkError;
use super::omissions::{
    NOT_IN_COMPARISONS, OMISSION_ORDER, OMITTED_RESOLUTION_LABEL, OmittableData, SUMMARY_OMISSION,
};
use super::options::LinkOptions;
use super::pack::encode_link_at_resolution;
use super::shared_view::collect_shared_view;
use super::undisplayed::strip_undisplayed_data;
use crate::run::summary;
use crate::run::view::RunView;

/// Cells for each power of ten. A cell is 4 % or 12 % wide.
const FINE_CELLS_PER_DECADE: u32 = 60;
const COARSE_CELLS_PER_DECADE: u32 = 20;

/// Encodes a run as part of a URL, with as much detail as fits.
pub fn encode_run_link(file: &RunFile, options: &LinkOptions) -> Result<String, LinkError> {
    let view = summary::build_run_view(file);
    let mut run = file.clone();
    run.shared_view = collect_shared_view(file, options);
    strip_undisplayed_data(&mut run);
    note_omission(&mut run, OMITTED_RESOLUTION_LABEL);

    let unused_count = if options.is_for_comparison { NOT_IN_COMPARISONS } else { 0 };
    let (unused, optional) = OMISSION_ORDER.split_at(unused_count);
    for data in unused {
        omit(&mut run, data, options);
    }
    if options.is_summary {
        omit(&mut run, &SUMMARY_OMISSION, options);
    }

    if let Some(link) = encode_if_it_fits(&run, &view, options)? {
        return Ok(link);
    }
    for data in optional {
        if omit(&mut run, data, options)
            && let Some(link) = encode_if_it_fits(&run, &view, options)?
        {
            return Ok(link);
        }
    }
    Err(LinkError::TooLong)
}

/// Returns whether the run had such data.
fn omit(run: &mut RunFile, data: &OmittableData, options: &LinkOptions) -> bool {
    let was_present = (data.remove)(run, options);
    if was_present {
        note_omission(run, data.label);
    }
    was_present
}

fn note_omission(run: &mut RunFile, label: &str) {
    if !run.left_out.iter().any(|known| known == label) {
        run.left_out.push(label.into());
    }
}

/// At the finest resolution that fits. `view` is that of the complete run.
fn encode_if_it_fits(
    run: &RunFile,
    view: &RunView,
    options: &LinkOptions,
) -> Result<Option<String>, LinkError> {
    // Skips packing if the result would certainly be too long.
    let ops = run.series.seconds.iter().flat_map(|second| second.ops.values());
    let buckets: usize = ops.map(|op| op.cluster.bucket_counts().len()).sum();
    if buckets + run.series.seconds.len() > options.max_chars {
        return Ok(None);
    }
    let resolutions: &[u32] = if options.is_summary {
        &[COARSE_CELLS_PER_DECADE]
    } else {
        &[FINE_CELLS_PER_DECADE, COARSE_CELLS_PER_DECADE]
    };
    for cells_per_decade in resolutions {
        let link = encode_link_at_resolution(run, view, &options.selection, *cells_per_decade)?;
        if link.len() <= options.max_chars {
            return Ok(Some(link));
        }
    }
    Ok(None)
}
