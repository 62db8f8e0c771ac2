//! The terms that describe a figure: what is computed, of which requests, and how exact it is.

use fwit_plan::protocol::OperationKind;
pub use fwit_quantities::statistic::{
    BetterDirection, FaultFigure, ResponseClass, Statistic, ValueUnit,
};
pub(super) use fwit_quantities::statistic::{LARGE_FACTOR, LARGE_TAIL_FACTOR};
use serde::{Deserialize, Serialize};

use crate::run::client_groups::Requests;

/// The requests that a metric is about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    #[default]
    All,
    Kind(OperationKind),
    Operation(String),
}

impl Scope {
    pub(crate) fn of_operation(op: Option<&str>) -> Scope {
        op.map_or(Scope::All, |op| Scope::Operation(op.into()))
    }

    pub fn requests(&self) -> Requests<'_> {
        match self {
            Scope::All => Requests::All,
            Scope::Kind(kind) => Requests::Kind(*kind),
            Scope::Operation(op) => Requests::Operation(op),
        }
    }

    pub(super) fn operation(&self) -> Option<&str> {
        if let Scope::Operation(op) = self { Some(op) } else { None }
    }
}

/// How a true value relates to the one in an estimate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ValueLimit {
    #[default]
    Exact,
    /// Requests timed out, or a search ended before a rate failed.
    AtLeast,
    /// A tool has rounded it to 0, and the estimate has that tool's resolution instead.
    AtMost,
}
