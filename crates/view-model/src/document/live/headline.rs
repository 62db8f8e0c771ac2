//! The headline of a run in progress.

use fwit_analysis::run::view::LiveRunPhase;
use fwit_quantities::units::Micros;

use super::LiveInput;
use crate::run::capacity;
use crate::run::ongoing_outage::find_ongoing_outage_s;

pub(super) fn live_headline(input: LiveInput) -> String {
    let live = input.live;
    let phase = match live.phase {
        LiveRunPhase::Starting => return "Starting.".into(),
        LiveRunPhase::Draining => return "Finishing.".into(),
        LiveRunPhase::Warmup => "Warming up",
        LiveRunPhase::Measuring => "Running",
    };
    if let Some(search) = &live.view.file.capacity {
        return capacity::capacity_search_progress_message(search, live.target_load);
    }
    if let Some(idle_s) = find_ongoing_outage_s(live, input.seconds) {
        return format!("{phase}: no request has succeeded for {idle_s} s.");
    }
    let Some(now) = input.seconds.last() else { return format!("{phase}.") };
    let time = |us: u32| Micros(us.into());
    match (now.kind_medians_us, now.cluster_us) {
        _ if now.errors > now.successes => format!("{phase}: most requests fail."),
        ([Some(read), Some(write)], _) => {
            format!("{phase}: reads take {}, writes {}.", time(read), time(write))
        }
        (_, Some([median, _])) => format!("{phase}: requests take {}.", time(median)),
        _ => format!("{phase}."),
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::{LiveSnapshot, PerSecondView};

    use super::*;
    use crate::comparison::compared_runs::RunStyle;

    #[test]
    fn shows_outage_in_its_first_second() {
        let view = fwit_analysis::run::sample::sample_run_view("a", 1.0);
        let live = &LiveSnapshot {
            view,
            phase: LiveRunPhase::Measuring,
            in_flight: 6,
            ..LiveSnapshot::default()
        };
        let headline = |successes: &[u32]| {
            let second = |n: &u32| PerSecondView { successes: *n, ..PerSecondView::default() };
            let seconds = &Vec::from_iter(successes.iter().map(second));
            let style = &RunStyle::default_for_index(0);
            live_headline(LiveInput {
                live,
                previous: live,
                seconds,
                total_s: 10.0,
                style,
                findings: &[],
            })
        };
        assert_eq!(headline(&[110, 90]), "Running.");
        assert_eq!(headline(&[110, 90, 0]), "Running: no request has succeeded for 1 s.");
        assert_eq!(headline(&[1, 0, 2, 0]), "Running.", "a sparse load has idle seconds");
    }
}
