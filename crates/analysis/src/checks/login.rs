//! The check of logins.

use fwit_run_file::checks::CheckStatus::{Failed, NotChecked, Passed};
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::workload::LoginResult;

use super::StatusAndDetail;

pub(super) fn evaluate_login(login: &LoginResult) -> StatusAndDetail {
    let logins = format_count_with_noun(login.succeeded.into(), "login");
    match login {
        LoginResult { error: Some(error), .. } => (Failed, format!("the run was stopped: {error}")),
        LoginResult { succeeded: 0, .. } => {
            (NotChecked, "the run ended before a login succeeded".into())
        }
        LoginResult { retried: 0, .. } => (Passed, logins),
        LoginResult { retried, .. } => {
            (Passed, format!("{logins}; {retried} more failed temporarily"))
        }
    }
}
