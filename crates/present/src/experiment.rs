//! The charts and texts of an experiment's result.

use std::sync::Arc;

use super::charts::Drawn;
use crate::document::Tone;
use fwit_chart::axis::Axis;
use fwit_chart::colour::ColourName;
use fwit_chart::figure::ChartError;
use fwit_chart::interval::{Estimate, IntervalChart};
use fwit_chart::line::{LineChart, Series};
use fwit_chart::number::Quantity;
use fwit_chart::paired::{PairedChart, Period};
use fwit_chart::percentile::{Curve, PercentileChart, trusted};
use fwit_chart::scale::Kind;
use fwit_chart::scene::Shape;
use fwit_quantities::ratio::{ratio_range, ratio_signs};
use fwit_quantities::units::{Micros, three_digits};
use fwit_report::experiment::view::{
    ComparisonFile, ExperimentView, MetricFile, MetricUnit, Progress, VerdictName,
};
use fwit_report::experiment::{Experiment, Planned, STICKINESS};

/// A value of a metric with its unit.
pub fn value(unit: MetricUnit, v: f64) -> String {
    quantity(unit).text(v)
}

fn quantity(unit: MetricUnit) -> Quantity {
    match unit {
        MetricUnit::PerSecond => Quantity::PerSecond,
        MetricUnit::Micros => Quantity::Micros,
        MetricUnit::Plain => Quantity::Plain,
    }
}

/// A ratio as a change: `+4.2 %`, `2.00 times`.
pub fn change(ratio: f64) -> String {
    ratio_signs(ratio)
}

/// An interval of ratios as changes; a dash if there is none.
pub fn interval(ci: Option<[f64; 2]>) -> String {
    ci.map_or_else(|| "–".into(), |[low, high]| ratio_range(low, high))
}

/// The sentence to act on.
pub fn answer<'a>(view: &ExperimentView, c: &'a ComparisonFile) -> &'a str {
    decision(view, c).unwrap_or(c.finding())
}

/// An e-value: `21`, `>1000`; a dash if there is none.
pub fn e_value(e: Option<f64>) -> String {
    match e {
        None => "–".into(),
        Some(e) if e >= 1_000.0 => ">1000".into(),
        Some(e) => three_digits(e),
    }
}

/// The number of further pairs that one metric needs: `read p50: about 12 more pairs would show a
/// difference of 7.6 % (30 if the spread is as large as it may be)`.
pub fn more_pairs(m: &MetricFile) -> Option<String> {
    let (more, effect) = (m.more_pairs?, m.planned_effect?);
    // The effect is that of the larger value compared with the smaller one. Nothing falls by more
    // than 100 %, so a large fall is compared with the larger value.
    let is_fall = m.ratio < 1.0 && effect > 0.25;
    let effect = if is_fall { 1.0 - 1.0 / (1.0 + effect) } else { effect };
    let most = m.more_pairs_at_most.filter(|most| *most > more);
    let most =
        most.map_or_else(String::new, |n| format!(" ({n} if the spread is as large as it may be)"));
    Some(format!(
        "{}: about {} would show a difference of {} %{most}",
        m.name,
        fwit_report::experiment::more(more),
        three_digits(effect * 100.0)
    ))
}

pub fn p_value(p: f64) -> String {
    if p < 0.001 { "<0.001".into() } else { format!("{p:.3}") }
}

/// The colour of a verdict. Its text has the same meaning.
pub fn tone(m: &MetricFile) -> Tone {
    match (m.verdict, m.improves) {
        (VerdictName::Different | VerdictName::DifferentMarginOpen, true) => Tone::Good,
        (VerdictName::Different | VerdictName::DifferentMarginOpen, false) => Tone::Bad,
        (VerdictName::Inconclusive, _) => Tone::Warn,
        _ => Tone::Plain,
    }
}

