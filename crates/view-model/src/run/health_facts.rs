//! Lists the facts about how a run was measured.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::health::{BROWSER_STALL_FACT, CALIBRATION_FACT, HEARTBEAT_LAG_FACT};

use crate::number_format::format_percent;

/// The facts about a run's measurement. For a simulation, facts about the browser are left out,
/// because they did not affect it.
pub fn relevant_health_facts(run: &RunView) -> Vec<(String, String)> {
    let is_browser_fact =
        |label: &str| [BROWSER_STALL_FACT, HEARTBEAT_LAG_FACT, CALIBRATION_FACT].contains(&label);
    let all = run.file.health.facts.iter();
    let relevant =
        all.filter(|(label, _)| !(run.is_simulated() && is_browser_fact(label))).cloned();
    concurrency_fact(run).into_iter().chain(relevant).collect()
}

/// The mean number of requests in flight.
fn concurrency_fact(run: &RunView) -> Option<(String, String)> {
    let c = &run.file.concurrency;
    let littles_law =
        c.littles_law_ratio.map(|ratio| format!("; Little's law: {}", format_percent(ratio)));
    let waiting = run.file.source.is_none().then(|| {
        format!(
            " of {} clients; {} waited for a connection",
            c.clients,
            format_three_significant_digits(c.waiting)
        )
    });
    let text = format_three_significant_digits(c.effective)
        + &waiting.unwrap_or_default()
        + &littles_law.unwrap_or_default();
    (c.effective > 0.0).then(|| ("requests in flight, mean".to_string(), text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simulation_omits_browser_facts() {
        let mut run = fwit_analysis::run::sample::sample_run_view("a", 1.0);
        for label in ["stall in the browser", "lateness of the engine's heartbeat", "redirects"] {
            run.file.health.facts.push((label.into(), "1".into()));
        }
        run.file.concurrency.effective = 0.0;
        assert_eq!(relevant_health_facts(&run).len(), 3);
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        assert_eq!(relevant_health_facts(&run), [("redirects".to_string(), "1".to_string())]);
    }
}
