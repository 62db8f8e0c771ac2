//! The verdict on the merged run: the browsers' warnings about themselves, weighted by their
//! requests.

use std::collections::{BTreeMap, BTreeSet};

use crate::run::view::Ended;
use crate::run::{settled, summary, threshold};
use fwit_model::plan::Plan;
use fwit_run::browsers::BrowserFile;
use fwit_run::verdict::{HealthFile, HealthVerdict};
use fwit_run::wire::{NodeFile, RunFile};

/// If the browsers with a warning sent at most this share of the requests, they do not affect
/// percentiles up to the p99. The warning becomes a hint then.
const SHARE: f64 = 0.01;
/// Differences of starts and clocks are reported above this value, s. Smaller ones do not matter,
/// because data is aligned by whole seconds.
const SECOND_HALF: f64 = 0.5;

/// Judges the browsers together.
pub(super) fn health(browsers: &[BrowserFile]) -> HealthFile {
    let mut hints = Vec::new();
    let limits = sentences(browsers, |health| &health.limits, &mut hints);
    let signs = sentences(browsers, |health| &health.signs, &mut hints);
    // These warnings are also in `signs`, so their hints have already been added.
    let instrument = sentences(browsers, |health| &health.instrument, &mut Vec::new());
    let judged = browsers.iter().any(|b| b.issued + b.completed > 0);
    let verdict = match signs.len() {
        _ if !judged => HealthVerdict::NotJudged,
        _ if !limits.is_empty() => HealthVerdict::ClientLimited,
        0 => HealthVerdict::Healthy,
        1 => HealthVerdict::Doubtful,
        _ => HealthVerdict::ClientLimited,
    };
    HealthFile { verdict, signs, instrument, limits, hints, ..HealthFile::default() }
}

/// How the merged run ended: like the browser that got furthest.
pub(super) fn ended(browsers: &[BrowserFile]) -> Ended {
    let any = |how| browsers.iter().any(|b| b.ended == Some(how));
    [Ended::Completed, Ended::Stopped].into_iter().find(|how| any(*how)).unwrap_or(Ended::Recovered)
}

/// The environment that all browsers have in common. Each browser's own is saved with that browser.
pub(super) fn environment(browsers: &[BrowserFile]) -> BTreeMap<String, String> {
    let mut environments = browsers.iter().filter(|b| b.ended.is_some()).map(|b| &b.environment);
    let mut common = environments.next().cloned().unwrap_or_default();
    environments.for_each(|other| common.retain(|label, text| other.get(label) == Some(text)));
    common.insert("Browsers".into(), browsers.len().to_string());
    common
}

/// Hints on the browsers' starts and clocks, and on browsers whose writes were not checked.
/// `unchecked` is `None` if the plan asks for no checks.
pub(super) fn hints(browsers: &[BrowserFile], unchecked: Option<&BTreeSet<u32>>) -> Vec<String> {
    let mut hints = Vec::new();
    let most =
        |value_of: fn(&BrowserFile) -> f64| browsers.iter().map(value_of).fold(0.0, f64::max);
    let (apart, within) = (most(|b| b.started_s), most(|b| b.clock_within_s));
    if apart > SECOND_HALF {
        hints.push(format!(
            "The browsers began up to {apart:.1} s apart: in the first and the last seconds the load \
             was less."
        ));
    }
    if within > SECOND_HALF {
        hints.push(format!(
            "The browsers' clocks are known to {within:.1} s only: their seconds may lie beside each \
             other."
        ));
    }
    let lost = (0..).zip(browsers).filter(|(part, browser)| {
        unchecked.is_some_and(|list| browser.ended.is_none() || list.contains(part))
    });
    let lost: Vec<&str> = lost.map(|(_, browser)| browser.name.as_str()).collect();
    if let Some(first) = lost.first() {
        let more =
            if lost.len() > 1 { format!(" and {} more", lost.len() - 1) } else { String::new() };
        hints.push(format!("What {first}{more} wrote was not read back."));
    }
    hints
}