/// The verdict in words, with the direction of a difference.
pub fn verdict(m: &MetricFile) -> String {
    match (m.verdict, m.improves) {
        (VerdictName::Different, true) => "better".into(),
        (VerdictName::Different, false) => "worse".into(),
        (VerdictName::DifferentMarginOpen, true) => "better, by an uncertain amount".into(),
        (VerdictName::DifferentMarginOpen, false) => "worse, by an uncertain amount".into(),
        (VerdictName::SmallerThanMargin, true) => "better, by less than the margin".into(),
        (VerdictName::SmallerThanMargin, false) => "worse, by less than the margin".into(),
        (verdict, _) => verdict.words().into(),
    }
}

/// Colour and sign of a verdict in a chart.
fn mark(m: &MetricFile) -> (ColourName, Shape) {
    match tone(m) {
        Tone::Good => (ColourName::Good, Shape::Up),
        Tone::Bad => (ColourName::Bad, Shape::Down),
        Tone::Warn => (ColourName::Warn, Shape::Diamond),
        _ => (ColourName::Text, Shape::Square),
    }
}

/// The intervals of the primary metrics, and below them those of the A/A control.
pub fn intervals(c: &ComparisonFile) -> Result<Drawn, ChartError> {
    let row = |m: &MetricFile, control: bool| {
        let [low, high] = m.ci95?;
        let (colour, shape) = if control { (ColourName::Muted, Shape::Circle) } else { mark(m) };
        Some(Estimate {
            label: if control { format!("{}, A-A", m.name) } else { m.name.clone() },
            value: m.ratio - 1.0,
            // The interval must include the estimate.
            interval: [low.min(m.ratio) - 1.0, high.max(m.ratio) - 1.0],
            colour,
            shape,
            note: if control { "the same setting against itself".into() } else { verdict(m) },
        })
    };
    let primaries = c.primaries.iter().filter_map(|m| row(m, false));
    let rows: Vec<Estimate> =
        primaries.chain(c.control.iter().filter_map(|m| row(m, true))).collect();
    if rows.is_empty() {
        return Ok(None);
    }
    let title = format!("{} against {}, with 95 % intervals", c.b, c.a);
    let chart =
        IntervalChart::new(&title, Axis::linear("change", Quantity::Change), rows, 0.0, None)?;
    Ok(Some(Arc::new(chart)))
}

/// The difference of B at every percentile, with intervals: see [`bands`].
pub fn shift(c: &ComparisonFile) -> Result<Drawn, ChartError> {
    let Some((_, first)) = c.shift.first() else { return Ok(None) };
    let x: Arc<[f64]> = first.iter().map(|p| p.p).collect();
    let axis =
        Axis { title: "percentile".into(), quantity: Quantity::Rank, kind: Kind::Percentile };
    let title = format!("Shift function: {} against {}, percentile by percentile", c.b, c.a);
    let mut chart =
        LineChart::new(&title, axis, Axis::linear("change", Quantity::Change), x)?.from_zero(true);
    for (i, (name, points)) in c.shift.iter().enumerate() {
        let edge = |side: usize| -> Arc<[f64]> {
            let bound = |b: Option<[f64; 2]>| {
                b.and_then(|b| b.get(side).map(|v| v - 1.0)).unwrap_or(f64::NAN)
            };
            let together = hold_together(c);
            points.iter().map(|p| bound(if together { p.band } else { p.ci95 })).collect()
        };
        chart = chart.with(Series {
            label: name.clone(),
            colour: ColourName::series(i),
            y: points.iter().map(|p| p.ratio.map_or(f64::NAN, |r| r - 1.0)).collect(),
            band: Some([edge(0), edge(1)]),
        })?;
    }
    Ok(Some(Arc::new(chart)))
}

/// Whether the bands are simultaneous: valid for all percentiles together. This needs 9 pairs.
fn hold_together(c: &ComparisonFile) -> bool {
    let mut points = c.shift.iter().flat_map(|(_, points)| points);
    points.all(|p| p.band.is_some() || p.ci95.is_none())
}

/// An explanation of the bands in [`shift`].
pub fn bands(c: &ComparisonFile) -> &'static str {
    if hold_together(c) {
        "the bands hold for all percentiles together."
    } else {
        "each band is valid for its own percentile only. Bands for all percentiles at once need 9 \
         pairs."
    }
}

