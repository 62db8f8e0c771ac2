//! The checks of a run or an experiment, and the verdict that follows from them.
//!
//! A check begins as [`CheckStatus::NotChecked`], and only evidence changes that. Every verdict
//! that fwit shows or returns comes from [`overall_status`].

use serde::{Deserialize, Serialize};

/// What a check is about. Programs select checks by this field, so its names never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckKind {
    /// A fault was injected, and undone if it can be.
    Fault,
    /// No part of the load is missing.
    LoadCompleted,
    /// At most half of the requests failed.
    Requests,
    /// No operation failed every time.
    Operations,
    /// No node failed every time.
    Nodes,
    /// The requests did not all end on one other page, such as a login form.
    Redirects,
    /// At least one read returned a value.
    ReadsReturnValues,
    WritesKept,
    NodesAgree,
    RefusedWrites,
    ValuesMatch,
    ReadsAreFresh,
    Counters,
    Linearizable,
    EventsDelivered,
    /// Passes through a flow were completed.
    Flow,
    /// The server accepted every login.
    Login,
    /// The credentials of each revoked client stopped working within five seconds.
    Revocation,
    /// The deletes of the cleanup and the teardown requests succeeded.
    Cleanup,
    /// A threshold of the plan.
    Threshold,
    /// The limit of a capacity search.
    CapacityLimit,
    /// A rule of `--fail-on`.
    BaselineRule,
    /// A variant compared with the first one.
    Comparison,
    /// A benchmark prints numbers that can show a difference.
    BenchmarkNumbers,
    /// The commit that `bisect` names is slower than its parent.
    Bisection,
    /// The CLI's command ended without an error. Reports have it only if that is not so.
    Command,
    /// A check of a newer release. Its stored result is kept.
    #[serde(other)]
    Unknown,
}

impl CheckKind {
    /// Whether `verify` in the plan adds this check. `--allow-findings` waives these.
    pub fn is_correctness(self) -> bool {
        matches!(
            self,
            Self::ReadsReturnValues
                | Self::WritesKept
                | Self::NodesAgree
                | Self::RefusedWrites
                | Self::ValuesMatch
                | Self::ReadsAreFresh
                | Self::Counters
                | Self::Linearizable
                | Self::EventsDelivered
        )
    }

    /// Whether runs have this check without a plan or a flag asking for it.
    pub fn applies_to_every_run(self) -> bool {
        matches!(self, Self::LoadCompleted | Self::Requests | Self::Operations | Self::Nodes)
    }
}

/// The result of a check, from the best to the worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckStatus {
    Passed,
    /// It was evaluated, but the evidence allows both results.
    Inconclusive,
    /// There is no evidence, or a part of it is missing.
    #[default]
    NotChecked,
    Failed,
}

impl CheckStatus {
    pub fn label(self) -> &'static str {
        match self {
            CheckStatus::Passed => "passed",
            CheckStatus::Inconclusive => "inconclusive",
            CheckStatus::NotChecked => "not checked",
            CheckStatus::Failed => "failed",
        }
    }
}

/// Why a check is reported, but does not count for the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckWaiver {
    /// `--allow-findings` was given.
    AllowFindings,
    /// It is about the first variant, with which the others are compared.
    Baseline,
}

impl CheckWaiver {
    pub fn label(self) -> &'static str {
        match self {
            CheckWaiver::AllowFindings => "allowed by --allow-findings",
            CheckWaiver::Baseline => "the baseline does not count",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    pub kind: CheckKind,
    /// The test's name in JUnit. For a threshold, a rule or a fault, its text.
    pub name: String,
    /// The variant of an experiment that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<String>,
    pub status: CheckStatus,
    /// The evidence, or why there is none.
    pub detail: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiver: Option<CheckWaiver>,
}

impl Check {
    /// A check without evidence.
    pub fn new(kind: CheckKind, name: impl Into<String>) -> Check {
        let status = CheckStatus::NotChecked;
        let detail = String::new();
        Check { kind, name: name.into(), variant: None, status, detail, waiver: None }
    }

    pub fn with_result(self, status: CheckStatus, detail: impl Into<String>) -> Check {
        Check { status, detail: detail.into(), ..self }
    }

    /// The name, preceded by the variant's.
    pub fn name_with_variant(&self) -> String {
        match &self.variant {
            Some(variant) => format!("{variant}: {}", self.name),
            None => self.name.clone(),
        }
    }

    pub fn is_failed_or_unchecked(&self) -> bool {
        self.status >= CheckStatus::NotChecked
    }

    /// Whether it is a fault that was not injected or not undone. These are reported first.
    pub fn is_failed_fault_injection(&self) -> bool {
        self.kind == CheckKind::Fault && self.is_failed_or_unchecked()
    }
}

/// The worst status among the checks that are not waived. Without such checks, it is `Passed`.
pub fn overall_status<'a>(checks: impl IntoIterator<Item = &'a Check>) -> CheckStatus {
    let counted = checks.into_iter().filter(|check| check.waiver.is_none());
    counted.map(|check| check.status).max().unwrap_or(CheckStatus::Passed)
}

#[cfg(test)]
mod tests {
    use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
    use super::*;

    #[test]
    fn the_worst_check_that_is_not_waived_decides() {
        let check = |status| Check::new(CheckKind::Requests, "x").with_result(status, "");
        assert_eq!(overall_status(&[Check::new(CheckKind::Requests, "x")]), NotChecked);
        assert_eq!(overall_status(&[Inconclusive, Passed].map(check)), Inconclusive);
        assert_eq!(overall_status(&[NotChecked, Inconclusive].map(check)), NotChecked);
        assert_eq!(overall_status(&[Failed, NotChecked].map(check)), Failed);
        let waived = Check { waiver: Some(CheckWaiver::AllowFindings), ..check(Failed) };
        assert_eq!(overall_status(&[waived, check(Passed)]), Passed);
    }
}
