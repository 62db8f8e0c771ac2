//! `fwit ab` and `fwit bisect`: start two builds of a cluster, load them in turn, and report which
//! is faster.
//!
//! Invariants: commands come only from the command line, and are never saved. Builds listen on
//! 127.0.0.1, at ports that were free. Faults affect only processes of the builds. `fwit ab` leaves
//! no process, folder or working tree behind. If it is killed, a [`guard`] ends the processes, and
//! the next `fwit ab` removes the working trees. `fwit bisect` keeps its builds.
//! Tests: beside the code; tests/cli/ab.rs runs the program.

pub mod answer;
mod benchmark;
mod bisect;
mod command;
mod contest;
mod guard;
mod output;
mod processes;
mod ready;
mod side;
mod worktree;

use std::env;
use std::path::Path;

use anyhow::{Result, bail, ensure};
use fwit_drive::Stop;
use fwit_model::json;
use fwit_present::library::file_name;
use fwit_report::experiment::analyze;

use self::contest::{Contest, Design};
use self::processes::Processes;
use self::side::Side;
use self::worktree::Tree;
use crate::exit::Exit;
use crate::flags::{AbFlags, BuildFlags, NativeFlags};
use crate::interrupt::Interrupt;
use crate::native::Means;
use crate::progress::Progress;
use crate::terminal::{self, Sheet, Tone};
use crate::{browsers, gate, run, show};

pub use self::bisect::carry_out as bisect;
pub use self::guard::carry_out as guard;

/// The two builds, with the working trees that they run in.
struct Builds {
    builds: [Side; 2],
    /// Removed after the builds have ended.
    _trees: Vec<Tree>,
}

/// Compares two builds.
///
/// # Errors
/// When one does not build or start, or the result can't be saved.
pub fn carry_out(flags: &AbFlags) -> Result<Exit> {
    let plan = contest::plan(flags.plan.as_deref(), &flags.load)?;
    // Whatever can be refused is refused before the builds, which may take an hour.
    let in_browsers = flags.browsers.browsers.is_some() || flags.browsers.webdriver.is_some();
    ensure!(!in_browsers || plan.is_some(), "--load sends the load itself: leave --browsers out");
    ensure!(
        !(in_browsers && plan.as_ref().is_some_and(contest::signals_processes)),
        "a page can't pause or kill a build: leave --browsers out"
    );
    let means = Means::new(&NativeFlags::default(), &flags.browsers)?.with_faults(Processes);
    run::check_json(flags.json, &flags.save)?;
    run::check_writable(&flags.save, [&flags.verdict.junit, &flags.verdict.markdown])?;
    let (progress, stop) = (Progress::with_metrics(&flags.metrics)?, Stop::default());
    let ask = stop.clone();
    let interrupt = Interrupt::listen(progress.voice(), move || ask.stop(), || {})?;
    let Builds { builds, _trees } = builds(&flags.builds, &progress)?;
    let design = Design { pairs: flags.pairs, period: flags.period, random_order: false };
    let file = contest::experiment(plan.as_ref(), &builds, design)?;
    let contest = Contest::new(
        builds,
        &file,
        flags.one_at_a_time,
        &flags.load,
        &means,
        &interrupt,
        &progress,
    )?;
    contest.start(0)?;
    let (file, mut view) = if in_browsers {
        let outcome = browsers::experiment(&file, &flags.browsers, &stop, &progress)?;
        let view = analyze(&outcome.file)?;
        (outcome.file, view)
    } else {
        contest.carry_out(&file)?
    };
    contest.end(view.trouble.is_none());
    progress.end();
    let saved = run::save(&flags.save, &file_name(&view.name, &view.id), &json::write(&file));
    let exit = flags.verdict.apply(&mut view).unless_interrupted(interrupt.is_asked());
    let mut sheet = Sheet::new(terminal::width());
    show::experiment(&mut sheet, &view);
    let saved = run::print(&flags.save, flags.json, sheet, saved);
    let last = answer::last_line(&view);
    say_last(&last, flags.json || flags.save.output.as_deref() == Some(Path::new("-")))?;
    flags.verdict.write_reports(&view)?;
    let saved = saved?;
    if flags.json {
        gate::print_json(answer::json(&view, &last, saved.as_deref()), &view.checks, exit)?;
    }
    if !view.is_benchmark {
        progress.metrics.periods(&file.variants, &file.periods);
    }
    progress.metrics.wait();
    Ok(exit)
}

/// Prints the text as one line, however long: scripts read the last line.
fn say_last(text: &str, beside_a_file: bool) -> Result<()> {
    let text = Tone::Strong.paint(&terminal::clean(text));
    if beside_a_file {
        terminal::tell(&text);
    } else {
        terminal::print(&(text + "\n"))?;
    }
    Ok(())
}

/// The builds that the command line names, ready to start.
fn builds(flags: &BuildFlags, progress: &Progress) -> Result<Builds> {
    if !flags.a_nodes.is_empty() {
        let builds = [Side::running('a', &flags.a_nodes)?, Side::running('b', &flags.b_nodes)?];
        return Ok(Builds { builds, _trees: Vec::new() });
    }
    if let (Some(a), Some(b)) = (&flags.a, &flags.b) {
        let here = env::current_dir()?;
        let a = Side::new(('a', "A".into()), a.clone(), here.clone(), None)?;
        let b = Side::new(('b', "B".into()), b.clone(), here, Some(&a))?;
        return Ok(Builds { builds: [a, b], _trees: Vec::new() });
    }
    let (Some(revisions), Some(run)) = (&flags.git, &flags.run) else {
        bail!("say which builds: --a and --b, or --git and --run");
    };
    worktree::remove_left();
    let trees = match revisions.split_once("..") {
        Some((a, b)) => [Tree::of(a, 'a')?, Tree::of(b, 'b')?],
        None => [Tree::of(revisions, 'a')?, Tree::as_it_is()?],
    };
    let named = |letter: char, tree: &Tree| {
        let commit = tree.commit.as_deref().unwrap_or("as it is");
        (letter, format!("{} ({commit})", letter.to_ascii_uppercase()))
    };
    let [first, second] = &trees;
    let a = Side::new(named('a', first), run.clone(), first.folder.clone(), None)?;
    let b = Side::new(named('b', second), run.clone(), second.folder.clone(), Some(&a))?;
    let builds = [a, b];
    if let Some(command) = &flags.build {
        builds.iter().try_for_each(|side| side.build(command, progress))?;
    }
    Ok(Builds { builds, _trees: trees.into() })
}
