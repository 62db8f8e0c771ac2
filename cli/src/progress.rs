//! Shows a run's progress as a bar. Without a terminal, prints at most one line for every 10 %.

use std::cell::Cell;
use std::time::{Duration, Instant};

use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, Percentile};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::list_protocol_hints;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_view_model::run::{capacity, messages};
use fwit_view_model::{latency_format, number_format};
use indicatif::{ProgressBar, ProgressStyle};

use crate::flags::MetricsEndpointFlags;
use crate::metrics::MetricsServer;
use crate::terminal;

/// Resolution of the progress bar.
const BAR_STEPS: u64 = 1_000;
/// Steps between two lines without a terminal.
const STEPS_PER_LOG_LINE: u64 = 100;
const MIN_LOG_INTERVAL: Duration = Duration::from_secs(5);

/// The progress line, and the optional Prometheus endpoint.
#[derive(Debug)]
pub struct ProgressReporter {
    bar: ProgressBar,
    last_logged_step: Cell<u64>,
    last_logged_at: Cell<Option<Instant>>,
    pub metrics: MetricsServer,
}

impl ProgressReporter {
    /// Creates an empty progress bar on standard error.
    pub fn new() -> ProgressReporter {
        let bar = ProgressBar::new(BAR_STEPS);
        if let Ok(style) = ProgressStyle::with_template("{bar:16.green/dim} {wide_msg}") {
            bar.set_style(style.progress_chars("━╸─"));
        }
        ProgressReporter {
            bar,
            last_logged_step: Cell::new(0),
            last_logged_at: Cell::default(),
            metrics: MetricsServer::default(),
        }
    }

    /// Like [`ProgressReporter::new`], and also serves metrics if `--metrics` is set.
    pub fn with_metrics_server(flags: &MetricsEndpointFlags) -> anyhow::Result<ProgressReporter> {
        let mut progress = ProgressReporter::new();
        progress.metrics = MetricsServer::serve(flags.metrics)?;
        Ok(progress)
    }

    /// Shows the completed fraction, 0 to 1, and a message.
    pub fn update(&self, fraction: f64, text: &str) {
        let step = (fraction.clamp(0.0, 1.0) * BAR_STEPS as f64) as u64;
        if !self.bar.is_hidden() {
            self.bar.set_position(step);
            self.bar.set_message(terminal::replace_control_chars_with_spaces(text));
        } else if step >= self.last_logged_step.get() + STEPS_PER_LOG_LINE
            && self.last_logged_at.get().is_none_or(|at| at.elapsed() >= MIN_LOG_INTERVAL)
        {
            self.last_logged_at.set(Some(Instant::now()));
            self.last_logged_step.set(step - step % STEPS_PER_LOG_LINE);
            terminal::print_stderr_line(&terminal::replace_control_chars_with_spaces(text));
        }
    }

    /// Announces the next of several loads.
    pub fn start_part(&self, text: &str) {
        // In a log, one line for each is enough.
        self.last_logged_step.set(BAR_STEPS);
        self.print_line(&terminal::replace_control_chars_with_spaces(text));
    }

    /// Announces a step that may take long.
    pub fn announce_step(&self, text: &str) {
        if self.bar.is_hidden() {
            terminal::print_stderr_line(&terminal::replace_control_chars_with_spaces(text));
        } else {
            self.bar.set_message(terminal::replace_control_chars_with_spaces(text));
        }
    }

    /// Prints a message above the progress bar.
    pub fn print_line(&self, text: &str) {
        self.bar.suspend(|| terminal::print_stderr_line(text));
    }

    /// Returns [`ProgressReporter::print_line`] as a function for another thread.
    pub fn line_printer(&self) -> impl Fn(&str) + Send + 'static {
        let bar = self.bar.clone();
        move |text| bar.suspend(|| terminal::print_stderr_line(text))
    }

    pub fn finish_and_clear(&self) {
        self.bar.finish_and_clear();
    }
}

impl Drop for ProgressReporter {
    fn drop(&mut self) {
        self.finish_and_clear();
    }
}

/// The current state of a run.
#[derive(Clone, Debug, Default)]
pub struct StatusLine {
    pub phase: LiveRunPhase,
    /// Whether the run is known to check correctness.
    pub verify: bool,
    /// The progress of the preloading or the cleanup.
    pub progress: Option<String>,
    /// Time since the load began.
    pub elapsed: Micros,
    /// Length of the warm-up and the measured time.
    pub total: Micros,
    /// Successful requests in the last second. After the load, and at a low rate, their mean.
    pub rate_per_s: f64,
    /// Median and 99th percentile of the latency, ms; dashes if they are not known.
    pub p50_ms: String,
    pub p99_ms: String,
    pub errors: u64,
    /// The state of a capacity search.
    pub search: Option<String>,
}

