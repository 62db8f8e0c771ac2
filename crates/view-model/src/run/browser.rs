//! Describes the browsers that sent a run, and how they limited it.

use fwit_analysis::judgement::health::{displayed_verdict, health_without_caveats};
use fwit_analysis::run::view::{
    BrowserCalibration, BrowserResult, HealthVerdict, Measure, Percentile, PercentileVisibility,
    RunView, StatsRow, percentile_visibility,
};
use fwit_plan::plan::split::PartKind;
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::text_format::format_count_with_noun;
use fwit_run_file::warning::WarningKind;

use crate::latency_format::{FormattedValue, percentile_cell};
use crate::number_format::format_integer;

pub use crate::page::host::check_calibration_allowed;

/// Percentiles below this multiple of the browser overhead are marked.
const OVERHEAD_MARK_FACTOR: u64 = 10;
/// Appended to a value that the browser overhead may distort.
pub(crate) const OVERHEAD_MARK: &str = "†";
/// Explains the mark in tooltips and to screen readers.
pub(crate) const OVERHEAD_MARK_DESCRIPTION: &str = "less than ten times what this browser adds";

/// The latency of a request in this browser, measured against a no-op server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BrowserOverhead {
    p50_us: u64,
    /// Number of simultaneous requests in the measurement.
    in_flight: u32,
    /// Whether it was measured with the page's clock, like the run's times. Otherwise with the
    /// browser's timing entries.
    by_page_clock: bool,
}

impl BrowserOverhead {
    /// `by_page_clock` says whether the run was timed with the page's clock. Older files have no
    /// values for concurrent requests, so the overhead of a single request is used for them.
    fn from_calibration(calibration: &BrowserCalibration, by_page_clock: bool) -> BrowserOverhead {
        let wire = calibration.service_p50_us.filter(|_| !by_page_clock);
        let page = calibration.page_p50_us;
        let (us, in_flight) = match wire.or(page) {
            Some(us) => (us, calibration.in_flight),
            None => (calibration.overhead_p50_us, 1),
        };
        BrowserOverhead { p50_us: us, in_flight, by_page_clock: wire.is_none() }
    }

    /// Whether a cell is a percentile that includes the service time and is small enough for the
    /// browser overhead to matter.
    pub fn is_significant_for_cell(
        self,
        column: Statistic,
        row: &StatsRow,
        measure: Measure,
    ) -> bool {
        let Some(percentile) = Percentile::from_statistic(column) else { return false };
        let summary = row.latency(measure);
        let p = percentile.quantile();
        let value = summary.at_us[percentile];
        measure != Measure::Wait
            && percentile_visibility(p, summary.count) != PercentileVisibility::Hidden
            && value < OVERHEAD_MARK_FACTOR * self.p50_us
    }

    /// The explanation below a table with marks.
    pub fn legend_text(self) -> String {
        format!(
            "{OVERHEAD_MARK} marks percentiles below {}, ten times what this browser adds: a good part of \
             them may be the browser's.",
            Micros(OVERHEAD_MARK_FACTOR * self.p50_us)
        )
    }

    fn description(self) -> String {
        let how = match self.in_flight {
            1 => "one at a time".to_string(),
            6 => "at six in flight".into(),
            n => format!("at {n} in flight"),
        };
        let clock = if self.by_page_clock { ", with JavaScript timing" } else { "" };
        format!(
            "This browser adds about {} to a request, measured {how} against its own server{clock}.",
            Micros(self.p50_us)
        )
    }
}

/// The browser overhead in a run's latencies. `None` if it is unknown or the cluster was simulated.
pub(crate) fn run_browser_overhead(run: &RunView) -> Option<BrowserOverhead> {
    let calibration = run.file.health.calibration.as_ref().filter(|_| !run.is_simulated())?;
    let sources = run.file.time_sources;
    Some(BrowserOverhead::from_calibration(calibration, sources.page_clock > sources.wire))
}

/// The note shown with the service times. `None` for simulated and native runs.
pub(crate) fn describe_browser_overhead(run: &RunView) -> Option<String> {
    let unknown = "The browser's overhead is unknown. “Measure browser overhead” measures it.";
    let known =
        run_browser_overhead(run).map_or_else(|| unknown.into(), BrowserOverhead::description);
    (!run.is_simulated() && !run.is_native()).then_some(known)
}

/// If there are more browsers, those with problems are listed first.
const MAX_ROWS: usize = 50;

