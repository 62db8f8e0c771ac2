//! The progress of a run on one line of the terminal. Without a terminal, a line now and then.

use std::cell::Cell;

use indicatif::{ProgressBar, ProgressStyle};

use crate::flags::MetricsFlags;
use crate::metrics::Metrics;
use crate::terminal;

/// Steps of the bar.
const STEPS: u64 = 1_000;
/// Steps between two lines without a terminal.
const LINE_EVERY: u64 = 100;

/// The progress line.
#[derive(Debug)]
pub struct Progress {
    bar: ProgressBar,
    reported: Cell<u64>,
    pub metrics: Metrics,
}

impl Progress {
    /// An empty line, on standard error.
    pub fn start() -> Progress {
        let bar = ProgressBar::new(STEPS);
        if let Ok(style) = ProgressStyle::with_template("{bar:16.green/dim} {wide_msg}") {
            bar.set_style(style.progress_chars("━╸─"));
        }
        Progress { bar, reported: Cell::new(0), metrics: Metrics::default() }
    }

    /// Like [`Progress::start`], and serves the numbers if the flags ask for it.
    pub fn with_metrics(flags: &MetricsFlags) -> anyhow::Result<Progress> {
        let mut progress = Progress::start();
        progress.metrics = Metrics::serve(flags.metrics)?;
        Ok(progress)
    }

    /// Shows the share that is done, 0 to 1, and a text.
    pub fn tell(&self, done: f64, text: &str) {
        let step = (done.clamp(0.0, 1.0) * STEPS as f64) as u64;
        if !self.bar.is_hidden() {
            self.bar.set_position(step);
            self.bar.set_message(terminal::clean(text));
        } else if step >= self.reported.get() + LINE_EVERY {
            self.reported.set(step - step % LINE_EVERY);
            terminal::tell(&terminal::clean(text));
        }
    }

    /// Shows what begins now and may take long.
    pub fn begin(&self, text: &str) {
        if self.bar.is_hidden() {
            terminal::tell(&terminal::clean(text));
        } else {
            self.bar.set_message(terminal::clean(text));
        }
    }

    /// A function that prints a text above the line, from any thread.
    pub fn voice(&self) -> impl Fn(&str) + Send + 'static {
        let bar = self.bar.clone();
        move |text| bar.suspend(|| terminal::tell(text))
    }

    /// Removes the line.
    pub fn end(&self) {
        self.bar.finish_and_clear();
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.end();
    }
}
