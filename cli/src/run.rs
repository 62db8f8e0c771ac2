//! `fwit run` and `fwit experiment`: run, show, save and judge.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail};
use fwit_drive::Stop;
use fwit_model::json;
use fwit_model::plan::{PRESETS, Plan, SIM_PRESETS, preset, validate, wire};
use fwit_present::library::file_name;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{Experiment, sticky_or_not};
use fwit_report::run::view::Ended;

use crate::exit::Exit;
use crate::faults::Commands;
use crate::files::{self, Opened, Run};
use crate::flags::{CheckFlags, ExperimentFlags, PlanFlags, RunFlags, SaveFlags};
use crate::gate::{self, Baselines};
use crate::interrupt::Interrupt;
use crate::native::{self, Means};
use crate::progress::Progress;
use crate::terminal::{self, Sheet, Tone};
use crate::{browsers, show, simulate};

/// Prints a plan to start from.
pub fn plan(flags: &PlanFlags) -> Result<()> {
    let plan = preset(&flags.name).ok_or_else(|| no_plan(&flags.name))?;
    terminal::print(&(wire::to_json(&plan) + "\n"))?;
    Ok(())
}

fn no_plan(name: &str) -> anyhow::Error {
    let names = PRESETS.iter().map(|p| p.name).chain(SIM_PRESETS.iter().map(|p| p.name));
    let names: Vec<&str> = names.collect();
    anyhow!("there is no plan “{name}”; there are: {}", names.join(", "))
}

/// Runs a plan.
///
/// # Errors
/// When the plan can't be read or run, or the result can't be saved.
pub fn run(flags: &RunFlags) -> Result<Exit> {
    let mut plan = named_or_opened(&flags.plan)?;
    if let Some(name) = &flags.way.sim {
        plan = simulate::on(plan, name)?;
    }
    let protocol = plan.cluster.protocol.clone();
    let ops: Vec<&str> = protocol.operations().iter().map(|op| op.name.as_str()).collect();
    let baselines = Baselines::read(&flags.gate, &ops)?;
    check_json(flags.gate.json, &flags.way.save)?;
    let faults = Commands::read(&flags.native.fault, &flags.native.undo)?;
    faults.check([&plan])?;
    check_writable(&flags.way.save, [&flags.gate.junit, &flags.gate.markdown])?;
    let (progress, stop) = (Progress::with_metrics(&flags.metrics)?, Stop::default());
    if let Some(warning) = baselines.duration_warning(plan.load.duration) {
        progress.voice()(&warning);
    }
    let (ask, open) = (stop.clone(), faults.clone());
    let leave = move || open.undo_at_once();
    let interrupt = Interrupt::listen(progress.voice(), move || ask.stop(), leave)?;
    let (file, ends) = if plan.cluster.sim.is_some() {
        (simulate::run(plan, None, &interrupt, &progress)?, Vec::new())
    } else if flags.native.native {
        let means = Means::new(&flags.native, &flags.browsers)?.with_faults(faults);
        (native::run(plan, None, &means, &interrupt, &progress)?, Vec::new())
    } else {
        let outcome = browsers::run(&plan, &flags.browsers, &stop, &progress)?;
        (outcome.file, outcome.browsers)
    };
    progress.end();
    let mut run = Run::of("the run", file)?;
    let name = file_name(&run.view.name, &run.view.id);
    let saved = save(&flags.way.save, &name, &json::write(&run.file));
    let is_interrupted = interrupt.is_asked() && run.view.ended == Ended::Stopped;
    let exit = flags.gate.apply(&baselines, &mut run).unless_interrupted(is_interrupted);
    let mut sheet = Sheet::new(terminal::width());
    show::run(&mut sheet, &run.view);
    browsers::say(&mut sheet, &ends);
    baselines.warn_of_other_plans(&run, &mut sheet);
    if matches!(saved, Ok(Some(_)))
        && let Some(why) = gate::why_no_baseline(&run)
    {
        sheet.gap();
        sheet.say(Tone::Faint, &format!("Not usable as --baseline: {why}"));
    }
    let written = flags.gate.write_reports(&run);
    let saved = print(&flags.way.save, flags.gate.json, sheet, saved)?;
    if flags.gate.json {
        gate::print_json(gate::run_json(&run.view, saved.as_deref()), &run.view.checks, exit)?;
    }
    progress.metrics.run(|| Some(run.file.clone()));
    progress.metrics.wait();
    written.map(|()| exit)
}

