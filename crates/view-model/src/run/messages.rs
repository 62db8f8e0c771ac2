//! The messages about a run that the page and the CLI share.

use std::collections::BTreeSet;

use fwit_analysis::judgement::health::{
    displayed_verdict, first_sentence, health_without_caveats, problems_beside_delays,
    with_other_problems,
};
use fwit_analysis::run::view::{
    BrowserCalibration, DisturbanceKind, DisturbanceSpan, GeneratorHealth, HealthVerdict,
    LiveRunPhase, LiveSnapshot, Percentile, RunEndReason, RunView,
};
use fwit_analysis::sweep::{SweepRun, total_duration};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::file::RequestSpec;
use fwit_plan::protocol::{Operation, RecordGuard};
use fwit_quantities::units::{Micros, capitalize, format_three_significant_digits};
use fwit_run_file::format::WindowDurations;
use fwit_run_file::text_format::join_sentences;
use fwit_run_file::warning::WarningKind;

use super::browser::find_browser_limit;
use crate::number_format::{format_bytes, format_count_with_noun};

pub use fwit_quantities::units::format_planned_duration;

/// A simulation has no measurement to evaluate, but its model may have reached a limit.
fn health_label_and_meaning(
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
        HealthVerdict::Healthy => ("Healthy.", "The load generator reported no problem."),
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
fn health_label_and_reason(health: &GeneratorHealth, simulated: bool) -> (&'static str, String) {
    let short = health.warnings.iter().find(|warning| warning.kind == WarningKind::TooShort);
    if let (HealthVerdict::Healthy, Some(hint)) = (health.verdict, short) {
        return ("Too short.", hint.text.clone());
    }
    let (label, meaning) = health_label_and_meaning(displayed_verdict(health), simulated);
    if let Some(cause) =
        describe_client_side_cause(health).filter(|_| health.limits().is_empty() && !simulated)
    {
        return (label, cause.into());
    }
    let first = health.problems().into_iter().next();
    (label, first.map_or(meaning, first_sentence).to_string())
}

/// One cause and one action for all warnings about the load generator's own delays, which a busy
/// computer triggers together.
fn describe_client_side_cause(health: &GeneratorHealth) -> Option<&'static str> {
    let is_hidden = |span: &DisturbanceSpan| {
        matches!(span.kind, DisturbanceKind::Hidden | DisturbanceKind::Frozen)
    };
    if health.client_side_warnings().is_empty() {
        None
    } else if health.annotations.iter().any(is_hidden) {
        Some("The tab was hidden during the run. Keep it visible and run again.")
    } else {
        Some(
            "The computer that sent the load was busy or paused. Close other programs. If the load \
             is high, lower it.",
        )
    }
}

/// Like [`health_label_and_reason`]. Closing other programs does not help a browser at its limit.
pub(crate) fn run_health_label_and_reason(
    run: &RunView,
    health: &GeneratorHealth,
) -> (&'static str, String) {
    let (label, reason) = health_label_and_reason(health, run.is_simulated());
    if health.limits().is_empty() && find_browser_limit(run).is_some() {
        return (label, "Requests were delayed on the computer that sent them.".into());
    }
    (label, reason)
}

/// Like [`run_health_label_and_reason`], for a summary that does not list the warnings. It names
/// the other problems too.
pub(crate) fn summarize_health(run: &RunView, health: &GeneratorHealth) -> (&'static str, String) {
    let (label, reason) = run_health_label_and_reason(run, health);
    (label, with_other_problems(&reason, health))
}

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

/// How much of a plan is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SendScope {
    Load,
    Trial,
}

/// Lists the writes of the load in the user's protocol, and those that fwit may add to them. `None`
/// if it has none.
pub fn describe_writes(plans: &[&Plan], scope: SendScope) -> Option<String> {
    let of_load = plans.iter().flat_map(|plan| plan.writes_of_load());
    let mut line = format!("Writes: {}.", list_requests(of_load.map(|write| &write.request))?);
    let repeated = plans.iter().filter(|_| scope == SendScope::Load).flat_map(|plan| {
        let creates = plan.operations_in_mix().filter(|create| plan.may_repeat_create(create));
        creates.filter_map(|it| plan.cluster.protocol.source_file().find_operation(&it.name))
    });
    if let Some(creates) = list_requests(repeated.map(|create| &create.request)) {
        line += &format!(
            " To detect an upsert, a load may add a second create, unless it has “always_creates”: {creates}."
        );
    }
    if let Some(deletes) = list_requests(plans.iter().flat_map(|plan| plan.deletes_of_cleanup())) {
        line += &format!(" The cleanup sends {deletes}.");
    }
    Some(line)
}

