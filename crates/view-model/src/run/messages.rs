//! Messages and labels that describe plans and runs.

use crate::number_format::{format_count_with_noun, format_integer};
use fwit_analysis::run::view::{
    BrowserCalibration, DisturbanceKind, DisturbanceSpan, GeneratorHealth, HealthVerdict,
    LiveRunPhase, LiveSnapshot, RunEndReason, RunView,
};
use fwit_analysis::sweep::{SweepRun, total_duration};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::Operation;
pub use fwit_quantities::units::format_planned_duration;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::connection_settings::{CONNECTION_SETTINGS, ConnectionSetting};
use fwit_run_file::warning::WarningKind;

/// Asks whether to send the API key to these origins, where the nodes report a leader. Returns the
/// question, and the label of the button that allows it.
pub fn trust_origins_prompt(origins: &[String], is_login: bool) -> [String; 2] {
    if is_login {
        let text = format!(
            "The login is at {}, which is not one of the plan's nodes. Send your credentials there?",
            origins.join(" ")
        );
        return [text, "Trust it and start".into()];
    }
    let them = if origins.len() == 1 { "it" } else { "them" };
    let text = format!(
        "The nodes report a leader at {}. The plan does not name {them}, so nothing was sent \
         there. Send this run's API key there?",
        origins.join(" and at ")
    );
    [text, format!("Trust {them} and start")]
}

/// The requests that are sent before and after the load, one line for each of the two. Users see
/// them before the start.
pub fn describe_unmeasured_requests(plan: &Plan) -> Vec<String> {
    let protocol = &plan.cluster.protocol;
    let login = protocol.login().map(|login| match login.origin() {
        Some(origin) => format!("log in with {} at {origin}", login.label()),
        None => format!("log in with {}", login.label()),
    });
    let preload = plan.keys.preload.then(|| {
        let size = crate::number_format::format_bytes(
            u64::from(plan.keys.space) * u64::from(plan.keys.value_bytes),
        );
        format!("preload {} ({size})", format_count_with_noun(plan.keys.space.into(), "key"))
    });
    let setup = protocol.setup_requests().iter().map(|step| step.name.clone());
    let teardown = protocol.teardown_requests().iter().map(|step| step.name.clone());
    let of_each_client = |step: &Operation| format!("{} for each client", step.name);
    let client_setup = protocol.client_steps().setup.iter().map(of_each_client);
    let client_teardown =
        protocol.client_steps().teardown.iter().map(|step| of_each_client(&step.operation));
    let lists: [(&str, Vec<String>); 2] = [
        ("Before", login.into_iter().chain(setup).chain(client_setup).chain(preload).collect()),
        ("After", client_teardown.chain(teardown).collect()),
    ];
    lists
        .into_iter()
        .filter(|(_, list)| !list.is_empty())
        .map(|(when, list)| format!("{when} the load: {}.", list.join("; ")))
        .collect()
}

/// Names the operations of these plans that may update or delete existing records.
pub fn existing_records_warning(plans: &[&Plan]) -> Option<String> {
    let operations = plans.iter().flat_map(|plan| plan.operations_changing_existing_records());
    let mut names: Vec<String> =
        operations.map(|(name, records)| format!("“{name}” ({})", records.label())).collect();
    names.sort_unstable();
    names.dedup();
    (!names.is_empty()).then(|| {
        format!(
            "The load may update or delete records that it did not create: {}.",
            names.join(", ")
        )
    })
}

/// Names the headers and fields of these plans that seem to have a credential, except the headers
/// that are not saved.
pub fn literal_secrets_warning(plans: &[&Plan], unsaved_headers: &[&str]) -> Option<String> {
    let secrets = plans.iter().flat_map(|plan| plan.cluster.protocol.literal_secrets());
    let secrets = secrets.filter(|secret| !unsaved_headers.contains(&secret.name.as_str()));
    let mut names: Vec<String> =
        secrets.map(|secret| format!("“{}”", secret.name.escape_debug())).collect();
    names.sort_unstable();
    names.dedup();
    (!names.is_empty()).then(|| format!("The value of {} looks like a credential. Saved plans and runs contain it; reports and links don't. Supply it as the API key or in a data file instead.", names.join(", ")))
}

/// Why the rate is lower than the number of successes suggests, if that is by much.
pub fn late_responses_note(run: &RunView) -> Option<String> {
    const MIN_LATE_SHARE: f64 = 0.1;
    let successes = run.total.successes();
    let late = successes.saturating_sub(run.total.completed);
    (run.file.source.is_none() && late as f64 > MIN_LATE_SHARE * successes as f64).then(|| {
        format!(
            "The rate leaves out {} of {}, which arrived after the measured {}. For a true rate, run much longer than a request takes.",
            format_integer(late),
            format_count_with_noun(successes, "successful response"),
            format_planned_duration(Micros::from_secs(run.file.window.measured_s))
        )
    })
}

