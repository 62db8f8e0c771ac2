//! Describes what subscribers received. Delivery is reported as complete only if that was verified.

use fwit_analysis::run::view::{OperationKind, Percentile, RunView, SubscriberResults};

use crate::latency_format::percentile_cell;
use crate::number_format::format_integer;

#[derive(Debug)]
pub(crate) struct DeliverySummary {
    pub line: String,
    /// Whether events were lost, none arrived, or a subscriber never connected.
    pub has_problem: bool,
}

/// The delivered and the lost events in one line. `None` without subscribers, or if the run
/// publishes nothing.
pub(crate) fn event_delivery_summary(run: &RunView) -> Option<DeliverySummary> {
    let events = &run.file.subscribers;
    let publishes = run.ops.iter().any(|(_, kind)| *kind == OperationKind::Publish);
    if run.file.source.is_some() || events.list.is_empty() || !publishes {
        return None;
    }
    let delivered = events.total_delivered();
    let lost = events.total_lost();
    let unconnected = events.list.iter().filter(|s| !s.has_connected()).count();
    let has_problem = lost > 0 || delivered == 0 || unconnected > 0;
    let mut line =
        format!("Events: {} delivered, {} lost.", format_integer(delivered), format_integer(lost));
    if unconnected > 0 {
        line += &format!(" {unconnected} of {} subscribers never connected.", events.list.len());
    }
    Some(DeliverySummary { line, has_problem })
}

pub(crate) fn has_delivered_all_events(run: &RunView) -> bool {
    matches!(EventLoss::find(&run.file.subscribers), EventLoss::NothingLost)
}

/// What a run shows about the loss of events.
enum EventLoss {
    NothingAcknowledged,
    NothingReceived,
    /// None was lost, but this many subscribers received nothing.
    PartlyChecked {
        silent_subscribers: usize,
    },
    NothingLost,
    /// `missed` deliveries were due while their stream was broken.
    Lost {
        missed: u64,
    },
}

impl EventLoss {
    fn find(events: &SubscriberResults) -> EventLoss {
        let silent_subscribers = events.list.iter().filter(|s| s.received == 0).count();
        if events.published == 0 {
            EventLoss::NothingAcknowledged
        } else if events.total_lost() > 0 {
            EventLoss::Lost { missed: events.list.iter().map(|s| s.missed).sum() }
        } else if silent_subscribers == events.list.len() {
            EventLoss::NothingReceived
        } else if silent_subscribers > 0 {
            EventLoss::PartlyChecked { silent_subscribers }
        } else {
            EventLoss::NothingLost
        }
    }
}

/// Received and lost events, and their latency; one sentence each.
pub(crate) fn describe_event_delivery(events: &SubscriberResults) -> Vec<String> {
    let mut sentences = vec![describe_loss(events)];
    sentences.extend(describe_disconnects(events));
    sentences.extend(describe_delivery_latency(events));
    sentences
}

fn describe_loss(events: &SubscriberResults) -> String {
    let published = format_integer(events.published);
    let delivered = format_integer(events.total_delivered());
    let subscribers = events.list.len();
    match EventLoss::find(events) {
        EventLoss::NothingAcknowledged => {
            "No event was acknowledged, so loss can't be checked.".into()
        }
        EventLoss::NothingReceived => {
            "No event was published while a subscriber listened, so loss can't be checked.".into()
        }
        EventLoss::PartlyChecked { silent_subscribers } => format!(
            "Of {published} acknowledged events none was lost where one listened; \
             {silent_subscribers} of {subscribers} subscribers received nothing, so their loss \
             can't be checked."
        ),
        EventLoss::NothingLost => {
            let listeners = match subscribers {
                1 => "the subscriber".to_string(),
                _ => format!("each of the {subscribers} subscribers"),
            };
            format!(
                "No event was lost: of {published} acknowledged events, all that were published \
                 while {listeners} listened were delivered ({delivered} deliveries)."
            )
        }
        EventLoss::Lost { missed } => {
            let lost = format_integer(events.total_lost());
            let cause = match missed {
                0 => String::new(),
                _ => format!(
                    ", {} of them published while the stream was broken",
                    format_integer(missed)
                ),
            };
            format!(
                "Of {published} acknowledged events, {delivered} deliveries came and {lost} did \
                 not{cause}."
            )
        }
    }
}

fn describe_disconnects(events: &SubscriberResults) -> Option<String> {
    let times = match events.list.iter().map(|s| s.disconnects).sum::<u32>() {
        0 => return None,
        1 => "once".to_string(),
        count => format!("{count} times"),
    };
    let down_s: f64 = events.list.iter().map(|s| s.down_s).sum();
    let catch_up = if events.total_lost() == 0 {
        "; what was published meanwhile came afterwards"
    } else {
        ""
    };
    Some(format!("Streams broke {times} and were down for {down_s:.1} s together{catch_up}."))
}

fn describe_delivery_latency(events: &SubscriberResults) -> Option<String> {
    if events.delivery.count == 0 {
        return None;
    }
    let [p50, p90, p99] = [Percentile::P50, Percentile::P90, Percentile::P99]
        .map(|percentile| percentile_cell(&events.delivery, percentile).text);
    Some(format!(
        "Publish to receipt: p50 {p50} ms, p90 {p90} ms, p99 {p99} ms. Both ends are this page’s \
         clock: there is no offset between clocks in it."
    ))
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::view::SubscriberStats;

    use super::*;

    fn sample_subscriber_results(list: Vec<SubscriberStats>, published: u64) -> SubscriberResults {
        SubscriberResults { list, published, ..SubscriberResults::default() }
    }

    #[test]
    fn reports_zero_loss_only_when_verified() {
        let good = SubscriberStats { received: 900, ..SubscriberStats::default() };
        let v = sample_subscriber_results(vec![good.clone(), good.clone()], 900);
        assert_eq!(
            describe_event_delivery(&v),
            ["No event was lost: of 900 acknowledged events, all that were published while each \
              of the 2 subscribers listened were delivered (1800 deliveries)."]
        );
        let nothing = sample_subscriber_results(vec![SubscriberStats::default()], 900);
        assert!(describe_event_delivery(&nothing)[0].ends_with("so loss can't be checked."));
        assert!(
            describe_event_delivery(&sample_subscriber_results(vec![good], 0))[0]
                .starts_with("No event was acknowledged")
        );
    }

    #[test]
    fn reports_events_lost_during_disconnect() {
        let s = SubscriberStats {
            received: 90,
            lost: 10,
            missed: 10,
            disconnects: 1,
            down_s: 2.0,
            ..SubscriberStats::default()
        };
        let v = sample_subscriber_results(vec![s], 100);
        assert_eq!(
            describe_event_delivery(&v),
            [
                "Of 100 acknowledged events, 90 deliveries came and 10 did not, 10 of them \
                 published while the stream was broken.",
                "Streams broke once and were down for 2.0 s together.",
            ]
        );
    }
}
