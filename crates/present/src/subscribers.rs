//! What subscribers received, in words. Delivery is only called complete if that is proved.

use fwit_report::run::view::{Kind, RunView, SubscribersFile};

use super::document::Tone;
use super::figure::{count, percentile_cell};

/// The delivered and the lost events in one line. `None` without subscribers, or if the run
/// publishes nothing.
pub fn summary(run: &RunView) -> Option<(Tone, String)> {
    let events = &run.subscribers;
    let publishes = run.ops.iter().any(|(_, kind)| *kind == Kind::Publish);
    if run.source.is_some() || events.list.is_empty() || !publishes {
        return None;
    }
    let (delivered, lost) = (events.delivered(), events.lost());
    let unconnected = events.list.iter().filter(|s| !s.has_connected()).count();
    let tone = if lost > 0 || delivered == 0 || unconnected > 0 { Tone::Warn } else { Tone::Plain };
    let mut line = format!("Events: {} delivered, {} lost.", count(delivered), count(lost));
    if unconnected > 0 {
        line += &format!(" {unconnected} of {} subscribers never connected.", events.list.len());
    }
    Some((tone, line))
}

/// Received and lost events, and their latency; one sentence each.
pub fn sentences(v: &SubscribersFile) -> Vec<String> {
    let (received, lost) = (v.delivered(), v.lost());
    let missed: u64 = v.list.iter().map(|s| s.missed).sum();
    let away = v.list.iter().filter(|s| s.disconnects > 0).count();
    let deaf = v.list.iter().filter(|s| s.received == 0).count();
    let mut sentences = Vec::new();
    let listeners = if v.list.len() == 1 {
        "the subscriber".to_string()
    } else {
        format!("each of the {} subscribers", v.list.len())
    };
    sentences.push(match (v.published, received, lost) {
        (0, ..) => "No event was acknowledged, so loss can't be checked.".to_string(),
        (_, _, 0) if deaf == v.list.len() => "No event was published while a subscriber listened, \
                                              so loss can't be checked."
            .to_string(),
        (n, _, 0) if deaf > 0 => format!(
            "Of {} acknowledged events none was lost where one listened; {deaf} of {} subscribers \
             received nothing, so their loss can't be checked.",
            count(n),
            v.list.len()
        ),
        (n, _, 0) => format!(
            "No event was lost: of {} acknowledged events, all that were published while \
             {listeners} listened were delivered ({} deliveries).",
            count(n),
            count(received)
        ),
        (n, ..) => format!(
            "Of {} acknowledged events, {} deliveries came and {} did not{}.",
            count(n),
            count(received),
            count(lost),
            match missed {
                0 => String::new(),
                m => format!(", {} of them published while the stream was broken", count(m)),
            }
        ),
    });
    if away > 0 {
        let breaks: u32 = v.list.iter().map(|s| s.disconnects).sum();
        let down: f64 = v.list.iter().map(|s| s.down_s).sum();
        let got = if lost == 0 { "; what was published meanwhile came afterwards" } else { "" };
        sentences.push(format!(
            "Streams broke {} and were down for {down:.1} s together{got}.",
            if breaks == 1 { "once".to_string() } else { format!("{breaks} times") }
        ));
    }
    if v.delivery.count > 0 {
        let at = [0, 1, 3].map(|i| percentile_cell(&v.delivery, i).text);
        sentences.push(format!(
            "Publish to receipt: p50 {} ms, p90 {} ms, p99 {} ms. Both ends are this page’s clock: \
             there is no offset between clocks in it.",
            at[0], at[1], at[2]
        ));
    }
    sentences
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::view::SubscriberFile;

    fn view(list: Vec<SubscriberFile>, published: u64) -> SubscribersFile {
        SubscribersFile { list, published, ..SubscribersFile::default() }
    }

    #[test]
    fn zero_loss_is_said_only_where_it_was_proved() {
        let good = SubscriberFile { received: 900, ..SubscriberFile::default() };
        let v = view(vec![good.clone(), good.clone()], 900);
        assert_eq!(
            sentences(&v),
            ["No event was lost: of 900 acknowledged events, all that were published while each \
              of the 2 subscribers listened were delivered (1800 deliveries)."]
        );
        let nothing = view(vec![SubscriberFile::default()], 900);
        assert!(sentences(&nothing)[0].ends_with("so loss can't be checked."));
        assert!(sentences(&view(vec![good], 0))[0].starts_with("No event was acknowledged"));
    }

    #[test]
    fn what_a_break_cost_is_told() {
        let s = SubscriberFile {
            received: 90,
            lost: 10,
            missed: 10,
            disconnects: 1,
            down_s: 2.0,
            ..SubscriberFile::default()
        };
        let v = view(vec![s], 100);
        assert_eq!(
            sentences(&v),
            [
                "Of 100 acknowledged events, 90 deliveries came and 10 did not, 10 of them \
                 published while the stream was broken.",
                "Streams broke once and were down for 2.0 s together.",
            ]
        );
    }
}
