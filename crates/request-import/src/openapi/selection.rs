//! Selects the operations to import. A risky one is only imported if the user names it.

use fwit_plan::protocol::MAX_OPERATIONS;

use super::operations::{DocumentedOperation, OperationChoice};
use crate::notes::{NoteKind, Notes};

/// Maximum number of operations that a note names.
const MAX_NAMED_OPERATIONS: usize = 5;

/// The operations that `only` selects, or without patterns all harmless ones. A risky operation
/// must be named in full.
pub(super) fn select_operations<'a>(
    all: Vec<DocumentedOperation<'a>>,
    only: &[String],
    notes: &mut Notes,
) -> Result<Vec<DocumentedOperation<'a>>, String> {
    let matches = |pattern: &str, found: &DocumentedOperation| {
        [&found.choice.label, &found.choice.id, found.path]
            .iter()
            .any(|name| matches_pattern(pattern, name))
    };
    if let Some(pattern) =
        only.iter().find(|pattern| !all.iter().any(|found| matches(pattern, found)))
    {
        return Err(format!(
            "No operation matches “{pattern}”. Write an operation's ID, a path, or both method and path; --list shows them."
        ));
    }
    let requested = all
        .into_iter()
        .filter(|found| only.is_empty() || only.iter().any(|pattern| matches(pattern, found)));
    let is_named = |choice: &OperationChoice| {
        only.iter().any(|name| *name == choice.label || *name == choice.id)
    };
    let (selected, risky): (Vec<_>, Vec<_>) =
        requested.partition(|found| found.choice.risk.is_none() || is_named(&found.choice));
    if selected.len() > MAX_OPERATIONS {
        return Err(format!(
            "{} operations are too many: a protocol has up to {MAX_OPERATIONS}. Choose some, in the terminal with --only; --list shows them.",
            selected.len()
        ));
    }
    if !risky.is_empty() {
        let describe = |found: &DocumentedOperation| {
            format!("{} ({})", found.choice.label, found.choice.risk.as_deref().unwrap_or_default())
        };
        let named: Vec<String> = risky.iter().take(MAX_NAMED_OPERATIONS).map(describe).collect();
        let more = risky.len() - named.len();
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        notes.push_front(NoteKind::Other, format!(
            "Left out as dangerous: {}{more}. To include one, name its method and path with --only.",
            named.join(", ")
        ));
    }
    Ok(selected)
}

/// `*` in the pattern matches any text.
fn matches_pattern(pattern: &str, text: &str) -> bool {
    let Some((start, pattern)) = pattern.split_once('*') else { return pattern == text };
    let (middle, end) = pattern.rsplit_once('*').unwrap_or(("", pattern));
    let rest = text.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
    rest.and_then(|rest| {
        middle.split('*').try_fold(rest, |rest, part| Some(rest.split_once(part)?.1))
    })
    .is_some()
}
