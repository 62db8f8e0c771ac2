//! The results of the requests that surround a run's load.

mod cleanup;
mod login;

pub use self::cleanup::{
    CleanupResult, CleanupSkipReason, MAX_REMAINING_EXAMPLES, RemainingData, RemainingReason,
};
pub use self::login::LoginResult;
