//! Imports the output of benchmark programs as runs. A text may have several.

use fwit_run_file::import_source::file_stem;

use super::text::{Line, Pattern, split_lines, strip_terminal_codes};
use super::tools::{
    APACHE_BENCH, HEY, K6, OHA, PGBENCH, REDIS_BENCHMARK, SYSBENCH, Tool, split_runs,
};
use crate::draft::RunDraft;
use crate::error::{ImportError, truncate_to_line};
use crate::importer::{Importer, MAX_RUNS_PER_FILE, RecordLayout};
use crate::input::ImportInput;

/// Hours of progress lines are much shorter.
const MAX_OUTPUT_BYTES: usize = 32 * 1024 * 1024;

macro_rules! importer {
    ($tool:expr) => {
        Importer {
            tool: $tool.name,
            format: "output",
            layout: RecordLayout::Whole,
            recognizes: |head| has_marker(&$tool, head),
            read: |input| read_runs(&$tool, input),
        }
    };
}

pub(crate) static TEXT_IMPORTERS: [Importer; 7] = [
    importer!(K6),
    importer!(OHA),
    importer!(HEY),
    importer!(APACHE_BENCH),
    importer!(PGBENCH),
    importer!(SYSBENCH),
    importer!(REDIS_BENCHMARK),
];

/// Whether the beginning of a file has output that is imported here.
pub(crate) fn has_program_output(head: &[u8]) -> bool {
    TEXT_IMPORTERS.iter().any(|importer| (importer.recognizes)(head))
}

/// A result in JSON has more detail than the text around it.
fn has_marker(tool: &Tool, head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    tool.has_marker_in(&text)
        && !text.lines().any(|line| line.starts_with("{\"") || line.trim_end() == "{")
}

/// The heading above a run, such as `# before` or `after:`. A command or a banner may follow it.
fn find_heading(before: &[Line]) -> Option<&str> {
    let heading = Pattern::new(
        r"(?:#+|==+|--+) ?(\w[^=#]{0,40}?) ?[#=-]*$|([\w][\w .=-]{0,40}):$|(before|after|old|new|baseline|Before|After|Old|New|Baseline)$",
    );
    let skipped = Pattern::new(
        r"[$%>] |\S*[$#] \S*(hey|oha|ab|k6|bench\w*) |[^a-zA-Z0-9]*(Grafana[^a-z]*|\.io)?$|.test.,.rps|WARNING",
    );
    let line = before.iter().rev().find(|line| !skipped.matches(line))?;
    let title = heading.groups(line)?.into_iter().find(|group| !group.is_empty())?;
    Some(title).filter(|title| !title.ends_with("distribution"))
}

fn read_runs(tool: &Tool, input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let (format, text) = (format!("{} output", tool.name), input.read_remaining_text()?);
    if text.len() > MAX_OUTPUT_BYTES {
        return Err(ImportError::TooLarge(format!("{format} of more than 32 MB")));
    }
    let text = strip_terminal_codes(&text);
    let lines = split_lines(&text);
    let (mut drafts, mut heading, mut offset, mut left_out) = (Vec::new(), None, 0, Vec::new());
    let runs = split_runs(&text, &lines);
    for (tool, run) in runs.iter().take(MAX_RUNS_PER_FILE + 1) {
        heading = find_heading(&lines[..offset + tool.find_start(*run)]).or(heading);
        offset += run.0.len();
        let read =
            tool.read_run(*run).map_err(|reason| ImportError::no_requests(&format, &reason))?;
        let Some(mut draft) = read.draft else {
            left_out.push(tool.name);
            continue;
        };
        let test = draft
            .environment
            .iter()
            .find(|(name, _)| name == "test")
            .map(|(_, test)| test.as_str());
        let name = heading.filter(|_| runs.len() > 1).unwrap_or(file_stem(input.name()));
        let test =
            test.filter(|_| tool.name == REDIS_BENCHMARK.name).map(|test| format!(" ({test})"));
        draft.name =
            truncate_to_line(&format!("{}: {name}{}", tool.name, test.unwrap_or_default()));
        drafts.push(draft);
    }
    if drafts.is_empty() {
        return Err(ImportError::no_requests(
            &format,
            "it has no summary with their number and rate. Copy the output to its end",
        ));
    }
    for draft in drafts.iter_mut().filter(|_| !left_out.is_empty()) {
        draft.warn(format!(
            "The text has other output that gave no run, of: {}.",
            truncate_to_line(&left_out.join(", "))
        ));
    }
    Ok(drafts)
}
