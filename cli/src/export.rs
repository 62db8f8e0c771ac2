//! `fwit export`: a plan as another tool's script.

use std::path::PathBuf;

use anyhow::Result;

use crate::flags::{ExportTask, ScriptFlags};
use crate::terminal::{self, Sheet, Tone};
use crate::{files, run};

/// Writes a plan as a script, and lists what the script leaves out.
///
/// # Errors
/// When the plan can't be read, or can't be written as such a script.
pub fn carry_out(task: &ExportTask) -> Result<()> {
    let ExportTask::K6(ScriptFlags { plan, output }) = task;
    let script = fwit_export::k6::script(&run::named_or_opened(plan)?)?;
    files::write(&output.clone().unwrap_or_else(|| PathBuf::from("-")), &script.text)?;
    let mut sheet = Sheet::new(terminal::width());
    if !script.left_out.is_empty() {
        sheet.say(Tone::Strong, "What k6 does not do of this plan:");
    }
    for line in &script.left_out {
        sheet.item("-", Tone::Plain, line);
    }
    if let Some(path) = output.as_ref().filter(|path| path.as_os_str() != "-") {
        sheet.say(Tone::Faint, &format!("k6 run {} runs it.", path.display()));
    }
    terminal::tell(sheet.text().trim_end());
    Ok(())
}