/// Names each request once. `None` if there are none.
fn list_requests<'a>(requests: impl Iterator<Item = &'a RequestSpec>) -> Option<String> {
    /// An OpenAPI document may have hundreds.
    const MAX_LISTED: usize = 20;
    let mut seen = BTreeSet::new();
    let labels = requests.map(|request| request.label().replace(char::is_control, " "));
    let mut labels = Vec::from_iter(labels.filter(|label| seen.insert(label.clone())));
    let more = labels.split_off(labels.len().min(MAX_LISTED)).len();
    labels.extend((more > 0).then(|| format!("and {more} more")));
    (!labels.is_empty()).then(|| labels.join("; "))
}

/// What the page asks about before it sends these plans. `None` if the guard covers all their
/// updates and deletes, and no step was allowed despite a reason.
pub fn existing_records_warning(plans: &[&Plan], scope: SendScope) -> Option<String> {
    let unguarded = plans.iter().find(|plan| plan.has_unguarded_change()).map(|plan| {
        let first = "This test may update or delete records that it did not create.".to_owned();
        [first]
            .into_iter()
            .chain(describe_writes(plans, scope))
            .chain(describe_unmeasured_requests(plan))
    });
    join_sentences(unguarded.into_iter().flatten().chain(describe_allowed_steps(plans)))
}

/// The steps that are on despite the reason for which an import has switched them off.
pub fn describe_allowed_steps(plans: &[&Plan]) -> Option<String> {
    let allowed =
        plans.iter().flat_map(|plan| plan.step_states()).filter(|(_, state)| state.is_on());
    let allowed = BTreeSet::from_iter(allowed.filter_map(|(name, state)| {
        Some(format!(
            "The step “{name}” is allowed: it {}.",
            state.reason()?.replace(char::is_control, " ")
        ))
    }));
    join_sentences(allowed)
}

/// A line for the steps that are not sent, and one for each request that the guard may withhold.
pub fn describe_unsent_requests(plan: &Plan) -> Vec<String> {
    let names = Vec::from_iter(plan.unsent_steps().iter().map(|name| format!("“{name}”")));
    let steps = (!names.is_empty())
        .then(|| format!("These steps are off, and are not sent: {}.", names.join(", ")));
    let teardown = plan.cluster.protocol.all_teardown_steps().map(|step| &step.operation);
    let teardown = teardown.filter(|step| {
        step.access.guard != RecordGuard::AnyId
            && step.access.setup_ids.iter().any(|id| id.is_from_read)
    });
    let teardown = teardown.map(|step| {
        format!(
            "The ID in {} is from a read, so fwit sends it only if that item has ${{run}}. To send \
             it anyway, add “changes_listed_records: true” to it.",
            step.name
        )
    });
    steps.into_iter().chain(plan.describe_operations_without_ids()).chain(teardown).collect()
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
    if names.is_empty() {
        return None;
    }
    Some(format!(
        "The value of {} looks like a credential. A saved plan or script contains it; results and \
         links don't. Supply it as the API key or in a data file instead. As a part of the plan, it \
         also goes to a changed address.",
        names.join(", ")
    ))
}

