//! Names the caveats where there is no room for their sentences.

use fwit_analysis::judgement::caveat::Cause;

use crate::caveat_lines::Caveats;

/// The titles on one line. `None` without caveats.
pub fn caveats_line(caveats: &Caveats) -> Option<String> {
    let titles = Vec::from_iter(caveats.causes().map(Cause::title));
    (!titles.is_empty()).then(|| format!("Caveats: {}.", titles.join("; ")))
}
