//! Says which requests fwit has sent beyond the load.

use fwit_run_file::added_requests::{AddedRequests, RequestPurpose};

use crate::number_format::{format_count_with_noun, format_integer};

/// Operations that a sentence names.
const MAX_LISTED: usize = 5;

/// `None` if there were none.
pub(crate) fn describe_added_requests(added: &[AddedRequests]) -> Option<String> {
    let parts = Vec::from_iter(added.chunk_by(|a, b| a.purpose == b.purpose).filter_map(describe));
    (!parts.is_empty())
        .then(|| format!("Not measured: {}.", parts.join("; ").trim_end_matches('.')))
}

/// All have the same purpose.
fn describe(added: &[AddedRequests]) -> Option<String> {
    let purpose = match added.first()?.purpose {
        RequestPurpose::SecondCreate => "to detect an upsert",
        RequestPurpose::Finishing => "to finish passes after the load",
        RequestPurpose::Cleanup => "to clean up",
    };
    let sum =
        |count: fn(&AddedRequests) -> u64| added.iter().map(count).fold(0, u64::saturating_add);
    let by_operation = added.iter().map(|it| format!("{} of “{}”", format_integer(it.sent), it.op));
    let mut by_operation = Vec::from_iter(by_operation.take(MAX_LISTED));
    by_operation.extend((added.len() > MAX_LISTED).then(|| "and others".into()));
    let requests = format_count_with_noun(sum(|it| it.sent), "request");
    let mut text = format!("{requests} {purpose} ({})", by_operation.join(", "));
    if let Some((op, error)) = added.iter().find_map(|it| Some((&it.op, it.error.as_ref()?))) {
        let failed = format_integer(sum(|it| it.failed));
        text += &format!(", of which {failed} failed, such as “{op}” with “{error}”");
    }
    Some(text)
}
