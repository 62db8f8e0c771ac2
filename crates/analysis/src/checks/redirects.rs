//! The check that requests did not all end on one other page, as they do after a login has expired.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::count_format::{format_count_with_noun, format_integer};
use fwit_run_file::format::RunFile;
use fwit_run_file::other_pages::OtherPageCount;

use super::CheckStatus::{Failed, Inconclusive};
use super::StatusAndDetail;
use crate::judgement::failures::MOSTLY_FAILED_SHARE;

/// A page with a smaller share of the successful requests is only listed with the status codes.
const MIN_SHARE: f64 = 0.05;

/// Another page on which requests of every operation have ended.
#[derive(Debug)]
struct CommonPage<'a> {
    page: &'a str,
    /// The requests that ended on it.
    count: u64,
    /// All successful requests.
    total: u64,
    operations: usize,
    /// Whether most requests of each operation ended on it.
    is_usual: bool,
    /// Whether it is the stated result of a write.
    is_result: bool,
}

/// Several writes may have one page as their result, so among several operations one must be a read.
fn find_common_page(file: &RunFile) -> Option<CommonPage<'_>> {
    let pages = &file.traffic.other_pages.counts;
    let successes = Vec::from_iter(
        file.totals
            .iter()
            .map(|(op, counts)| (op, counts.successes()))
            .filter(|(_, count)| *count > 0),
    );
    let is_read = |name: &String| {
        file.operations.iter().any(|op| op.name == *name && op.kind == OperationKind::Read)
    };
    let has_read = successes.iter().any(|(op, _)| is_read(op));
    if successes.len() > 1 && !has_read {
        return None;
    }
    let summarize = |candidate: &'_ OtherPageCount| {
        let of_operation = |op: &String| {
            pages.iter().find(|other| other.op == *op && other.page == candidate.page)
        };
        successes
            .iter()
            .map(|(op, total)| Some((of_operation(op)?, *total)))
            .collect::<Option<Vec<_>>>()
    };
    let (first_operation, _) = successes.first()?;
    let candidates = pages.iter().filter(|candidate| candidate.op == **first_operation).filter_map(
        |candidate| {
            let counts = summarize(candidate)?;
            Some(CommonPage {
                page: &candidate.page,
                count: counts.iter().map(|(entry, _)| entry.count).fold(0, u64::saturating_add),
                total: counts.iter().map(|(_, total)| *total).fold(0, u64::saturating_add),
                operations: counts.len(),
                is_usual: counts
                    .iter()
                    .all(|(entry, total)| entry.count as f64 > MOSTLY_FAILED_SHARE * *total as f64),
                is_result: !has_read && candidate.is_see_other,
            })
        },
    );
    candidates
        .max_by_key(|found| found.count)
        .filter(|found| found.count as f64 >= MIN_SHARE * found.total as f64)
}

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

pub(crate) fn describe_common_page(file: &RunFile) -> Option<String> {
    Some(find_common_page(file)?.describe())
}

/// `None` unless there is a problem, because most runs have no redirects.
pub(super) fn evaluate_redirects(file: &RunFile) -> Option<StatusAndDetail> {
    let found = find_common_page(file)?;
    let has_credentials = file.traffic.other_pages.has_credentials;
    let advice = if has_credentials { ". The credentials may have expired" } else { "" };
    if found.operations > 1 {
        let status = if found.is_usual { Failed } else { Inconclusive };
        return Some((status, format!("{}, reads included{advice}", found.describe())));
    }
    (has_credentials && !found.is_result)
        .then(|| (Inconclusive, format!("{}{advice}", found.describe())))
}