impl StatusLine {
    pub fn is_in_first_second(&self) -> bool {
        self.phase != LiveRunPhase::Starting
            && self.progress.is_none()
            && self.elapsed.as_secs() < 1.0
    }

    /// The completed fraction of the run, 0 to 1.
    pub fn progress_fraction(&self) -> f64 {
        self.elapsed.0 as f64 / self.total.0.max(1) as f64
    }

    /// `0:12 of 0:30 · 1234/s · p50 4.20 ms · p99 31.0 ms · 2 errors`
    pub fn to_text(&self) -> String {
        let elapsed = number_format::format_stopwatch_time(self.elapsed.min(self.total).0);
        let total = number_format::format_stopwatch_time(self.total.0);
        if let Some(search) = &self.search {
            return format!("{elapsed} of {total} · {search}");
        }
        let errors = match self.errors {
            0 => "no errors".to_string(),
            1 => "1 error".to_string(),
            n => format!("{} errors", number_format::format_integer(n)),
        };
        let StatusLine { p50_ms: p50, p99_ms: p99, .. } = self;
        let phase = match self.phase {
            LiveRunPhase::Measuring => String::new(),
            other => format!(
                "{} · ",
                self.progress.as_deref().unwrap_or(messages::phase_label(other, self.verify))
            ),
        };
        format!(
            "{phase}{elapsed} of {total} · {}/s · p50 {p50} ms · p99 {p99} ms · {errors}",
            format_three_significant_digits(self.rate_per_s),
        )
    }
}

impl From<&LiveSnapshot> for StatusLine {
    fn from(live: &LiveSnapshot) -> StatusLine {
        let percentile = |p| latency_format::percentile_cell(&live.view.total.cluster, p).text;
        StatusLine {
            phase: live.phase,
            verify: live.view.file.plan.verify,
            progress: live.progress.clone(),
            elapsed: Micros(live.elapsed_us),
            total: Micros(live.total_us),
            rate_per_s: current_rate_per_s(live),
            p50_ms: percentile(Percentile::P50),
            p99_ms: percentile(Percentile::P99),
            errors: live.view.total.errors(),
            search: live
                .view
                .file
                .capacity
                .as_ref()
                .map(|found| capacity::capacity_search_progress_message(found, live.target_load)),
        }
    }
}

fn current_rate_per_s(live: &LiveSnapshot) -> f64 {
    /// Below this rate, the count of one second is mostly chance.
    const MIN_RATE_PER_S: f64 = 5.0;
    let mean = live.view.total.rate_per_s;
    let is_low = mean > 0.0 && mean < MIN_RATE_PER_S;
    match live.view.seconds.last() {
        Some(second) if !is_low && live.elapsed_us < live.total_us => second.successes.into(),
        _ => mean,
    }
}

/// Lists the login, the setup, the teardown and the writes before the start. `plans` has
/// one plan, or the variants of an experiment.
///
/// # Errors
/// If a plan lacks a secret.
pub fn announce_plans(plans: &[&Plan], progress: &ProgressReporter) -> anyhow::Result<()> {
    let Some(first) = plans.first() else { return Ok(()) };
    if let Some(message) =
        plans.iter().find_map(|plan| plan.cluster.protocol.describe_missing_secrets())
    {
        anyhow::bail!(message);
    }
    let about_load = [messages::describe_writes(plans), messages::describe_allowed_steps(plans)];
    for line in messages::describe_unmeasured_requests(first)
        .into_iter()
        .chain(about_load.into_iter().flatten())
        .chain(messages::describe_unsent_requests(first))
        .chain(list_protocol_hints(&first.cluster.protocol))
    {
        progress.print_line(&line);
    }
    Ok(())
}

/// For commands that write a plan, which people commit. `unsaved_headers` are not written.
pub fn warn_of_literal_secrets(plan: &Plan, unsaved_headers: &[&str]) {
    if let Some(warning) = messages::literal_secrets_warning(&[plan], unsaved_headers) {
        crate::terminal::print_stderr_line(&warning);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_running_status_as_one_line() {
        let status = StatusLine {
            phase: LiveRunPhase::Measuring,
            verify: true,
            progress: None,
            elapsed: Micros::from_secs(12.0),
            total: Micros::from_secs(30.0),
            rate_per_s: 1_234.0,
            p50_ms: "4.20".into(),
            p99_ms: "–".into(),
            errors: 1,
            search: None,
        };
        let text = "0:12 of 0:30 · 1234/s · p50 4.20 ms · p99 – ms · 1 error";
        assert_eq!((status.to_text().as_str(), status.progress_fraction()), (text, 0.4));
        assert!(
            StatusLine { phase: LiveRunPhase::Draining, ..status }
                .to_text()
                .starts_with("reading every key back")
        );
    }
}
