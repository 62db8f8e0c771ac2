//! A request as a transport gets it.

use fwit_plan::protocol::ProtocolRequest;

/// Which redirects the transport follows by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RedirectMode {
    /// None. The caller sends, times and counts each hop.
    Manual,
    /// Those that repeat the request at another path of the node, if it can see their target.
    SameNode,
    /// All. The request has no credentials.
    Any,
}

/// One request to one address.
#[derive(Clone, Copy)]
#[allow(missing_debug_implementations, reason = "holds a closure")]
pub struct TransportRequest<'a> {
    /// Index of the address.
    pub address: usize,
    /// The address's base URL.
    pub base: &'a str,
    /// What to send.
    pub request: &'a ProtocolRequest<'a>,
    /// Whether the response's text is needed, by status.
    pub wants_text: &'a dyn Fn(u16) -> bool,
    pub redirects: RedirectMode,
}

impl<'a> TransportRequest<'a> {
    /// A request whose response's text is never needed. It follows redirects within the node.
    pub fn new(address: usize, base: &'a str, request: &'a ProtocolRequest<'a>) -> Self {
        let redirects = RedirectMode::SameNode;
        TransportRequest { address, base, request, wants_text: &|_| false, redirects }
    }

    /// Like [`TransportRequest::new`], but the response's text is always needed.
    pub fn with_text(address: usize, base: &'a str, request: &'a ProtocolRequest<'a>) -> Self {
        TransportRequest { wants_text: &|_| true, ..Self::new(address, base, request) }
    }

    #[must_use]
    pub fn with_redirects(self, redirects: RedirectMode) -> Self {
        TransportRequest { redirects, ..self }
    }

    /// Whether it is a hop of an operation, which the engine times.
    pub fn is_timed(&self) -> bool {
        self.redirects == RedirectMode::Manual
    }

    pub fn follows_any_redirect(&self) -> bool {
        self.redirects == RedirectMode::Any
    }

    /// The start of the lowest status class (200, 300, 400 or 500) with a status whose body text is
    /// needed. 600 if there is none.
    pub fn min_status_needing_text(&self) -> u16 {
        let status_classes = [(200, 206), (300, 308), (400, 431), (500, 511)];
        let first_class =
            status_classes.iter().find(|(from, to)| (*from..=*to).any(self.wants_text));
        first_class.map_or(600, |(from, _)| *from)
    }
}
