//! `fwit convert` and `fwit report`: runs in other formats.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use fwit_export::{Choice, Exported, Form, export};
use fwit_model::json;
use fwit_present::library::file_name;
use fwit_quantities::sample::Measure;

use crate::files::{self, Run};
use crate::flags::{ConvertFlags, ReportFlags};
use crate::terminal;

/// Converts the runs of a file to another format.
///
/// # Errors
/// When the file can't be opened, or a run can't be written in that format.
pub fn convert(flags: &ConvertFlags) -> Result<()> {
    let form = match (&flags.to, &flags.output) {
        (Some(name), _) => Form::of_name(name),
        (None, Some(path)) => by_ending(path),
        (None, None) => None,
    };
    let measure = Measure::ALL.into_iter().find(|measure| measure.name() == flags.measure);
    let choice = Choice { op: flags.op.clone(), measure: measure.unwrap_or(Measure::Cluster) };
    let folder = flags.output.as_ref().filter(|path| path.is_dir());
    if let Some(folder) = folder {
        for run in files::runs_as(&flags.file, &flags.read)? {
            let Exported { name, text, .. } = converted(&run, form, &choice)?;
            let path = folder.join(name);
            files::write(&path, &text)?;
            terminal::tell(&path.display().to_string());
        }
        return Ok(());
    }
    let mut runs = files::runs_as(&flags.file, &flags.read)?;
    let count = runs.len();
    let (Some(run), 1) = (runs.pop(), count) else {
        bail!(
            "{} has {count} runs: name a folder with --output, which takes a file of each",
            flags.file.display()
        );
    };
    let output = flags.output.clone().unwrap_or_else(|| PathBuf::from("-"));
    files::write(&output, &converted(&run, form, &choice)?.text)
}

/// The format that belongs to a file's name; `None` is fwit's own.
fn by_ending(path: &Path) -> Option<Form> {
    let name = path.to_string_lossy().to_lowercase();
    Form::ALL.into_iter().find(|form| name.ends_with(form.ending())).or_else(|| {
        // `.csv` alone is the summary.
        name.ends_with(".csv").then_some(Form::Summary)
    })
}

/// Converts a run to a format; `None` is fwit's own.
fn converted(run: &Run, form: Option<Form>, choice: &Choice) -> Result<Exported> {
    let Some(form) = form else {
        let name = file_name(&run.view.name, &run.view.id);
        return Ok(Exported { name, mime: "application/json", text: json::write(&run.file) });
    };
    export(form, &run.file, &run.view, choice)
        .with_context(|| format!("{} can't become {}", run.from, form.label()))
}

/// Writes the report of a run.
pub fn report(flags: &ReportFlags) -> Result<()> {
    let run = files::run(&flags.run)?;
    let Exported { name, text, .. } = converted(&run, Some(Form::Report), &Choice::default())?;
    let path = flags.output.clone().unwrap_or_else(|| PathBuf::from(name));
    files::write(&path, &text)?;
    if path.as_os_str() != "-" {
        terminal::tell(&format!("The report is {}.", path.display()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_asks_for_a_form() {
        let form_name = |name: &str| by_ending(Path::new(name)).map(Form::name);
        assert_eq!(form_name("a/b.HTML"), Some("html"));
        assert_eq!(form_name("run.seconds.csv"), Some("seconds-csv"));
        assert_eq!(form_name("run.csv"), Some("summary-csv"));
        assert_eq!(form_name("run.fwit.json"), None);
    }
}
