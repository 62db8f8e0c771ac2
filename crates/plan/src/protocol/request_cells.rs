//! Finds the cells of data files that a request sends. Each is the name of its placeholder.

use std::collections::BTreeSet;

use super::file::{RequestSpec, StepSpec};
use super::login_requests::list_passwords;
use super::path_parts::segments_with_actions;
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, is_chosen_by_user};
use super::request_fields::{list_fields, without_page_headers};
use super::template_text::{mentions_exactly, placeholder_names};
use crate::json::to_compact_string;

pub(super) type Cells = BTreeSet<String>;

pub(super) fn is_cell(name: &str) -> bool {
    matches!(Placeholder::from_name(name), Placeholder::Column { .. })
}

pub(super) fn cells_in(template: &str) -> Cells {
    placeholder_names(template).filter(|name| is_cell(name)).map(String::from).collect()
}

/// The names of the data files that have these cells.
pub(super) fn list_files(cells: &Cells) -> BTreeSet<String> {
    let file_of = |cell: &String| match Placeholder::from_name(cell) {
        Placeholder::Column { file, .. } => Some(file),
        _ => None,
    };
    cells.iter().filter_map(file_of).collect()
}

pub(super) fn list_cells(request: &RequestSpec) -> Cells {
    cells_in(&to_compact_string(&without_page_headers(request)))
}

/// Those that may name an existing record.
pub(super) fn list_naming_cells(request: &RequestSpec) -> Cells {
    list_naming_placeholders(request).into_iter().filter(|name| is_cell(name)).collect()
}

/// Whether a value that the user has chosen, outside of the headers, may name an existing record.
pub(super) fn sends_chosen_name(request: &RequestSpec) -> bool {
    let mut request = request.clone();
    request.headers.clear();
    let names = list_naming_placeholders(&request);
    names.iter().any(|name| is_chosen_by_user(&Placeholder::from_name(name)))
}

/// A password names no record. A value that shares its field or its path segment with the run's ID
/// names only a new one.
fn list_naming_placeholders(request: &RequestSpec) -> BTreeSet<String> {
    let names_in = |text: &str| BTreeSet::from_iter(placeholder_names(text).map(String::from));
    let passwords = list_passwords(request);
    let fields = list_fields(request).into_iter().map(|field| field.value);
    let segments = segments_with_actions(&request.path).into_iter().map(String::from);
    let (exempt, naming): (Vec<_>, Vec<_>) = fields
        .chain(segments)
        .partition(|value| passwords.contains(value) || mentions_exactly(value, RUN_PLACEHOLDER));
    let only_exempt = &names_in(&exempt.concat()) - &names_in(&naming.concat());
    // A body may have no fields, so this starts from all placeholders.
    &names_in(&to_compact_string(&without_page_headers(request))) - &only_exempt
}

/// The index of the first write that sends all the cells.
pub(super) fn find_first_sender(setup: &[StepSpec], cells: &Cells) -> Option<usize> {
    setup.iter().position(|step| {
        step.request.method.may_create() && cells.is_subset(&list_cells(&step.request))
    })
}
