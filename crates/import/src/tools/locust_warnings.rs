//! What each kind of Locust's files always lacks. Another file of the same run may have it.

use crate::draft::RoutineWarning;

/// The warning for every file with percentiles.
pub(super) const PERCENTILES_ONLY_WARNING: RoutineWarning =
    RoutineWarning("It has percentiles only: Locust's --json-file has the latencies themselves.");

/// The warning for a full history.
pub(super) const MEDIAN_ONLY_WARNING: RoutineWarning =
    RoutineWarning("Of the whole run it has the median only.");
/// The warning for a short history.
pub(super) const SHORT_HISTORY_WARNING: RoutineWarning = RoutineWarning(
    "It was written without --csv-full-history: it has no single names, and no \
     percentiles by second.",
);

/// The warning for a short history of versions up to 1, which has percentiles by second.
pub(super) const NO_NAMES_WARNING: RoutineWarning =
    RoutineWarning("It was written without --csv-full-history: it has no single names.");
/// The warning for a table of totals.
pub(super) const NO_START_TIME_WARNING: RoutineWarning =
    RoutineWarning("It does not say when the run was; how long it took follows from its rate.");

pub(super) const NO_FAILURE_REASONS_WARNING: RoutineWarning =
    RoutineWarning("The file does not say why requests failed: they count as network errors.");

/// A note on the percentiles of a full history.
pub(super) const TEN_SECOND_WINDOW_WARNING: RoutineWarning =
    RoutineWarning("Percentiles by second are those of the ten seconds before.");
