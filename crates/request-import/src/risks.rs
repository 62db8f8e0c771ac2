//! Finds why an imported request must not be sent by default. Each reason completes the sentence
//! “Left out, because it …”.

use fwit_plan::protocol::edit::{edit_body_fields, strip_query};
use fwit_plan::protocol::file::OperationSpec;
use fwit_plan::protocol::{ExistingRecords, HttpMethod, existing_records_addressed_by};

use crate::id_names::letters_in_lower_case;

pub(crate) const LOGIN_WORDS: [&str; 6] =
    ["authenticate", "login", "logon", "session", "signin", "token"];

const LOGOUT_WORDS: [&str; 5] = ["endsession", "logoff", "logout", "revokeself", "signout"];
pub(crate) const CHANGES_SELECTED_RECORDS: &str =
    "changes the records that a query, a filter or a list of IDs selects";

/// How a request harms the account that sends the load, judging by its path.
pub(crate) fn find_account_risk(method: HttpMethod, path: &str) -> Option<&'static str> {
    let path = letters_in_lower_case(strip_query(path));
    let last = path.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let is_password = |segment: &str| {
        ["password", "passwd", "pwd"].iter().any(|word| segment.contains(word))
            && !segment.ends_with('s')
    };
    if LOGOUT_WORDS.iter().any(|word| path.contains(word))
        || method == HttpMethod::Delete && last == "session"
    {
        Some("logs out")
    } else if method.has_body() && path.split('/').any(is_password) {
        Some("changes a password")
    } else {
        None
    }
}

pub(crate) fn find_risk(spec: &mut OperationSpec, is_generated: bool) -> Option<&'static str> {
    let mut has_new_password = false;
    let mut has_empty_password = false;
    edit_body_fields(&mut spec.request, &mut |name, value| {
        has_empty_password |= value.is_empty() && letters_in_lower_case(name).contains("pass");
        has_new_password |= ["newpassword", "oldpassword", "currentpassword"]
            .contains(&letters_in_lower_case(name).as_str());
    });
    if has_new_password {
        return Some("changes a password");
    }
    let path = letters_in_lower_case(&spec.request.path);
    let fails_to_log_in = has_empty_password && LOGIN_WORDS.iter().any(|word| path.contains(word));
    let account_risk = find_account_risk(spec.request.method, &spec.request.path)
        .or(fails_to_log_in.then_some("logs in without the password, which may lock the account"));
    let is_own_item = spec.has_named_pool() && !spec.fills_named_pool();
    account_risk.filter(|_| !is_own_item).or_else(|| match existing_records_addressed_by(spec)? {
        ExistingRecords::Fixed => {
            Some("updates or deletes by a fixed ID or path, which may be a real record")
        }
        ExistingRecords::Selected => Some(CHANGES_SELECTED_RECORDS),
        _ if is_generated => Some("writes to guessed IDs, which may be real records"),
        // The user has written the placeholder.
        _ => None,
    })
}
