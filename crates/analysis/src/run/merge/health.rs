//! The verdict on the merged run: the browsers' warnings about themselves, weighted by their
//! requests.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::split::PartKind;
use fwit_run_file::browsers::BrowserResult;
use fwit_run_file::health::{GeneratorHealth, HealthVerdict};
use fwit_run_file::warning::{WarningKind, WarningLevel};

/// If the browsers with a warning sent at most this share of the requests, they do not affect
/// percentiles up to the p99. The warning becomes a hint then.
const NEGLIGIBLE_REQUEST_SHARE: f64 = 0.01;
/// Differences of starts and clocks are reported above this value, s. Smaller ones do not matter,
/// because data is aligned by whole seconds.
const MAX_UNREPORTED_SKEW_S: f64 = 0.5;

/// Combines the browsers' warnings into one health verdict.
pub(super) fn merge_browser_health(browsers: &[BrowserResult], kind: PartKind) -> GeneratorHealth {
    let mut health = GeneratorHealth::default();
    for level in [WarningLevel::Limit, WarningLevel::Warning] {
        merge_warnings(browsers, kind.noun(), level, &mut health);
    }
    let has_requests = browsers.iter().any(|b| b.issued + b.completed > 0);
    health.verdict =
        if has_requests { health.verdict_from_warnings() } else { HealthVerdict::NotJudged };
    health
}

/// Hints on the browsers' starts and clocks, and on browsers whose writes were not checked.
/// `unverified_parts` is `None` if the plan asks for no checks.
pub(super) fn add_sync_and_verification_hints(
    health: &mut GeneratorHealth,
    browsers: &[BrowserResult],
    kind: PartKind,
    unverified_parts: Option<&BTreeSet<u32>>,
) {
    let noun = kind.noun();
    let max_of =
        |value_of: fn(&BrowserResult) -> f64| browsers.iter().map(value_of).fold(0.0, f64::max);
    let start_skew_s = max_of(|b| b.started_s);
    let clock_uncertainty_s = max_of(|b| b.clock_within_s);
    if start_skew_s > MAX_UNREPORTED_SKEW_S {
        health.add_hint(WarningKind::BrowserStartSkew, format!(
            "The {noun}s began up to {start_skew_s:.1} s apart: in the first and the last seconds the load \
             was less."
        ));
    }
    if clock_uncertainty_s > MAX_UNREPORTED_SKEW_S {
        health.add_hint(
            WarningKind::BrowserClockSkew,
            format!(
                "The browsers' clocks are synchronized only to within {clock_uncertainty_s:.1} s: \
             their per-second data may be misaligned."
            ),
        );
    }
    let lost = (0..).zip(browsers).filter(|(part, browser)| {
        unverified_parts.is_some_and(|list| browser.ended.is_none() || list.contains(part))
    });
    let lost: Vec<&str> = lost.map(|(_, browser)| browser.name.as_str()).collect();
    if let Some(first) = lost.first() {
        let more =
            if lost.len() > 1 { format!(" and {} more", lost.len() - 1) } else { String::new() };
        health.add_hint(
            WarningKind::NotReadBack,
            format!("What {first}{more} wrote was not read back."),
        );
    }
}

/// Adds one warning for each kind that the browsers have at this level, with their number.
fn merge_warnings(
    browsers: &[BrowserResult],
    noun: &str,
    level: WarningLevel,
    health: &mut GeneratorHealth,
) {
    let mut kinds: BTreeMap<WarningKind, Vec<(&BrowserResult, &String)>> = BTreeMap::new();
    for browser in browsers {
        for warning in browser.health.warnings.iter().filter(|warning| warning.level == level) {
            kinds.entry(warning.kind).or_default().push((browser, &warning.text));
        }
    }
    let all = browsers.iter().map(|b| b.issued as f64).sum::<f64>();
    let mut list: Vec<_> = kinds.into_iter().collect();
    list.sort_by_key(|(_, reports)| std::cmp::Reverse(reports.len()));
    for (kind, mut reports) in list {
        reports.dedup_by(|(a, _), (b, _)| std::ptr::eq(*a, *b));
        let share = reports.iter().map(|(b, _)| b.issued as f64).sum::<f64>() / all.max(1.0);
        let Some((browser, text)) = reports.first() else { continue };
        let text = match reports.len() {
            1 => format!("{}: {text}", browser.name),
            n => format!("{n} of {} {noun}s, {} first: {text}", browsers.len(), browser.name),
        };
        health.add_warning(
            if share > NEGLIGIBLE_REQUEST_SHARE { level } else { WarningLevel::Hint },
            kind,
            text,
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn browser_with_warnings(name: &str, issued: u64, warnings: &[&str]) -> BrowserResult {
        let mut health = GeneratorHealth::default();
        for (kind, text) in
            [WarningKind::LateTimers, WarningKind::CachedResponses].iter().zip(warnings)
        {
            health.add_warning(WarningLevel::Warning, *kind, *text);
        }
        BrowserResult { name: name.into(), issued, health, ..BrowserResult::default() }
    }

    #[test]
    fn merges_warnings_of_the_same_kind_across_browsers() {
        let late =
            ["Timers were late: p99 12.3 ms, at most 4.10 s.", "The same kind in other words."];
        let health = merge_browser_health(
            &[
                browser_with_warnings("browser 1", 1_000, &[]),
                browser_with_warnings("browser 2", 900, &late[..1]),
                browser_with_warnings("browser 3", 900, &late[1..]),
            ],
            PartKind::Browser,
        );
        assert_eq!(health.verdict, HealthVerdict::Doubtful);
        assert_eq!(
            health.timing_warnings,
            ["2 of 3 browsers, browser 2 first: Timers were late: p99 12.3 ms, at most 4.10 s."]
        );
    }

    #[test]
    fn one_browser_in_a_thousand_does_not_affect_the_verdict() {
        let mut browsers = vec![browser_with_warnings("browser 1", 5, &["Late.", "Cached."])];
        browsers
            .extend((2..=1_000).map(|n| browser_with_warnings(&format!("browser {n}"), 5, &[])));
        let health = merge_browser_health(&browsers, PartKind::Browser);
        assert_eq!((health.verdict, health.timing_warnings.len()), (HealthVerdict::Healthy, 0));
        assert_eq!(health.hints, ["browser 1: Late.", "browser 1: Cached."]);
        assert_eq!(
            super::merge_browser_health(&[], PartKind::Browser).verdict,
            HealthVerdict::NotJudged
        );
    }
}
