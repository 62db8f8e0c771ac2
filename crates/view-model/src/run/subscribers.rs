//! Describes what subscribers received. Delivery is reported as complete only if that was verified.

use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::{OperationKind, RunView, SubscriberResults};

use crate::number_format::{format_integer, percentile_cell};
use crate::tone::ColorTone;

/// The delivered and the lost events in one line. `None` without subscribers, or if the run
/// publishes nothing.
pub fn event_delivery_summary(run: &RunView) -> Option<(ColorTone, String)> {
    let events = &run.file.subscribers;
    let publishes = run.ops.iter().any(|(_, kind)| *kind == OperationKind::Publish);
    if run.file.source.is_some() || events.list.is_empty() || !publishes {
        return None;
    }
    let delivered = events.total_delivered();
    let lost = events.total_lost();
    let unconnected = events.list.iter().filter(|s| !s.has_connected()).count();
    let tone = if lost > 0 || delivered == 0 || unconnected > 0 {
        ColorTone::Warn
    } else {
        ColorTone::Plain
    };
    let mut line =
        format!("Events: {} delivered, {} lost.", format_integer(delivered), format_integer(lost));
    if unconnected > 0 {
        line += &format!(" {unconnected} of {} subscribers never connected.", events.list.len());
    }
    Some((tone, line))
}

/// Received and lost events, and their latency; one sentence each.
pub fn describe_event_delivery(v: &SubscriberResults) -> Vec<String> {
    let received = v.total_delivered();
    let lost = v.total_lost();
    let missed: u64 = v.list.iter().map(|s| s.missed).sum();
    let disconnected = v.list.iter().filter(|s| s.disconnects > 0).count();
    let without_events = v.list.iter().filter(|s| s.received == 0).count();
    let mut sentences = Vec::new();
    let listeners = if v.list.len() == 1 {
        "the subscriber".to_string()
    } else {
        format!("each of the {} subscribers", v.list.len())
    };
    sentences.push(match (v.published, received, lost) {
        (0, ..) => "No event was acknowledged, so loss can't be checked.".to_string(),
        (_, _, 0) if without_events == v.list.len() => "No event was published while a subscriber listened, \
                                              so loss can't be checked."
            .to_string(),
        (n, _, 0) if without_events > 0 => format!(
            "Of {} acknowledged events none was lost where one listened; {without_events} of {} subscribers \
             received nothing, so their loss can't be checked.",
            format_integer(n),
            v.list.len()
        ),
        (n, _, 0) => format!(
            "No event was lost: of {} acknowledged events, all that were published while \
             {listeners} listened were delivered ({} deliveries).",
            format_integer(n),
            format_integer(received)
        ),
        (n, ..) => format!(
            "Of {} acknowledged events, {} deliveries came and {} did not{}.",
            format_integer(n),
            format_integer(received),
            format_integer(lost),
            match missed {
                0 => String::new(),
                m => format!(", {} of them published while the stream was broken", format_integer(m)),
            }
        ),
    });
    if disconnected > 0 {
        let disconnects: u32 = v.list.iter().map(|s| s.disconnects).sum();
        let down: f64 = v.list.iter().map(|s| s.down_s).sum();
        let catch_up_note =
            if lost == 0 { "; what was published meanwhile came afterwards" } else { "" };
        sentences.push(format!(
            "Streams broke {} and were down for {down:.1} s together{catch_up_note}.",
            if disconnects == 1 { "once".to_string() } else { format!("{disconnects} times") }
        ));
    }
    if v.delivery.count > 0 {
        let percentiles = [Percentile::P50, Percentile::P90, Percentile::P99]
            .map(|p| percentile_cell(&v.delivery, p).text);
        sentences.push(format!(
            "Publish to receipt: p50 {} ms, p90 {} ms, p99 {} ms. Both ends are this page’s clock: \
             there is no offset between clocks in it.",
            percentiles[0], percentiles[1], percentiles[2]
        ));
    }
    sentences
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
