//! The open connections to an address that have no request.

use std::cell::RefCell;

use fwit_quantities::units::Micros;

use crate::connection::HttpConnection;

/// A connection is not used in the last second before the node closes it.
const KEEP_ALIVE_MARGIN: Micros = Micros(1_000_000);

/// An open connection without a request.
#[derive(Debug)]
pub(crate) struct IdleConnection {
    pub(crate) connection: HttpConnection,
    pub(crate) since: Micros,
    /// [`Micros::MAX`] unless the node has said when it will close it.
    expires_at: Micros,
}

impl IdleConnection {
    pub(crate) fn is_expired(&self, now: Micros) -> bool {
        now >= self.expires_at
    }
}

/// The connection that was used last is taken first, because it is the least likely to be closed.
#[derive(Debug, Default)]
pub(crate) struct IdleConnections(RefCell<Vec<IdleConnection>>);

impl IdleConnections {
    /// Keeps a connection for later requests. The node closes it after `keep_alive_timeout`.
    pub(crate) fn push(
        &self,
        connection: HttpConnection,
        since: Micros,
        keep_alive_timeout: Option<Micros>,
    ) {
        let expires_at = keep_alive_timeout.map_or(Micros::MAX, |timeout| {
            since + timeout - KEEP_ALIVE_MARGIN.min(Micros(timeout.0 / 2))
        });
        self.0.borrow_mut().push(IdleConnection { connection, since, expires_at });
    }

    pub(crate) fn pop(&self) -> Option<IdleConnection> {
        self.0.borrow_mut().pop()
    }

    /// Returns how many were closed.
    pub(crate) fn close_all(&self) -> usize {
        self.0.take().len()
    }
}
