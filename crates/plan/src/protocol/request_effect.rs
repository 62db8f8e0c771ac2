//! The values of `effect`. [`super::effect`] decides which one a request has.

use serde::{Deserialize, Serialize};

/// What a request does to the record that it addresses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum RequestEffect {
    #[default]
    Read,
    /// Any write that is none of the others.
    Create,
    Update,
    Delete,
    Logout,
}

impl RequestEffect {
    pub fn changes_record(self) -> bool {
        matches!(self, RequestEffect::Update | RequestEffect::Delete)
    }

    /// As plans spell it.
    pub fn name(self) -> &'static str {
        match self {
            RequestEffect::Read => "read",
            RequestEffect::Create => "create",
            RequestEffect::Update => "update",
            RequestEffect::Delete => "delete",
            RequestEffect::Logout => "logout",
        }
    }
}
