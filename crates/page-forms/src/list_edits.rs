//! The edits of the form's list. Each changes the document in the form that it is written in. Only
//! an edit that the short form can't express expands it to the long one.

use fwit_plan::plan::PlanDraft;

use crate::appended_requests::append_requests;
use crate::credentials::expects_key;
use crate::request_list::{RequestList, RowEdit};
use crate::row_id::RowId;
use crate::written_steps::WrittenSteps;

fn read_list(draft: &PlanDraft) -> Result<RequestList, String> {
    RequestList::from_draft(draft)
        .ok_or_else(|| "The test's requests can't be read. Choose “New test”.".into())
}

fn edit_either_form<T>(
    draft: &mut PlanDraft,
    mut list: RequestList,
    edit_short: impl FnOnce(&mut WrittenSteps<'_>) -> Option<T>,
    edit_long: impl FnOnce(&mut RequestList) -> T,
) -> Result<T, String> {
    let result = match WrittenSteps::edit(draft, edit_short)? {
        Some(result) => result,
        None => {
            let result = edit_long(&mut list);
            list.write_to(draft)?;
            result
        }
    };
    draft.adapt_to_protocol();
    Ok(result)
}

/// # Errors
/// The edit is refused, and nothing has changed. The message is a sentence.
pub fn edit_row(draft: &mut PlanDraft, row: RowId, edit: RowEdit) -> Result<(), String> {
    let list = read_list(draft)?;
    let edit = list.check_edit(row, edit)?;
    edit_either_form(draft, list, |it| it.edit_row(row, &edit), |it| it.edit_row(row, edit.clone()))
}

/// Adds `GET /` to the flow of the row `beside`, or else to the last one. Returns its row.
pub fn add_row(draft: &mut PlanDraft, beside: Option<RowId>) -> Result<RowId, String> {
    let list = read_list(draft)?;
    let flow = list.flow_for_new_step(beside);
    edit_either_form(draft, list, |steps| steps.add_row(flow?), |list| list.add_row(flow))
}

pub fn set_in_order(draft: &mut PlanDraft, is_in_order: bool) -> Result<(), String> {
    edit_either_form(draft, read_list(draft)?, |_| None, |list| list.set_in_order(is_in_order))
}

pub fn set_always_creates(draft: &mut PlanDraft, operation: &str) -> Result<(), String> {
    edit_either_form(
        draft,
        read_list(draft)?,
        |steps| steps.set_always_creates(operation),
        |list| list.set_always_creates(operation),
    )
}

/// Adds the requests of `added` after the draft's own.
pub(crate) fn append(draft: &mut PlanDraft, added: &PlanDraft) -> Result<(), String> {
    let mut list = read_list(draft)?;
    let mut more = RequestList::from_draft(added).ok_or("These requests can't be read.")?;
    // The short form has a place for a key, whether or not the requests need one.
    if added.document().is_short() && !expects_key(added) && more.file.login.is_none() {
        more.file.auth = None;
    }
    let sends_key = more.file.auth.is_some();
    append_requests(&mut list, more, expects_key(draft))?;
    let file = list.file.clone();
    edit_either_form(draft, list, |steps| steps.append(&file, sends_key), |_| ())
}
