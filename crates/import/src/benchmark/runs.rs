//! Imports the output of benchmark programs as runs. A text may have several.

use fwit_run_file::import_source::file_stem;

use super::headings::name_by_headings;
use super::line::split_lines;
use super::list_markup::without_list_markup;
use super::split::split_runs;
use super::terminal_codes::strip_terminal_codes;
use super::tools::Tool;
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::importer::MAX_RUNS_PER_FILE;
use crate::input::ImportInput;
use crate::truncation::truncate_to_line;

/// Hours of progress lines are much shorter.
const MAX_OUTPUT_BYTES: usize = 32 * 1024 * 1024;

pub(super) fn read_runs(
    tool: &Tool,
    input: &mut ImportInput<'_>,
) -> Result<Vec<RunDraft>, ImportError> {
    let format = format!("{} output", tool.name);
    let text = input.read_remaining_text()?;
    if text.len() > MAX_OUTPUT_BYTES {
        return Err(ImportError::TooLarge(format!(
            "{format} of more than {} MB",
            MAX_OUTPUT_BYTES / 1024 / 1024
        )));
    }
    let text = strip_terminal_codes(&text);
    let text = if tool.may_be_list_items { without_list_markup(&text) } else { text };
    let lines = split_lines(&text);
    let runs = split_runs(&text, &lines, MAX_RUNS_PER_FILE + 1);
    let results = runs.iter().map(|run| (run.tool.read)(&run.lines));
    let results: Vec<_> = results
        .collect::<Result<_, _>>()
        .map_err(|reason| ImportError::no_requests(&format, &reason))?;
    let headings = name_by_headings(runs.iter().map(|run| run.lines.above));
    let mut drafts = Vec::new();
    let mut without_results = Vec::new();
    for ((run, result), heading) in runs.iter().zip(results).zip(&headings) {
        if result.drafts.is_empty() {
            without_results.push(format!(
                "The output of {} from line {} on was left out: it gives no run.",
                run.tool.name, lines[run.start].number
            ));
        }
        let has_heading = runs.len() > 1 && !heading.is_empty();
        let name = if has_heading { heading } else { file_stem(input.name()) };
        let test = result.test.map(|test| format!(" ({test})")).unwrap_or_default();
        for mut draft in result.drafts {
            if draft.name.is_empty() {
                draft.name = truncate_to_line(&format!("{}: {name}{test}", run.tool.name));
            }
            if run.inherits_settings {
                draft
                    .warn("Its settings are not printed. They are taken from the output above it.");
            }
            run.lines
                .all
                .iter()
                .filter_map(|line| line.describe_loss())
                .for_each(|loss| draft.warn_of_loss(loss));
            drafts.push(draft);
        }
    }
    if drafts.is_empty() {
        let advice = "it has no summary with their number and rate. Copy the output to its end";
        let loss = lines.iter().find_map(|line| line.describe_loss());
        return Err(match loss {
            Some(loss) => ImportError::Unsupported(format!("This {format} gives no run. {loss}")),
            None => ImportError::no_requests(&format, advice),
        });
    }
    for draft in &mut drafts {
        without_results.iter().for_each(|loss| draft.warn_of_loss(loss));
    }
    Ok(drafts)
}
