//! The check that subscribers received the published events.

use fwit_run_file::count_format::{format_count_with_noun, format_integer};
use fwit_run_file::subscribers::SubscriberResults;

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;

pub(super) fn evaluate_event_delivery(events: &SubscriberResults) -> StatusAndDetail {
    let delivered = events.total_delivered();
    let lost = events.total_lost();
    let counts = format!("{} delivered, {} lost", format_integer(delivered), format_integer(lost));
    let unconnected: Vec<_> = events.list.iter().filter(|s| !s.has_connected()).collect();
    let error = unconnected.iter().find_map(|subscriber| subscriber.last_error.as_ref());
    let error = error.map(|error| format!(" ({error})")).unwrap_or_default();
    if unconnected.len() == events.list.len() {
        return (NotChecked, format!("no subscriber connected{error}"));
    }
    if events.published == 0 {
        return (NotChecked, "no event was acknowledged".into());
    }
    let worst = events.list.iter().max_by_key(|subscriber| subscriber.overdue);
    if let Some(worst) = worst.filter(|subscriber| subscriber.overdue > Some(0)) {
        let overdue = format_count_with_noun(worst.overdue.unwrap_or_default(), "event");
        let node = &worst.node;
        return (Failed, format!("{counts}; a connected subscriber at {node} never got {overdue}"));
    }
    let excused = match lost {
        0 => "",
        _ => " while a subscriber was not listening, or its node was down",
    };
    if delivered == 0 {
        (NotChecked, format!("{counts}{excused}"))
    } else if !unconnected.is_empty() {
        let some = unconnected.len();
        let all = events.list.len();
        (Inconclusive, format!("{counts}{excused}; {some} of {all} never connected{error}"))
    } else if let Some(worst) = events.list.iter().find(|s| s.lost > s.received) {
        let error =
            worst.last_error.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
        (
            Inconclusive,
            format!(
                "{counts}{excused}; the subscriber at {} missed most events{error}",
                worst.node
            ),
        )
    } else {
        (Passed, format!("{counts}{excused}"))
    }
}