/// The warning that another tab of this browser runs a load, with the consequences.
pub fn other_tab_running_warning(name: &str) -> String {
    format!(
        "Another tab of this browser runs “{name}”. Two loads would share this browser's \
         connections and CPU, and both results would be wrong."
    )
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
        let size = format_bytes(u64::from(plan.keys.space) * u64::from(plan.keys.value_bytes));
        format!("preload {} ({size})", format_count_with_noun(plan.keys.space.into(), "key"))
    });
    let setup = protocol.setup_requests().iter().map(|step| step.name.clone());
    let teardown = protocol.teardown_requests().iter().map(|step| step.operation.name.clone());
    let of_each_client = |step: &Operation| format!("{} for each client", step.name);
    let client_setup =
        protocol.client_steps().setup.iter().zip(&protocol.source_file().client_setup);
    let client_setup = client_setup.map(|(step, spec)| match &spec.flow {
        Some(flow) => format!("{} of “{flow}”", of_each_client(step)),
        None => of_each_client(step),
    });
    let client_teardown =
        protocol.client_steps().teardown.iter().map(|step| of_each_client(&step.operation));
    let login_position = match plan.steps_before_login() {
        0 => 0,
        client_steps => setup.len() + client_steps,
    };
    let mut before = Vec::from_iter(setup.chain(client_setup).chain(preload));
    if let Some(login) = login {
        before.insert(login_position, login);
    }
    let lists: [(&str, Vec<String>); 2] =
        [("Before", before), ("After", client_teardown.chain(teardown).collect())];
    lists
        .into_iter()
        .filter(|(_, list)| !list.is_empty())
        .map(|(when, list)| format!("{when} the load: {}.", list.join("; ")))
        .collect()
}

