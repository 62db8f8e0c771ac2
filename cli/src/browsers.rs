//! Plans and experiments in real browsers: `fwit-drive` drives them, this program serves their
//! page.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use anyhow::{Result, anyhow};
use axum::Router;
use axum::http::header;
use axum::routing::get;
use fwit_cluster::page as served;
use fwit_drive::{BrowserEnd, DriveError, End, ExperimentOutcome, Outcome, Place};
use fwit_drive::{Progress as Seen, Settings, State, Stop};
use fwit_model::plan::Plan;
use fwit_present::route::Route;
use fwit_present::watch;
use fwit_quantities::units::Micros;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::run::watch::Watched;

use crate::flags::BrowserFlags;
use crate::live::Now;
use crate::progress::Progress;
use crate::terminal::{Sheet, Tone};
use crate::{page, serve};

/// Runs a plan.
///
/// # Errors
/// When there is no page, no browser (the error says what to install), or no data of the run.
pub fn run(plan: &Plan, flags: &BrowserFlags, stop: &Stop, progress: &Progress) -> Result<Outcome> {
    serve::until_done(async {
        let (settings, watch) = ready(flags, &plan.name, progress).await?;
        let mut tell = |seen: &Seen| show_progress(seen, progress, &watch);
        let outcome = fwit_drive::run(plan, &settings, stop, &mut tell).await;
        outcome.map_err(|error| explained(error, flags))
    })
}

/// Runs an experiment.
pub fn experiment(
    file: &ExperimentFile,
    flags: &BrowserFlags,
    stop: &Stop,
    progress: &Progress,
) -> Result<ExperimentOutcome> {
    serve::until_done(async {
        let (settings, watch) = ready(flags, &file.name, progress).await?;
        let mut tell = |seen: &Seen| show_progress(seen, progress, &watch);
        let outcome = fwit_drive::experiment(file, &settings, stop, &mut tell).await;
        outcome.map_err(|error| explained(error, flags))
    })
}

/// Adds the flag that helps to the error when browsers of another machine can't reach the page.
fn explained(error: DriveError, flags: &BrowserFlags) -> anyhow::Error {
    let own_page = flags.webdriver.is_some() && flags.page_url.is_none();
    match error {
        DriveError::Page { .. } if own_page => anyhow!(
            "{error}\nThat page is on this machine's loopback. Browsers of other machines need one that \
             they reach, as --page-url: a hosted page, or `fwit serve --address 0.0.0.0` here"
        ),
        error => error.into(),
    }
}

/// Serves the page, where the run can be watched too, and returns the browsers' settings.
async fn ready(flags: &BrowserFlags, name: &str, progress: &Progress) -> Result<(Settings, Watch)> {
    let watch = Watch::of(name);
    let address = match page::files(flags.page.as_deref()) {
        Ok(files) => {
            let router = served::around(files.merge(watch.router()));
            Some(served::serve(router, 0).await? + "/")
        }
        // The browsers use the page at --page-url. The run can't be watched.
        Err(_) if flags.page_url.is_some() => None,
        Err(error) => return Err(error),
    };
    if let Some(address) = &address {
        progress.voice()(&format!("Watch it at {address}{}", Route::Watch));
    }
    let page = flags.page_url.clone().or(address).unwrap_or_default();
    let api_key = api_key(flags)?;
    let place = match &flags.webdriver {
        Some(url) => Place::Server(url.clone()),
        None => Place::Here { driver: flags.driver.clone(), browser: flags.browser.clone() },
    };
    let settings = Settings {
        place,
        browsers: flags.browsers.unwrap_or(1),
        firefox: flags.firefox,
        page,
        api_key,
        trusted_origins: flags.trust.clone(),
    };
    Ok((settings, watch))
}

/// The nodes' API key.
pub fn api_key(flags: &BrowserFlags) -> Result<Option<String>> {
    let Some(name) = &flags.key_env else { return Ok(None) };
    let key = std::env::var(name).map_err(|_| {
        anyhow!("--key-env names no variable that is set; it takes the name of one, not the key")
    });
    key.map(Some)
}

/// The state of a run for the page, which reads it from `watch.json`. Clones share it.
#[derive(Clone, Debug)]
struct Watch {
    start: Instant,
    watched: Arc<Mutex<Watched>>,
}

impl Watch {
    /// The state of a run whose plan has this name.
    fn of(name: &str) -> Watch {
        Watch { start: Instant::now(), watched: Arc::new(Mutex::new(Watched::of(name))) }
    }

    /// Updates the state.
    fn tell(&self, now: &Seen) {
        let passed = Micros(u64::try_from(self.start.elapsed().as_micros()).unwrap_or(u64::MAX));
        self.watched.lock().unwrap_or_else(PoisonError::into_inner).tell(now, passed);
    }

    /// The router that serves `watch.json`.
    fn router(&self) -> Router {
        let watched = self.watched.clone();
        let answer = async move || {
            let text =
                fwit_model::json::write(&*watched.lock().unwrap_or_else(PoisonError::into_inner));
            ([(header::CONTENT_TYPE, "application/json")], text)
        };
        Router::new().route("/watch.json", get(answer))
    }
}

/// Shows the progress in the terminal and in the page.
fn show_progress(seen: &Seen, progress: &Progress, watch: &Watch) {
    progress.tell(share(seen), &words(seen));
    if seen.period.is_none() {
        progress.metrics.run(|| crate::metrics::sum(seen.runs.iter().map(|run| &**run)));
    }
    watch.tell(seen);
}

/// The share that is done, 0 to 1.
fn share(seen: &Seen) -> f64 {
    match &seen.period {
        Some(period) => f64::from(period.pair.saturating_sub(1)) / f64::from(period.pairs.max(1)),
        None => Now::from(seen).share(),
    }
}

fn words(seen: &Seen) -> String {
    let mut text = watch::period(seen) + &Now::from(seen).words();
    let gone = seen.browsers.iter().filter(|b| matches!(b.state, State::Gone(_))).count();
    if gone > 0 {
        text += &format!(" · {gone} of {} browsers gone", seen.browsers.len());
    }
    text
}

impl From<&Seen> for Now {
    fn from(seen: &Seen) -> Now {
        let [.., p50, p99, _] = watch::cells(&seen.sum);
        Now {
            phase: seen.phase,
            verify: false,
            elapsed: seen.elapsed,
            total: seen.total,
            rate_per_s: seen.sum.rate_per_s,
            ms: [p50, p99],
            errors: seen.sum.errors,
            search: None,
        }
    }
}

/// Reports how the browsers ended, if there were several or one did not run to the end.
pub fn say(sheet: &mut Sheet, browsers: &[BrowserEnd]) {
    if browsers.len() > 1 {
        let whole = browsers.iter().filter(|browser| browser.end == End::Whole).count();
        sheet.gap();
        let text = format!("{} browsers, {whole} of them to the end.", browsers.len());
        sheet.say(Tone::Strong, &text);
    }
    for browser in browsers {
        let name = format!("{} ({})", browser.name, browser.program);
        match &browser.end {
            End::Whole => {}
            End::Recovered { why, until } => {
                let text = format!("{name} went away: {why}. Its part counts up to {until}.");
                sheet.item("!", Tone::Warn, &text);
            }
            End::Lost(why) => {
                sheet.item(
                    "!",
                    Tone::Bad,
                    &format!("{name} went away: {why}. Nothing of it is kept."),
                );
            }
        }
    }
}
