//! The chart of failed requests over time, by kind.

use fwit_analysis::run::view::{PerSecondView, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::LineSeries;
use fwit_chart::number::AxisQuantity;
use fwit_quantities::sample::RequestOutcome;

use super::time_series::{new_time_series_chart, without_partial_last_second};
use super::timeline_marks::TimelineMarks;
use super::{OptionalChart, some_chart};

/// Failures per second, with one line and colour per kind. Without failures, a line at zero.
pub fn errors_by_kind_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
    let seconds = marks.drawn_seconds(seconds);
    if seconds.is_empty() {
        return Ok(None);
    }
    let axis = ChartAxis::linear("failed", AxisQuantity::PerSecond);
    let mut chart = new_time_series_chart("Errors by kind", axis, seconds, marks)?;
    let count_of = |s: &PerSecondView, kind: RequestOutcome| {
        let matching = s.kinds.iter().find(|(k, _)| *k == kind);
        matching.map_or(0.0, |(_, n)| f64::from(*n))
    };
    let failed = RequestOutcome::ALL.into_iter().filter(|o| o.is_error());
    let known: Vec<RequestOutcome> =
        failed.filter(|kind| seconds.iter().any(|s| count_of(s, *kind) > 0.0)).collect();
    for kind in &known {
        let label = kind.label().to_string();
        let y = seconds.iter().map(|s| count_of(s, *kind)).collect();
        chart = chart.with_series(LineSeries {
            label,
            color: ColorName::for_series(kind.index()),
            y,
            band: None,
        })?;
    }
    if known.is_empty() {
        let all = seconds.iter().map(|s| Some(f64::from(s.errors)));
        chart = chart.with_series_from_values("all kinds", all)?;
    }
    Ok(some_chart(chart))
}

/// [`errors_by_kind_chart`] for a run, restricted to `ops` unless it is empty.
pub fn run_errors_chart(
    run: &RunView,
    marks: TimelineMarks,
    ops: &[String],
) -> Result<OptionalChart, ChartError> {
    if ops.is_empty() {
        return errors_by_kind_chart(without_partial_last_second(run), marks);
    }
    if run.op_seconds.is_empty() {
        return Ok(None);
    }
    let selected = Vec::from_iter(run.op_seconds.iter().filter(|series| ops.contains(&series.op)));
    let mut seconds = Vec::new();
    for (index, second) in without_partial_last_second(run).iter().enumerate() {
        let of_operations =
            Vec::from_iter(selected.iter().filter_map(|series| series.seconds.get(index)));
        seconds.push(sum_errors(second.t_s, &of_operations));
    }
    errors_by_kind_chart(&seconds, marks)
}

/// A second with only the errors of these operations.
fn sum_errors(t_s: u32, of_operations: &[&PerSecondView]) -> PerSecondView {
    let mut kinds = Vec::new();
    for outcome in RequestOutcome::ALL {
        let all = of_operations.iter().flat_map(|second| &second.kinds);
        let count: u32 = all.filter(|(kind, _)| *kind == outcome).map(|(_, count)| count).sum();
        kinds.extend((count > 0).then_some((outcome, count)));
    }
    let errors = of_operations.iter().map(|second| second.errors).sum();
    PerSecondView { t_s, errors, kinds, ..PerSecondView::default() }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::OpSeries;

    use super::*;

    #[test]
    fn each_error_kind_has_own_series_and_color() {
        let mut run = sample_run_view("a", 1.0);
        let second = |t_s, kinds: &[(RequestOutcome, u32)]| PerSecondView {
            t_s,
            errors: kinds.iter().map(|k| k.1).sum(),
            kinds: kinds.to_vec(),
            ..PerSecondView::default()
        };
        let network = (RequestOutcome::Network, 2);
        let timeout = (RequestOutcome::Timeout, 1);
        run.seconds = vec![second(0, &[]), second(1, &[network, timeout]), second(2, &[])];
        let set = vec![second(0, &[]), second(1, &[timeout]), second(2, &[])];
        run.op_seconds = vec![OpSeries { op: "set".into(), seconds: set }];
        let legend = |ops: &[String]| {
            run_errors_chart(&run, TimelineMarks::default(), ops).unwrap().unwrap().legend()
        };
        let all = legend(&[]);
        assert_eq!(
            all.iter().map(|e| e.label.as_str()).collect::<Vec<_>>(),
            ["network", "timeout"]
        );
        assert_eq!(legend(&["set".into()])[0].color, all[1].color);
        assert_eq!(legend(&["get".into()])[0].label, "all kinds");
    }
}
