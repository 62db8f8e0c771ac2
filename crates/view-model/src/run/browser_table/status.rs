//! How a browser or a part ended.

use fwit_analysis::run::view::{BrowserResult, HealthVerdict};
use fwit_quantities::units::format_three_significant_digits;

#[derive(Clone, Copy)]
pub(super) enum BrowserStatus<'a> {
    NoResult,
    Unfinished,
    Finished { first_warning: Option<&'a str> },
}

impl<'a> BrowserStatus<'a> {
    pub fn of(browser: &'a BrowserResult) -> BrowserStatus<'a> {
        if browser.ended.is_none() {
            return BrowserStatus::NoResult;
        }
        if !browser.is_complete() {
            return BrowserStatus::Unfinished;
        }
        let mut warnings = browser.health.limits.iter().chain(&browser.health.timing_warnings);
        BrowserStatus::Finished { first_warning: warnings.next().map(String::as_str) }
    }

    pub fn is_warning(self) -> bool {
        !matches!(self, BrowserStatus::Finished { first_warning: None })
    }

    /// The run's warnings have the details.
    pub fn short_text(self, browser: &BrowserResult) -> &'static str {
        match (self, browser.health.verdict) {
            (BrowserStatus::NoResult, _) => "no result",
            (BrowserStatus::Unfinished, _) => "unfinished",
            (BrowserStatus::Finished { .. }, HealthVerdict::ClientLimited) => "overloaded",
            (BrowserStatus::Finished { .. }, verdict) => verdict.name(),
        }
    }

    pub fn full_text(self, browser: &BrowserResult) -> String {
        let with_problem = |text: String| match &browser.problem {
            Some(problem) => format!("{text}: {problem}"),
            None => text,
        };
        match self {
            BrowserStatus::NoResult => with_problem("gave no result".into()),
            BrowserStatus::Unfinished => {
                let after = format_three_significant_digits(browser.measured_s);
                with_problem(format!("broke off after {after} s of measuring"))
            }
            BrowserStatus::Finished { first_warning } => {
                first_warning.unwrap_or(browser.health.verdict.name()).into()
            }
        }
    }
}
