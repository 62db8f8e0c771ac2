//! Sentences about plans and runs.

use super::figure;
use super::library::{Card, CardKind};
use fwit_model::plan::{Arrivals, Model, Plan, SIM_PRESETS, sim_preset, stages};
use fwit_model::protocol::SIMULATED;
use fwit_quantities::units::{Micros, three_digits};
use fwit_report::run::needs;
use fwit_report::run::view::{
    Annotation, Calibration, Disturbance, Ended, HealthFile, HealthVerdict, Live, Phase, RunView,
    Shown, shown,
};
use fwit_run::warning::WarningKind;

/// Asks whether to send the API key to these origins, where the nodes report a leader. Returns the
/// question, and the label of the button that allows it.
pub fn trust_question(origins: &[String]) -> [String; 2] {
    let them = if origins.len() == 1 { "it" } else { "them" };
    let text = format!(
        "The nodes report a leader at {}. The plan does not name {them}, so nothing was sent \
         there. Send this run's API key there?",
        origins.join(" and at ")
    );
    [text, format!("Trust {them} and start")]
}

/// A plan in one sentence.
pub fn plan(plan: &Plan) -> String {
    let load = &plan.load;
    let nodes = plan.cluster.nodes.len();
    let who = match load.model {
        Model::Closed { think, jitter } => {
            let think = match (think, jitter) {
                (Micros(0), Micros(0)) => "no think time".to_string(),
                (think, Micros(0)) => format!("{think} think time"),
                (think, jitter) => {
                    format!("{}–{} ms think time", number(think), number(think + jitter))
                }
            };
            if load.stages.is_empty() {
                format!("{} ({think})", plural(load.clients, "client", "clients"))
            } else {
                format!("{} clients in stages ({think})", stages::to_text(&load.stages))
            }
        }
        Model::Open { arrivals, .. } if !load.stages.is_empty() => {
            let spacing = if arrivals == Arrivals::Poisson { "Poisson" } else { "constant" };
            format!("{} requests/s in stages ({spacing} arrivals)", stages::to_text(&load.stages))
        }
        Model::Open { rate_per_s, arrivals } => {
            let spacing = match arrivals {
                Arrivals::Poisson => "Poisson",
                Arrivals::Constant => "constant",
            };
            format!("{} requests/s ({spacing} arrivals)", three_digits(rate_per_s))
        }
    };
    let warmup = if load.warmup == Micros::ZERO {
        String::new()
    } else {
        format!(" after {} warm-up", span(load.warmup))
    };
    let protocol = &plan.cluster.protocol;
    let sticky = match (protocol.finds_leader(), plan.disable_leader_stickiness) {
        (false, _) => "",
        (true, true) => "; not leader-sticky",
        (true, false) => "; leader-sticky",
    };
    // The default protocol is not mentioned.
    let protocol = match protocol.name() {
        "insi" | SIMULATED => String::new(),
        _ => format!(" of {}", protocol.file().title),
    };
    let subscribers = match plan.subscribers {
        0 => String::new(),
        n => format!(", {}", plural(n, "subscriber", "subscribers")),
    };
    let simulated = plan.cluster.sim.as_ref().map_or_else(String::new, |sim| {
        let preset = SIM_PRESETS.iter().find(|p| sim_preset(p.name).as_ref() == Some(sim));
        let what = preset.map_or("with parameters of its own", |p| p.name);
        format!("Simulated cluster ({what}), nothing is really sent: ")
    });
    let verify = if plan.verify { "; checks correctness" } else { "" };
    format!(
        "{simulated}{who} on {}{protocol} for {}{warmup}; {}{sticky}{subscribers}{verify}.",
        plural(nodes as u32, "node", "nodes"),
        span(load.duration),
        mix(&plan.mix)
    )
}

/// A planned duration, without decimals that are zero.
pub fn span(t: Micros) -> String {
    t.to_string().replace(".00 ", " ").replace(".0 ", " ")
}

/// Milliseconds with at most one decimal.
fn number(t: Micros) -> String {
    ((t.as_millis() * 10.0).round() / 10.0).to_string()
}

fn plural(n: u32, one: &str, many: &str) -> String {
    format!("{n} {}", if n == 1 { one } else { many })
}