/// Reads the plan of a file, or returns a plan to start from by its name.
pub fn named_or_opened(path: &Path) -> Result<Plan> {
    let name = path.to_string_lossy();
    if !path.exists()
        && let Some(plan) = preset(&name)
    {
        return Ok(plan);
    }
    let Some(opened) = files::open(path)?.pop() else { bail!("{name} is empty") };
    match opened {
        Opened::Plan(plan) => Ok(plan.named()),
        // A run can be repeated: its file has the plan.
        Opened::Run(run) if run.view.source.is_none() => {
            let plan = validate(&run.view.plan);
            plan.map_err(|_| anyhow!("{name} is a run whose plan this version of fwit can't run"))
        }
        Opened::Run(_) => bail!("{name} is another tool's run: there is no plan in it"),
        Opened::Experiment(_) => {
            bail!("{name} is an experiment: `fwit experiment {name}` runs it")
        }
    }
}

/// Runs an experiment.
pub fn experiment(flags: &ExperimentFlags) -> Result<Exit> {
    let file = set_up(&flags.file, flags.way.sim.as_deref())?;
    check_json(flags.json, &flags.way.save)?;
    let faults = Commands::read(&flags.native.fault, &flags.native.undo)?;
    let variants =
        Experiment::from_file(&file).map_err(|all| files::mistakes("the experiment", &all))?;
    faults.check(variants.variants.iter().map(|variant| &variant.plan))?;
    check_writable(&flags.way.save, [&flags.verdict.junit, &flags.verdict.markdown])?;
    let (progress, stop) = (Progress::with_metrics(&flags.metrics)?, Stop::default());
    let (ask, open) = (stop.clone(), faults.clone());
    let leave = move || open.undo_at_once();
    let interrupt = Interrupt::listen(progress.voice(), move || ask.stop(), leave)?;
    let (file, mut view, ends) = if file.base.cluster.sim.is_some() {
        let (file, view) = simulate::experiment(&file, &interrupt, &progress)?;
        (file, view, Vec::new())
    } else if flags.native.native {
        let means = Means::new(&flags.native, &flags.browsers)?.with_faults(faults);
        let (file, view) = native::experiment(&file, &means, &|_| Ok(()), &interrupt, &progress)?;
        (file, view, Vec::new())
    } else {
        let outcome = browsers::experiment(&file, &flags.browsers, &stop, &progress)?;
        let view = fwit_report::experiment::analyze(&outcome.file)?;
        (outcome.file, view, outcome.browsers)
    };
    progress.end();
    let saved = save(&flags.way.save, &file_name(&view.name, &view.id), &json::write(&file));
    let exit = flags.verdict.apply(&mut view).unless_interrupted(interrupt.is_asked());
    let mut sheet = Sheet::new(terminal::width());
    show::experiment(&mut sheet, &view);
    browsers::say(&mut sheet, &ends);
    let saved = print(&flags.way.save, flags.json, sheet, saved)?;
    flags.verdict.write_reports(&view)?;
    if flags.json {
        let file = saved.map(|path| path.display().to_string());
        let fields = serde_json::json!({
            "answer": crate::ab::answer::last_line(&view),
            "comparisons": view.comparisons,
            "file": file,
        });
        gate::print_json(fields, &view.checks, exit)?;
    }
    progress.metrics.periods(&file.variants, &file.periods);
    progress.metrics.wait();
    Ok(exit)
}

