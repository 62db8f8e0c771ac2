//! Finds out whether most requests failed.

use crate::judgement::failures::are_most_requests;
use crate::run::view::{ErrorGroup, StatsRow};

#[derive(Clone, Copy)]
pub(super) struct MostlyFailed<'a> {
    share: f64,
    has_successes: bool,
    most_frequent: &'a ErrorGroup,
}

impl<'a> MostlyFailed<'a> {
    pub(super) fn find(total: &StatsRow, errors: &'a [ErrorGroup]) -> Option<MostlyFailed<'a>> {
        let most_frequent = errors.iter().max_by_key(|error| error.count)?;
        let share = total.error_share();
        let has_successes = total.successes() > 0;
        are_most_requests(share).then_some(MostlyFailed { share, has_successes, most_frequent })
    }

    pub(super) fn to_warning(self) -> String {
        let extent = if self.has_successes {
            format!("Most requests failed: {:.0} %, ", 100.0 * self.share)
        } else {
            "Every request failed: ".into()
        };
        format!(
            "{extent}most often {} ({}).",
            self.most_frequent.text_and_node(),
            self.most_frequent.kind_label()
        )
    }
}
