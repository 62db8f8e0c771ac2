//! Identifies a row of the form's list, and finds its request in the protocol.

use fwit_plan::protocol::file::{ProtocolFile, RequestSpec, StepSpec};

/// When a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub enum RequestRole {
    Login,
    Setup,
    ClientSetup,
    Operation,
    ClientTeardown,
    Teardown,
}

impl RequestRole {
    pub const ALL: [RequestRole; 6] = [
        Self::Operation,
        Self::Login,
        Self::Setup,
        Self::ClientSetup,
        Self::ClientTeardown,
        Self::Teardown,
    ];

    pub fn label(self) -> &'static str {
        match self {
            Self::Login => "Login",
            Self::Setup => "Setup",
            Self::ClientSetup => "Setup of each client",
            Self::Operation => "Load",
            Self::ClientTeardown => "Teardown of each client",
            Self::Teardown => "Teardown",
        }
    }

    /// The protocol's field with its requests.
    pub(crate) fn field_name(self) -> &'static str {
        match self {
            Self::Login => "login",
            Self::Setup => "setup",
            Self::ClientSetup => "client_setup",
            Self::Operation => "operations",
            Self::ClientTeardown => "client_teardown",
            Self::Teardown => "teardown",
        }
    }

    /// `None` unless it is a setup or a teardown.
    pub(crate) fn steps_mut(self, file: &mut ProtocolFile) -> Option<&mut Vec<StepSpec>> {
        match self {
            Self::Setup => Some(&mut file.setup),
            Self::ClientSetup => Some(&mut file.client_setup),
            Self::ClientTeardown => Some(&mut file.client_teardown),
            Self::Teardown => Some(&mut file.teardown),
            Self::Login | Self::Operation => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub enum RowId {
    /// With its index among the requests of that role.
    Request(RequestRole, usize),
    /// `flow` counts the flows in the order of their names.
    Step { flow: usize, index: usize },
}

impl RowId {
    /// The role and the index of its request. That of a step is an operation.
    pub(crate) fn locate(self, file: &ProtocolFile) -> Option<(RequestRole, usize)> {
        match self {
            RowId::Request(role, index) => Some((role, index)),
            RowId::Step { flow, index } => {
                let name = file.flows.values().nth(flow)?.get(index)?.operation();
                Some((
                    RequestRole::Operation,
                    file.operations.iter().position(|spec| spec.name == name)?,
                ))
            }
        }
    }

    pub(crate) fn request(self, file: &ProtocolFile) -> Option<&RequestSpec> {
        let (role, index) = self.locate(file)?;
        let steps = match role {
            RequestRole::Login => return Some(&file.login.as_ref()?.request),
            RequestRole::Operation => return Some(&file.operations.get(index)?.request),
            RequestRole::Setup => &file.setup,
            RequestRole::ClientSetup => &file.client_setup,
            RequestRole::ClientTeardown => &file.client_teardown,
            RequestRole::Teardown => &file.teardown,
        };
        Some(&steps.get(index)?.request)
    }

    pub fn role(self) -> RequestRole {
        match self {
            RowId::Request(role, _) => role,
            RowId::Step { .. } => RequestRole::Operation,
        }
    }

    /// Whether later requests can use values of its response by their names.
    pub fn has_named_captures(self) -> bool {
        matches!(
            self,
            RowId::Step { .. } | RowId::Request(RequestRole::Setup | RequestRole::ClientSetup, _)
        )
    }

    pub fn element_id(self) -> String {
        match self {
            RowId::Request(role, index) => format!("{}-{index}", role.field_name()),
            RowId::Step { flow, index } => format!("step-{flow}-{index}"),
        }
    }
}
