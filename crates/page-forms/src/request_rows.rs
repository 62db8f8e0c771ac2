//! A custom protocol as editable rows, one per request. The draft's JSON stays the only state: each
//! edit parses it, changes it and writes it again.

mod capture_text;
mod edit;
mod fields;
mod picking;
mod request_edit;
mod usage;

use fwit_plan::json::parse_object;
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::file::ProtocolFile;

pub use self::edit::{add_row, edit_row};
pub use self::fields::{RequestRow, request_row};
pub use self::picking::{is_picked_as_token, pick_response_field};
pub use self::usage::{describe_row_use, describe_steps};

/// How a row shows `${key}` in a path.
const ID_IN_PATH: &str = "{id}";

/// When a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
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
}

/// A row's role, and its index among the requests with that role.
pub type RowId = (RequestRole, usize);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowEdit {
    Method(String),
    Path(String),
    Body(String),
    Headers(String),
    Name(String),
    IsRead(bool),
    Capture(String),
    Role(RequestRole),
    Remove,
}

/// The draft's protocol; `None` if its JSON is invalid.
pub fn parse_draft_protocol(draft: &PlanDraft) -> Option<ProtocolFile> {
    parse_object(draft.custom.as_bytes()).ok()
}

/// The rows in the order in which their requests are sent.
pub fn row_ids(file: &ProtocolFile) -> Vec<RowId> {
    let counts = [
        (RequestRole::Login, file.login.iter().count()),
        (RequestRole::Setup, file.setup.len()),
        (RequestRole::ClientSetup, file.client_setup.len()),
        (RequestRole::Operation, file.operations.len()),
        (RequestRole::ClientTeardown, file.client_teardown.len()),
        (RequestRole::Teardown, file.teardown.len()),
    ];
    counts
        .into_iter()
        .flat_map(|(role, count)| (0..count).map(move |index| (role, index)))
        .collect()
}

/// The start of the field paths of a row's validation problems.
pub fn row_field_prefix((role, index): RowId) -> String {
    match role {
        RequestRole::Login => "cluster.custom.login.".into(),
        RequestRole::Setup => format!("cluster.custom.setup.{index}."),
        RequestRole::Operation => format!("cluster.custom.operations.{index}."),
        RequestRole::ClientSetup => format!("cluster.custom.client_setup.{index}."),
        RequestRole::ClientTeardown => format!("cluster.custom.client_teardown.{index}."),
        RequestRole::Teardown => format!("cluster.custom.teardown.{index}."),
    }
}

#[cfg(test)]
mod tests {
    use fwit_engine::diagnostics::response_fields::ResponseField;
    use fwit_engine::diagnostics::trial::TrialRole;
    use fwit_plan::protocol::file::KeySelectionSpec;

    use super::*;
    use crate::target::tests::target_with;
    use fwit_plan::protocol::file::CaptureSpec;

    fn draft_from_curl(text: &str) -> PlanDraft {
        target_with(text).draft
    }

    /// Each row as text. The draft must be a valid plan.
    fn rows(draft: &PlanDraft) -> Vec<String> {
        draft.to_plan().unwrap();
        let file = parse_draft_protocol(draft).unwrap();
        let describe = |id: RowId| {
            let RequestRow { method, path, name, summary, .. } = request_row(&file, id).unwrap();
            format!("{}|{method} {path}|{name}|{summary}", id.0.label())
        };
        row_ids(&file).into_iter().map(describe).collect()
    }

    #[test]
    fn clicks_in_responses_make_a_login_and_an_id() {
        let mut draft = draft_from_curl(
            "curl a:1/v1/enter --json '{\"email\":\"me\",\"password\":\"pw\"}'\n\
             curl a:1/v1/new --json '{}'\ncurl -X DELETE a:1/v1/notes/$NOTE",
        );
        let field = |pointer: &str, is_secret| ResponseField {
            place: CaptureSpec::Pointer(pointer.into()),
            text: String::new(),
            is_secret,
        };
        pick_response_field(&mut draft, TrialRole::Operation(0), &field("/jwt", true));
        pick_response_field(&mut draft, TrialRole::Operation(0), &field("/note/id", false));
        assert_eq!(
            rows(&draft),
            [
                "Login|POST /v1/enter||token from /jwt",
                "Load|POST /v1/new|post_new|returns the ID at /note/id",
                "Load|DELETE /v1/notes/{id}|delete_notes|ID from POST /v1/new",
            ]
        );
        let login = parse_draft_protocol(&draft).unwrap().login.unwrap();
        assert_eq!(
            login.request.body,
            Some(serde_json::json!({ "email": "${user}", "password": "${password}" }))
        );
    }

    #[test]
    fn edited_rows_keep_the_protocol_valid() {
        let mut draft = draft_from_curl("curl a:1/items --json '{}'\ncurl a:1/items/17");
        let operation = |index| (RequestRole::Operation, index);
        add_row(&mut draft);
        edit_row(&mut draft, operation(2), RowEdit::Method("DELETE".into()));
        edit_row(&mut draft, operation(2), RowEdit::Path("/items/{id}".into()));
        assert_eq!(rows(&draft)[2], "Load|DELETE /items/{id}|delete_items|ID from POST /items");
        assert_eq!(
            parse_draft_protocol(&draft).unwrap().operations[2].key,
            KeySelectionSpec::Forget
        );
        edit_row(&mut draft, operation(0), RowEdit::Role(RequestRole::Setup));
        assert_eq!(
            rows(&draft),
            [
                "Setup|POST /items||",
                "Load|GET /items/{id}|get_items|fwit generates the ID",
                "Load|DELETE /items/{id}|delete_items|fwit generates the ID",
            ]
        );
    }
}
