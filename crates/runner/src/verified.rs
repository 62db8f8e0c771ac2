//! The results of a run's correctness checks, for its file.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::order::Event;
use fwit_engine::verify::ReadBack;
use fwit_model::plan::MIN_UNIQUE_VALUE_BYTES;
use fwit_model::protocol::Pool;
use fwit_run::hist::short;
use fwit_run::verification::{
    AcknowledgedWrite, Contradiction, Counters, FindingFile, Linearizable, OperationFile,
    ReadsFile, Unchecked, UncheckedReason, Verification, Violation,
};
use fwit_run::wire::Ended;

/// Why the keys of an interrupted run are not checked.
const CUT_OFF: &str = "not read back: the run was cut off";

/// What a run's checks found; `None` if the plan asks for no checks, or they are not finished.
/// For an interrupted run, the results of its reads until then.
pub(crate) fn verification<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    ended: Ended,
) -> Option<Verification> {
    let history = run.shared.history.borrow();
    let read_back = run.read_back.borrow();
    let cut_off;
    let found = match read_back.as_ref() {
        Some(found) => found,
        None if ended == Ended::Recovered && history.is_on() => {
            let (keys, counters) = history.to_read_back();
            let unchecked = |count| match count {
                0 => Vec::new(),
                count => {
                    vec![Unchecked { reason: UncheckedReason::Stopped, why: CUT_OFF.into(), count }]
                }
            };
            cut_off = ReadBack {
                unchecked: unchecked(keys),
                counters_unchecked: unchecked(counters),
                ..ReadBack::default()
            };
            &cut_off
        }
        None => return None,
    };
    let topology = run.shared.topology.borrow();
    let operations = run.shared.protocol.operations();
    let op_name = |op: u8| {
        operations.get(usize::from(op)).map_or_else(|| format!("#{op}"), |o| o.name.clone())
    };
    let node_name = |node: u16| {
        let entry = topology.nodes.get(usize::from(node));
        entry.map_or_else(|| format!("#{node}"), |n| n.name.clone())
    };
    let findings = history.findings.list();
    let mut examples: Vec<String> = findings
        .iter()
        .filter(|f| f.violation == Violation::Missing)
        .map(|f| f.key.clone())
        .collect();
    examples.sort_unstable();
    let protocol = &run.shared.protocol;
    let mut readers = [Pool::Values, Pool::Blobs].into_iter().filter_map(|pool| {
        let is_written = run.shared.plan.operations_in_mix().any(|o| o.stored_pool() == Some(pool));
        protocol.read_back_op(pool).filter(|_| is_written)
    });
    let (start, _, _) = run.shared.windows.get();
    let mean = |sum: u64, count: u64| if count == 0 { 0.0 } else { sum as f64 / count as f64 };
    Some(Verification {
        present: found.present,
        late: found.late,
        missing: found.missing,
        outdated: found.outdated,
        foreign: found.foreign,
        refused: found.refused,
        differs: found.differs,
        not_compared: found.not_compared,
        values_compared: Some(found.values_compared + history.values_compared),
        has_value_location: readers.any(|op| protocol.has_value(op)),
        compared_across_nodes: found.compared_across_nodes,
        unchecked: found.unchecked.iter().map(|u| u.count).sum(),
        reasons: found.unchecked.clone(),
        examples,
        counters: Counters {
            right: found.counters_right,
            low: found.counters_low,
            high: found.counters_high,
            lost: found.increments_lost,
            extra: found.increments_extra,
            unchecked: found.counters_unchecked.clone(),
        },
        reads: history
            .reads()
            .map(|((op, node), r)| ReadsFile {
                op: op_name(op),
                node: node_name(node),
                checked: r.checked,
                stale: r.stale,
                broken: r.broken,
                foreign: r.foreign,
                refused: r.refused,
                unjudged: r.unjudged,
                stale_foreign: r.stale_foreign,
                stale_mean_us: short(mean(r.stale_sum_us, r.stale)),
                stale_max_us: r.stale_max_us,
            })
            .collect(),
        findings: findings
            .iter()
            .map(|f| FindingFile {
                what: f.violation,
                key: f.key.clone(),
                op: op_name(f.op),
                node: node_name(f.node),
                client: f.client,
                at_us: f.at_us,
                stale_us: f.stale_us,
                words: f.words.clone(),
                acknowledged: f.acknowledged.map(|write| AcknowledgedWrite {
                    op: op_name(write.op),
                    node: node_name(write.node),
                    at_us: write.at.since(start).0,
                }),
                is_allowed: f.is_allowed,
            })
            .collect(),
        linearizable: linearizable(run, &op_name, &node_name),
    })
}

/// The engine's check of the order of operations.
fn linearizable<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    op_name: &impl Fn(u8) -> String,
    node_name: &impl Fn(u16) -> String,
) -> Option<Linearizable> {
    let history = run.shared.history.borrow();
    let orders = &history.orders;
    if orders.checked == 0 {
        return None;
    }
    let not_checked = if run.shared.plan.keys.value_bytes < MIN_UNIQUE_VALUE_BYTES {
        Some(format!("values of fewer than {MIN_UNIQUE_VALUE_BYTES} bytes repeat"))
    } else if history.findings.has_refused() {
        Some("refused writes took effect".to_string())
    } else if orders.found == 0 {
        Some("no read returned a value of this run that could be compared".to_string())
    } else if orders.newest == 0 {
        Some("no read promised the newest value: none was answered by a known leader".to_string())
    } else {
        None
    };
    let (start, _, _) = run.shared.windows.get();
    let operation = |(value, event): &(usize, Event)| OperationFile {
        op: op_name(event.op),
        writes: event.writes,
        value: if *value == 0 { "A" } else { "B" }.to_string(),
        client: event.client,
        node: node_name(event.node),
        began_us: event.began.since(start).0,
        ended_us: event.ended().map(|ended| ended.since(start).0),
    };
    let judged = not_checked.is_none();
    let contradictions = orders.contradictions().iter().filter(|_| judged).map(|c| Contradiction {
        key: c.key.clone(),
        operations: c.events.iter().map(operation).collect(),
    });
    Some(Linearizable {
        keys: orders.keys(),
        operations: orders.checked,
        not_checked,
        broken: if judged { orders.wrong() } else { 0 },
        forgotten: orders.forgotten,
        contradictions: contradictions.collect(),
    })
}
