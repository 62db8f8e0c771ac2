//! The check that requests did not all end on one other page, as they do after a login has expired.

use fwit_plan::protocol::file::KeySelectionSpec;
use fwit_plan::protocol::{OperationKind, is_login_path};
use fwit_run_file::format::RunFile;
use fwit_run_file::other_pages::OtherPageCount;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use super::CheckStatus::{Failed, Inconclusive, NotChecked};
use super::StatusAndDetail;
use crate::judgement::failures::MOSTLY_FAILED_SHARE;

impl CommonPage<'_> {
    /// `all 60 successful requests were redirected to /login`
    fn describe(&self) -> String {
        let total = format_count_with_noun(self.total, "successful request");
        match self.count {
            1 if self.total == 1 => format!("the request was redirected to {}", self.page),
            count if count >= self.total => format!("all {total} were redirected to {}", self.page),
            count => {
                format!("{} of {total} were redirected to {}", format_integer(count), self.page)
            }
        }
    }
}

/// Whether a data file supplies whole paths, so that one operation stands for many pages.
fn has_list_of_urls(file: &RunFile) -> bool {
    let mut operations = file.plan.cluster.custom.iter().flat_map(|custom| &custom.operations);
    operations.any(|operation| operation.request.path == fwit_plan::data::data_file::PATH_TEMPLATE)
}

pub(crate) fn describe_common_page(file: &RunFile) -> Option<String> {
    Some(find_common_page(file)?.describe())
}

/// `None` unless there is a problem, because most runs have no redirects.
pub(super) fn evaluate_redirects(file: &RunFile) -> Option<StatusAndDetail> {
    let found = find_common_page(file)?;
    let has_credentials = file.traffic.other_pages.has_credentials;
    let advice = if has_credentials { ". The credentials may have expired" } else { "" };
    // Another page may be the right one, but a login page means that something else was measured.
    let doubt = if found.is_login_page { NotChecked } else { Inconclusive };
    let status = if found.is_usual { Failed } else { doubt };
    if count_successes(file).len() > 1 {
        return Some((status, format!("{}, reads included{advice}", found.describe())));
    }
    if found.has_read && has_list_of_urls(file) {
        return Some((status, format!("{}{advice}", found.describe())));
    }
    if found.is_login_page {
        // Without credentials, a write such as a registration may rightly lead to the login page.
        let is_suspect = has_credentials || found.has_read;
        return is_suspect.then(|| (doubt, format!("{}{advice}", found.describe())));
    }
    let remedy = "If that page is right, “expect” the redirect's status or the page's content";
    (has_credentials && !found.is_result)
        .then(|| (doubt, format!("{}{advice}. {remedy}", found.describe())))
}

/// Whether an operation's `expect` asks for a redirect, or for more than the status of the last page.
fn expects_other_page(file: &RunFile, name: &str) -> bool {
    let operation = file.plan.cluster.custom.as_ref().and_then(|it| it.find_operation(name));
    let mut expected = operation.iter().flat_map(|operation| &operation.expect.0);
    expected.any(|item| item.is_redirect() || item.tests_content())
}

/// A page with a smaller share of the successful requests is only listed with the status codes.
const MIN_SHARE: f64 = 0.05;

/// Another page on which requests of most operations have ended.
#[derive(Debug)]
struct CommonPage<'a> {
    page: &'a str,
    /// The requests that ended on it.
    count: u64,
    /// All successful requests.
    total: u64,
    /// Whether most requests of every operation ended on it.
    is_usual: bool,
    has_read: bool,
    /// Whether the server states it as the result of a write, or the plan expects it.
    is_result: bool,
    is_login_page: bool,
}

/// The operations that had successes, with their numbers.
fn count_successes(file: &RunFile) -> Vec<(&String, u64)> {
    let counts = file.totals.iter().map(|(op, counts)| (op, counts.successes()));
    counts.filter(|(_, count)| *count > 0).collect()
}

fn find_common_page(file: &RunFile) -> Option<CommonPage<'_>> {
    let successes = count_successes(file);
    let candidates = file.traffic.other_pages.counts.iter();
    candidates
        .filter_map(|candidate| summarize_page(file, &successes, candidate))
        .max_by_key(|found| found.count)
}

/// `None` if the page of `candidate` is not a common one.
fn summarize_page<'a>(
    file: &RunFile,
    successes: &[(&String, u64)],
    candidate: &'a OtherPageCount,
) -> Option<CommonPage<'a>> {
    let pages = &file.traffic.other_pages;
    let entries = Vec::from_iter(pages.counts.iter().filter(|entry| entry.page == candidate.page));
    let has_read = entries.iter().any(|entry| {
        file.operations.iter().any(|op| op.name == entry.op && op.kind == OperationKind::Read)
    });
    // Several writes may have one page as their result.
    if successes.len() > 1 && !has_read {
        return None;
    }
    let count = entries.iter().map(|entry| entry.count).fold(0, u64::saturating_add);
    let total = successes.iter().map(|(_, count)| *count).fold(0, u64::saturating_add);
    if !affects_enough_operations(file, successes, &entries)
        || (count as f64) < MIN_SHARE * total as f64
    {
        return None;
    }
    let mostly_ends_here = |(op, total): &(&String, u64)| {
        let entry = entries.iter().find(|entry| entry.op == **op);
        entry.is_some_and(|entry| entry.count as f64 > MOSTLY_FAILED_SHARE * *total as f64)
    };
    Some(CommonPage {
        page: &candidate.page,
        count,
        total,
        is_usual: successes.iter().all(mostly_ends_here),
        has_read,
        is_result: !has_read && candidate.is_see_other
            || expects_other_page(file, &candidate.op) && !is_login_path(&candidate.page),
        is_login_page: entries.iter().any(|entry| entry.is_login_page),
    })
}

/// `entries` has one for each operation that ended on the page. Without credentials, all must have.
fn affects_enough_operations(
    file: &RunFile,
    successes: &[(&String, u64)],
    entries: &[&OtherPageCount],
) -> bool {
    if !file.traffic.other_pages.has_credentials {
        return entries.len() >= successes.len();
    }
    if entries.len() > successes.len() / 2 {
        return true;
    }
    // After a login has expired, the operations that need a record stop, because they get none.
    let mut continuing = successes.iter().filter(|(op, _)| !needs_record(file, op)).peekable();
    entries.len() > 1
        && continuing.peek().is_some()
        && continuing.all(|(op, _)| entries.iter().any(|entry| entry.op == **op))
}

fn needs_record(file: &RunFile, name: &str) -> bool {
    let mut operations = file.plan.cluster.custom.iter().flat_map(|custom| &custom.operations);
    operations.any(|operation| {
        operation.name == name
            && matches!(operation.key, KeySelectionSpec::Known | KeySelectionSpec::Forget)
    })
}