/// One primary metric in every period, in order of time. The periods of a pair are joined, and
/// excluded ones are crossed out.
pub fn paired(
    view: &ExperimentView,
    c: &ComparisonFile,
    metric: usize,
) -> Result<Drawn, ChartError> {
    let Some((name, unit)) = view.metrics.get(metric) else { return Ok(None) };
    let mut periods = Vec::new();
    for p in &view.periods {
        let variant = match p.variant {
            0 => 0,
            a if a == c.variant => 1,
            _ => continue,
        };
        let value = p.values.get(metric).copied().flatten();
        let none = || value.is_none().then(|| "too few answers for it".to_string());
        periods.push(Period {
            variant,
            // A repeated pair is drawn as a separate pair.
            pair: (p.pair + 1_000 * p.attempt) as usize,
            start: p.started_s,
            value: value.unwrap_or(f64::NAN),
            excluded: p.excluded.clone().or_else(none),
        });
    }
    if periods.iter().all(|p| !p.value.is_finite()) {
        return Ok(None);
    }
    let axis = Axis::linear(name, quantity(*unit));
    let variants = [(c.a.clone(), ColourName::series(0)), (c.b.clone(), ColourName::series(1))];
    Ok(Some(Arc::new(PairedChart::new(
        &format!("{name}, period by period"),
        axis,
        variants,
        periods,
    )?)))
}

/// Latency by percentile, with one curve per variant: the centre of the percentiles of its periods,
/// and the interval of that centre.
pub fn curves(view: &ExperimentView, operations: &str) -> Result<Drawn, ChartError> {
    let curves: Vec<Curve> = view
        .curves
        .iter()
        .filter(|c| c.of == operations)
        .map(|c| {
            let column =
                |i: usize| c.points.iter().filter_map(|p| p.get(i).copied()).collect::<Vec<f64>>();
            Curve {
                label: view
                    .variants
                    .get(c.variant as usize)
                    .map_or_else(String::new, |a| a.name.clone()),
                colour: ColourName::series(c.variant as usize),
                ranks: column(0),
                values: column(1),
                band: Some([column(2), column(3)])
                    .filter(|b| b.iter().flatten().all(|v| v.is_finite())),
                trusted: trusted(c.count, 10),
            }
        })
        .collect();
    if curves.is_empty() {
        return Ok(None);
    }
    let axis = Axis::log("latency", Quantity::Micros);
    Ok(Some(Arc::new(PercentileChart::new(
        &format!("Latency by percentile, centre of the periods, {operations}"),
        axis,
        curves,
    )?)))
}

/// Summarizes an experiment before its start, in one sentence.
pub fn about(experiment: &Experiment) -> String {
    let design = &experiment.file.design;
    let variants: Vec<&str> = experiment.variants.iter().map(|a| a.name.as_str()).collect();
    let order = match (design.extendable, variants.len()) {
        (true, _) => "random order",
        (false, 2) => "balanced random order",
        (false, _) => "the order of a Latin square",
    };
    format!(
        "{}: {} {} of {} s periods in {order}, the first {} s of each excluded; {}.",
        variants.join(" against "),
        experiment.pairs(),
        if variants.len() == 2 { "pairs" } else { "rounds" },
        design.period_s,
        design.settle_s,
        super::simulated::experiment_takes(experiment)
    )
}

/// The number of pairs that a metric needs: `7.6 % in read p50 with 12 pairs (at most 20)`.
pub fn planned(p: &Planned) -> String {
    let most =
        if p.at_most > p.pairs { format!(" (at most {})", p.at_most) } else { String::new() };
    format!("{} % in {} with {} pairs{most}", three_digits(p.effect * 100.0), p.metric, p.pairs)
}

/// Conclusions that are valid at any time during the experiment. Empty if there are none yet.
pub fn safe(p: &Progress) -> Vec<String> {
    let decided = p.claims.iter().filter(|c| c.verdict != VerdictName::Inconclusive);
    decided.map(|c| fwit_quantities::units::capital(&c.words)).collect()
}

