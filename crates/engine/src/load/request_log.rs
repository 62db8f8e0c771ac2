//! The interface of a log that gets each request of the load, and those that fwit adds to it.

use std::fmt::Debug;

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::added_requests::RequestPurpose;
use fwit_stats::error_groups::DataLine;

pub trait RequestLog: Debug {
    /// Called once for each issued request, when it ends. It must not block.
    fn record(&self, request: &LoggedRequest<'_>);
}

/// Its texts are masked.
#[derive(Debug)]
pub struct LoggedRequest<'a> {
    pub run_id: &'a str,
    pub variant: &'a str,
    /// When it was sent, on the run's clock.
    pub issued: Micros,
    pub origin: RequestOrigin,
    pub operation: &'a str,
    /// The node of its first hop.
    pub node: &'a str,
    pub responding_node: Option<&'a str>,
    pub outcome: RequestOutcome,
    /// The `cluster` latency. Without a response, the time until the failure.
    pub latency: Micros,
    pub response_time: Micros,
    pub transferred_bytes: Option<u64>,
    pub response: ResponseDetails<'a>,
}

#[derive(Clone, Copy, Debug)]
pub enum RequestOrigin {
    Load { client: u32, is_warmup: bool },
    Added(RequestPurpose),
}

/// What a sample does not have.
#[derive(Clone, Copy, Debug, Default)]
pub struct ResponseDetails<'a> {
    /// Of the last response.
    pub status: Option<u16>,
    pub request_id: Option<&'a str>,
    pub error: Option<&'a str>,

    pub data_lines: &'a [DataLine],
}
