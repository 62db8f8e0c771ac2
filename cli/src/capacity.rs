//! `fwit capacity`: the highest rate at which a limit holds.

use anyhow::{Result, anyhow};
use fwit_engine::capacity::Question;
use fwit_model::json;
use fwit_present::capacity;
use fwit_present::library::file_name;
use fwit_quantities::units::Micros;

use crate::exit::Exit;
use crate::files::Run;
use crate::flags::CapacityFlags;
use crate::interrupt::Interrupt;
use crate::native::{self, Means};
use crate::progress::Progress;
use crate::terminal::{self, Sheet, Tone};
use crate::{gate, run, show, simulate};

/// Searches for the capacity, shows the result and saves it.
///
/// # Errors
/// When the limit can't be read, no node answers, or the run can't be saved.
pub fn carry_out(flags: CapacityFlags) -> Result<Exit> {
    let mut plan = run::named_or_opened(&flags.plan)?;
    if let Some(name) = &flags.way.sim {
        plan = simulate::on(plan, name)?;
    }
    let length = Micros::from_secs(f64::from(flags.time));
    let question = Question { limit: flags.limit, at_most: flags.at_most, length };
    let (plan, search) = question.set_up(plan).map_err(|wrong| anyhow!("--limit: {wrong}"))?;
    run::check_writable(&flags.way.save, [&None, &None])?;
    run::check_json(flags.json, &flags.way.save)?;
    let progress = Progress::start();
    let interrupt = Interrupt::listen(progress.voice(), || (), || ())?;
    let file = if plan.cluster.sim.is_some() {
        simulate::run(plan, Some(search), &interrupt, &progress)?
    } else {
        let nodes: Vec<&str> = plan.cluster.nodes.iter().map(|node| node.name.as_str()).collect();
        progress.voice()(&capacity::warning(search.at_most(), &nodes, length));
        let (native, browsers) = flags.sent.native();
        native::run(plan, Some(search), &Means::new(&native, &browsers)?, &interrupt, &progress)?
    };
    progress.end();
    let mut run = Run::of("the run", file)?;
    flags.policy.waive(&mut run.view.checks);
    let exit = flags.policy.exit(&run.view.checks).unless_interrupted(interrupt.is_asked());
    let mut sheet = Sheet::new(terminal::width());
    show::run(&mut sheet, &run.view);
    let name = file_name(&run.view.name, &run.view.id);
    let saved = run::save(&flags.way.save, &name, &json::write(&run.file));
    let found = run.view.capacity.as_ref();
    if let Some(found) = found {
        sheet.gap();
        sheet.say(Tone::Strong, &capacity::sentences(found));
    }
    let saved = run::print(&flags.way.save, flags.json, sheet, saved)?;
    if flags.json {
        let mut fields = gate::run_json(&run.view, saved.as_deref());
        fields["capacity"] = serde_json::json!(found);
        gate::print_json(fields, &run.view.checks, exit)?;
    }
    Ok(exit)
}
