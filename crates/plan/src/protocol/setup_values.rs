//! Tracks which values of the setups exist at the point that compiling has reached.

use super::file::ProtocolFile;
use super::placeholder::CLIENT_PLACEHOLDER;

/// Requests are compiled in the order in which they are sent, so each may use what is available.
#[derive(Clone, Debug)]
pub(super) struct SetupValues {
    available: Vec<String>,
    /// The names that only a client's own requests can fill, whether they are available yet or not.
    of_clients: Vec<String>,
}

impl SetupValues {
    /// The state before the first request of the run's setup.
    pub fn new(file: &ProtocolFile) -> SetupValues {
        let captured = file.client_setup.iter().flat_map(|step| step.capture.keys().cloned());
        let number = file.has_client_state().then(|| CLIENT_PLACEHOLDER.to_owned());
        SetupValues {
            available: Vec::new(),
            of_clients: number.into_iter().chain(captured).collect(),
        }
    }

    pub fn make_available(&mut self, names: impl IntoIterator<Item = String>) {
        self.available.extend(names);
    }

    pub fn available(&self) -> &[String] {
        &self.available
    }

    pub fn of_clients(&self) -> &[String] {
        &self.of_clients
    }

    pub fn unavailable_of_clients(&self) -> impl Iterator<Item = &String> {
        self.of_clients.iter().filter(|name| !self.available.contains(name))
    }
}
