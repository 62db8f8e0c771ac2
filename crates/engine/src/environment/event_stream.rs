//! An event stream as a transport delivers it.

use std::future::Future;

use fwit_quantities::units::Micros;

use super::response::TransportError;

/// One message of an event stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventStreamItem {
    /// The stream is open.
    Open,
    /// A text message, and when it arrived.
    Message(String, Micros),
    /// The stream's position after the messages so far, if it is sent separately from them.
    Position(String),
    /// The response of a long poll is complete, and the next poll can be sent. This stream returns
    /// nothing more.
    PollCompleted,
}

/// An open event stream.
pub trait EventStream {
    /// The next item.
    ///
    /// # Errors
    /// When the stream has ended. Further calls are not allowed.
    fn next(&mut self) -> impl Future<Output = Result<EventStreamItem, TransportError>>;
}