/// One browser's cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BrowserRow {
    pub name: String,
    /// Successful requests per second.
    pub rate: String,
    /// Failed requests.
    pub errors: String,
    /// Requests in flight.
    pub in_flight: String,
    /// Service time, ms.
    pub service_p50: FormattedValue,
    pub service_p99: FormattedValue,
    /// Start time, in seconds after the first browser.
    pub start_offset: String,
    /// What the browser reported, or what went wrong.
    pub status: String,
    /// Whether `status` is a warning.
    pub is_warning: bool,
    /// The machine and browser version, for a tooltip.
    pub environment: String,
}

/// The table's rows. If there are too many, unfinished browsers come first, then those with
/// warnings.
pub(crate) fn browser_rows(view: &RunView) -> Vec<BrowserRow> {
    let mut list: Vec<&BrowserResult> = view.file.browsers.iter().collect();
    if list.len() > MAX_ROWS {
        list.sort_by_key(|b| (b.is_complete(), b.health.verdict == HealthVerdict::Healthy));
    }
    list.into_iter()
        .take(MAX_ROWS)
        .map(|browser| browser_row(browser, view.file.part_kind()))
        .collect()
}

fn browser_row(b: &BrowserResult, kind: PartKind) -> BrowserRow {
    let status = BrowserStatus::of(b);
    let if_known = |text: String| if b.ended.is_some() { text } else { "–".into() };
    let environment = b.environment.iter().map(|(label, text)| format!("{label}: {text}"));
    BrowserRow {
        name: b.name.clone(),
        rate: if_known(format_three_significant_digits(b.successes_per_s())),
        errors: if_known(format_integer(b.errors)),
        in_flight: if_known(format_three_significant_digits(b.in_flight)),
        service_p50: percentile_cell(&b.service, Percentile::P50),
        service_p99: percentile_cell(&b.service, Percentile::P99),
        start_offset: if_known(format!("{:.2}", b.started_s)),
        status: if kind == PartKind::Native {
            status.short_text(b).into()
        } else {
            status.full_text(b)
        },
        is_warning: status.is_warning(),
        environment: environment.collect::<Vec<_>>().join("\n"),
    }
}

/// How a browser or a part ended.
#[derive(Clone, Copy)]
enum BrowserStatus<'a> {
    NoResult,
    Unfinished,
    Finished { first_warning: Option<&'a str> },
}

impl<'a> BrowserStatus<'a> {
    fn of(browser: &'a BrowserResult) -> BrowserStatus<'a> {
        if browser.ended.is_none() {
            return BrowserStatus::NoResult;
        }
        if !browser.is_complete() {
            return BrowserStatus::Unfinished;
        }
        let mut warnings = browser.health.problems().into_iter();
        BrowserStatus::Finished { first_warning: warnings.next() }
    }

    fn is_warning(self) -> bool {
        !matches!(self, BrowserStatus::Finished { first_warning: None })
    }

    /// The run's warnings have the details.
    fn short_text(self, browser: &BrowserResult) -> &'static str {
        match (self, displayed_verdict(&health_without_caveats(&browser.health))) {
            (BrowserStatus::NoResult, _) => "no result",
            (BrowserStatus::Unfinished, _) => "unfinished",
            (BrowserStatus::Finished { .. }, HealthVerdict::ClientLimited) => "overloaded",
            (BrowserStatus::Finished { .. }, HealthVerdict::Doubtful) => "timing warning",
            (BrowserStatus::Finished { first_warning: Some(_) }, _) => "limited",
            (BrowserStatus::Finished { .. }, verdict) => verdict.name(),
        }
    }

    fn full_text(self, browser: &BrowserResult) -> String {
        let with_problem = |text: String| match &browser.problem {
            Some(problem) => format!("{text}: {problem}"),
            None => text,
        };
        match self {
            BrowserStatus::NoResult => with_problem("gave no result".into()),
            BrowserStatus::Unfinished => {
                let after = format_three_significant_digits(browser.measured_s);
                with_problem(format!("broke off after {after} s of measuring"))
            }
            BrowserStatus::Finished { first_warning } => {
                first_warning.unwrap_or(browser.health.verdict.name()).into()
            }
        }
    }
}

/// The form's first load, whose rate stays below [`EASY_RATE_PER_S`].
const DEFAULT_CLIENTS: u32 = 12;
const DEFAULT_MODEL: LoadModel =
    LoadModel::Closed { think: Micros(80_000), jitter: Micros(40_000) };
/// A lighter load has at most this fraction of the rate at which the browser was the limit.
const LIGHTER_FRACTION: f64 = 0.25;