/// The result of sending one request of each operation.
pub fn describe_trial(count: usize, failed: usize, not_found: usize) -> String {
    let all = if count == 1 { "The operation".into() } else { format!("All {count} operations") };
    match (failed, not_found) {
        (0, 0) => format!("{all} received the response that the protocol expects."),
        (0, _) => format!("{all} received a response, {not_found} of them with “not found”."),
        _ => format!("{failed} of {count} operations failed."),
    }
}

pub fn describe_sweep(runs: &[SweepRun]) -> String {
    let kind = if runs.iter().all(|run| run.plan.cluster.sim.is_some()) {
        "simulated load"
    } else {
        "load"
    };
    // The duration of a run with a number of requests is only a limit.
    let requests: Option<u64> = runs.iter().map(|run| run.plan.load.requests.map(u64::from)).sum();
    let total = match requests {
        Some(count) => {
            format!("at most {}", format_count_with_noun(count, "request"))
        }
        None => format!("{} of {kind}", format_planned_duration(total_duration(runs))),
    };
    format!(
        "A sweep of {}, with {total} in total.",
        format_count_with_noun(runs.len() as u64, "run")
    )
}

pub fn end_reason_label(ended: RunEndReason) -> &'static str {
    match ended {
        RunEndReason::Completed => "completed",
        RunEndReason::Stopped => "stopped early",
        RunEndReason::Recovered => "recovered",
    }
}

/// The warning that another tab of this browser runs a load, with the consequences.
pub fn other_tab_running_warning(name: &str) -> String {
    format!(
        "Another tab of this browser runs “{name}”. Two loads would share this browser's \
         connections and CPU, and both results would be wrong."
    )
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

/// A simulation has no measurement to evaluate, but its model may have reached a limit.
pub fn health_label_and_meaning(
    verdict: HealthVerdict,
    simulated: bool,
) -> (&'static str, &'static str) {
    match verdict {
        HealthVerdict::Healthy if simulated => {
            ("Simulated.", "Nothing was sent: these are the model's numbers.")
        }
        _ if simulated => {
            ("Simulated.", "Nothing was sent: these are the model's numbers. To keep in mind:")
        }
        HealthVerdict::Healthy => ("Healthy.", "The load generator did not distort these results."),
        HealthVerdict::Doubtful => {
            ("Timing may be inaccurate.", "One thing may have distorted these results:")
        }
        HealthVerdict::NotJudged => ("Not checked.", "Nothing was measured."),
        HealthVerdict::ClientLimited => {
            ("Limited by the load generator.", "It could not send the planned load:")
        }
    }
}

/// The health of a measurement in one line: its label and the first reason.
pub fn health_label_and_reason(
    health: &GeneratorHealth,
    simulated: bool,
) -> (&'static str, String) {
    let short = health.warnings.iter().find(|warning| warning.kind == WarningKind::TooShort);
    if let (HealthVerdict::Healthy, Some(hint)) = (health.verdict, short) {
        return ("Too short.", hint.text.clone());
    }
    let (label, meaning) = match health.verdict {
        // Several warnings give this verdict too, although none of them limits the load.
        HealthVerdict::ClientLimited if health.limits.is_empty() => {
            health_label_and_meaning(HealthVerdict::Doubtful, simulated)
        }
        other => health_label_and_meaning(other, simulated),
    };
    if let Some(cause) =
        describe_client_side_cause(health).filter(|_| health.limits.is_empty() && !simulated)
    {
        return (label, cause.into());
    }
    let first = health.limits.iter().chain(&health.timing_warnings).next();
    let first = first.map(|text| match text.find(". ") {
        Some(end) => text[..=end].to_string(),
        None => text.clone(),
    });
    (label, first.unwrap_or_else(|| meaning.to_string()))
}

/// Like [`health_label_and_reason`]. Closing other programs does not help a browser at its limit.
pub fn run_health_label_and_reason(run: &RunView) -> (&'static str, String) {
    let (label, reason) = health_label_and_reason(&run.file.health, run.is_simulated());
    let is_overloaded = run.file.health.limits.is_empty()
        && super::browser_limit::describe_browser_limit(&[run]).is_some();
    (
        label,
        if is_overloaded {
            "Requests were delayed on the computer that sent them.".into()
        } else {
            reason
        },
    )
}

/// One cause and one action for all warnings about the load generator's own delays, which a busy
/// computer triggers together.
pub fn describe_client_side_cause(health: &GeneratorHealth) -> Option<&'static str> {
    let is_hidden = |span: &DisturbanceSpan| {
        matches!(span.kind, DisturbanceKind::Hidden | DisturbanceKind::Frozen)
    };
    if health.client_side_warnings.is_empty() {
        None
    } else if health.annotations.iter().any(is_hidden) {
        Some("The tab was hidden during the run. Keep it visible and run again.")
    } else {
        Some(
            "The computer that sent the load was busy or paused. Close other programs. If the load is high, lower it.",
        )
    }
}

