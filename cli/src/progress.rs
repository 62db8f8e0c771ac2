//! Shows a run's progress as a bar. Without a terminal, prints at most one line for every 10 %.

use std::cell::Cell;
use std::time::{Duration, Instant};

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