/// The current pair and variant, and the number of valid pairs.
pub fn progress(p: &Progress, variants: &[String]) -> String {
    format!(
        "{} of {} pairs finished; now pair {}: {}",
        p.good,
        p.pairs,
        p.pair + 1,
        variants.get(p.variant as usize).map_or("", String::as_str)
    )
}

/// Advice, if the two variants differ only in whether clients stick to the leader, and the medians
/// of reads or writes differ.
pub fn decision(view: &ExperimentView, c: &ComparisonFile) -> Option<&'static str> {
    let sticky = |variant: usize| {
        let changes = &view.variants.get(variant)?.changes;
        let [off, _] = STICKINESS;
        let only = changes.iter().all(|(path, _)| STICKINESS.contains(&path.as_str()));
        let (_, value) = changes.iter().find(|(path, _)| path == off).filter(|_| only)?;
        Some(value != "true")
    };
    let b = sticky(c.variant as usize).filter(|b| sticky(0) == Some(!b))?;
    // Whether sticking to the leader is faster.
    let faster = |id: &str| {
        let found = c.primaries.iter().find(|m| m.id == id && m.verdict.is_difference());
        found.map(|m| m.improves == b)
    };
    match (faster("read.p50"), faster("write.p50")) {
        (Some(false), Some(true) | None) => {
            Some("Send reads to a nearby node, and writes to the leader.")
        }
        (Some(true) | None, Some(true)) | (Some(true), None) => {
            Some("Let clients stick to the leader.")
        }
        (Some(false) | None, Some(false)) => Some("Don't let clients stick to the leader."),
        (Some(true), Some(false)) | (None, None) => None,
    }
}

