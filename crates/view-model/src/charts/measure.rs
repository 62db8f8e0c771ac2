//! Maps the selected latency measure to one that charts have data for.

use fwit_analysis::run::view::Measure;

/// The latency measure that time series show in place of `measure`. Only two measures are recorded
/// per second.
pub fn time_series_measure(measure: Measure) -> Measure {
    match measure {
        Measure::Wait | Measure::Response => Measure::Response,
        _ => Measure::Cluster,
    }
}

/// A chart's title, with the kind of latency unless that is the default. Runs of other tools have
/// only one kind.
pub(super) fn title_with_measure(title: &str, is_imported: bool, measure: Measure) -> String {
    if is_imported || time_series_measure(measure) == Measure::Cluster {
        title.into()
    } else {
        format!("{title} (response time)")
    }
}
