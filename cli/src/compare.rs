//! `fwit compare`: compares runs, with a confidence interval for each change.

use std::rc::Rc;

use anyhow::{Result, ensure};
use fwit_present::compared_runs::Look;
use fwit_present::document::comparison::{Compared, document};
use fwit_report::run::compare::{Comparison, compare};
use fwit_report::run::intervals::{Job, Seconds, apply};
use fwit_report::run::pairs::{Pairs, rename, unpaired};
use fwit_report::run::summary;
use fwit_report::run::view::Measure;

use crate::files::{self, Run};
use crate::flags::CompareFlags;
use crate::groups::Group;
use crate::show;
use crate::terminal::{self, Sheet};

/// Compares the runs in all files with the first run.
///
/// # Errors
/// When there are fewer than two runs, or a file can't be opened.
pub fn carry_out(flags: &CompareFlags) -> Result<()> {
    let mut runs = Vec::new();
    for group in Group::of(&flags.files)? {
        runs.extend(files::only_runs(group.path(), group.open(&flags.read)?)?);
    }
    ensure!(runs.len() >= 2, "a comparison takes two runs or more: name another file");
    pair(&mut runs, &flags.pair)?;
    let comparison = compared(&runs);
    let runs: Vec<_> = runs.iter().map(|run| &run.view).collect();
    let looks: Vec<_> = (0..runs.len()).map(Look::of_place).collect();
    let document = document(Compared {
        comparison: &comparison,
        runs: &runs,
        whole_runs: &runs,
        looks: &looks,
        intervals: None,
    });
    if flags.json {
        terminal::print(&(fwit_model::json::write(&comparison) + "\n"))?;
    } else if flags.markdown {
        terminal::print(&fwit_export::markdown(&document))?;
    } else {
        let mut sheet = Sheet::new(terminal::width());
        show::document::write(&mut sheet, &document, |_| ());
        terminal::print(&sheet.text())?;
    }
    Ok(())
}

/// Renames operations of the later runs. `names` has two names per pair.
fn pair(runs: &mut [Run], names: &[String]) -> Result<()> {
    let offered = unpaired(&runs.iter().map(|run| run.view.op_names()).collect::<Vec<_>>());
    let mut pairs = Pairs::new();
    for [other, first] in names.as_chunks().0 {
        let can_be = |(op, partners): (&&str, &Vec<&str>)| {
            format!("“{op}” with “{}”", partners.join("” or “"))
        };
        ensure!(
            offered.get(other.as_str()).is_some_and(|partners| partners.contains(&first.as_str())),
            "--pair: “{other}” can't be paired with “{first}”. Possible pairs: {}",
            if offered.is_empty() {
                "none".into()
            } else {
                offered.iter().map(can_be).collect::<Vec<_>>().join("; ")
            }
        );
        pairs.insert(other.clone(), first.clone());
    }
    for run in runs.iter_mut().skip(1).filter(|_| !pairs.is_empty()) {
        rename(&mut run.file, &pairs);
        run.view = summary::view(&run.file);
    }
    Ok(())
}

fn compared(runs: &[Run]) -> Comparison {
    let views: Vec<_> = runs.iter().map(|run| &run.view).collect();
    let mut comparison = compare(&views, &[], Measure::Cluster);
    let measure = comparison.measure;
    let seconds = runs.iter().map(|run| Rc::new(Seconds::of(&run.file, measure))).collect();
    let mut job = Job::new(seconds, measure);
    while job.step() {}
    let control = comparison.control.clone();
    apply(&mut comparison, &job.comparison(), control);
    comparison
}
