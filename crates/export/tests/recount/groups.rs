//! Recounts a sweep of two builds, two sizes and three repeats, with one file missing.

use fwit_analysis::grouping::{Grouping, GroupingChoice};
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::view::{Measure, Percentile};
use fwit_view_model::charts::groups::ChartedGroups;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::comparison::figures::Figures;

use super::comparisons::{extract, headline_of, recount};
use super::*;

pub fn check(
    convert: fn(&Log) -> RunFile,
    warmup_s: Option<u64>,
    filter: &Filter,
    random: &mut Random,
) {
    let logs = Vec::from_iter((0..11).map(|_| Log::generate(random, 8, warmup_s)));
    let files = Vec::from_iter(logs.iter().enumerate().map(|(run, log)| {
        let mut file = RunFile {
            opened_from: Some(format!(
                "{}/size{}k-{}.json",
                ["old", "new"][run % 2],
                [4, 8][run / 2 % 2],
                run / 4
            )),
            ..convert(log)
        };
        // Runs with one ID, or simulations with one seed, may be copies instead of repeats.
        file.id += &run.to_string();
        file.plan.seed = run as u64;
        if file.source.is_some() {
            // A peak that varies, as at a fixed arrival rate.
            file.concurrency.clients = 91 + run as u32;
        }
        saved(&file)
    }));
    let options = LinkOptions {
        selection: selection_of(filter),
        is_for_comparison: true,
        is_summary: true,
        ..LinkOptions::default()
    };
    let links = Vec::from_iter(
        files
            .iter()
            .map(|file| decode_run_link(&encode_run_link(file, &options).unwrap()).unwrap()),
    );
    let [sent, received] = [files, links].map(|files| {
        let views = Vec::from_iter(files.iter().map(|file| extract(file, filter).1));
        let runs = Vec::from_iter(&views);
        let grouping = Grouping::new(&runs, &[], &GroupingChoice::default());
        assert_eq!(grouping.names, ["old", "new"]);
        let table = Comparison::new(&grouping, &runs, Measure::Cluster, Percentile::P50, None);
        (0..table.metrics.len()).for_each(|metric| check_metric(&table, metric, &logs, filter));
        headline_of(&table, &runs).0
    });
    assert_eq!(sent, received, "{filter:?}");
}

fn check_metric(table: &Comparison, index: usize, logs: &[Log], filter: &Filter) {
    let metric = &table.metrics[index];
    let value = |log: &Log| recount(metric, log, filter);
    let styles = RunStyle::for_names(&table.grouping.names);
    let figures = &Figures { table, details: Vec::new(), only_kind: None, styles };
    let chart = ChartedGroups { figures, rows: vec![0, 1], groups: vec![0, 1] }
        .across_number(metric)
        .unwrap()
        .unwrap();
    let what = format!("{}, {filter:?}", metric.name);
    for (row, points) in chart.data_table().rows(0, 2).enumerate() {
        let [old, new] = [0, 1].map(|build| {
            let usable = logs
                .iter()
                .skip(2 * row + build)
                .step_by(4)
                .filter(|log| log.count(filter).errors() <= log.count(filter).successes());
            let values = Vec::from_iter(usable.filter_map(value));
            let expected = (!values.is_empty())
                .then(|| values.iter().product::<f64>().powf(1.0 / values.len() as f64));
            let shown = table.cells[row][build].metrics[index].typical;
            assert_near(shown, expected, precision_of(filter), &what);
            let quantity = if metric.is_latency() {
                fwit_chart::number::AxisQuantity::Micros
            } else {
                fwit_chart::number::AxisQuantity::PerSecond
            };
            assert!(
                shown.is_none_or(|shown| points.contains(&quantity.format_value(shown))),
                "{what}: {points:?}"
            );
            expected
        });
        if let Some(change) = &table.cells[row][1].metrics[index].change {
            assert_near(
                Some(change.ratio),
                Some(new.unwrap() / old.unwrap()),
                2.0 * precision_of(filter),
                &what,
            );
            assert!(
                row == 0 || change.interval.is_none(),
                "two repeats give no confidence interval"
            );
        }
    }
}
