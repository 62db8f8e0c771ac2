//! Judges changes in the shares of errors and other cheap responses.

use super::{Certainty, JudgedMetric, Outcome, Verdict};
use crate::judgement::evidence::{Estimate, Reason};
use crate::judgement::metric::Metric;
use crate::judgement::statistic::{ResponseClass, Scope, Statistic};
use crate::judgement::work::{OutcomeShift, ShiftKind, WorkDifference};

pub(super) fn judge_share(
    class: ResponseClass,
    op: Option<&str>,
    work: &WorkDifference,
) -> Verdict {
    let mut proven = work.all_shifts().filter(|shift| shift.kind != ShiftKind::Unproven);
    let shift = proven.find(|shift| shift.class == class && shift.op.as_deref() == op);
    let unchanged = Verdict {
        outcome: Outcome::Undecided,
        certainty: Certainty::Unconfirmed,
        excludes_regression: false,
        bound: None,
    };
    shift.map_or(unchanged, |shift| judge_shift(shift).verdict)
}

pub(super) fn judge_shift(shift: &OutcomeShift) -> JudgedMetric {
    let has_risen = shift.rise() > 0.0;
    let outcome = match shift.kind {
        ShiftKind::Slight => Outcome::Equivalent,
        ShiftKind::Uneven | ShiftKind::Unproven => Outcome::Undecided,
        _ if shift.has_lost_most => Outcome::Worse,
        _ if shift.class != ResponseClass::Errors => {
            Outcome::NotComparable(Reason::Responses(shift.class))
        }
        _ if has_risen => Outcome::Worse,
        _ => Outcome::Better,
    };
    let certainty = match shift.kind {
        ShiftKind::Uneven | ShiftKind::Unproven => Certainty::WithinNoise,
        ShiftKind::Counted if !shift.has_lost_most => Certainty::Unconfirmed,
        _ => Certainty::BeyondNoise,
    };
    let excludes_regression = !has_risen || shift.kind == ShiftKind::Slight;
    let scope = Scope::of_operation(shift.op.as_deref());
    JudgedMetric {
        estimate: Estimate::new(Metric::new(Statistic::Share(shift.class), scope), shift.shares),
        verdict: Verdict { outcome, certainty, excludes_regression, bound: None },
    }
}
