//! The check that requests did not all end on one other page, as they do after a login has expired.

mod common_page;

use fwit_run_file::format::RunFile;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use self::common_page::{CommonPage, count_successes, find_common_page};
use super::CheckStatus::{Failed, Inconclusive};
use super::StatusAndDetail;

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
    let status = if found.is_usual { Failed } else { Inconclusive };
    if count_successes(file).len() > 1 {
        return Some((status, format!("{}, reads included{advice}", found.describe())));
    }
    if found.has_read && has_list_of_urls(file) {
        return Some((status, format!("{}{advice}", found.describe())));
    }
    (has_credentials && !found.is_result)
        .then(|| (Inconclusive, format!("{}{advice}", found.describe())))
}