fn mix(mix: &[(String, u32)]) -> String {
    let on: Vec<_> = mix.iter().filter(|(_, weight)| *weight > 0).collect();
    let even = on.windows(2).all(|pair| pair[0].1 == pair[1].1);
    match on.as_slice() {
        [(op, _)] => format!("{op} only"),
        _ if even && on.len() == mix.len() => format!("all {} operations evenly", on.len()),
        _ if even && on.len() <= 4 => {
            format!(
                "{} evenly",
                on.iter().map(|(op, _)| op.as_str()).collect::<Vec<_>>().join(", ")
            )
        }
        _ => on.iter().map(|(op, weight)| format!("{op} {weight}")).collect::<Vec<_>>().join(" : "),
    }
}

/// How a run ended.
pub fn ended(ended: Ended) -> &'static str {
    match ended {
        Ended::Completed => "completed",
        Ended::Stopped => "stopped early",
        Ended::Recovered => "recovered",
    }
}

/// A message about an interrupted run, and what was saved of it.
pub fn recovered(card: &Card) -> String {
    let what = match (card.kind, card.measured_s) {
        (CardKind::Experiment, _) => "its finished pairs are in Runs".to_string(),
        (CardKind::Run, s) if s <= 0.0 => "nothing was measured until then".to_string(),
        (CardKind::Run, s) => {
            format!("{} that were measured are in Runs", span(Micros::from_secs(s.round())))
        }
    };
    format!("“{}” was cut off: {what}.", card.name)
}

/// The space that a plan will need for its file and in memory. `None` if it is small.
pub fn needs(plan: &Plan) -> Option<String> {
    let needs = needs::needs(plan);
    (needs.file_bytes.max(needs.memory_bytes / 8.0) >= NEEDS_WORTH_SAYING).then(|| {
        format!(
            "It may need up to {} as a file and {} of memory.",
            figure::bytes(needs.file_bytes as u64),
            figure::bytes(needs.memory_bytes as u64)
        )
    })
}

/// Files below this size, in bytes, are not mentioned.
const NEEDS_WORTH_SAYING: f64 = 20e6;

/// The warning that another tab of this browser runs a load, with the consequences.
pub fn other_tab_runs(name: &str) -> String {
    format!(
        "Another tab of this browser runs “{name}”. Two loads would share this browser's \
         connections and CPU, and both results would be wrong."
    )
}

/// What a run is currently doing. `verify`: whether it checks correctness.
pub fn phase(phase: Phase, verify: bool) -> &'static str {
    match phase {
        Phase::Starting => "starting",
        Phase::Warmup => "warming up",
        Phase::Measuring => "measuring",
        Phase::Draining if verify => "reading every key back, to check correctness",
        Phase::Draining => "waiting for the last answers and events",
    }
}

/// The health of a measurement: a word, and its meaning. A simulation has no measurement to judge,
/// but its model may have reached a limit.
pub fn verdict(verdict: HealthVerdict, simulated: bool) -> (&'static str, &'static str) {
    match verdict {
        HealthVerdict::Healthy if simulated => {
            ("Simulated.", "Nothing was sent: these are the model's numbers.")
        }
        _ if simulated => {
            ("Simulated.", "Nothing was sent: these are the model's numbers. To keep in mind:")
        }
        HealthVerdict::Healthy => ("Healthy.", "What sent the load did not distort these results."),
        HealthVerdict::Doubtful => ("Doubtful.", "One thing may have distorted these results:"),
        HealthVerdict::NotJudged => ("Not judged.", "Nothing was measured."),
        HealthVerdict::ClientLimited => ("Client-limited.", "What sent the load limited this run:"),
    }
}

/// The health of a measurement in one line: its word, and the first reason.
pub fn verdict_line(health: &HealthFile, simulated: bool) -> (&'static str, String) {
    let short = health.warnings.iter().find(|warning| warning.kind == WarningKind::TooShort);
    if let (HealthVerdict::Healthy, Some(hint)) = (health.verdict, short) {
        return ("Too short.", hint.text.clone());
    }
    let (word, meaning) = match health.verdict {
        // Several warnings give this verdict too, although none of them limits the load.
        HealthVerdict::ClientLimited if health.limits.is_empty() => {
            verdict(HealthVerdict::Doubtful, simulated)
        }
        other => verdict(other, simulated),
    };
    let first = health.limits.iter().chain(&health.signs).next();
    let first = first.map(|text| match text.find(". ") {
        Some(end) => text[..=end].to_string(),
        None => text.clone(),
    });
    (word, first.unwrap_or_else(|| meaning.to_string()))
}