pub fn describe_sweep(runs: &[SweepRun]) -> String {
    let kind = if runs.iter().all(|run| run.plan.cluster.sim.is_some()) {
        "simulated load"
    } else {
        "load"
    };
    // The duration of a run with a number of requests or passes is only a limit.
    let unit = runs.first().and_then(|run| run.plan.load.limit).map(|limit| limit.unit);
    let limits = runs.iter().map(|run| run.plan.load.limit.filter(|it| Some(it.unit) == unit));
    let count: Option<u64> = limits.map(|limit| Some(u64::from(limit?.count))).sum();
    let total = match count.zip(unit) {
        Some((count, unit)) => {
            format!("at most {}", format_count_with_noun(count, unit.singular()))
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

/// The state of a running test for screen readers: short, and rarely changing.
pub fn accessible_progress_message(live: &LiveSnapshot) -> String {
    // Rounded down to tens, so that a screen reader does not announce every percent.
    let done =
        (10 * live.elapsed_us.min(live.total_us)).checked_div(live.total_us).unwrap_or(0) * 10;
    let errors = match live.view.total.errors() {
        0 => "no errors".to_string(),
        n => format!("{n} errors"),
    };
    let phase = capitalize(phase_label(live.phase, live.view.file.plan.verify));
    format!("{phase}, {done} percent done, {errors}.")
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

/// `count` includes the logins, the setup and each step of a flow.
pub fn describe_trial(count: usize, failed: usize, not_found: usize) -> String {
    let all = if count == 1 { "The request".into() } else { format!("All {count} requests") };
    match (failed, not_found) {
        (0, 0) => format!("{all} received the response that the protocol expects."),
        (0, _) => format!("{all} received a response, {not_found} of them with “not found”."),
        _ if count == 1 => "The request failed.".into(),
        _ => format!("{failed} of {count} requests failed."),
    }
}

/// `None` if a trial has withheld no request.
pub fn describe_withheld_in_trial(count: usize) -> Option<String> {
    let requests = format_count_with_noun(count as u64, "request");
    (count > 0).then(|| format!("Not checked: fwit withheld {requests}."))
}

/// How much the load generator may have distorted the timing.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TimingProblem {
    OfUnknownSize,
    Delay {
        delay: Micros,
        median: Micros,
    },
    /// The disturbed share of the run's time.
    Share(f64),
    /// Its delays are too small to matter, but it had other problems.
    BesideDelays,
}

impl TimingProblem {
    /// `None` if the load generator was only delayed, and by too little to matter for the median.
    pub fn find(run: &RunView) -> Option<TimingProblem> {
        const MIN_DELAY_SHARE: f64 = 0.05;
        let health = health_without_caveats(&run.file.health);
        if !matches!(health.verdict, HealthVerdict::Doubtful | HealthVerdict::ClientLimited)
            || run.file.source.is_some()
        {
            return None;
        }
        // With any limit, response times may include the wait for a connection or a free client.
        let is_only_delayed =
            run.file.health.limits().is_empty() && !health.client_side_warnings().is_empty();
        let medians = [run.total.cluster, run.total.response]
            .map(|latency| latency.percentile_us_if_enough_samples(Percentile::P50));
        let (true, [Some(cluster_us), Some(response_us)]) = (is_only_delayed, medians) else {
            return Some(TimingProblem::OfUnknownSize);
        };
        let delay = Micros(response_us.saturating_sub(cluster_us));
        if delay.0 as f64 >= MIN_DELAY_SHARE * cluster_us as f64 {
            return Some(TimingProblem::Delay { delay, median: Micros(cluster_us) });
        }
        let disturbed_s: f64 = health.annotations.iter().map(|span| span.until_s - span.at_s).sum();
        let WindowDurations { warmup_s, measured_s } = run.file.window;
        let share = (disturbed_s / (warmup_s + measured_s)).min(1.0);
        if share >= MIN_DELAY_SHARE {
            return Some(TimingProblem::Share(share));
        }
        problems_beside_delays(&health).next().map(|_| TimingProblem::BesideDelays)
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_run_file::warning::WarningLevel;

    use super::*;
    use crate::document::summary::run_summary;

    fn describe_timing_problem(run: &RunView) -> Option<String> {
        crate::answer::Answer::from_run(run).caveats.line(crate::document::Cause::Timing).cloned()
    }

    #[test]
    fn one_timing_problem_does_not_hide_another() {
        let problems = [
            (WarningKind::NewConnections, "Reconnected."),
            (WarningKind::CachedResponses, "Cached."),
            (WarningKind::RateNotSustained, "Slow."),
            (WarningKind::Unknown, "New."),
        ];
        // The last case is a delay that is too small to mention.
        for (is_busy, slowdown) in [(false, 1.0), (true, 100.0), (true, 0.5)] {
            let mut run = sample_run_view("a", 1.0);
            run.file.environment.insert("client".into(), "native".into());
            run.total.response = sample_run_view("b", slowdown).total.response;
            if is_busy {
                let health = &mut run.file.health;
                health.add_warning(WarningLevel::Warning, WarningKind::CpuPressure, "Busy.");
            }
            let mut add = |problems: &[(WarningKind, &str)]| {
                for (kind, text) in problems {
                    let text = format!("{text} Advice.");
                    run.file.health.add_warning(WarningLevel::Warning, *kind, text);
                }
                run.file.health.verdict = run.file.health.verdict_from_warnings();
                [describe_timing_problem(&run).unwrap(), run_summary(&run).warnings.concat()]
            };
            for line in add(&problems[..2]) {
                assert!(line.ends_with("Reconnected. Cached."), "{line}");
                assert_eq!(line.matches("Reconnected.").count(), 1, "{line}");
            }
            for line in add(&problems[2..]) {
                let is_busy = line.contains("was busy");
                let end = if is_busy { "2 more warnings." } else { "1 more warning." };
                assert!(line.ends_with(end), "{line}");
            }
        }
    }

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
    fn a_limit_with_its_own_caveat_is_no_timing_problem() {
        for (kind, has_caveat) in [
            (WarningKind::TooFewClients, true),
            (WarningKind::RequestsWithheld, true),
            (WarningKind::ConnectionLimit, false),
        ] {
            let mut run = sample_run_view("a", 1.0);
            run.file.environment.insert("client".into(), "native".into());
            run.file.health.add_warning(WarningLevel::Limit, kind, "Limited.");
            run.file.health.verdict = HealthVerdict::ClientLimited;
            assert_eq!(describe_timing_problem(&run).is_none(), has_caveat, "{kind:?}");

            run.file.health.add_warning(
                WarningLevel::Warning,
                WarningKind::CachedResponses,
                "Cached.",
            );
            let expected = if has_caveat { "Cached." } else { "Limited. Cached." };
            assert_eq!(describe_timing_problem(&run).unwrap(), expected);
        }
    }

    #[test]
    fn the_wait_for_a_client_is_not_blamed_on_the_computer() {
        let mut run = sample_run_view("a", 1.0);
        run.file.environment.insert("client".into(), "native".into());
        run.total.response = sample_run_view("b", 100.0).total.response;
        run.file.health.add_warning(WarningLevel::Warning, WarningKind::CpuPressure, "Busy.");
        run.file.health.verdict = HealthVerdict::Doubtful;
        assert!(describe_timing_problem(&run).unwrap().starts_with("The client added"));

        run.file.health.add_warning(WarningLevel::Limit, WarningKind::TooFewClients, "Limited.");
        assert!(describe_timing_problem(&run).unwrap().starts_with("The computer that sent"));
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
