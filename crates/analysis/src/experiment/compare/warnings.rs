//! The warnings about the periods of two compared variants.

use fwit_quantities::sides::Sides;
use fwit_run_file::format::RunFile;
use fwit_run_file::traffic_notes::describe_redirects;

use crate::experiment::client_delay;
use crate::experiment::metrics::PeriodMetrics;
use crate::judgement::caveat::{Cause, Caveats};

pub(super) fn list_warnings(
    names: Sides<&str>,
    runs: Sides<&[&RunFile]>,
    periods: Sides<&[&PeriodMetrics]>,
) -> Caveats {
    let mut warnings = Caveats::default();
    warnings.add(Cause::Timing, client_delay::generator_overload_warning(names, periods));
    for (name, runs) in names.into_iter().zip(runs) {
        warnings.add(Cause::Redirects, describe_redirects(name, runs));
        let unsent = runs.iter().find_map(|run| run.describe_unsent_load());
        warnings.add(
            Cause::UnsentLoad,
            unsent.map(|unsent| format!("In a period of “{name}”, {unsent}.")),
        );
    }
    warnings
}
