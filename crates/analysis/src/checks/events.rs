//! The check that subscribers received the published events.

use fwit_run_file::subscribers::{SubscriberResults, SubscriberStats};
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use super::CheckStatus::{Failed, Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;

pub(super) fn evaluate_event_delivery(events: &SubscriberResults) -> StatusAndDetail {
    let delivered = events.total_delivered();
    let lost = events.total_lost();
    let counts = format!("{} delivered, {} lost", format_integer(delivered), format_integer(lost));
    let unconnected: Vec<_> = events.list.iter().filter(|s| !s.has_connected()).collect();
    let error = describe_first_error(&unconnected);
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

    // From here on, every lost event is excused.
    let excuse =
        if lost > 0 { " while a subscriber was not listening, or its node was down" } else { "" };
    let detail = format!("{counts}{excuse}");
    if delivered == 0 {
        return (NotChecked, detail);
    }
    if !unconnected.is_empty() {
        let share = format!("{} of {}", unconnected.len(), events.list.len());
        return (Inconclusive, format!("{detail}; {share} never connected{error}"));
    }
    if let Some(worst) = events.list.iter().find(|subscriber| subscriber.lost > subscriber.received)
    {
        let node = &worst.node;
        let error = describe_first_error(&[worst]);
        return (
            Inconclusive,
            format!("{detail}; the subscriber at {node} missed most events{error}"),
        );
    }
    (Passed, detail)
}

/// In parentheses, after a space. Empty if none of the subscribers had an error.
fn describe_first_error(subscribers: &[&SubscriberStats]) -> String {
    let error = subscribers.iter().find_map(|subscriber| subscriber.last_error.as_ref());
    error.map(|error| format!(" ({error})")).unwrap_or_default()
}
