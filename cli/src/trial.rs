//! `fwit run --trial`: sends one request of each operation, and shows it with its response.

use anyhow::{Result, ensure};
use fwit_engine::diagnostics::trial::{TrialReport, TrialRequestResult, send_trial_requests};
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_view_model::run::messages::{SendScope, describe_trial, describe_withheld_in_trial};

use crate::exit::ExitOutcome;
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::run_metadata;
use crate::runtime::block_on_local;
use crate::start_error::start_error_with_trust_hint;
use crate::terminal::{self, TerminalTextBuilder, TerminalTone};

/// Marks of lines, as in `curl -v`.
const SENT_MARK: &str = "  >";
const RECEIVED_MARK: &str = "  <";
const NOTE_MARK: &str = "   ";

const STOPPING_MESSAGE: &str = "Stopping, and cleaning up. Press Ctrl-C again to exit immediately.";

pub fn run_trial(mut plan: Plan, config: &NativeClientConfig) -> Result<ExitOutcome> {
    ensure!(plan.cluster.sim.is_none(), "--trial needs real nodes, and this plan is simulated");
    // Each trial uses its own keys.
    let id = format!("trial-{}", run_metadata::new_run_id()?);
    let inputs = config.prepare(&mut plan, SendScope::Trial, &ProgressReporter::new())?;
    let session = WorkloadSession::new(&id, config.api_key.clone(), inputs.into());
    let transport = config.transport_for(&plan.cluster)?;
    let print = |_: &str| terminal::print_stderr_line(STOPPING_MESSAGE);
    let interrupt = InterruptFlag::install_handler(print, || (), || ())?;
    let is_stopped = || interrupt.is_interrupted();
    let TrialReport { steps, problems, notes } = block_on_local(send_trial_requests(
        plan,
        session,
        transport,
        config.network.clock,
        &is_stopped,
    ))?
    .map_err(start_error_with_trust_hint)?;

    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    for step in &steps {
        write_step(&mut sheet, step);
    }
    let withheld = steps.iter().filter(|step| step.is_withheld).count();
    let failed = steps.iter().filter(|step| step.is_error && !step.is_withheld).count();
    let not_found = steps.iter().filter(|step| step.status == 404).count();
    for note in &notes {
        sheet.add_list_item("-", TerminalTone::Plain, note);
    }
    if failed > 0 || problems.is_empty() {
        sheet.add_paragraph(
            TerminalTone::Strong,
            &describe_trial(steps.len() - withheld, failed, not_found),
        );
    }
    if let Some(sentence) = describe_withheld_in_trial(withheld) {
        sheet.add_paragraph(TerminalTone::Warn, &sentence);
    }
    for problem in &problems {
        sheet.add_list_item("✗", TerminalTone::Bad, problem);
    }
    terminal::print_stdout(&sheet.into_text())?;
    let outcome = if failed > 0 || !problems.is_empty() {
        ExitOutcome::Failed
    } else if withheld > 0 {
        ExitOutcome::NotChecked
    } else {
        ExitOutcome::Success
    };
    Ok(outcome.override_if_interrupted(is_stopped()))
}

fn write_step(sheet: &mut TerminalTextBuilder, step: &TrialRequestResult) {
    let (mark, tone) = if step.is_withheld {
        ("?", TerminalTone::Warn)
    } else if step.is_error {
        ("✗", TerminalTone::Bad)
    } else {
        ("✓", TerminalTone::Good)
    };
    let effect = step.effect.map(|it| format!(" (effect: {})", it.name())).unwrap_or_default();
    sheet.add_list_item(mark, tone, &format!("{}: {}{effect}", step.op, step.class));

    let mut add_line = |mark: &str, text: &str| {
        if !text.is_empty() {
            sheet.add_list_item(mark, TerminalTone::Faint, text);
        }
    };
    add_line(SENT_MARK, &step.request);
    for (name, value) in &step.headers {
        add_line(SENT_MARK, &format!("{name}: {value}"));
    }
    add_line(SENT_MARK, &step.body);

    if let Some(status) = step.status_label() {
        add_line(RECEIVED_MARK, &format!("{status} in {}", Micros(step.took_us)));
    }
    add_line(RECEIVED_MARK, &step.response);

    let value = step.value.as_ref().map(|value| format!("value {value}"));
    for note in [&step.captured, &value, &step.problem, &step.failure].into_iter().flatten() {
        add_line(NOTE_MARK, note);
    }
    sheet.add_blank_line();
}
