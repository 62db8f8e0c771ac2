//! The enlarged chart against a recount of the requests that its runs were made of.

use fwit_analysis::run::sample::sample_run_file;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{RunFile, TimelineEvent, TimelineEventKind};
use fwit_chart::number::AxisQuantity;
use fwit_chart::plot::Plot;
use fwit_chart::scale::PlotFrame;
use fwit_chart::scene::{ChartSize, PixelPoint, estimate_text_width};
use fwit_chart::tooltip::{Tooltip, TooltipCell};
use fwit_chart::viewport::{ChartCursor, ChartInput, ChartKeyboardKey, Viewport, apply_input};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::SeriesResolution;
use fwit_stats::random::RandomStream;

use super::*;
use crate::document::comparison::tests::compare;
use crate::page::view_state::EnlargedView;

/// Of sample runs.
const WARMUP_S: u32 = 2;

/// The latencies of a second, ms: `per_s` requests of 100 to 199 ms, times `factor`.
fn latencies_ms(seed: u64, t_s: u32, op: &str, per_s: usize, factor: u64) -> Vec<u64> {
    let mut random = RandomStream::new(seed, op, t_s.into());
    (0..per_s).map(|_| factor * (100 + random.next_u64() % 100)).collect()
}

fn run(seed: u64, length_s: u32, per_s: usize, factor_at: impl Fn(u32) -> u64) -> RunFile {
    sample_run_file(&format!("run-{seed}"), length_s, |t_s, op| {
        latencies_ms(seed, t_s, op, per_s, factor_at(t_s))
    })
}

fn enlarged(files: &[RunFile], view: EnlargedView) -> (ExploredChart, PlotFrame) {
    let document = compare(files, &RunSelection::default());
    let explored = explore(document.board[view.column].explorer.as_ref().unwrap(), &view).unwrap();
    let size = ChartSize::new(1_150.0, 400.0);
    let frame = explored.chart.draw(&Viewport::default(), size, &estimate_text_width).frame;
    (explored, frame)
}

fn tooltip_at(chart: &Plot, frame: &PlotFrame, t_s: f64) -> Tooltip {
    chart.tooltip(
        &Viewport { cursor: Some(ChartCursor { x: t_s, y: None }), ..Viewport::default() },
        frame,
    )
}

fn after_inputs(
    chart: &Plot,
    frame: &PlotFrame,
    from: &Viewport,
    inputs: &[ChartInput],
) -> Viewport {
    inputs.iter().fold(from.clone(), |view, input| apply_input(&view, *input, frame, chart))
}

fn drag(frame: &PlotFrame, [from, to]: [f64; 2]) -> [ChartInput; 3] {
    let at = |t_s| PixelPoint::new(frame.x.to_px(t_s), frame.plot.y + 50.0);
    [
        ChartInput::PointerDown(at(from)),
        ChartInput::PointerMove(at(to)),
        ChartInput::PointerUp(at(to)),
    ]
}

/// The number after `label` in a text, in ms.
fn figure_ms(text: &str, label: &str) -> Option<f64> {
    let mut words = text.split_once(label)?.1.split([' ', ',']).filter(|word| !word.is_empty());
    let number: f64 = words.next()?.trim_start_matches('≈').parse().ok()?;
    Some(if words.next()? == "s" { 1e3 * number } else { number })
}

#[test]
fn the_figures_of_a_dragged_range_equal_a_recount() {
    for seed in 0..24_u64 {
        let mut random = RandomStream::new(seed, "case", 0);
        let mut below = |limit: u64| random.next_u64() % limit;
        let length_s = [20, 90, 450, 1_300][seed as usize % 4];
        let per_s = [3, 30, 200][below(3) as usize].min(20_000 / length_s as usize);
        let factor_at = |side: u64, t_s: u32| 1 + side * u64::from(t_s / 7 % 3);
        let files =
            [0, 1].map(|side| run(2 * seed + side, length_s, per_s, |t_s| factor_at(side, t_s)));
        let (column, op) = [(0, "get"), (1, "set")][below(2) as usize];
        let (explored, frame) =
            enlarged(&files, EnlargedView { column, ..EnlargedView::default() });
        let from = f64::from(WARMUP_S) + 0.3 + below(u64::from(length_s) / 2) as f64;
        let to = from + f64::from(length_s) * (5 + below(40)) as f64 / 100.0;
        let view =
            after_inputs(&explored.chart, &frame, &Viewport::default(), &drag(&frame, [to, from]));
        let [start, end] = view.range.unwrap();
        assert!(
            start <= from && to <= end + 1e-6 && end - start < to - from + 21.0,
            "{from} to {to}: {view:?}"
        );
        assert_eq!(view.x_range, None, "a drag must not zoom");

        let description = explored.chart.describe_range(&view);
        let label = fwit_chart::number::format_time_range(
            [start, end].map(|t_s| t_s - f64::from(WARMUP_S)),
        );
        assert!(description.starts_with(&label), "{description}");
        for (side, text) in (0..).zip(description.split(" · ")) {
            let seconds = start as u32..end as u32;
            let all = seconds.flat_map(|t_s| {
                latencies_ms(2 * seed + side, t_s, op, per_s, factor_at(side, t_s))
            });
            let mut sorted = Vec::from_iter(all);
            sorted.sort_unstable();
            let count = crate::number_format::format_count_with_noun(
                sorted.len() as u64,
                "successful request",
            );
            assert!(text.ends_with(&count), "{text} should have {count}");
            let tail = [(300, "p99", 0.99), (60, "p95", 0.95), (30, "p90", 0.9)];
            let tail = tail.into_iter().find(|(least, ..)| sorted.len() >= *least);
            assert_eq!(text.matches(" p9").count(), tail.iter().count(), "{text}");
            for (_, name, quantile) in
                tail.into_iter().chain((sorted.len() >= 6).then_some((6, "p50", 0.5)))
            {
                let expected = sorted[(quantile * sorted.len() as f64).ceil() as usize - 1] as f64;
                let shown = figure_ms(text, name).unwrap();
                assert!((shown / expected - 1.0).abs() < 0.013, "{text}: {name} is {expected}");
            }
        }
    }
}

