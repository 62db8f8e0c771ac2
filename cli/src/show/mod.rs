//! `fwit show`: prints the contents of result files of any supported tool.

pub mod document;
mod histogram;

use anyhow::Result;
use fwit_present::document::{experiment, run};
use fwit_present::sentence;
use fwit_report::experiment::view::ExperimentView;
use fwit_report::run::view::RunView;

use crate::files::Opened;
use crate::flags::ShowFlags;
use crate::groups::Group;
use crate::terminal::{self, Sheet, Tone};

/// Prints files, one after the other.
///
/// # Errors
/// When a file can't be opened. All others have been printed.
pub fn carry_out(flags: &ShowFlags) -> Result<()> {
    let mut failed = None;
    for group in Group::of(&flags.files)? {
        let mut sheet = Sheet::new(terminal::width());
        let all = match group.open(&flags.read) {
            Ok(all) => all,
            Err(error) => {
                // The last error becomes that of the command.
                if let Some(error) = failed.replace(error) {
                    terminal::tell(&format!("fwit: {error:#}"));
                }
                continue;
            }
        };
        for opened in all {
            sheet.gap();
            match opened {
                Opened::Run(one) => run(&mut sheet, &one.view),
                Opened::Experiment(one) => experiment(&mut sheet, &one.1),
                Opened::Plan(plan) => {
                    sheet.say(Tone::Strong, &plan.name);
                    sheet.say(Tone::Plain, &sentence::plan(&plan));
                    sheet.say(Tone::Faint, "A plan: `fwit run` runs it.");
                }
            }
        }
        sheet.gap();
        terminal::print(&sheet.text())?;
    }
    failed.map_or(Ok(()), Err)
}

pub fn run(sheet: &mut Sheet, view: &RunView) {
    let built = run::document(view, run::Filters::default());
    document::write(sheet, &built, |sheet| histogram::of(sheet, view));
    if let Some(source) = view.source.as_ref().filter(|source| !source.readings.is_empty()) {
        let readings = source.readings.join(", ");
        sheet.item(
            "!",
            Tone::Warn,
            &format!("Another reading can be chosen with --read-as: {readings}."),
        );
    }
}

pub fn experiment(sheet: &mut Sheet, view: &ExperimentView) {
    document::write(sheet, &experiment::document(view), |_| ());
}
