//! Unit tests of `charts`.

use std::sync::Arc;

use fwit_analysis::run::sample::{sample_run_file, sample_run_view};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{
    LatencyHeatMap, LatencyPercentileCurve, LeaderSpan, LeadershipHistory, LogHistogram, Measure,
    PerSecondView, RunFile, RunView, TimelineEvent, TimelineEventKind, WriteGap,
};
use fwit_chart::color::ColorName;
use fwit_chart::plot::Plot;
use fwit_chart::scene::{ChartSize, Rect, estimate_text_width};
use fwit_chart::stacked_bars::{BarPart, StackedBar, StackedBarChart};
use fwit_chart::viewport::Viewport;
use fwit_stats::random::RandomStream;

use super::explorer::explore;
use super::*;
use crate::charts::distributions::{
    CurveGrouping, latency_heatmap, latency_histogram, percentile_curve, run_percentile_chart,
};
use crate::charts::timeline_marks::TimelineMarks;
use crate::document::comparison::tests::compare;
use crate::document::run::run_document;
use crate::document::{Block, ChartPanel, ChartSync, Document, RunFilters};
use crate::page::view_state::EnlargedView;

/// From a quarter of the board at 1280 px, and a phone, to the whole board at 1920 px.
const WIDTHS: [f64; 5] = [266.0, 342.0, 552.0, 1_150.0, 1_550.0];
const NAMES: [&str; 5] = [
    "A",
    "not sticky",
    "v1.5",
    "release-2026-12-30 with the new connection pool, 48 clients",
    "WWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWW",
];

struct Generator(RandomStream);

impl Generator {
    fn below(&mut self, limit: usize) -> usize {
        self.0.next_u64() as usize % limit
    }

    fn run(&mut self, index: usize, length_s: u32) -> RunFile {
        let scale_ms = [1, 7, 40, 900, 30_000][self.below(5)];
        let spike = [1, 1, 3, 60][self.below(4)];
        let per_s = [8, 40][self.below(2)];
        let mut file = sample_run_file(&format!("run-{index}"), length_s, |t_s, op| {
            let level = scale_ms * if t_s % 13 == 5 { spike } else { 1 } + op.len() as u64 % 2;
            (0..per_s).map(|request| level + request % 3).collect()
        });
        file.name = format!("{}{index}", NAMES[self.below(NAMES.len())]);
        for _ in 0..[0, 0, 1, 6][self.below(4)] {
            let at_s = 2.0 + self.0.uniform_unit() * f64::from(length_s);
            file.timeline.push(TimelineEvent {
                at_s,
                until_s: at_s + [0.0, 1.0, 9.0][self.below(3)],
                kind: [TimelineEventKind::Fault, TimelineEventKind::Note][self.below(2)],
                description: NAMES[self.below(NAMES.len())].into(),
            });
        }
        if self.below(3) == 0 {
            let span = |from_s, until_s, node: &str| LeaderSpan {
                from_s,
                until_s,
                node: Some(node.into()),
                term: None,
            };
            let spans = vec![span(0.0, 5.0, "n1"), span(6.0, 6.3, NAMES[3]), span(6.3, 1e4, "n2")];
            let gaps = vec![WriteGap::new(5.0, 6.4)];
            file.leadership =
                Some(LeadershipHistory { spans, gaps, ..LeadershipHistory::default() });
        }
        file
    }

    fn document(&mut self) -> Document {
        let count = [1, 1, 2, 2, 2, 4, 12][self.below(7)];
        let length_s = if count > 2 { 12 } else { [9, 40, 330][self.below(3)] };
        let files = Vec::from_iter((0..count).map(|index| self.run(index, length_s)));
        match &files[..] {
            [file] => run_document(&build_run_view(file), RunFilters::default()),
            _ => compare(&files, &RunSelection::default()),
        }
    }
}

/// No text may overlap another or be cut off, and a plot over time has none inside.
fn find_text_problems(
    chart: &Plot,
    view: &Viewport,
    size: ChartSize,
    has_bare_plot: bool,
) -> Vec<String> {
    let drawn = chart.draw(view, size, &estimate_text_width);
    let labels = drawn.scene.labels().into_iter().filter(|label| !label.text.is_empty());
    let labels =
        Vec::from_iter(labels.map(|label| (&label.text, label.bounds(&estimate_text_width))));
    let mut problems = Vec::new();
    let mut report = |problem| problems.push(format!("“{}” at {size:?}: {problem}", chart.title()));
    // Rounding may make neighbours touch.
    let inner =
        |bounds: Rect| Rect::new(bounds.x + 0.3, bounds.y + 0.3, bounds.w - 0.6, bounds.h - 0.6);
    for (index, (text, bounds)) in labels.iter().enumerate() {
        let bounds = inner(*bounds);
        let is_inside = bounds.x >= 0.0
            && bounds.y >= 0.0
            && bounds.right() <= size.width
            && bounds.bottom() <= size.height;
        if !is_inside {
            report(format!("“{text}” is cut off at {bounds:?}"));
        }
        if has_bare_plot && bounds.overlaps(drawn.frame.plot) {
            report(format!("“{text}” is in the plot"));
        }
        for (other, _) in labels[..index].iter().filter(|(_, other)| bounds.overlaps(*other)) {
            report(format!("“{text}” overlaps “{other}”"));
        }
    }
    problems
}

/// With the index of the narrowest of [`WIDTHS`] that each can have.
fn panels_of(document: &Document) -> Vec<(&ChartPanel, usize)> {
    let blocks = document.sections.iter().flat_map(|section| &section.blocks);
    let in_tabs =
        blocks.flat_map(|block| if let Block::Charts(panels) = block { &panels[..] } else { &[] });
    let on_board = document.board.iter().flat_map(|column| &column.chart);
    on_board.map(|panel| (panel, 0)).chain(in_tabs.map(|panel| (panel, 1))).collect()
}