/// What was run, in short: `50 clients · 3 nodes · 20 s · not sticky`.
pub fn run_setup_facts(run: &RunView) -> Vec<String> {
    let mut facts = Vec::new();
    if let Some(source) = &run.file.source {
        let tool = format!("{} {}", source.tool, source.version.as_deref().unwrap_or_default());
        return vec![tool.trim().into(), source.form.clone(), format!("from “{}”", source.file)];
    }
    let load = &run.file.plan.load;
    if run.file.capacity.is_some() {
        facts.push("capacity search".into());
    } else if let Some(peak) = load.stages.iter().filter_map(|s| s.rate_per_s).reduce(f64::max) {
        facts.push(format!("up to {peak}/s"));
    } else if let Some(rate) = load.rate_per_s.filter(|_| load.is_open()) {
        facts.push(format!("fixed rate of {rate}/s"));
    } else if run.file.concurrency.clients > 0 {
        // Clients beyond the number of requests send nothing.
        let max_clients = if load.requests > 0 { load.requests } else { u32::MAX };
        let clients = run.file.concurrency.clients.min(max_clients);
        let clients = format_count_with_noun(clients.into(), "client");
        facts.push(if load.stages.is_empty() { clients } else { format!("up to {clients}") });
    }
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
        facts.extend(CONNECTION_SETTINGS.iter().filter_map(
            |ConnectionSetting { label, .. }| {
                Some(format!("{label}: {}", run.file.environment.get(*label)?))
            },
        ));
    }
    if run.file.ended != RunEndReason::Completed {
        facts.push(end_reason_label(run.file.ended).to_string());
    }
    facts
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

/// Whether charts mark a disturbance. CPU pressure is not marked, because it usually lasts for most
/// of a run.
pub fn is_marked_in_charts(annotation: &DisturbanceSpan) -> bool {
    annotation.kind != DisturbanceKind::Pressure
}

/// The disturbances that charts over time mark, in a sentence. `None` if there are none.
pub fn describe_marked_disturbances(
    annotations: &[DisturbanceSpan],
    origin_s: u32,
) -> Option<String> {
    let time = |s: f64| s - f64::from(origin_s);
    let phrase = |a: &DisturbanceSpan| {
        if a.until_s - a.at_s < 0.05 {
            format!("{} at {:.1} s", a.description, time(a.at_s))
        } else {
            format!("{} {:.1} to {:.1} s", a.description, time(a.at_s), time(a.until_s))
        }
    };
    let marked: Vec<&DisturbanceSpan> =
        annotations.iter().filter(|a| is_marked_in_charts(a)).collect();
    let mut list: Vec<String> = marked.iter().take(8).map(|a| phrase(a)).collect();
    let more = marked.len().saturating_sub(8);
    list.extend((more > 0).then(|| format!("{more} more")));
    (!list.is_empty()).then(|| format!("Marked in the charts: {}.", list.join("; ")))
}

/// The state of a running test for screen readers: short, and rarely changing.
pub fn accessible_progress_message(live: &LiveSnapshot) -> String {
    let done =
        (10 * live.elapsed_us.min(live.total_us)).checked_div(live.total_us).unwrap_or(0) * 10;
    let errors = match live.view.total.errors() {
        0 => "no errors".to_string(),
        n => format!("{n} errors"),
    };
    let phase =
        crate::page::plan_form::capitalize(phase_label(live.phase, live.view.file.plan.verify));
    format!("{phase}, {done} percent done, {errors}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simulated_health_makes_no_claims_about_real_runs() {
        for health in
            [HealthVerdict::Healthy, HealthVerdict::Doubtful, HealthVerdict::ClientLimited]
        {
            let (label, meaning) = health_label_and_meaning(health, true);
            assert_eq!(label, "Simulated.");
            assert!(!meaning.contains("browser") && !meaning.contains("cluster"), "{meaning}");
            assert_ne!(
                health_label_and_meaning(health, false),
                health_label_and_meaning(health, true)
            );
        }
    }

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
