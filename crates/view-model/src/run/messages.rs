//! Messages and labels that describe plans and runs.

mod before_start;
mod health;

use fwit_analysis::run::view::{
    BrowserCalibration, LiveRunPhase, LiveSnapshot, RunEndReason, RunView,
};
pub use fwit_quantities::units::format_planned_duration;
use fwit_quantities::units::{Micros, capitalize, format_three_significant_digits};
use fwit_run_file::connection_settings::{CONNECTION_SETTINGS, ConnectionSetting};

pub use self::before_start::{
    describe_sweep, describe_trial, describe_unmeasured_requests, existing_records_warning,
    literal_secrets_warning, other_tab_running_warning, trust_origins_prompt,
};
pub use self::health::{
    describe_client_side_cause, describe_marked_disturbances, health_label_and_meaning,
    health_label_and_reason, is_marked_in_charts, run_health_label_and_reason,
};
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

pub fn end_reason_label(ended: RunEndReason) -> &'static str {
    match ended {
        RunEndReason::Completed => "completed",
        RunEndReason::Stopped => "stopped early",
        RunEndReason::Recovered => "recovered",
    }
}

/// What a run is currently doing. `verify`: whether it checks correctness.
pub fn phase_label(phase: LiveRunPhase, verify: bool) -> &'static str {
    match phase {
        LiveRunPhase::Starting => "starting",
        LiveRunPhase::Warmup => "warming up",
        LiveRunPhase::Measuring => "measuring",
        LiveRunPhase::Draining if verify => "reading every key back, to check correctness",
        LiveRunPhase::Draining => "waiting for the last responses and events",
    }
}

/// What was run, in short: `50 clients · 3 nodes · 20 s · not sticky`.
pub fn run_setup_facts(run: &RunView) -> Vec<String> {
    if let Some(source) = &run.file.source {
        let tool = format!("{} {}", source.tool, source.version.as_deref().unwrap_or_default());
        return vec![tool.trim().into(), source.form.clone(), format!("from “{}”", source.file)];
    }

    let mut facts = Vec::from_iter(describe_load_size(run));
    facts.push(format_count_with_noun(run.file.nodes.len() as u64, "node"));
    facts.push(format_planned_duration(Micros::from_secs(run.file.window.measured_s)));
    if run.file.plan.has_leader() {
        facts.push(if run.is_sticky() { "leader-sticky" } else { "not sticky" }.to_string());
    }
    if run.is_simulated() {
        facts.push("simulated".to_string());
    }
    if run.is_native() {
        facts.push("native client".to_string());
        for ConnectionSetting { label, .. } in CONNECTION_SETTINGS {
            if let Some(value) = run.file.environment.get(label) {
                facts.push(format!("{label}: {value}"));
            }
        }
    }
    if run.file.ended != RunEndReason::Completed {
        facts.push(end_reason_label(run.file.ended).to_string());
    }
    facts
}

/// The rate or the number of clients. `None` if the file has neither.
fn describe_load_size(run: &RunView) -> Option<String> {
    let load = &run.file.plan.load;
    if run.file.capacity.is_some() {
        return Some("capacity search".into());
    }
    if let Some(peak) = load.stages.iter().filter_map(|stage| stage.rate_per_s).reduce(f64::max) {
        return Some(format!("up to {peak}/s"));
    }
    if let Some(rate) = load.rate_per_s.filter(|_| load.is_open()) {
        return Some(format!("fixed rate of {rate}/s"));
    }
    if run.file.concurrency.clients == 0 {
        return None;
    }
    // Clients beyond the number of requests send nothing.
    let max_clients = if load.requests > 0 { load.requests } else { u32::MAX };
    let clients = run.file.concurrency.clients.min(max_clients);
    let clients = format_count_with_noun(clients.into(), "client");
    Some(if load.stages.is_empty() { clients } else { format!("up to {clients}") })
}

/// The speed of the browser, in a sentence.
pub fn describe_calibration(c: &BrowserCalibration) -> String {
    let service = c.service_p50_us.map(|us| {
        format!(
            " With that many requests at once, the browser adds about {} to each \
                 (median).",
            Micros(us)
        )
    });
    format!(
        "This browser: {}/s at most, {} at a time on one address, against a server that does \
         nothing.{} One request alone takes {} with JavaScript timing (p99 {}). This is saved with \
         your next runs. Keep the load below half of that rate.",
        format_three_significant_digits(c.requests_per_s),
        c.in_flight,
        service.unwrap_or_default(),
        Micros(c.overhead_p50_us),
        Micros(c.overhead_p99_us)
    )
}

/// The state of a running test for screen readers: short, and rarely changing.
pub fn accessible_progress_message(live: &LiveSnapshot) -> String {
    let done =
        (10 * live.elapsed_us.min(live.total_us)).checked_div(live.total_us).unwrap_or(0) * 10;
    let errors = match live.view.total.errors() {
        0 => "no errors".to_string(),
        n => format!("{n} errors"),
    };
    let phase = capitalize(phase_label(live.phase, live.view.file.plan.verify));
    format!("{phase}, {done} percent done, {errors}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_changes_in_steps_of_ten() {
        let at = |elapsed_us| {
            accessible_progress_message(&LiveSnapshot {
                elapsed_us,
                total_us: 100,
                phase: LiveRunPhase::Measuring,
                ..LiveSnapshot::default()
            })
        };
        assert_eq!(at(31), "Measuring, 30 percent done, no errors.");
        assert_eq!(at(31), at(39));
        assert_eq!(
            accessible_progress_message(&LiveSnapshot::default()),
            "Starting, 0 percent done, no errors."
        );
    }
}