#[test]
fn no_text_of_a_result_overlaps_or_is_cut_off() {
    let mut drawings = 0;
    let mut problems = Vec::new();
    for seed in 0..40 {
        let mut generator = Generator(RandomStream::new(seed, "layout", 0));
        let document = generator.document();
        let mut record = |found: Vec<String>| {
            drawings += 1;
            problems.extend(found.iter().map(|problem| format!("seed {seed}, {problem}")));
        };
        for (panel, narrowest) in panels_of(&document) {
            let Ok(Some(chart)) = &panel.chart else { continue };
            let is_over_time = panel.link == ChartSync::Time;
            for (width, free_height) in
                WIDTHS.into_iter().zip([0.0, 0.0, 50.0, 0.0, 340.0]).skip(narrowest)
            {
                let x_range = (is_over_time && generator.below(3) == 0).then_some([4.0, 8.0]);
                let size = ChartSize::new(width, panel.height + free_height);
                let view = Viewport { x_range, ..Viewport::default() };
                record(find_text_problems(chart, &view, size, is_over_time));
            }
        }
        for explorer in document.board.iter().flat_map(|column| &column.explorer) {
            for (width, height) in
                [(350.0, 522.0), (700.0, 372.0), (1_150.0, 372.0), (1_550.0, 652.0)]
            {
                let is_log = [None, Some(true)][generator.below(2)];
                let view = EnlargedView {
                    shows_difference: generator.below(2) == 0,
                    is_log,
                    ..EnlargedView::default()
                };
                let chart: Arc<Plot> = explore(explorer, &view).unwrap().chart;
                let range = [None, Some([2.0, 4.0]), Some([4.0, 10.0]), Some([10.0, 11.0])]
                    [generator.below(4)];
                let view = Viewport { range, ..Viewport::default() };
                record(find_text_problems(&chart, &view, ChartSize::new(width, height), true));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    assert!(drawings > 1_000, "{drawings}");
}

#[test]
fn no_text_of_stacked_bars_overlaps_or_is_cut_off() {
    for seed in 0..300 {
        let mut generator = Generator(RandomStream::new(seed, "bars", 0));
        let mut bar = || {
            let part = |name| {
                let value = [0.1, 2.0, 30.0, 400.0][generator.below(4)];
                BarPart { name, value, text: value.to_string() }
            };
            let parts =
                ["wait", "redirect", "connection", "network", "node", "rest"].map(part).into();
            let name = NAMES[generator.below(NAMES.len())].into();
            StackedBar { name, color: ColorName::Series(0), parts, total_text: "1234".into() }
        };
        let chart = StackedBarChart { title: "parts".into(), bars: vec![bar(), bar()] };
        let size = ChartSize::new(352.0, chart.height());
        let problems = find_text_problems(&chart.into(), &Viewport::default(), size, false);
        assert!(problems.is_empty(), "seed {seed}: {problems:?}");
    }
}

fn run_with_chart_data(id: &str) -> RunView {
    let mut run = sample_run_view(id, 1.0);
    run.seconds = (0..30)
        .map(|t_s| PerSecondView {
            t_s,
            successes: 100 + t_s,
            cluster_us: Some([t_s + 1, t_s + 9]),
            ..PerSecondView::default()
        })
        .collect();
    let points = vec![(0.0, 100), (0.5, 200), (0.9, 400), (1.0, 900), (1.0, 950)];
    let curve = |op: Option<&str>, node: Option<&str>| LatencyPercentileCurve {
        op: op.map(Into::into),
        node: node.map(Into::into),
        count: 1_000,
        points: points.clone(),
    };
    run.cluster_curves = vec![curve(None, None), curve(Some("get"), None), curve(None, Some("n1"))];
    run.heat =
        LatencyHeatMap { column_s: 1, edges_us: vec![1.0, 2.0, 4.0], counts: vec![1, 0, 2, 3] };
    run.histograms =
        vec![LogHistogram { op: None, edges_us: vec![1.0, 2.0, 4.0], counts: vec![5, 6] }];
    run
}

#[test]
fn empty_run_has_no_charts_and_no_errors() {
    let run = sample_run_view("a", 1.0);
    assert!(
        run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation).unwrap().is_none()
    );
    assert!(
        latency_heatmap(&run, TimelineMarks::default()).unwrap().is_none()
            && latency_histogram(&run, None).unwrap().is_none()
    );
}

#[test]
fn each_chart_names_its_series() {
    let run = run_with_chart_data("a");
    let legend =
        |d: OptionalChart| d.unwrap().legend().into_iter().map(|e| e.label).collect::<Vec<_>>();
    assert_eq!(
        legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation).unwrap())
            [..1],
        ["all"]
    );
    assert_eq!(
        legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Node).unwrap())[..1],
        ["n1"]
    );
    assert!(
        latency_heatmap(&run, TimelineMarks::default()).unwrap().is_some()
            && latency_histogram(&run, None).unwrap().is_some()
    );
}

#[test]
fn percentile_curve_includes_maximum() {
    let run = run_with_chart_data("a");
    let c = percentile_curve("all", ColorName::Text, &run.cluster_curves[0]);
    assert_eq!(c.values.last(), Some(&950.0));
    assert!(c.ranks.last().is_some_and(|r| *r < 1.0 && *r > 0.999));
    assert!(c.ranks.windows(2).all(|w| w[0] < w[1]));
}
