//! The periods of an experiment that this program runs itself, simulated or without a browser.

use std::cell::RefCell;

use anyhow::{Context as _, Result};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::instrument::Instrument;
use fwit_engine::live_run::{CannotStart, Stop};
use fwit_present::experiment::progress as period_words;
use fwit_quantities::units::Micros;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{About, Carried, Event, Experiment};
use fwit_runner::experiment::ExperimentEnvironment;

use crate::interrupt::Interrupt;
use crate::progress::Progress;
use crate::{about, native};

/// What the periods of an experiment need.
pub struct Way<'a, T, C> {
    /// A transport for each variant.
    pub clusters: Vec<T>,
    pub clock: C,
    /// For subscribers.
    pub api_key: Option<String>,
    /// Reports the state of the machine. Called at each tick.
    pub watch: &'a dyn Fn(&mut Instrument, Micros),
    /// Called before each period with its variant's number. Its error ends the experiment.
    pub before: &'a dyn Fn(usize) -> Result<()>,
    /// Labels and texts for the file.
    pub environment: Vec<(String, String)>,
}

/// Runs the periods that a file does not have yet. `run` is the runner for this kind of transport.
///
/// # Errors
/// When no node answers, the nodes refuse the API key, or the leader's address is not trusted.
pub async fn carry_out<T: Transport + Clone, C: Clock + Clone>(
    file: &ExperimentFile,
    experiment: &Experiment,
    way: Way<'_, T, C>,
    interrupt: &Interrupt,
    progress: &Progress,
    run: impl AsyncFnOnce(
        &Experiment,
        ExperimentEnvironment<'_, T, C>,
        &dyn Fn(Event<'_>),
    ) -> Result<Carried, CannotStart>,
) -> Result<(Carried, About)> {
    let Way { clusters, clock, api_key, watch, before, environment } = way;
    let any = clusters.first().context("the experiment has no cluster")?;
    let (id, stop) = (about::new_id()?, Stop::default());
    let mut about =
        About { id: id.clone(), started_at: about::now(), environment, ..About::default() };
    let world = ExperimentEnvironment {
        transport: &|variant| clusters.get(variant).unwrap_or(any).clone(),
        clock,
        api_key,
        stop: stop.clone(),
        id,
        calibration: None,
        watch,
        before: file.periods.clone(),
        since_start: Micros::ZERO,
    };
    let variants: Vec<String> =
        experiment.variants.iter().map(|variant| variant.name.clone()).collect();
    let trouble = RefCell::new(None);
    let on = |event: Event<'_>| {
        if interrupt.is_asked() {
            stop.stop();
        }
        if let Event::Kept(periods) = event {
            progress.metrics.periods(&file.variants, periods);
        }
        if let Event::Period(period) = event {
            let done = f64::from(period.done) / f64::from(period.planned.max(1));
            progress.tell(done, &period_words(&period, &variants));
            if let Err(error) = before(period.variant as usize) {
                trouble.replace(Some(error));
                stop.stop();
            }
        }
    };
    let carried = run(experiment, world, &on).await;
    let mut carried = carried.map_err(native::cannot_start)?;
    if let Some(error) = trouble.take() {
        if carried.periods.is_empty() {
            return Err(error);
        }
        carried.trouble = Some(format!("{error:#}"));
    }
    about.finished_at = about::now();
    Ok((carried, about))
}