#[test]
fn a_tail_has_enough_samples_or_gives_way_to_a_lower_one() {
    for (per_s, length_s, key) in [
        (400, 20, Some("up to p99")),
        (50, 40, Some("up to p99 per 7 s")),
        (20, 20, Some("up to p95 per 4 s")),
        (2, 20, None),
    ] {
        let files = [0, 1].map(|seed| run(seed, length_s, per_s, |_| 1));
        let (explored, frame) = enlarged(&files, EnlargedView::default());
        assert_eq!(explored.keys.get(1).map(|key| key.label.as_str()), key);
        let tooltip = tooltip_at(&explored.chart, &frame, 9.5);
        assert_eq!(tooltip.heading, "7–8 s");
        assert_eq!(tooltip.rows[0].cells[0].text == "–", per_s < 6, "{tooltip:?}");
        if per_s == 50 {
            assert_eq!(tooltip.columns, ["p50", "p99 of 7–14 s"]);
            assert!(tooltip.rows[0].cells[1].text.starts_with('≈'), "{tooltip:?}");
        }
    }
}

#[test]
fn only_the_seconds_of_a_planted_regression_have_a_colour() {
    let is_planted = |t_s: u32| (30..36).contains(&t_s);
    let files =
        [run(0, 60, 100, |_| 1), run(1, 60, 100, |t_s| if is_planted(t_s) { 2 } else { 1 })];
    let (explored, frame) =
        enlarged(&files, EnlargedView { shows_difference: true, ..EnlargedView::default() });
    for t_s in WARMUP_S..62 {
        let tooltip = tooltip_at(&explored.chart, &frame, f64::from(t_s) + 0.5);
        let TooltipCell { text, color } = &tooltip.rows[2].cells[0];
        assert_eq!(
            *color,
            if is_planted(t_s) { ColorName::Bad } else { ColorName::Muted },
            "{t_s}: {text}"
        );
    }
}

#[test]
fn a_change_has_no_colour_if_the_runs_are_not_comparable() {
    let files = [run(0, 60, 100, |_| 3), run(1, 60, 100, |_| 1)];
    let document = compare(&files, &RunSelection::default());
    let explorer = document.board[0].explorer.clone().unwrap();
    let view = EnlargedView { shows_difference: true, ..EnlargedView::default() };
    let (_, frame) = enlarged(&files, view);
    let color_of = |explorer: TimeExplorer| {
        tooltip_at(&explore(&Arc::new(explorer), &view).unwrap().chart, &frame, 20.5).rows[2].cells
            [0]
        .color
    };
    let explorer = Arc::unwrap_or_clone(explorer);
    assert_eq!(color_of(explorer.clone()), ColorName::Good);
    assert_eq!(
        color_of(TimeExplorer { is_comparable: false, ..explorer.clone() }),
        ColorName::Muted
    );
    assert_eq!(color_of(TimeExplorer { delay_us: 320_000.0, ..explorer }), ColorName::Muted);
}

#[test]
fn a_range_is_selected_resized_and_zoomed_by_keys_and_handles() {
    use ChartKeyboardKey::{Enter, Escape, Home, Right};
    let files = [0, 1].map(|seed| run(seed, 20, 10, |_| 1));
    let (explored, frame) = enlarged(&files, EnlargedView { column: 2, ..EnlargedView::default() });
    let chart = &explored.chart;
    let key = |key| ChartInput::Key { key, shift: false };
    let extend = ChartInput::Key { key: Right, shift: true };
    let selected = after_inputs(
        chart,
        &frame,
        &Viewport::default(),
        &[key(Home), key(Right), extend, extend, key(Right)],
    );
    assert_eq!(selected.range, Some([3.0, 6.0]));
    let rate = AxisQuantity::PerSecond.format_value(20.0);
    assert_eq!(chart.describe_range(&selected).matches(&rate).count(), 2);
    assert_eq!(
        after_inputs(chart, &frame, &selected, &drag(&frame, [6.0, 11.5])).range,
        Some([3.0, 12.0])
    );
    assert_eq!(
        after_inputs(chart, &frame, &selected, &drag(&frame, [4.5, 4.5])).range,
        selected.range
    );
    assert_eq!(after_inputs(chart, &frame, &selected, &drag(&frame, [15.0, 15.0])).range, None);
    assert_eq!(after_inputs(chart, &frame, &selected, &[key(Escape)]).range, None);
    let zoomed = after_inputs(chart, &frame, &selected, &[key(Enter)]);
    assert_eq!((zoomed.x_range, zoomed.range), (Some([3.0, 6.0]), None));
}