pub fn with_default_browser_load(mut plan: Plan) -> Plan {
    plan.load.clients = DEFAULT_CLIENTS;
    plan.load.model = DEFAULT_MODEL;
    plan
}

/// `None` if one is unknown.
pub fn plans_of(runs: &[&RunView]) -> Option<Vec<Plan>> {
    runs.iter().map(|run| run.file.to_plan()).collect()
}

/// The runs' plans, all slowed down alike so that they stay comparable. Closed loads keep their
/// clients, and get a longer think time. `None` if a plan is unknown, or has stages of rates.
pub fn lighter_plans(runs: &[&RunView]) -> Option<Vec<Plan>> {
    let reached = runs.iter().map(|run| run.total.rate_per_s).reduce(f64::min)?;
    let target = (LIGHTER_FRACTION * reached).max(1.0);
    let mut plans = plans_of(runs)?;
    let clients = plans.iter().map(|plan| plan.load.clients).max()?;
    let offered =
        runs.iter().filter_map(|run| run.file.plan.load.rate_per_s).fold(target, f64::max);
    for plan in &mut plans {
        match &mut plan.load.model {
            LoadModel::Closed { think, jitter } => {
                // The jitter keeps the clients from sending in bursts.
                let pause = Micros::from_millis((1_000.0 * f64::from(clients) / target).ceil());
                *think += pause;
                *jitter += Micros(pause.0 / 2);
            }
            LoadModel::Open { .. } if !plan.load.stages.is_empty() => return None,
            LoadModel::Open { rate_per_s, .. } => {
                *rate_per_s = (*rate_per_s * target / offered).ceil();
            }
        }
    }
    Some(plans)
}

/// Two slow cores send this many requests per second beside a local cluster. Delays at a lower rate
/// come from other programs.
const EASY_RATE_PER_S: f64 = 120.0;
/// With more errors, requests queue up because of the nodes.
const MAX_ERROR_SHARE: f64 = 0.2;

/// How the browser limited a run.
#[derive(Clone, Copy, Debug)]
pub(crate) enum BrowserLimit {
    Overloaded,
    Connections,
}

/// A capacity search names its own bottleneck, and so has none here.
pub(super) fn find_browser_limit(run: &RunView) -> Option<BrowserLimit> {
    let health = &run.file.health;
    if !run.is_browser_run()
        || run.file.capacity.is_some()
        || run.total.error_share() > MAX_ERROR_SHARE
    {
        None
    } else if run.total.rate_per_s > EASY_RATE_PER_S && health.was_busy() {
        Some(BrowserLimit::Overloaded)
    } else {
        health.warning(WarningKind::ConnectionLimit).map(|_| BrowserLimit::Connections)
    }
}

/// The run's plan, if one browser has run it and more connections or fewer clients could help.
pub fn adjustable_plan(run: &RunView) -> Option<Plan> {
    let is_limited = !health_without_caveats(&run.file.health).limits().is_empty()
        && run.total.error_share() <= MAX_ERROR_SHARE;
    let is_from_one_browser = run.is_browser_run() && run.file.browsers.is_empty();
    (is_limited && is_from_one_browser).then(|| run.file.to_plan())?
}

/// The browser has `limited` so many of `all` runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BrowserLimits {
    /// Of the first of them.
    pub limit: BrowserLimit,
    pub limited: usize,
    pub all: usize,
}

impl BrowserLimits {
    pub fn find(runs: &[&RunView]) -> Option<BrowserLimits> {
        let limits = Vec::from_iter(runs.iter().filter_map(|run| find_browser_limit(run)));
        Some(BrowserLimits { limit: *limits.first()?, limited: limits.len(), all: runs.len() })
    }
}

/// Notes about all browsers. Empty if the run used only one browser.
pub(crate) fn browser_table_notes(view: &RunView) -> Vec<String> {
    let browsers = &view.file.browsers;
    let Some(within) = browsers.iter().map(|b| b.clock_within_s).max_by(f64::total_cmp) else {
        return Vec::new();
    };
    let noun = view.file.part_kind().noun();
    let all = format_count_with_noun(browsers.len() as u64, noun);
    let with_result = browsers.iter().filter(|browser| browser.ended.is_some()).count();
    let senders = if with_result == browsers.len() {
        format!("{all} shared the load")
    } else {
        format!("Only {with_result} of {all} gave a result")
    };
    let mut sentences = vec![format!(
        "{senders}. All other counts and percentiles cover the recorded requests together."
    )];
    if within > 0.0 {
        let ms = format_three_significant_digits(within * 1e3);
        sentences.push(format!("Their clocks were compared, to {ms} ms."));
    }
    if !view.file.subscribers.list.is_empty() {
        sentences.push(format!("Each subscriber hears the events of its own {noun}."));
    }
    if browsers.len() > MAX_ROWS {
        sentences.push(format!(
            "{MAX_ROWS} are shown, those with trouble first; the run’s file has all."
        ));
    }
    sentences
}