/// The experiment in a file. For a plan, it is “Sticky or not?”.
fn set_up(path: &Path, sim: Option<&str>) -> Result<ExperimentFile> {
    let opened = if path.exists() { files::open(path)?.pop() } else { None };
    let mut file = match opened {
        Some(Opened::Experiment(experiment)) if experiment.1.is_benchmark => {
            bail!("{} has no plan: only `fwit ab --load` can repeat it", path.display())
        }
        Some(Opened::Experiment(experiment)) => experiment.0,
        Some(Opened::Run(_)) => bail!("{} is a run, not an experiment", path.display()),
        Some(Opened::Plan(plan)) => sticky_or_not(&plan),
        None => sticky_or_not(&named_or_opened(path)?),
    };
    if let Some(name) = sim {
        let base = validate(&file.base)
            .map_err(|_| anyhow!("{} has no valid base plan", path.display()))?;
        file.base = wire::to_file(&simulate::on(base, name)?);
    }
    Ok(file)
}

/// Makes sure that all files can be written, before hours of measuring.
pub fn check_writable(to: &SaveFlags, others: [&Option<PathBuf>; 2]) -> Result<()> {
    let output = to.output.clone().unwrap_or_else(|| PathBuf::from("run.fwit.json"));
    let output = (!to.no_save).then_some(&output);
    output.into_iter().chain(others.into_iter().flatten()).try_for_each(|path| {
        files::check_writable(path).context("there is no place for what comes of it")
    })
}

/// Saves a file where the flags say, or in the system's temporary folder if that has become
/// impossible.
pub fn save(to: &SaveFlags, name: &str, text: &str) -> Result<Option<PathBuf>> {
    if to.no_save {
        return Ok(None);
    }
    let path = to.output.clone().unwrap_or_else(|| PathBuf::from(name));
    if let Err(error) = files::write(&path, text) {
        let instead = std::env::temp_dir().join(name);
        files::write(&instead, text).context("the result is not saved")?;
        bail!("{error:#}. The result is in {} instead", instead.display());
    }
    Ok(Some(path).filter(|path| path.as_os_str() != "-"))
}

/// Prints the result and where it is saved, and returns that path. The text goes to standard error
/// if the file or the JSON of `--json` goes to standard output.
///
/// # Errors
/// When the result is not `saved`. It is printed all the same.
pub fn print(
    to: &SaveFlags,
    json: bool,
    mut sheet: Sheet,
    saved: Result<Option<PathBuf>>,
) -> Result<Option<PathBuf>> {
    if let Ok(Some(path)) = &saved {
        sheet.gap();
        let text = format!("Saved as {0}. In the page: fwit open {0}", path.display());
        sheet.say(Tone::Faint, &text);
    }
    if json || to.output.as_deref() == Some(Path::new("-")) {
        terminal::tell(sheet.text().trim_end());
    } else {
        terminal::print(&sheet.text())?;
    }
    saved
}

/// Evaluates the checks of a saved run.
pub fn check(flags: &CheckFlags) -> Result<Exit> {
    let mut run = files::run(&flags.run)?;
    let ops: Vec<&str> = run.view.by_op.iter().filter_map(|row| row.op.as_deref()).collect();
    let baselines = Baselines::read(&flags.gate, &ops)?;
    let exit = flags.gate.apply(&baselines, &mut run);
    flags.gate.write_reports(&run)?;
    let list = fwit_present::document::lead::check_list(&run.view.checks).context(
        "there is nothing to check: the run's plan has no thresholds, faults or check of \
         correctness, and no --fail-on is given",
    )?;
    let mut sheet = Sheet::new(terminal::width());
    show::document::blocks(&mut sheet, &[list]);
    baselines.warn_of_other_plans(&run, &mut sheet);
    if flags.gate.json {
        terminal::tell(sheet.text().trim_end());
        gate::print_json(gate::run_json(&run.view, Some(&flags.run)), &run.view.checks, exit)?;
    } else {
        terminal::print(&sheet.text())?;
    }
    Ok(exit)
}

/// With `--json`, standard output has only the JSON.
pub fn check_json(json: bool, to: &SaveFlags) -> Result<()> {
    anyhow::ensure!(
        !json || to.output.as_deref() != Some(Path::new("-")),
        "--json and `-o -` both need standard output: name a file for -o"
    );
    Ok(())
}
