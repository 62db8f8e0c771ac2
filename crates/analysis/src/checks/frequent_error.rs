//! Names the most frequent error in the detail of a check.

use fwit_run_file::format::RunFile;

/// `, most often “HTTP 500” at n1`, for the errors of these operations.
pub(super) fn describe_most_frequent_error(
    file: &RunFile,
    is_included: impl Fn(&str) -> bool,
) -> String {
    let groups = file.errors.iter().filter(|group| is_included(&group.op));
    let most_frequent = groups.max_by_key(|group| group.count);
    let Some(group) = most_frequent.filter(|group| !group.is_unexplained()) else {
        return String::new();
    };
    format!(", most often {}", group.text_and_node())
}
