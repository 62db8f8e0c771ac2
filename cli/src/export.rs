//! `fwit export`: converts a plan to another tool's script.

use anyhow::Result;

use crate::flags::{ExportCommand, ScriptExportFlags};
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};
use crate::{files, progress};

/// Writes a plan as a script, and lists what the script leaves out.
///
/// # Errors
/// When the plan can't be read, or can't be written as such a script.
pub fn export_plan_as_script(task: &ExportCommand) -> Result<()> {
    let ExportCommand::K6(ScriptExportFlags { plan, output }) = task;
    let plan = crate::targets::load_plan_or_preset(plan)?;
    let script = fwit_export::k6::export_k6_script(&plan)?;
    progress::warn_of_literal_secrets(&plan, &[]);
    files::write_to_file_or_stdout(output.as_deref(), &script.text)?;

    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    if !script.limitations.is_empty() {
        sheet.add_paragraph(
            TerminalTone::Strong,
            "Parts of this plan that the k6 script does not support:",
        );
    }
    for line in &script.limitations {
        sheet.add_list_item("-", TerminalTone::Plain, line);
    }
    if let Some(path) = output.as_ref().filter(|path| !files::is_stdio(path)) {
        sheet
            .add_paragraph(TerminalTone::Faint, &format!("Run it with: k6 run {}", path.display()));
    }
    terminal::print_stderr_line(sheet.into_text().trim_end());
    Ok(())
}
