//! Finds the caveats of compared runs. Each cause keeps the first sentence that it gets.

mod client_delay;
mod runs;
mod setup;
mod table;
mod work;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::run::view::RunView;

use self::client_delay::describe_client_delay;
use self::runs::{add_problems_of_runs, describe_unread_data};
use self::setup::add_differences_of_setup;
use self::table::{add_limits_of_table, add_runs_left_out};
use self::work::add_differences_of_work;
use super::input::HeadlineInput;
use crate::number_format::format_count_with_noun;

/// Fewer failed requests than this share are only in the tables.
pub(super) const NOTABLE_ERROR_SHARE: f64 = 0.01;

pub fn list_caveats(input: HeadlineInput) -> Caveats {
    let mut caveats = Caveats::default();
    add_problems_of_runs(&mut caveats, input);
    add_differences_of_setup(&mut caveats, input);
    add_differences_of_work(&mut caveats, input);
    add_limits_of_table(&mut caveats, input.table);
    caveats.add(Cause::ClientDelay, describe_client_delay(input));
    caveats
}

/// Only what the figures of single runs lack, because nothing is compared.
pub fn caveats_of_list(grouping: &Grouping, runs: &[&RunView]) -> Caveats {
    let mut caveats = Caveats::default();
    add_runs_left_out(&mut caveats, grouping);
    for (run, name) in grouping.rows.iter().flat_map(|row| &row.runs).flatten().zip(&grouping.names)
    {
        caveats.add(Cause::UnreadData, describe_unread_data(name, runs[*run]));
    }
    let count = runs.iter().filter(|run| run.latencies_include_failures()).count();
    let affected = format_count_with_noun(count as u64, "run");
    caveats.add(
        Cause::FailuresInLatency,
        (count > 0).then(|| format!("Latencies include failed requests in {affected}.")),
    );
    caveats
}