#[cfg(test)]
mod tests {
    use crate::run::table_cells::TABLE_COLUMNS;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{RunEndReason, TimeSourceCounts};
    use fwit_plan::plan::serialization::to_plan_file;
    use fwit_plan::plan::{LoadModel, Plan, preset_plan};
    use fwit_run_file::warning::{WarningKind, WarningLevel};

    use super::*;
    use crate::document::run::first_screen_document;
    use crate::document::{Cause, RunFilters};

    fn sample_calibration() -> BrowserCalibration {
        BrowserCalibration {
            requests_per_s: 1_450.0,
            overhead_p50_us: 610,
            overhead_p99_us: 1_900,
            in_flight: 6,
            service_p50_us: Some(900),
            page_p50_us: Some(4_000),
            ..BrowserCalibration::default()
        }
    }

    #[test]
    fn description_states_how_overhead_was_measured() {
        let mut run = sample_run_view("a", 1.0);
        let unknown = describe_browser_overhead(&run).unwrap();
        assert!(unknown.contains("is unknown") && run_browser_overhead(&run).is_none());
        run.file.health.calibration = Some(sample_calibration());
        assert_eq!(
            describe_browser_overhead(&run).unwrap(),
            "This browser adds about 900 µs to a request, measured at six in flight against its \
             own server."
        );
        run.file.time_sources = TimeSourceCounts { wire: 1, page_clock: 1_999 };
        let text = describe_browser_overhead(&run).unwrap();
        assert!(
            text.contains("about 4.00 ms") && text.ends_with("with JavaScript timing."),
            "{text}"
        );
        // Older files only have the overhead of a single request.
        let old =
            BrowserCalibration { service_p50_us: None, page_p50_us: None, ..sample_calibration() };
        run.file.health.calibration = Some(old);
        assert!(
            describe_browser_overhead(&run)
                .unwrap()
                .contains("610 µs to a request, measured one at a time")
        );
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        assert_eq!((describe_browser_overhead(&run), run_browser_overhead(&run)), (None, None));
    }

    #[test]
    fn marks_percentiles_below_ten_times_overhead() {
        let mut run = sample_run_view("a", 1.0);
        run.file.health.calibration = Some(sample_calibration());
        let overhead = run_browser_overhead(&run).unwrap();
        // 4, 8, 9, 20 and 50 ms, against 9 ms.
        let marks = |measure| {
            TABLE_COLUMNS
                .map(|column| overhead.is_significant_for_cell(column, &run.total, measure))
        };
        let marked = [Statistic::P50, Statistic::P90];
        assert_eq!(marks(Measure::Service), TABLE_COLUMNS.map(|c| marked.contains(&c)));
        assert_eq!(marks(Measure::Cluster), marks(Measure::Service));
        // Wait time does not include the browser overhead, and hidden values are not marked.
        assert!(!marks(Measure::Wait).contains(&true));
        let empty = StatsRow::default();
        assert!(!TABLE_COLUMNS.iter().any(|c| overhead.is_significant_for_cell(
            *c,
            &empty,
            Measure::Service
        )));
        assert!(overhead.legend_text().contains("below 9.00 ms"));
    }

    fn sample_browser(n: usize, ended: Option<RunEndReason>) -> BrowserResult {
        BrowserResult {
            name: format!("browser {n}"),
            ended,
            measured_s: 20.0,
            completed: 4_000,
            ..BrowserResult::default()
        }
    }

    #[test]
    fn rows_show_status_of_each_browser() {
        let mut view = sample_run_view("a", 1.0);
        assert!(browser_table_notes(&view).is_empty() && browser_rows(&view).is_empty());
        let mut late = sample_browser(3, Some(RunEndReason::Completed));
        late.health.add_warning(WarningLevel::Warning, WarningKind::Unknown, "Timers were late.");
        let mut dead = sample_browser(4, Some(RunEndReason::Recovered));
        dead.problem = Some("it was killed".into());
        view.file.browsers = vec![
            sample_browser(1, Some(RunEndReason::Completed)),
            sample_browser(2, None),
            late,
            dead,
        ];
        let rows = browser_rows(&view);
        let statuses: Vec<_> = rows.iter().map(|r| (r.status.as_str(), r.is_warning)).collect();
        assert_eq!(
            statuses,
            [
                ("healthy", false),
                ("gave no result", true),
                ("Timers were late.", true),
                ("broke off after 20.0 s of measuring: it was killed", true),
            ]
        );
        assert_eq!((rows[0].rate.as_str(), rows[1].start_offset.as_str()), ("200", "–"));
        assert_eq!([&rows[1].rate, &rows[1].errors, &rows[1].in_flight], ["–"; 3]);
    }