/// What was run, in short: `50 clients · 3 nodes · 20 s · not sticky`.
pub fn run_facts(run: &RunView) -> Vec<String> {
    let mut facts = Vec::new();
    if let Some(source) = &run.source {
        let tool = format!("{} {}", source.tool, source.version.as_deref().unwrap_or_default());
        return vec![tool.trim().into(), source.form.clone(), format!("from “{}”", source.file)];
    }
    if run.capacity.is_some() {
        facts.push("capacity search".into());
    } else if run.concurrency.clients > 0 {
        facts.push(plural(run.concurrency.clients, "client", "clients"));
    }
    facts.push(plural(run.nodes.len() as u32, "node", "nodes"));
    facts.push(span(Micros::from_secs(run.window.measured_s)));
    facts.push(if run.is_sticky() { "leader-sticky" } else { "not sticky" }.to_string());
    if run.is_simulated() {
        facts.push("simulated".to_string());
    }
    if run.is_native() {
        facts.push("native client".to_string());
    }
    if run.ended != Ended::Completed {
        facts.push(ended(run.ended).to_string());
    }
    facts
}

/// The speed of the browser, in a sentence.
pub fn calibration(c: &Calibration) -> String {
    let service = c.service_p50_us.map(|us| {
        format!(
            " With that many requests at once, the browser adds about {} to each \
                 (median).",
            Micros(us)
        )
    });
    format!(
        "This browser: {}/s at most, {} at a time on one address, against a server that does \
         nothing.{} One request alone takes {} by the page's clock (p99 {}). This is saved with \
         your next runs. Keep the load below half of that rate.",
        three_digits(c.requests_per_s),
        c.in_flight,
        service.unwrap_or_default(),
        Micros(c.overhead_p50_us),
        Micros(c.overhead_p99_us)
    )
}

/// Whether charts mark a disturbance. CPU pressure is not marked, because it usually lasts for most
/// of a run.
pub fn is_marked(annotation: &Annotation) -> bool {
    annotation.kind != Disturbance::Pressure
}

/// The disturbances that charts over time mark, in a sentence. `None` if there are none.
pub fn marked(annotations: &[Annotation]) -> Option<String> {
    let phrase = |a: &Annotation| {
        if a.until_s - a.at_s < 0.05 {
            format!("{} at {:.1} s", a.words, a.at_s)
        } else {
            format!("{} {:.1} to {:.1} s", a.words, a.at_s, a.until_s)
        }
    };
    let marked: Vec<&Annotation> = annotations.iter().filter(|a| is_marked(a)).collect();
    let mut list: Vec<String> = marked.iter().take(8).map(|a| phrase(a)).collect();
    let more = marked.len().saturating_sub(8);
    list.extend((more > 0).then(|| format!("{more} more")));
    (!list.is_empty()).then(|| format!("Marked in the charts: {}.", list.join("; ")))
}

/// The state of a running test for screen readers: short, and rarely changing.
pub fn progress(live: &Live) -> String {
    let done =
        (10 * live.elapsed_us.min(live.total_us)).checked_div(live.total_us).unwrap_or(0) * 10;
    let errors = match live.total.errors() {
        0 => "no errors".to_string(),
        n => format!("{n} errors"),
    };
    let phase = super::form::capital(phase(live.phase, live.plan.verify));
    format!("{phase}, {done} percent done, {errors}.")
}