/// The mean latency of a request with each variant, for the mix of the plan. `None` if there are no
/// valid pairs, or if no latency differs. Also returns whether it names the faster variant. Means
/// have no interval, so this takes verdicts: throughput differs, or all latencies that differ do so
/// in favour of that variant.
pub fn in_this_mix(view: &ExperimentView, c: &ComparisonFile) -> Option<(bool, String)> {
    let mean = |variant: usize| {
        let run = view.variants.get(variant)?.run.as_ref()?;
        (run.total.cluster.count > 0).then_some(run.total.cluster.mean_us)
    };
    let decided = c.primaries.iter().filter(|m| m.verdict.is_difference());
    let latencies: Vec<bool> = decided.clone().filter(|m| m.latency).map(|m| m.improves).collect();
    let throughput = decided.clone().find(|m| !m.latency).map(|m| m.improves);
    let (a, b) = (mean(0)?, mean(c.variant as usize)?);
    let is_claimed = throughput == Some(b < a)
        || throughput.is_none() && latencies.iter().all(|improves| *improves == (b < a));
    let ((faster, short), (slower, long)) =
        if a < b { ((&c.a, a), (&c.b, b)) } else { ((&c.b, b), (&c.a, a)) };
    let (short_us, long_us) = (Micros(short as u64), Micros(long as u64));
    let both = format!("{short_us} with “{faster}” and {long_us} with “{slower}” (means)");
    let text = match () {
        () if is_claimed => format!("With this mix, “{faster}” is faster: a request takes {both}."),
        () if long < 1.05 * short => {
            format!("With this mix, a request takes about as long with both: {both}.")
        }
        () => format!("With this mix, a request takes {both}."),
    };
    (!latencies.is_empty()).then_some((is_claimed, text))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::plan::preset;
    use fwit_model::plan::wire::to_file;
    use fwit_report::experiment::sample::metric;
    use fwit_report::experiment::sticky_or_not;
    use fwit_report::experiment::view::{CurveView, PeriodView, ShiftFile, VariantView};

    fn view() -> ExperimentView {
        let shift = |p, ratio| ShiftFile {
            p,
            pairs: 10,
            ratio: Some(ratio),
            ci95: Some([ratio - 0.1, ratio + 0.1]),
            band: None,
            p_corrected: Some(0.5),
        };
        let period = |pair: u32, variant: u32, value: Option<f64>| PeriodView {
            pair,
            attempt: 1,
            variant,
            started_s: f64::from(2 * pair + variant) * 30.0,
            values: vec![value],
            excluded: None,
            leader: None,
            error_share: 0.0,
            run_id: "r".into(),
        };
        let variant = |name: &str| VariantView { name: name.into(), changes: vec![], run: None };
        ExperimentView {
            checks: Vec::new(),
            id: "x".into(),
            name: "x".into(),
            labels: fwit_run::labels::Labels::default(),
            started_at: String::new(),
            finished_at: String::new(),
            ended: None,
            trouble: None,
            lighter: None,
            variants: vec![variant("plain"), variant("sticky")],
            pairs: 10,
            is_benchmark: false,
            pairs_used: 2,
            claim_from: 6,
            extendable: false,
            period_s: 30.0,
            settle_s: 5.0,
            metrics: vec![("read p50".into(), MetricUnit::Micros)],
            comparisons: vec![ComparisonFile {
                a: "plain".into(),
                b: "sticky".into(),
                variant: 1,
                warnings: Vec::new(),
                headline: String::new(),
                primaries: vec![metric("read p50", 0.9, VerdictName::Different)],
                exploratory: vec![],
                control: vec![metric("read p50", 1.0, VerdictName::Inconclusive)],
                orders: [1, 1],
                excluded: [[0, 2], [0, 1]],
                shift: vec![(
                    "reads".into(),
                    vec![shift(0.1, 0.9), shift(0.5, 0.95), shift(0.99, 1.0)],
                )],
            }],
            periods: vec![period(0, 0, Some(10.0)), period(0, 1, Some(9.0)), period(1, 0, None)],
            drift: vec![],
            curves: vec![CurveView {
                variant: 1,
                of: "reads".into(),
                count: 5_000,
                points: vec![[0.0, 1.0, 0.9, 1.1], [0.5, 2.0, 1.9, 2.1]],
            }],
            notes: vec![],
            environment: vec![],
            calibration: vec![],
            plan: to_file(&preset("quick").unwrap()),
        }
    }

    #[test]
    fn a_question_about_the_leader_ends_in_a_decision() {
        let mut view = view();
        let decide = |view: &ExperimentView, reads: f64, writes: f64| {
            let metric_of = |name, ratio: f64| {
                let verdict =
                    if ratio == 1.0 { VerdictName::Inconclusive } else { VerdictName::Different };
                metric(name, ratio, verdict)
            };
            let primaries = vec![metric_of("read p50", reads), metric_of("write p50", writes)];
            decision(view, &ComparisonFile { primaries, ..view.comparisons[0].clone() })
        };
        assert_eq!(decide(&view, 0.5, 0.5), None, "the variants differ in something else");
        let sticky = "disable_leader_stickiness".to_string();
        view.variants[0].changes = vec![(sticky.clone(), "true".into())];
        view.variants[1].changes = vec![(sticky, "false".into())];
        for (reads, writes, expected) in [
            (20.0, 0.9, Some("Send reads to a nearby node, and writes to the leader.")),
            (1.0, 0.9, Some("Let clients stick to the leader.")),
            (1.0, 2.0, Some("Don't let clients stick to the leader.")),
            (1.0, 1.0, None),
        ] {
            assert_eq!(decide(&view, reads, writes), expected, "{reads} {writes}");
        }
    }

    /// Reads are slower with “sticky”, and writes faster.
    #[test]
    fn only_verdicts_name_the_faster_variant() {
        let mut view = view();
        let run = |mean_us| {
            let mut run = fwit_report::run::sample::sample("x", 1.0);
            (run.total.cluster.count, run.total.cluster.mean_us) = (100, mean_us);
            run
        };
        let mut say = |sticky_us: f64, throughput: VerdictName, reads: f64| {
            view.variants[0].run = Some(run(478_000.0));
            view.variants[1].run = Some(run(sticky_us));
            let primaries = vec![
                MetricFile { latency: false, ..metric("throughput", 0.9, throughput) },
                metric("read p50", reads, VerdictName::Different),
                metric("write p50", 0.8, VerdictName::Different),
            ];
            let c = ComparisonFile { primaries, ..view.comparisons[0].clone() };
            in_this_mix(&view, &c).unwrap()
        };
        let (named, text) = say(474_000.0, VerdictName::Inconclusive, 6.0);
        assert!(!named && text.contains("about as long with both: 474 ms with “sticky”"), "{text}");
        assert!(!say(300_000.0, VerdictName::Inconclusive, 6.0).0);
        assert!(say(300_000.0, VerdictName::Different, 6.0).0);
        let (named, text) = say(300_000.0, VerdictName::Inconclusive, 0.7);
        assert!(named && text.contains("“sticky” is faster"), "{text}");
    }

    #[test]
    fn every_chart_can_be_drawn_and_says_what_it_shows() {
        let view = view();
        let c = &view.comparisons[0];
        let sentence = |d: Drawn| d.unwrap().sentence();
        let intervals = sentence(intervals(c).unwrap());
        assert!(intervals.contains("read p50") && intervals.contains("A-A"), "{intervals}");
        assert!(sentence(shift(c).unwrap()).contains("Shift function"));
        assert!(
            sentence(paired(&view, c, 0).unwrap()).contains("sticky below plain in 1 of 1 pairs")
        );
        assert!(sentence(curves(&view, "reads").unwrap()).contains("sticky"));
        assert!(
            curves(&view, "writes").unwrap().is_none() && paired(&view, c, 7).unwrap().is_none()
        );
    }

    #[test]
    fn a_caption_says_that_bands_hold_together_only_where_all_do() {
        let mut c = view().comparisons[0].clone();
        let points = |c: &mut ComparisonFile, band: Option<[f64; 2]>| {
            c.shift[0].1.iter_mut().for_each(|p| {
                p.ci95 = Some([0.9, 1.1]);
                p.band = band;
            });
        };
        points(&mut c, Some([0.8, 1.2]));
        assert!(bands(&c).contains("for all percentiles together"), "{}", bands(&c));
        // With 7 pairs, each percentile has an interval, but there is no simultaneous band.
        points(&mut c, None);
        assert!(
            bands(&c).starts_with("each band is valid for its own percentile"),
            "{}",
            bands(&c)
        );
        points(&mut c, Some([0.8, 1.2]));
        c.shift[0].1[2].band = None;
        assert!(bands(&c).starts_with("each band is"), "one kind of band a chart");
    }

    #[test]
    fn figures_read_as_changes() {
        let m = metric("read p50", 0.9, VerdictName::Different);
        assert_eq!((change(1.042).as_str(), change(2.0).as_str()), ("+4.2 %", "2.00 times"));
        assert_eq!(interval(None), "–");
        assert_eq!((verdict(&m).as_str(), tone(&m)), ("better", Tone::Good));
        let worse = metric("throughput", 1.1, VerdictName::Different);
        assert_eq!((verdict(&worse).as_str(), tone(&worse)), ("worse", Tone::Bad));
        assert_eq!((e_value(None).as_str(), e_value(Some(21.0)).as_str()), ("–", "21.0"));
        assert_eq!(more_pairs(&m), None);
        let planned = MetricFile {
            more_pairs: Some(4),
            more_pairs_at_most: Some(9),
            planned_effect: Some(0.076),
            ..m.clone()
        };
        let message = more_pairs(&planned).unwrap();
        assert!(
            message.starts_with("read p50: about 4 more pairs would show a difference of 7.60 %"),
            "{message}"
        );
        assert_ne!(mark(&m).1, mark(&worse).1, "not by colour only");
        assert_eq!((tone(&m), p_value(0.0001).as_str()), (Tone::Good, "<0.001"));
        let experiment = Experiment::from_file(&sticky_or_not(&preset("quick").unwrap())).unwrap();
        let about = about(&experiment);
        assert!(about.contains("not sticky against sticky: 10 pairs of 8 s"), "{about}");
        assert!(about.contains("about 3 min"), "{about}");
    }
}
