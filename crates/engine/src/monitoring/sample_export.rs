//! Turns the requests that a run has kept into the sample of its file.

use fwit_run_file::sampled_requests::{
    MAX_SAMPLE_BYTES, SampledRequest, SampledRequests, Text, round_weight,
};

use crate::environment::{Clock, Transport};
use crate::recorder::sampler::KeptRequest;
use crate::request::sampled_texts::add_texts;
use crate::run_state::SharedRunState;

/// Names a server timing that a browser reports without its header.
const UNNAMED_TIMING: &str = "";

pub fn export_sample<T: Transport, C: Clock>(run: &SharedRunState<T, C>) -> SampledRequests {
    let recorder = run.recording.recorder.borrow();
    let names = |names: &[String]| Vec::from_iter(names.iter().map(|name| Text::from(&**name)));
    let (ops, nodes) =
        (names(&recorder.measurements().operations), names(&recorder.measurements().nodes));
    let name_in =
        |names: &[Text], index: u16| names.get(usize::from(index)).cloned().unwrap_or_default();
    let start = recorder.window_bounds().start;
    let convert = |weight: f64, kept: &KeptRequest| {
        let (sample, timing) = kept.timed.get();
        let parts = sample.latency_breakdown(timing.as_ref());
        let server_time = timing.and_then(|timing| timing.plausible_server_time());
        SampledRequest {
            weight: round_weight(weight),
            outcome: sample.outcome,
            status: kept.status,
            client: sample.client,
            node: name_in(&nodes, sample.first_node),
            responding_node: sample
                .responding_node
                .map(|node| name_in(&nodes, node))
                .unwrap_or_default(),
            is_at_leader: kept.is_at_leader,
            is_redirected: sample.redirected,
            opened_connection: timing.map(|timing| timing.new_connection),
            parts_us: [
                parts.wait,
                parts.redirect,
                parts.browser_queue,
                parts.service,
                parts.page_processing,
            ]
            .map(|it| it.0),
            first_byte_us: parts.first_byte.map(|it| it.0),
            sent_bytes: sample.bytes.sent,
            received_bytes: sample
                .responding_node
                .and(sample.bytes.transferred.or(sample.bytes.received)),
            server_us: Vec::from_iter(server_time.map(|time| (UNNAMED_TIMING.into(), time.0))),
            ..SampledRequest::new(
                name_in(&ops, sample.op.into()),
                sample.issued.since(start).0,
                parts.redirect_plus_service_time().0,
            )
        }
    };
    let mut requests = Vec::from_iter(
        recorder.sampler.iter().map(|(weight, kept)| (convert(weight, kept), &kept.texts)),
    );
    add_texts(&mut requests, &run.session.redactor());
    SampledRequests::new(
        requests.into_iter().map(|(request, _)| request).collect(),
        MAX_SAMPLE_BYTES,
    )
}