/// A run's result in one sentence, for its heading and for screen readers.
pub fn outcome(view: &RunView) -> String {
    let cluster = &view.total.cluster;
    let known = |i: usize, p: f64| {
        shown(p, cluster.samples()) != Shown::Hidden && cluster.has(i) && !cluster.is_beyond(i)
    };
    let latency = match (known(0, 0.5), known(3, 0.99)) {
        _ if view.has_failed_latencies() => String::new(),
        (false, _) => String::new(),
        (_, false) => format!(", half of them within {}", Micros(cluster.at_us[0])),
        _ => format!(
            ", half of them within {} and 99% within {}",
            Micros(cluster.at_us[0]),
            Micros(cluster.at_us[3])
        ),
    };
    let errors = match view.total.errors() {
        0 => "no errors".to_string(),
        n => format!(
            "{} {} ({})",
            super::figure::count(n),
            if n == 1 { "error" } else { "errors" },
            super::figure::percent(view.total.error_share())
        ),
    };
    // Files of other tools may lack the duration of a run.
    let rate = if view.window.measured_s > 0.0 {
        let rate = three_digits(view.total.rate_per_s);
        format!(" in {}: {rate} a second", Micros::from_secs(view.window.measured_s))
    } else {
        String::new()
    };
    let found = if view.capacity.is_some() { "All rates together: " } else { "" };
    let answers = match view.total.answers() {
        1 => "1 answer".to_string(),
        n => format!("{} answers", super::figure::count(n)),
    };
    format!(
        "{found}{answers}{rate}{latency}; {errors}{}.",
        crate::table::other_outcomes(&view.total)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::plan::preset;
    use fwit_quantities::sample::Outcome;
    use fwit_run::source::{Carries, Correction, Source};

    #[test]
    fn latencies_of_failed_requests_are_not_those_of_answers() {
        let mut view = fwit_report::run::sample::sample("a", 1.0);
        assert!(outcome(&view).contains("half of them within"), "{}", outcome(&view));
        // Files of other tools may have the latencies of all requests.
        view.source = Some(Source {
            tool: "JMeter".into(),
            version: None,
            form: "CSV".into(),
            file: "a.jtl".into(),
            unit: "ms".into(),
            carries: Carries::Samples,
            corrected: Correction::Uncorrected,
            latency: "elapsed".into(),
            warnings: Vec::new(),
            readings: Vec::new(),
        });
        let answers = view.total.answers();
        view.total.outcomes[Outcome::Rejected.index()] = 30;
        view.total.cluster.count = answers + 30;
        let text = outcome(&view);
        assert!(!text.contains("half") && text.contains("30 errors"), "{text}");
        view.total.cluster.count = answers;
        assert!(outcome(&view).contains("half of them within"));
    }

    #[test]
    fn what_was_recovered_is_told_with_what_there_is() {
        let mut card = Card::of(&fwit_report::run::sample::sample("a", 1.0), 9);
        assert_eq!(recovered(&card), "“run a” was cut off: 20 s that were measured are in Runs.");
        card.measured_s = 0.0;
        assert!(recovered(&card).ends_with("nothing was measured until then."));
        card.kind = CardKind::Experiment;
        assert!(recovered(&card).contains("finished pairs"));
    }

    #[test]
    fn only_long_plans_need_a_word_on_memory() {
        let mut plan = fwit_model::plan::preset("quick").unwrap();
        assert_eq!(needs(&plan), None);
        plan.load.duration = Micros::from_secs(86_400.0);
        let text = needs(&plan).unwrap();
        assert!(text.starts_with("It may need up to ") && text.contains("as a file"), "{text}");
    }

    #[test]
    fn plans_read_as_sentences() {
        let mut p = preset("fwit-t").unwrap();
        assert_eq!(
            plan(&p),
            "50 clients (10–20 ms think time) on 3 nodes for 10 min after 10 s warm-up; all 9 \
             operations evenly; leader-sticky, 2 subscribers."
        );
        p.load.model = Model::Open { rate_per_s: 200.0, arrivals: Arrivals::Constant };
        p.load.warmup = Micros::ZERO;
        p.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get" || op == "set"));
        p.disable_leader_stickiness = true;
        p.subscribers = 0;
        p.cluster.nodes.truncate(1);
        assert_eq!(
            plan(&p),
            "200 requests/s (constant arrivals) on 1 node for 10 min; set, get evenly; not \
             leader-sticky."
        );
        p.mix[0].1 = 4;
        assert!(plan(&p).contains("set 4 : get 1"));
    }

    #[test]
    fn of_a_simulation_nothing_is_said_that_only_a_real_run_can_show() {
        for health in
            [HealthVerdict::Healthy, HealthVerdict::Doubtful, HealthVerdict::ClientLimited]
        {
            let (word, meaning) = verdict(health, true);
            assert_eq!(word, "Simulated.");
            assert!(!meaning.contains("browser") && !meaning.contains("cluster"), "{meaning}");
            assert_ne!(verdict(health, false), verdict(health, true));
        }
    }

    #[test]
    fn progress_changes_in_steps_of_ten() {
        let at = |elapsed_us| {
            progress(&Live {
                elapsed_us,
                total_us: 100,
                phase: Phase::Measuring,
                ..Live::default()
            })
        };
        assert_eq!(at(31), "Measuring, 30 percent done, no errors.");
        assert_eq!(at(31), at(39));
        assert_eq!(progress(&Live::default()), "Starting, 0 percent done, no errors.");
    }
}