#[test]
fn a_run_that_has_ended_is_not_called_idle() {
    let files = [run(0, 40, 10, |_| 1), run(1, 20, 10, |_| 1)];
    let (explored, _) = enlarged(&files, EnlargedView::default());
    let describe = |range| {
        explored.chart.describe_range(&Viewport { range: Some(range), ..Viewport::default() })
    };
    assert!(describe([30.0, 40.0]).ends_with("has no data in this range"));
    let partly = describe([17.0, 27.0]);
    assert!(
        partly.contains(", only 15–20") && partly.ends_with("50 successful requests"),
        "{partly}"
    );
}

#[test]
fn the_median_and_the_band_have_no_gaps_at_a_low_or_uneven_rate() {
    for per_s in [3, 20] {
        let files = [1, 4].map(|factor| {
            sample_run_file(&format!("run-{factor}"), 60, |t_s, op| {
                let count = per_s - usize::from(t_s % 10 == 0);
                latencies_ms(factor, t_s, op, count, if t_s < 32 { 1 } else { factor })
            })
        });
        let (explored, frame) = enlarged(&files, EnlargedView::default());
        for t_s in WARMUP_S..62 {
            let tooltip = tooltip_at(&explored.chart, &frame, f64::from(t_s) + 0.5);
            let cells = &tooltip.rows[1].cells;
            assert!(cells.iter().all(|cell| cell.text != "–"), "{per_s}/s: {tooltip:?}");
            let median_ms = figure_ms(&cells[0].text, "").unwrap();
            assert_eq!(median_ms > 300.0, t_s >= 32, "{per_s}/s: {tooltip:?}");
        }
    }
}

#[test]
fn one_step_of_a_coarse_link_has_no_colour() {
    for (bucket_step, color) in [(1, ColorName::Bad), (16, ColorName::Muted)] {
        let files = [100, 111].map(|ms| {
            let mut file = sample_run_file(&format!("run-{ms}"), 20, |t_s, _| {
                vec![if t_s == 9 { ms } else { 100 }; 50]
            });
            file.series.coarse = Some(SeriesResolution { bucket_step, ..SeriesResolution::FULL });
            file
        });
        let (explored, frame) = enlarged(&files, EnlargedView::default());
        assert_eq!(tooltip_at(&explored.chart, &frame, 9.5).rows[2].cells[0].color, color);
    }
}

#[test]
fn a_tail_never_blends_the_phases_of_a_fault() {
    let during = 12..21;
    let mut faulty = run(1, 40, 50, |t_s| if during.contains(&t_s) { 4 } else { 1 });
    faulty.timeline = vec![TimelineEvent {
        at_s: 12.0,
        until_s: 21.0,
        kind: TimelineEventKind::Fault,
        description: "slow n1".into(),
    }];
    let (explored, frame) = enlarged(&[run(0, 40, 50, |_| 1), faulty], EnlargedView::default());
    for t_s in WARMUP_S..42 {
        let tooltip = tooltip_at(&explored.chart, &frame, f64::from(t_s) + 0.5);
        let tail_ms = figure_ms(&tooltip.rows[1].cells[1].text, "").unwrap();
        assert_eq!(tail_ms > 300.0, during.contains(&t_s), "{tooltip:?}");
    }
}

#[test]
fn latencies_say_how_many_timeouts_they_leave_out() {
    let mut files = [1, 2].map(|seed| run(seed, 20, 30, |_| 1));
    for second in &mut files[1].series.seconds[10..14] {
        let writes = second.ops.get_mut("set").unwrap();
        (0..3).for_each(|_| writes.count_outcome(RequestOutcome::Timeout));
        writes.count_outcome(RequestOutcome::Network);
    }
    let board = compare(&files, &RunSelection::default()).board;
    for (column, has_timeouts) in [(0, false), (1, true)] {
        assert_eq!(board[column].chart.as_ref().unwrap().note.contains("timeouts"), has_timeouts);
        let (explored, frame) =
            enlarged(&files, EnlargedView { column, ..EnlargedView::default() });
        let view = Viewport { range: Some([8.0, 12.0]), ..Viewport::default() };
        let text = explored.chart.describe_range(&view);
        assert_eq!(text.ends_with(", 6 timeouts left out"), has_timeouts, "{text}");
        let rows = tooltip_at(&explored.chart, &frame, 10.5).rows;
        let timeouts = rows.iter().find(|row| row.label.starts_with("timeouts"));
        assert_eq!(timeouts.map(|row| row.cells[0].text.as_str()), has_timeouts.then_some("3"));
    }
}
