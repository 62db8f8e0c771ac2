//! Faults of a protocol: what can be done to a node, and how to undo it.

use fwit_quantities::units::Micros;

use super::Protocol;
use super::placeholder::TemplateVariable;
use super::request::{ProtocolRequest, RequestTemplate};
use super::template::TemplateValues;

const MAX_NAME_CHARS: usize = 30;

pub fn validate_fault_name(name: &str) -> Result<(), String> {
    let is_name_char = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let begins = name.starts_with(|c: char| c.is_ascii_lowercase());
    let is_reserved = ["say", "remove"].contains(&name);
    if begins && name.chars().all(is_name_char) && name.len() <= MAX_NAME_CHARS && !is_reserved {
        return Ok(());
    }
    Err(format!(
        "“{name}” is not a valid name: up to {MAX_NAME_CHARS} of a-z, 0-9 and -, a letter first; \
         not say and remove"
    ))
}

/// A fault that the protocol can inject.
#[derive(Clone, Debug)]
pub struct ProtocolFault {
    /// Its name in plans.
    pub name: String,
    /// The request goes to the current leader.
    pub at_leader: bool,
    /// The node does not respond to this request.
    pub expects_no_response: bool,
    pub(super) request: RequestTemplate,
    pub(super) undo: Option<RequestTemplate>,
    pub(super) duration_parameter: Option<String>,
}

impl ProtocolFault {
    /// Whether it can be undone.
    pub fn has_undo(&self) -> bool {
        self.undo.is_some()
    }

    /// Whether its request names another node.
    pub fn needs_second_node(&self) -> bool {
        [&self.request.path, &self.request.body]
            .iter()
            .any(|t| t.uses_variable(TemplateVariable::Target))
    }
}

impl Protocol {
    /// The faults that can be injected at a node.
    pub fn faults(&self) -> &[ProtocolFault] {
        &self.faults
    }

    /// The request that injects a fault. `target` is the ID of another node. `None` if there is no
    /// such fault.
    pub fn fault_request(
        &self,
        fault_index: usize,
        target: &str,
        duration: Option<Micros>,
    ) -> Option<ProtocolRequest<'_>> {
        let fault = self.faults.get(fault_index)?;
        let mut request =
            fault.request.render(&TemplateValues { target, ..TemplateValues::default() });
        if let (Some(name), Some(duration)) = (&fault.duration_parameter, duration) {
            let separator = if request.path.contains('?') { '&' } else { '?' };
            request.path =
                format!("{}{separator}{name}={}", request.path, duration.0.div_ceil(1_000)).into();
        }
        Some(request)
    }

    /// The request that undoes a fault, if it can be undone.
    pub fn undo_fault_request(&self, fault_index: usize) -> Option<ProtocolRequest<'_>> {
        Some(self.faults.get(fault_index)?.undo.as_ref()?.render(&TemplateValues::default()))
    }
}
