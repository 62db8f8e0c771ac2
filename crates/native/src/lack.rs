//! Requests that fail because this machine lacks something. They say nothing about the node.

use std::io;

use fwit_engine::environment::NoAnswer;

/// What this machine lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lack {
    Files,
    Ports,
    Memory,
}

impl Lack {
    const ALL: [Lack; 3] = [Lack::Files, Lack::Ports, Lack::Memory];

    /// The reason, and what to do.
    fn words(self) -> &'static str {
        match self {
            Lack::Files => {
                "this machine allows fwit no more open files. Raise `ulimit -n`, or limit the \
                 connections with --connections"
            }
            Lack::Ports => {
                "this machine has no free port for another connection. Lower the rate, or let the \
                 nodes keep connections open"
            }
            Lack::Memory => {
                "fwit has no memory for more responses at a time. Use fewer clients, or smaller \
                 values"
            }
        }
    }

    /// What was lacking, if a connection failed for this reason. `is_known`: the address was
    /// reached before. Otherwise, the same error means that this machine has no route to it.
    pub(crate) fn from_error(error: &io::Error, is_known: bool) -> Option<Lack> {
        #[cfg(unix)]
        {
            use rustix::io::Errno;
            match Errno::from_io_error(error) {
                Some(Errno::MFILE | Errno::NFILE) => return Some(Lack::Files),
                Some(Errno::NOBUFS) => return Some(Lack::Memory),
                _ => {}
            }
        }
        match error.kind() {
            io::ErrorKind::AddrNotAvailable if is_known => Some(Lack::Ports),
            io::ErrorKind::OutOfMemory => Some(Lack::Memory),
            _ => None,
        }
    }

    pub(crate) fn failure(self) -> NoAnswer {
        NoAnswer(self.words().into())
    }

    /// Whether a request failed for want of something.
    pub(crate) fn caused(why: &NoAnswer) -> bool {
        Lack::ALL.iter().any(|lack| lack.words() == why.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[test]
    fn limits_of_this_machine_are_told_from_failures_of_a_node() {
        use rustix::io::Errno;
        let lack = |errno: Errno, is_known| Lack::from_error(&errno.into(), is_known);
        assert_eq!(lack(Errno::MFILE, false), Some(Lack::Files));
        assert_eq!(lack(Errno::ADDRNOTAVAIL, true), Some(Lack::Ports));
        assert_eq!(lack(Errno::ADDRNOTAVAIL, false), None, "IPv6 may be off");
        assert_eq!(lack(Errno::CONNREFUSED, true), None);
        assert!(Lack::ALL.iter().all(|lack| Lack::caused(&lack.failure())));
        assert!(!Lack::caused(&NoAnswer("connection refused".into())));
    }
}
