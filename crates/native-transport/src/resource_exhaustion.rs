//! Requests that fail because this machine has run out of a resource. Such failures say nothing
//! about the node.

use std::io;

use fwit_engine::environment::TransportError;

/// A resource that this machine has run out of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExhaustedResource {
    #[cfg(unix)]
    Files,
    Ports,
    Memory,
}

impl ExhaustedResource {
    /// The reason, and what to do.
    fn error_message(self) -> &'static str {
        match self {
            #[cfg(unix)]
            ExhaustedResource::Files => {
                "this machine allows fwit no more open files. Raise `ulimit -n`, or limit the \
                 connections with --connections"
            }
            ExhaustedResource::Ports => {
                "this machine has no free port for another connection. Lower the rate, or let the \
                 nodes keep connections open"
            }
            ExhaustedResource::Memory => {
                "fwit has no memory for more responses at a time. Use fewer clients, or smaller \
                 values"
            }
        }
    }

    /// The exhausted resource, if a connection failed for that reason. Unless
    /// `address_was_reached_before`, the same error means that this machine has no route to the
    /// address.
    pub(crate) fn from_error(
        error: &io::Error,
        address_was_reached_before: bool,
    ) -> Option<ExhaustedResource> {
        #[cfg(unix)]
        {
            use rustix::io::Errno;
            match Errno::from_io_error(error) {
                Some(Errno::MFILE | Errno::NFILE) => return Some(ExhaustedResource::Files),
                Some(Errno::NOBUFS) => return Some(ExhaustedResource::Memory),
                _ => {}
            }
        }
        match error.kind() {
            io::ErrorKind::AddrNotAvailable if address_was_reached_before => {
                Some(ExhaustedResource::Ports)
            }
            io::ErrorKind::OutOfMemory => Some(ExhaustedResource::Memory),
            _ => None,
        }
    }

    pub(crate) fn to_transport_error(self) -> TransportError {
        TransportError::LocalResource(self.error_message().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[test]
    fn distinguishes_local_exhaustion_from_node_failures() {
        use rustix::io::Errno;
        let resource =
            |errno: Errno, was_reached| ExhaustedResource::from_error(&errno.into(), was_reached);
        assert_eq!(resource(Errno::MFILE, false), Some(ExhaustedResource::Files));
        assert_eq!(resource(Errno::ADDRNOTAVAIL, true), Some(ExhaustedResource::Ports));
        assert_eq!(resource(Errno::ADDRNOTAVAIL, false), None, "IPv6 may be off");
        assert_eq!(resource(Errno::CONNREFUSED, true), None);
    }
}
