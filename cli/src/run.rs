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
use crate::gate::{self, Gate};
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
    let gate = Gate::read(&flags.gate, &ops)?;
    let faults = Commands::read(&flags.native.fault, &flags.native.undo)?;
    faults.check([&plan])?;
    check_writable(&flags.way.save, [&flags.gate.junit, &flags.gate.markdown])?;
    let (progress, stop) = (Progress::with_metrics(&flags.metrics)?, Stop::default());
    if let Some(warning) = gate.warning(plan.load.duration) {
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
    let run = Run::of("the run", file)?;
    let mut sheet = Sheet::new(terminal::width());
    show::run(&mut sheet, &run.view);
    browsers::say(&mut sheet, &ends);
    // The run is saved before it is judged, so that an error there does not lose it.
    let name = file_name(&run.view.name, &run.view.id);
    let saved = save(&flags.way.save, &name, &json::write(&run.file));
    let judged = gate.judge(&run, &mut sheet);
    if matches!(saved, Ok(Some(_)))
        && let Some(why) = gate::no_baseline(&run)
    {
        sheet.gap();
        sheet.say(Tone::Faint, &format!("Not usable as --baseline: {why}"));
    }
    print(&flags.way.save, sheet, saved)?;
    progress.metrics.run(|| Some(run.file.clone()));
    progress.metrics.wait();
    let exit = judged?;
    let by_hand = interrupt.is_asked() && run.view.ended == Ended::Stopped;
    Ok(exit.of_load(by_hand, browsers::are_whole(&ends)))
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
        Opened::Plan(plan) => Ok(*plan),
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
    let faults = Commands::read(&flags.native.fault, &flags.native.undo)?;
    let variants =
        Experiment::from_file(&file).map_err(|all| files::mistakes("the experiment", &all))?;
    faults.check(variants.variants.iter().map(|variant| &variant.plan))?;
    check_writable(&flags.way.save, [&flags.verdict.junit, &flags.verdict.markdown])?;
    let (progress, stop) = (Progress::with_metrics(&flags.metrics)?, Stop::default());
    let (ask, open) = (stop.clone(), faults.clone());
    let leave = move || open.undo_at_once();
    let interrupt = Interrupt::listen(progress.voice(), move || ask.stop(), leave)?;
    let (file, view, ends) = if file.base.cluster.sim.is_some() {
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
    let mut sheet = Sheet::new(terminal::width());
    show::experiment(&mut sheet, &view);
    browsers::say(&mut sheet, &ends);
    let saved = save(&flags.way.save, &file_name(&view.name, &view.id), &json::write(&file));
    print(&flags.way.save, sheet, saved)?;
    let exit = gate::experiment(&view, &flags.verdict)?;
    progress.metrics.periods(&file.variants, &file.periods);
    progress.metrics.wait();
    let whole = browsers::are_whole(&ends) && view.trouble.is_none();
    Ok(exit.of_load(interrupt.is_asked(), whole))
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

/// Prints the result and where it is saved. It goes to standard error if the file goes to standard
/// output.
///
/// # Errors
/// When the result is not `saved`. It is printed all the same.
pub fn print(to: &SaveFlags, mut sheet: Sheet, saved: Result<Option<PathBuf>>) -> Result<()> {
    if let Ok(Some(path)) = &saved {
        sheet.gap();
        let text = format!("Saved as {0}. In the page: fwit open {0}", path.display());
        sheet.say(Tone::Faint, &text);
    }
    if to.output.as_deref() == Some(Path::new("-")) {
        terminal::tell(sheet.text().trim_end());
    } else {
        terminal::print(&sheet.text())?;
    }
    saved.map(drop)
}

/// Judges a saved run.
pub fn check(flags: &CheckFlags) -> Result<Exit> {
    let run = files::run(&flags.run)?;
    let ops: Vec<&str> = run.view.by_op.iter().filter_map(|row| row.op.as_deref()).collect();
    let gate = Gate::read(&flags.gate, &ops)?;
    let mut sheet = Sheet::new(terminal::width());
    let thresholds = fwit_present::document::lead::thresholds(&run.view.thresholds);
    show::document::blocks(&mut sheet, thresholds.as_slice());
    let exit = gate.judge(&run, &mut sheet)?;
    let judges = !run.view.thresholds.is_empty() || !flags.gate.fail_on.is_empty();
    if !judges && run.view.verification.is_none() {
        bail!(
            "there is nothing to check: the run's plan has no thresholds and no check of \
             correctness, and no --fail-on is given"
        );
    }
    terminal::print(&sheet.text())?;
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