/// Judges the merged run by its numbers: thresholds, and whether the warm-up was long enough.
pub(super) fn whole(plan: &Plan, file: &mut RunFile) {
    let view = summary::view(file);
    let (verdict, measured_s) = (file.health.verdict, file.window.measured_s);
    let judge = |t| threshold::check(t, &view.total, &view.by_op, verdict, measured_s);
    file.thresholds = plan.thresholds.iter().map(judge).collect();
    let sum =
        |count_of: fn(&NodeFile) -> u64| file.nodes.iter().map(count_of).sum::<u64>().to_string();
    file.health.facts = vec![
        ("new connections in the measured window".into(), sum(|node| node.new_connections)),
        ("redirected requests".into(), view.total.redirected.to_string()),
    ];
    if plan.load.stages.is_empty() {
        let end_s = file.window.warmup_s + file.window.measured_s;
        let whole = view.seconds.iter().filter(|s| f64::from(s.t_s) + 1.0 <= end_s + 1e-6).cloned();
        file.health.hints.extend(settled::hint(&Vec::from_iter(whole), file.window.warmup_s));
    }
}

/// Combines equal warnings of several browsers into one sentence, with their number.
fn sentences(
    browsers: &[BrowserFile],
    sentences_of: impl Fn(&HealthFile) -> &Vec<String>,
    hints: &mut Vec<String>,
) -> Vec<String> {
    let mut kinds: BTreeMap<String, Vec<(&BrowserFile, &String)>> = BTreeMap::new();
    for browser in browsers {
        for sentence in sentences_of(&browser.health) {
            kinds.entry(kind(sentence)).or_default().push((browser, sentence));
        }
    }
    let all = browsers.iter().map(|b| b.issued as f64).sum::<f64>();
    let mut list: Vec<Vec<(&BrowserFile, &String)>> = kinds.into_values().collect();
    list.sort_by_key(|reports| std::cmp::Reverse(reports.len()));
    let mut signs = Vec::new();
    for reports in list {
        let share = reports.iter().map(|(b, _)| b.issued as f64).sum::<f64>() / all.max(1.0);
        let Some((browser, sentence)) = reports.first() else { continue };
        let text = match reports.len() {
            1 => format!("{}: {sentence}", browser.name),
            n => format!("{n} of {} browsers, {} first: {sentence}", browsers.len(), browser.name),
        };
        if share > SHARE { signs.push(text) } else { hints.push(text) }
    }
    signs
}

/// A sentence without its figures, to compare sentences that differ only in these.
fn kind(sentence: &str) -> String {
    let word = |w: &&str| {
        let unit = ["µs", "ms", "s"].contains(&w.trim_matches(|c: char| !c.is_alphabetic()));
        !unit && !w.contains(|c: char| c.is_ascii_digit())
    };
    sentence.split_whitespace().filter(word).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn browser(name: &str, issued: u64, signs: &[&str]) -> BrowserFile {
        let signs = signs.iter().map(ToString::to_string).collect();
        let health = HealthFile { signs, ..HealthFile::default() };
        BrowserFile { name: name.into(), issued, health, ..BrowserFile::default() }
    }

    #[test]
    fn the_same_sign_of_several_browsers_is_one() {
        let late = [
            "Timers were late: p99 12.3 ms, at most 4.10 s.",
            "Timers were late: p99 980 µs, at most 12 ms.",
        ];
        let health = health(&[
            browser("browser 1", 1_000, &[]),
            browser("browser 2", 900, &late[..1]),
            browser("browser 3", 900, &late[1..]),
        ]);
        assert_eq!(health.verdict, HealthVerdict::Doubtful);
        assert_eq!(
            health.signs,
            ["2 of 3 browsers, browser 2 first: Timers were late: p99 12.3 ms, at most 4.10 s."]
        );
    }

    #[test]
    fn a_browser_among_a_thousand_makes_no_verdict() {
        let mut browsers = vec![browser("browser 1", 5, &["Late.", "Cached."])];
        browsers.extend((2..=1_000).map(|n| browser(&format!("browser {n}"), 5, &[])));
        let health = health(&browsers);
        assert_eq!((health.verdict, health.signs.len()), (HealthVerdict::Healthy, 0));
        assert_eq!(health.hints, ["browser 1: Cached.", "browser 1: Late."]);
        assert_eq!(super::health(&[]).verdict, HealthVerdict::NotJudged);
    }
}
