//! What happened at the cluster during a run, for files and views: who led, faults and notes, and
//! the nodes' vitals.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::timeline::Happening;
use fwit_engine::vitals::Reading;
use fwit_quantities::units::Micros;
use fwit_run::hist::short;
use fwit_run::leadership::{Gap, LeaderSpan, Leadership};
use fwit_run::timeline::TimelineEvent;
use fwit_run::vitals::{NodeVitals, Vitals};

/// The leadership of a run, up to `to` at the latest. `None` if nothing is known.
pub(crate) fn leadership<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Option<Leadership> {
    let shared = &run.shared;
    let (start, _, _) = shared.windows.get();
    let roles = shared.roles.borrow();
    let end = shared.clock.now().min(to);
    let seconds = |at: Micros| short(at.min(end).since(start).as_secs());
    let until = roles.spans().iter().skip(1).map(|span| span.from).chain([end]);
    let spans: Vec<LeaderSpan> = roles
        .spans()
        .iter()
        .zip(until)
        .filter(|(span, until)| *until > span.from && span.from < end)
        .map(|(span, until)| LeaderSpan {
            from_s: seconds(span.from),
            until_s: seconds(until),
            node: span.leader.map(|node| shared.name_of(node)),
            term: span.term,
        })
        .collect();
    // If the load itself changes, a pause in writes does not mean an outage.
    let changes = !shared.plan.load.stages.is_empty() || shared.level.get().is_some();
    let gaps = if changes { Vec::new() } else { roles.gaps(end.since(start)) };
    let gaps: Vec<Gap> = gaps
        .into_iter()
        .map(|(from, to)| Gap { from_s: seconds(from), until_s: seconds(to) })
        .collect();
    let leads = shared.protocol.finds_leader();
    (leads || !gaps.is_empty()).then(|| Leadership {
        polls: if leads { roles.polls } else { 0 },
        spans,
        gaps,
        writes: roles.writes.known,
        to_leader: roles.writes.to_leader,
        unknown: roles.writes.unknown,
    })
}

/// The events so far, up to `to`.
pub(crate) fn timeline<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Vec<TimelineEvent> {
    let shared = &run.shared;
    let (start, _, _) = shared.windows.get();
    let end = shared.clock.now().min(to);
    let seconds = |at: Micros| short(at.since(start).as_secs());
    let timeline = shared.timeline.borrow();
    let event = |happening: &Happening| TimelineEvent {
        at_s: seconds(happening.at),
        until_s: seconds(happening.until.unwrap_or(end).max(happening.at)),
        kind: happening.kind,
        words: happening.words.clone(),
    };
    timeline.list().iter().map(event).collect()
}

/// What the user is asked to do: its index in the list, and the text.
pub(crate) fn asked<T: Transport, C: Clock>(run: &LiveRun<T, C>) -> Vec<(u32, String)> {
    let asked = run.shared.asked.borrow();
    (0..).zip(asked.iter()).filter_map(|(place, words)| Some((place, words.clone()?))).collect()
}

/// The vitals of a run, up to `to` at the latest; `None` if no node reported any.
pub(crate) fn vitals<T: Transport, C: Clock>(run: &LiveRun<T, C>, to: Micros) -> Option<Vitals> {
    let shared = &run.shared;
    let (start, _, _) = shared.windows.get();
    let vitals = shared.vitals.borrow();
    let rounds = vitals.rounds();
    let count = rounds.iter().take_while(|at| **at <= to).count();
    let rounds = rounds.get(..count)?;
    let value = |v: f64| Some(short(v)).filter(|v| v.is_finite());
    let node_vitals = |(node, readings): (u16, &[Option<Reading>])| {
        let at = |i: usize| readings.get(i).copied().flatten();
        let all =
            |which: usize| (0..count).map(|i| at(i).and_then(|r| value(r.values[which]))).collect();
        let cpu = (0..count).map(|i| {
            let (before, now) = (at(i.checked_sub(1)?)?, at(i)?);
            let passed = now.at.since(before.at).as_secs();
            // The CPU time of a restarted node begins again at 0.
            value((now.values[0] - before.values[0]) / passed).filter(|cores| *cores >= 0.0)
        });
        NodeVitals {
            node: shared.name_of(node),
            cpu: cpu.collect(),
            memory_bytes: all(1),
            tasks: all(2),
            open_files: all(3),
        }
    };
    let nodes: Vec<NodeVitals> = vitals.nodes().map(node_vitals).collect();
    let t_s = rounds.iter().map(|at| short(at.since(start).as_secs())).collect();
    (!nodes.is_empty()).then_some(Vitals { t_s, nodes })
}
