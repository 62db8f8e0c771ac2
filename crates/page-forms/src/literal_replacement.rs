//! Offers to use a captured value where the later requests still have the recorded one.

use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::file::RequestSpec;
use fwit_plan::secret::{auth_scheme, has_placeholder, is_credential_header, is_credential_name};
use fwit_view_model::number_format::format_count_with_noun;

use crate::credentials::expects_key;
use crate::list_edits::edit_row;
use crate::request_list::RowEdit;
use crate::request_rows::{RequestRow, list_rows};
use crate::request_text::RequestField;
use crate::row_id::{RequestRole, RowId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LiteralReplacement {
    /// `Replace 17 by ${order} in 2 later steps`. It has no secret.
    pub label: String,
    /// Whether the captured token takes the place of the API key.
    pub replaces_key: bool,
    edits: Vec<(RowId, RowEdit)>,
}

impl LiteralReplacement {
    /// For the capture `name` of a row. `tried` is its value in a trial, or empty.
    pub fn find(
        draft: &PlanDraft,
        row: RowId,
        name: &str,
        tried: &str,
    ) -> Option<LiteralReplacement> {
        let rows = list_rows(draft);
        let (own, later) = rows[rows.iter().position(|it| it.id == row)?..].split_first()?;
        let gets_value = |other: &&RequestRow| match (row, other.id) {
            (RowId::Step { flow, .. }, RowId::Step { flow: other, .. }) => flow == other,
            (RowId::Step { .. }, _) => false,
            (_, other) => other.role() == RequestRole::Operation,
        };
        let later = Vec::from_iter(later.iter().filter(gets_value));
        let placeholder = format!("${{{name}}}");
        let offer = |literal: &str, replaces_key, replace: &dyn Fn(&mut RequestSpec)| {
            let changed = Vec::from_iter(
                later.iter().map(|row| list_edits(row, replace)).filter(|it| !it.is_empty()),
            );
            let steps = format_count_with_noun(changed.len() as u64, "later step");
            let label = format!("Replace {literal} by {placeholder} in {steps}");
            (!changed.is_empty()).then(|| LiteralReplacement {
                label,
                replaces_key,
                edits: changed.concat(),
            })
        };

        if is_credential_name(name) {
            let file = draft.protocol_file()?;
            let key = file.auth.as_ref().filter(|auth| {
                expects_key(draft) && file.login.is_none() && !auth.basic && !auth.sigv4
            });
            return offer("the pasted token", key.is_some(), &|request| {
                for (header, value) in &mut request.headers {
                    if is_credential_header(header) && !has_placeholder(value) {
                        *value = format!(
                            "{}{placeholder}",
                            auth_scheme(header, value).unwrap_or_default()
                        );
                    }
                }
                if let Some(auth) = key
                    && !request.headers.keys().any(|own| own.eq_ignore_ascii_case(&auth.header))
                {
                    request
                        .headers
                        .insert(auth.header.clone(), format!("{}{placeholder}", auth.prefix));
                }
            });
        }

        // The trial's record is another one than the recording's, whose ID follows the collection.
        let (_, place) = own.captures.iter().find(|(own, _)| own == name)?;
        let is_id = place.server_name().to_ascii_lowercase().ends_with("id");
        let collection = format!("{}/", strip_query(&own.request.path).trim_end_matches('/'));
        let recorded = later.iter().filter(|_| is_id).find_map(|row| {
            let id = row.request.path.strip_prefix(&collection)?.split(['/', '?']).next()?;
            is_literal_id(id).then_some(id)
        });
        let mut literals = recorded.into_iter().chain(Some(tried).filter(|text| !text.is_empty()));
        literals.find_map(|literal| {
            offer(literal, false, &|it| replace_whole_values(it, literal, &placeholder))
        })
    }

    pub fn apply(&self, draft: &mut PlanDraft) -> Result<(), String> {
        self.edits.iter().try_for_each(|(row, edit)| edit_row(draft, *row, edit.clone()))?;
        if self.replaces_key {
            draft.set("cluster.custom.auth", ());
        }
        Ok(())
    }
}

fn list_edits(row: &RequestRow, replace: &dyn Fn(&mut RequestSpec)) -> Vec<(RowId, RowEdit)> {
    let mut request = row.request.clone();
    replace(&mut request);
    let changed =
        RequestField::ALL.into_iter().filter(|it| it.read(&request) != it.read(&row.request));
    changed.map(|field| (row.id, RowEdit::Request(field, field.read(&request)))).collect()
}

/// Segments of the path, values of the query and of headers, and texts in a JSON body. A number in
/// a body may be a quantity.
fn replace_whole_values(request: &mut RequestSpec, literal: &str, placeholder: &str) {
    const SEPARATORS: [char; 4] = ['/', '?', '&', '='];
    let replace = |part: &str| match part.strip_prefix(literal) {
        Some(end) if end.trim_start_matches(SEPARATORS).is_empty() => format!("{placeholder}{end}"),
        _ => part.into(),
    };
    request.path = request.path.split_inclusive(SEPARATORS).map(replace).collect();
    request.headers.values_mut().for_each(|value| *value = replace(value));
    let body = RequestField::Body.read(request);
    RequestField::Body
        .write(request, &body.replace(&format!(":\"{literal}\""), &format!(":\"{placeholder}\"")));
}