    #[test]
    fn truncated_table_lists_problem_browsers_first() {
        let mut view = sample_run_view("a", 1.0);
        view.file.browsers = (1..=200)
            .map(|n| sample_browser(n, (n != 150).then_some(RunEndReason::Completed)))
            .collect();
        let rows = browser_rows(&view);
        assert_eq!(
            (rows.len(), rows[0].name.as_str(), rows[1].name.as_str()),
            (50, "browser 150", "browser 1")
        );
        assert!(browser_table_notes(&view).last().unwrap().starts_with("50 are shown"));
    }

    fn run_with(kind: WarningKind, rate_per_s: f64) -> RunView {
        let mut run = sample_run_view("a", 1.0);
        run.file.plan = to_plan_file(&preset_plan("quick").unwrap());
        run.file.health.add_warning(WarningLevel::Warning, kind, "Late.");
        run.total.rate_per_s = rate_per_s;
        run
    }

    #[test]
    fn a_lack_of_clients_is_not_treated_as_an_overload() {
        for (kind, is_overload) in
            [(WarningKind::ConnectionLimit, true), (WarningKind::TooFewClients, false)]
        {
            let mut run = sample_run_view("a", 1.0);
            run.file.plan = to_plan_file(&preset_plan("quick").unwrap());
            run.file.health.add_warning(WarningLevel::Limit, kind, "Limited.");
            assert_eq!(adjustable_plan(&run).is_some(), is_overload, "{kind:?}");

            let mut part = sample_browser(1, Some(RunEndReason::Completed));
            part.health = run.file.health;
            let expected = if is_overload { "overloaded" } else { "limited" };
            assert_eq!(browser_row(&part, PartKind::Native).status, expected);
        }
    }

    #[test]
    fn several_timing_warnings_do_not_make_a_part_overloaded() {
        let mut part = sample_browser(1, Some(RunEndReason::Completed));
        for kind in [WarningKind::NewConnections, WarningKind::CachedResponses] {
            part.health.add_warning(WarningLevel::Warning, kind, "Warned.");
        }
        part.health.verdict = part.health.verdict_from_warnings();
        assert_eq!(browser_row(&part, PartKind::Native).status, "timing warning");
    }

    fn highest_rate(plan: &Plan) -> f64 {
        let LoadModel::Closed { think, jitter } = plan.load.model else { panic!("an open load") };
        f64::from(plan.load.clients) / (think.as_secs() + jitter.as_secs() / 2.0)
    }

    #[test]
    fn a_result_names_the_limit_only_if_its_own_load_explains_the_delays() {
        let names_limit = |run: &RunView| {
            first_screen_document(run, RunFilters::default()).caveats.line(Cause::Browser).is_some()
        };
        let mut overloaded = run_with(WarningKind::CpuPressure, 400.0);
        assert!(names_limit(&overloaded));
        assert!(names_limit(&run_with(WarningKind::ConnectionLimit, 15.0)));
        assert!(!names_limit(&run_with(WarningKind::CpuPressure, 15.0)));
        assert!(!names_limit(&run_with(WarningKind::RateNotSustained, 400.0)));
        overloaded.file.environment.insert("client".into(), "native".into());
        assert!(!names_limit(&overloaded));
    }

    #[test]
    fn compared_runs_get_the_same_lighter_load() {
        let runs =
            [&run_with(WarningKind::LateTimers, 400.0), &run_with(WarningKind::TooShort, 900.0)];
        assert!(matches!(
            BrowserLimits::find(&runs),
            Some(BrowserLimits { limited: 1, all: 2, .. })
        ));
        let plans = lighter_plans(&runs).unwrap();
        assert_eq!(plans[0].load, plans[1].load);
        assert!((50.0..=100.0).contains(&highest_rate(&plans[0])));
        assert!(highest_rate(&with_default_browser_load(plans[0].clone())) <= EASY_RATE_PER_S);
    }
}
