//! The tab Details of a comparison.

mod single_runs;

use self::single_runs::single_run_sections;
use super::by_operation::operation_tables;
use super::plan_differences::plan_difference_blocks;
use super::run_list::run_metadata_table;
use super::{Compared, ComparisonInput, Shape};
use crate::comparison::differences::list_differences;
use crate::document::SectionLayout::{Folded, Titled};
use crate::document::error_messages::error_messages_table;
use crate::document::section::new_section;
use crate::document::{Block, Section, TextStyle};
use crate::run::checks;
use crate::run::time_origin::time_origin_s;

pub(super) fn detail_sections(compared: &Compared) -> Vec<Section> {
    let input = compared.input;
    let is_by_single_run = compared.grouping().is_by_single_run;
    let fields =
        if is_by_single_run { plan_difference_blocks(input.comparison) } else { Vec::new() };
    let differences = vec![
        Block::Facts(list_differences(input.whole_runs)),
        Block::Collapsible("All fields of the plans".into(), fields),
    ];
    let mut sections = vec![
        new_section(Titled, "errors", "Errors", error_blocks(input)).ignoring_selection(),
        new_section(Titled, "checks", "Checks that did not pass", open_check_blocks(input))
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
        new_section(Folded, "plans", "Changed settings", differences)
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    ];

    if is_by_single_run {
        sections.extend(single_run_sections(input));
    } else if compared.shape == Shape::Ranking {
        let tables = vec![operation_tables(compared)];
        sections.push(new_section(Folded, "operations", "By operation", tables));
    }

    let runs = run_metadata_table(input.whole_runs, &input.names());
    sections.push(
        new_section(Folded, "runs", "Runs", vec![runs])
            .in_text_if(is_by_single_run)
            .ignoring_selection(),
    );
    sections
}

/// A heading and a table for each run with errors.
fn error_blocks(input: ComparisonInput) -> Vec<Block> {
    let counts_from_warmup_end = time_origin_s(input.whole_runs) > 0;
    let mut blocks = Vec::new();
    for (name, run) in input.names().into_iter().zip(input.whole_runs) {
        if run.file.errors.is_empty() {
            continue;
        }
        let origin_s = if counts_from_warmup_end { time_origin_s(&[run]) } else { 0 };
        let mut table = error_messages_table(&Vec::from_iter(&run.file.errors), origin_s);
        if let Block::Table(table) = &mut table {
            table.label = format!("Errors of {name}");
        }
        blocks.extend([Block::Text(TextStyle::Heading, name), table]);
    }
    blocks
}

/// The checks that failed or were not made.
fn open_check_blocks(input: ComparisonInput) -> Vec<Block> {
    let mut blocks = Vec::new();
    for (name, run) in input.names().iter().zip(input.whole_runs) {
        for check in run.file.checks.iter().filter(|check| check.is_failed_or_unchecked()) {
            let text = format!("“{name}”: {}", checks::describe_check(check));
            blocks.push(Block::Check(check.status, text));
        }
    }
    blocks
}
