//! Divides a benchmark's output into the numbers of known tools and other lines.

use super::line::{Line, split_lines};
use super::pattern::Pattern;
use super::runs::split_runs;
use super::tools::{TOOLS, ToolNumbers, WRK};

/// An output, without the lines that are compared or are known to be settings.
#[derive(Debug, Default)]
pub struct ClassifiedOutput {
    pub tools: Vec<ToolNumbers>,
    /// The programs' other results.
    pub details: Vec<String>,
    /// The lines of no known program, such as a script's own.
    pub other_lines: Vec<String>,
    /// One sentence for each known field that was left out.
    pub losses: Vec<String>,
}

/// # Errors
/// A program reports that it has failed.
pub fn classify_output(text: &str) -> Result<ClassifiedOutput, String> {
    let lines = split_lines(text);
    let mut output = ClassifiedOutput::default();
    let mut settings = Vec::new();
    let mut details = Vec::new();
    let all = split_runs(text, &lines, usize::MAX);
    for tool in TOOLS {
        let runs = Vec::from_iter(
            all.iter().filter(|run| run.tool.name == tool.name).map(|run| &run.lines),
        );
        if !runs.is_empty() {
            output.tools.push(tool.read_numbers(&runs)?);
            settings.push(Pattern::new(tool.settings));
            details.push(Pattern::new(tool.details));
        }
    }
    output.losses = lines.iter().filter_map(Line::describe_loss).collect();
    // The numbers of wrk are those of its imported run.
    output.tools.retain(|numbers| numbers.tool != WRK.name);
    let is_any = |patterns: &[Pattern], line| patterns.iter().any(|pattern| pattern.matches(line));
    for line in lines.iter().filter(|line| !line.is_compared.get() && !is_any(&settings, line)) {
        if is_any(&details, line) {
            output.details.push(line.text.clone());
        } else {
            output.other_lines.push(line.text.clone());
        }
    }
    Ok(output)
}
