//! Shows a run's progress as a bar. Without a terminal, prints at most one line for every 10 %.

use std::cell::Cell;
use std::time::{Duration, Instant};

use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, RecentFigures};
use fwit_page_forms::sentence::describe_built_in_writes;
use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::protocol::list_protocol_hints;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_view_model::number_format;
use fwit_view_model::run::messages::SendScope;
use fwit_view_model::run::{capacity, messages};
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
    pub recent: RecentFigures,
    /// The errors so far, of the measured time or else of the warm-up.
    pub total_errors: u64,
    /// The state of a capacity search.
    pub search: Option<String>,
}

impl StatusLine {
    /// A second is reported shortly after its end.
    pub fn is_in_first_second(&self) -> bool {
        self.phase != LiveRunPhase::Starting
            && self.progress.is_none()
            && self.recent == RecentFigures::default()
            && self.elapsed.as_secs() < 2.0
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
        let RecentFigures { rate_per_s, errors, p50_us, p99_us } = self.recent;
        let mut figures = vec![format!("{}/s", format_three_significant_digits(rate_per_s))];
        for (name, us) in [("p50", p50_us), ("p99", p99_us)] {
            figures.extend(us.map(|us| format!("{name} {}", Micros(us))));
        }
        let mut count = match errors {
            0 if self.total_errors > 0 => "no new errors".into(),
            0 => "no errors".into(),
            _ => number_format::format_count_with_noun(errors, "error"),
        };
        if self.total_errors > errors {
            count += &format!(" ({} so far)", number_format::format_integer(self.total_errors));
        }
        figures.push(count);
        let phase = match self.phase {
            LiveRunPhase::Measuring => String::new(),
            other => format!(
                "{} · ",
                self.progress.as_deref().unwrap_or(messages::phase_label(other, self.verify))
            ),
        };
        format!("{phase}{elapsed} of {total} · {}", figures.join(" · "))
    }
}

impl From<&LiveSnapshot> for StatusLine {
    fn from(live: &LiveSnapshot) -> StatusLine {
        StatusLine {
            phase: live.phase,
            verify: live.view.file.plan.verify,
            progress: live.progress.clone(),
            elapsed: Micros(live.elapsed_us),
            total: Micros(live.total_us),
            recent: live.recent,
            total_errors: live.view.total.errors(),
            search: live
                .view
                .file
                .capacity
                .as_ref()
                .map(|found| capacity::capacity_search_progress_message(found, live.target_load)),
        }
    }
}

/// Lists the login, the setup, the teardown and the writes before the start. `plans` has
/// one plan, or the variants of an experiment.
///
/// # Errors
/// If a plan lacks a secret.
pub fn announce_plans(
    plans: &[&Plan],
    scope: SendScope,
    progress: &ProgressReporter,
) -> anyhow::Result<()> {
    let Some(first) = plans.first() else { return Ok(()) };
    if let Some(message) =
        plans.iter().find_map(|plan| plan.cluster.protocol.describe_missing_secrets())
    {
        anyhow::bail!(message);
    }
    let mut built_in_writes =
        Vec::from_iter(plans.iter().filter_map(|plan| describe_built_in_writes(plan)));
    built_in_writes.dedup();
    let about_load =
        [messages::describe_writes(plans, scope), messages::describe_allowed_steps(plans)];
    for line in messages::describe_unmeasured_requests(first)
        .into_iter()
        .chain(built_in_writes)
        .chain(about_load.into_iter().flatten())
        .chain(messages::describe_unsent_requests(first))
        .chain(list_protocol_hints(&first.cluster.protocol))
        .chain(plans.iter().find_map(|plan| to_plan_file(plan).describe_forwarded_read()))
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
            recent: RecentFigures {
                rate_per_s: 1_234.0,
                errors: 1,
                p50_us: Some(4_200),
                p99_us: None,
            },
            total_errors: 7,
            search: None,
        };
        let text = "0:12 of 0:30 · 1234/s · p50 4.20 ms · 1 error (7 so far)";
        assert_eq!((status.to_text().as_str(), status.progress_fraction()), (text, 0.4));
        assert!(
            StatusLine { phase: LiveRunPhase::Draining, ..status }
                .to_text()
                .starts_with("reading every key back")
        );
    }
}
