//! The check that reads return values.

use fwit_plan::protocol::OperationKind;
use fwit_run_file::format::RunFile;
use fwit_run_file::text_format::{format_count_with_noun, format_integer};

use super::CheckStatus::{Inconclusive, NotChecked, Passed};
use super::StatusAndDetail;
use super::counts::counts_for_operation_kind;

pub(super) fn evaluate_reads_return_values(file: &RunFile) -> StatusAndDetail {
    let reads = counts_for_operation_kind(file, OperationKind::Read);
    let all = format_count_with_noun(reads.issued, "read");
    match (reads.ok, reads.issued) {
        (0, 0) => (Inconclusive, "no read was sent".into()),
        (0, _) => {
            let not_found = format_integer(reads.not_found);
            let advice = "Do the reads ask for the keys that the writes store?";
            (
                NotChecked,
                format!("none of {all} returned a value ({not_found} not found). {advice}"),
            )
        }
        (found, _) => (Passed, format!("{} of {all}", format_integer(found))),
    }
}
