//! Names compared runs by what distinguishes them.

mod distinct_parts;

use fwit_quantities::units::capitalize;

use self::distinct_parts::distinct_name_parts;
use super::MAX_NAME_CHARS;
use super::numbering::{UNNAMED, with_positions};
use super::settings::{DifferingSetting, differing_settings};
use crate::generated_names::{NOT_STICKY, STICKY};
use crate::run::view::{RunFile, RunView, TimelineEventKind};

const WITH_FAULT: &str = "with fault";
const NO_FAULT: &str = "no fault";

/// One distinct name per run, such as `20 clients, sticky`. The distinct parts of the runs' own
/// names come first, then settings and faults. Runs that differ in none of these are numbered.
pub fn distinguishing_names(runs: &[&RunView]) -> Vec<String> {
    // The name of an imported run begins with its tool.
    let own_name = |run: &&RunView| match run.file.source {
        Some(_) => run.file.name.replacen(": ", ", ", 1),
        None => run.file.name.clone(),
    };
    let own_names: Vec<String> = runs.iter().map(own_name).collect();
    let mut names = distinct_name_parts(&own_names.iter().map(String::as_str).collect::<Vec<_>>());

    let settings = differing_settings(runs).into_iter().filter(DifferingSetting::has_short_values);
    let (basic, others): (Vec<_>, Vec<_>) = settings.partition(|setting| setting.is_basic);
    let has_fault = Vec::from_iter(runs.iter().map(|run| has_injected_fault(run)));
    for setting in &basic {
        extend_ambiguous_names(&mut names, &setting.phrases);
    }
    if has_fault.contains(&false) {
        for (name, _) in names.iter_mut().zip(&has_fault).filter(|(_, has_fault)| **has_fault) {
            append_if_it_fits(name, WITH_FAULT);
        }
    }
    for setting in &others {
        extend_ambiguous_names(&mut names, &setting.phrases);
    }

    // A run may be distinguished only by what the others have.
    let first_setting = basic.first().or(others.first());
    for (index, name) in names.iter_mut().enumerate().filter(|(_, name)| name.is_empty()) {
        if !has_fault[index] && has_fault.contains(&true) {
            append_if_it_fits(name, NO_FAULT);
        } else if let Some(phrase) = first_setting.and_then(|setting| setting.phrases.get(index)) {
            append_if_it_fits(name, phrase);
        }
    }
    number_equal_names(&names)
}

/// The first run is the baseline if only it has no name.
fn number_equal_names(names: &[String]) -> Vec<String> {
    let mut numbered = with_positions(names);
    if let [first, others @ ..] = names
        && first.is_empty()
        && others.iter().all(|name| !name.is_empty())
    {
        numbered[0] = "baseline".into();
    }
    numbered
}

/// The timeline also has the faults that could not be injected.
pub fn has_injected_fault(run: &RunView) -> bool {
    let RunFile { faults, timeline, .. } = &run.file;
    let failed: u64 = faults.iter().map(|fault| u64::from(fault.failed)).sum();
    timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault).count() as u64 > failed
}

/// The name as it begins a sentence. Capitalizing a user's word, such as “etcd”, would change it.
pub fn capitalize_generated(name: &str) -> String {
    let mut rests = [STICKY, NOT_STICKY, WITH_FAULT, NO_FAULT, UNNAMED]
        .into_iter()
        .filter_map(|phrase| name.strip_prefix(phrase));
    if rests.any(|rest| rest.is_empty() || rest.starts_with([' ', ','])) {
        capitalize(name)
    } else {
        name.into()
    }
}

/// Appends its phrase to each name that another run has too, with another phrase.
fn extend_ambiguous_names(names: &mut [String], phrases: &[String]) {
    let before = names.to_vec();
    for (name, phrase) in names.iter_mut().zip(phrases) {
        if before.iter().zip(phrases).any(|(n, p)| n == name && p != phrase) {
            append_if_it_fits(name, phrase);
        }
    }
}

fn append_if_it_fits(name: &mut String, phrase: &str) {
    let longer = if name.is_empty() { phrase.into() } else { format!("{name}, {phrase}") };
    if !name.contains(phrase) && longer.chars().count() <= MAX_NAME_CHARS {
        *name = longer;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::sample_run_view;

    fn names(runs: &[(&str, u32, bool)]) -> Vec<String> {
        let view = |(name, clients, is_sticky): &(&str, u32, bool)| {
            let mut run = sample_run_view("a", 1.0);
            run.file.name = name.to_string();
            run.file.concurrency.clients = *clients;
            run.file.plan.disable_leader_stickiness = !is_sticky;
            // Generated addresses differ whenever the number of clients does.
            run.file.plan.cluster.nodes[0].extra_addresses =
                (0..clients / 6).map(|i| format!("http://{i}")).collect();
            run
        };
        let views: Vec<RunView> = runs.iter().map(view).collect();
        distinguishing_names(&views.iter().collect::<Vec<_>>())
    }

    #[test]
    fn uses_the_runs_own_names_if_they_differ() {
        let runs = [
            ("50 clients, sticky, 3 nodes", 50, true),
            ("50 clients, not sticky, 3 nodes", 50, false),
        ];
        assert_eq!(names(&runs), ["sticky", "not sticky"]);
        assert_eq!(names(&[("x", 5, true), ("x, not sticky", 5, false)]), ["sticky", "not sticky"]);
        let long = |end: &str| format!("{}-{end}", "results-of-the-nightly-benchmark");
        let shortened = names(&[(&long("monday"), 5, true), (&long("friday"), 5, true)]);
        assert!(shortened[0].ends_with("benchmark-monday") && shortened[0].starts_with('…'));
        let urls = ["GET http://127.0.0.1:22001/health", "GET http://127.0.0.1:22002/health"];
        assert_eq!(names(&urls.map(|url| (url, 5, true)))[0], "…http://127.0.0.1:22001/health");
    }

    #[test]
    fn runs_with_one_name_are_named_by_their_settings_and_then_numbered() {
        let five =
            [("x", 50, true), ("x", 50, false), ("x", 20, false), ("x", 20, true), ("x", 20, true)];
        let expected = [
            "50 clients, sticky",
            "50 clients, not sticky",
            "20 clients, not sticky",
            "20 clients, sticky #1",
            "20 clients, sticky #2",
        ];
        assert_eq!(names(&five), expected);
        assert_eq!(names(&[("x", 5, true), ("x", 5, true)]), ["run 1", "run 2"]);
    }
}
