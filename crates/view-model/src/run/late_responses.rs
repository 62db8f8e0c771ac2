//! Explains a rate that leaves out many responses, because they arrived after the run's end.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::{Micros, format_planned_duration};

use crate::number_format::{format_count_with_noun, format_integer};

/// Why the rate is lower than the number of successes suggests, if that is by much.
pub fn late_responses_note(run: &RunView) -> Option<String> {
    const MIN_LATE_SHARE: f64 = 0.1;
    let successes = run.total.successes();
    let late = successes.saturating_sub(run.total.completed);
    (run.file.source.is_none() && late as f64 > MIN_LATE_SHARE * successes as f64).then(|| {
        format!(
            "The rate leaves out {} of {}, which arrived after the measured {}. For a true \
             rate, run much longer than a request takes.",
            format_integer(late),
            format_count_with_noun(successes, "successful response"),
            format_planned_duration(Micros::from_secs(run.file.window.measured_s))
        )
    })
}
