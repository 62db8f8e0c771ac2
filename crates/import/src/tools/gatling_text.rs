//! Imports the text form of Gatling's `simulation.log` (up to version 3.12). Format:
//! <https://github.com/gatling/gatling>, `LogFileDataWriter`. The fixtures are synthetic, modeled
//! on `gatling.sh -s Simulation`, version 3.9.
//!
//! - Imported: every request, and when users started and ended.
//! - Ignored: groups and their times, which are sums of requests and pauses.
//! - Timestamps: the start and end of each request, in ms since 1970.
//! - Not in the file: methods and URLs.

use fwit_run_file::import_source::LatencyDetail;

use super::gatling::{
    LoggedRequest, gatling_source_info, operation_name, plausible_epoch_ms_to_us,
};
use super::{Importer, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;

pub const TEXT_LOG_IMPORTER: Importer = Importer {
    tool: "Gatling",
    format: "simulation.log",
    layout: RecordLayout::Whole,
    recognizes: is_text_log,
    read: parse_text_log,
};

/// Where a request's status may be among the fields of its line, depending on the version.
const MIN_STATUS_POSITION: usize = 4;
const MAX_STATUS_POSITION: usize = 9;

fn is_text_log(head: &[u8]) -> bool {
    let line = |l: &[u8]| {
        let mut fields = l.split(|b| *b == b'\t');
        // Up to version 2.0, the simulation's class and name come before it.
        let is_run = fields.next() == Some(&b"RUN"[..]) || fields.nth(1) == Some(&b"RUN"[..]);
        is_run && l.iter().filter(|b| **b == b'\t').count() >= 4
    };
    head.split(|b| *b == b'\n').take(100).any(line)
}

fn parse_text_log(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = RunDraft::new(gatling_source_info("simulation.log", LatencyDetail::Samples));
    let (mut users, mut peak_users) = (0_u32, 0_u32);
    let mut malformed_lines = 0_u64;
    let mut first_malformed_line = None;
    let mut line_number = 0;
    while let Some(line) = input.next_line()? {
        line_number += 1;
        let mut fields: Vec<&str> = line.split('\t').collect();
        if matches!(fields.get(2), Some(&("RUN" | "REQUEST" | "USER" | "GROUP"))) {
            // Up to version 2.0, a line has the scenario, the user, and then its kind.
            if let Some(first) = fields.get_mut(..3) {
                first.rotate_right(1);
            }
        }
        let read = match fields.first() {
            Some(&"RUN") => parse_run_record(&mut draft, &fields),
            Some(&"REQUEST") => parse_request_record(&mut draft, &fields),
            Some(&"USER") => {
                if fields.contains(&"START") {
                    users = users.saturating_add(1);
                } else if fields.contains(&"END") {
                    users = users.saturating_sub(1);
                }
                peak_users = peak_users.max(users);
                Some(())
            }
            // Other lines are groups, assertions, and errors of the script.
            _ => Some(()),
        };
        if read.is_none() {
            malformed_lines += 1;
            first_malformed_line.get_or_insert(line_number);
        }
    }
    if let Some(first) = first_malformed_line {
        draft.warn_of_loss(format!(
            "Lines that can't be read were left out: {malformed_lines}, the first is line {first}. The file \
             may be cut off."
        ));
    }
    draft.clients_planned = (peak_users > 0).then_some(peak_users);
    Ok(vec![draft])
}

/// A time, ms since 1970, as µs.
fn parse_epoch_ms_to_us(text: &str) -> Option<i64> {
    plausible_epoch_ms_to_us(text.parse().ok()?)
}

fn parse_run_record(draft: &mut RunDraft, fields: &[&str]) -> Option<()> {
    let at = fields.iter().position(|f| parse_epoch_ms_to_us(f).is_some())?;
    draft.started_us = fields.get(at).and_then(|f| parse_epoch_ms_to_us(f));
    let text = |field: Option<&&str>| field.map(|f| f.trim().to_string()).filter(|f| !f.is_empty());
    draft.version = text(fields.get(at + 2));
    let title = text(fields.get(at + 1)).or_else(|| text(fields.get(1)));
    draft.name = title.map(|title| format!("Gatling: {title}")).unwrap_or_default();
    Some(())
}

/// Reads the fields of a request: `REQUEST`, in old versions the scenario and the user, then
/// groups, name, start, end, status, message.
fn parse_request_record(draft: &mut RunDraft, fields: &[&str]) -> Option<()> {
    let is_time = |field: &&str| parse_epoch_ms_to_us(field).is_some();
    let status_at = (MIN_STATUS_POSITION..=MAX_STATUS_POSITION).find(|at| {
        matches!(fields.get(*at), Some(&("OK" | "KO"))) && fields[at - 2..*at].iter().all(is_time)
    })?;
    // Old versions write four timestamps: start and end of the request, and of the response.
    let has_four_times = fields[status_at - 4..status_at].iter().all(is_time);
    let start_at = if has_four_times { status_at - 4 } else { status_at - 2 };
    let began_us = parse_epoch_ms_to_us(fields[start_at])?;
    let ended_us = parse_epoch_ms_to_us(fields[status_at - 1])?;
    let took_ms = u32::try_from(ended_us.checked_sub(began_us)? / 1_000).ok()?;

    let (groups, name) = match fields[..start_at] {
        [_, .., groups, name] => (groups, name),
        [.., name] => ("", name),
        [] => return None,
    };
    let op = &operation_name(groups.split(','), name);
    let ok = fields[status_at] == "OK";
    let message = fields.get(status_at + 1).map_or("", |m| m.trim());
    LoggedRequest { op, began_us, took_ms, ok }.add_to_draft(draft, message);
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unnamed_requests_get_default_name() {
        let log = "RUN\tshop.Basket\tbasket\t1793613600120\t \t3.9.5\n\
            REQUEST\t\t\t1793613600320\t1793613600327\tOK\t \n\
            REQUEST\tPay\t\t1793613600330\t1793613600350\tOK\t \n\
            REQUEST\t\tGET a\t1793613600355\t1793613600361\tOK\t \n";
        let draft =
            parse_text_log(&mut ImportInput::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        assert_eq!(draft.warnings(), Vec::<String>::new());
        let run = draft.into_run_file("x").unwrap();
        let issued: Vec<_> = run.totals.iter().map(|(op, c)| (op.as_str(), c.issued)).collect();
        assert_eq!(issued, [("GET a", 1), ("Pay / request", 1), ("request", 1)]);
    }

    #[test]
    fn parses_version_2_0_log_with_record_type_in_third_field() {
        let log = "shop.Basket\tbasket\tRUN\t1448309155252\t \t2.0\n\
            B\t1-0\tUSER\tSTART\t1448309155266\t0\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155292\t1448309155293\t1448309155604\t1448309155604\tOK\t \n\
            B\t1-0\tREQUEST\tPay\tPOST b\t1448309155633\t1448309155634\t1448309155963\t1448309155964\tKO\t\
            status.find.is(201), but actually found 500\n\
            B\t1-0\tREQUEST\t\tGET a\t1448309155692\t1448309155693\t1448309155704\t1448309155704\tKO\t\
            jsonPath($.x).find.exists, found nothing\n";
        assert!(is_text_log(log.as_bytes()));
        let draft =
            parse_text_log(&mut ImportInput::new("x", log.as_bytes()).unwrap()).unwrap().remove(0);
        let run = draft.into_run_file("x").unwrap();
        assert_eq!(run.totals["GET a"].rejected, 1);
        assert_eq!(run.totals["Pay / POST b"].unavailable, 1);
        assert_eq!(
            run.latency.iter().map(|l| l.max_us).max(),
            Some(312_000),
            "failures have no latency"
        );
    }
}
