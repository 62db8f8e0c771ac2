//! Checks the headline, tiles, tables and charts of one run.

use fwit_analysis::run::select::build_selection_view;
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_view_model::answer::run_headline;
use fwit_view_model::document::run::run_document;
use fwit_view_model::document::{Block, ChartPanel, DocumentTable, MetricTile, RunFilters};
use fwit_view_model::findings::HeadlinePlace;

use super::*;

/// A displayed number; a time in µs. `None` for a dash.
fn parse(text: &str) -> Option<f64> {
    let number: f64 = text.replace(|c: char| !c.is_ascii_digit() && c != '.', "").parse().ok()?;
    Some(
        number
            * if text.ends_with(" ms") {
                1e3
            } else if text.ends_with(" s") {
                1e6
            } else {
                1.0
            },
    )
}

pub fn check(file: &RunFile, log: &Log, filter: &Filter) {
    let run = build_run_view(file);
    let part = build_selection_view(file, &selection_of(filter));
    let document = run_document(
        &run,
        RunFilters {
            selection: Some(&part).filter(|part| !part.selection.is_whole_run()),
            ..RunFilters::default()
        },
    );
    let mut checked = 0;
    for tile in document.board.iter().flat_map(|column| &column.tiles) {
        let Some((first, last)) = tile.qualifier.split_once(" → ") else {
            check_tile(tile, &tile.value, log, filter);
            continue;
        };
        let fault = &part.run.faults[document.faults.shown];
        for (name, shown) in [(first, tile.before.as_ref().unwrap()), (last, &tile.value)] {
            let phase = match name.rsplit(' ').next() {
                Some("before") => fault.before.as_ref().unwrap(),
                Some("during") => &fault.during,
                _ => fault.after.as_ref().unwrap(),
            };
            let seconds = Some((phase.from_s.into(), phase.to_s.into()));
            // Too few samples give a dash.
            if shown != "–" {
                check_tile(tile, shown, log, &Filter { seconds, ..filter.clone() });
            }
        }
    }
    let charts = Vec::from_iter(document.board.iter().filter_map(|column| column.chart.clone()));
    check_charts(&charts, &part.run, file.series.coarse.is_some(), log, filter);
    for block in document.sections.iter().flat_map(|section| &section.blocks) {
        let Block::Table(table) = block else { continue };
        match table.label.as_str() {
            "Operations" | "Latency by operation" => check_table(table, log, filter),
            "Latency by node" => check_table(table, log, &Filter::default()),
            // The tiles have its figures.
            label if label.starts_with("Phases of") => {}
            _ => continue,
        }
        checked += 1;
    }
    assert!(checked >= 2, "the document lacks a table");
    check_headline_and_node_load(&run, log);
}

/// `shown` is one of the tile's values.
fn check_tile(tile: &MetricTile, shown: &str, log: &Log, filter: &Filter) {
    let expected = log.count(filter);
    let of_kind = |is_write| log.count(&Filter { is_write: Some(is_write), ..filter.clone() });
    let ms = |count: &reference::Counted| {
        let timed = count.requests.iter().filter(|request| request.status != 503);
        match tile.qualifier.split(',').next().unwrap() {
            "max" => timed.map(|request| request.latency_ms).max().map(|ms| ms as f64),
            percentile => count.percentile_us(percentile[1..].parse().unwrap()).map(|us| us / 1e3),
        }
    };
    let value = match tile.name.as_str() {
        // It is no statistic of the requests.
        "Outage" => return,
        "Throughput" => Some((expected.rate * 100.0).round() / 100.0),
        "Errors" => Some(expected.errors()),
        "Reads" | "Writes" if filter.is_write == Some(tile.name == "Reads") => None,
        "Reads" | "Writes" => ms(&of_kind(tile.name == "Writes")),
        _ => ms(&expected),
    };
    let rounding = value.map_or(0.0, |value| 0.011 / value.max(0.01));
    let precision = precision_of(filter) + TEXT_PRECISION + rounding;
    assert_near(parse(shown), value, precision, &format!("{tile:?}, {filter:?}"));
}

fn check_headline_and_node_load(run: &RunView, log: &Log) {
    let all = log.count(&Filter::default());
    let headline = run_headline(run, HeadlinePlace::List).text;
    let error_share = all.share(all.errors());
    if !headline.starts_with("Most errors are at") {
        assert_eq!(headline.contains("of the requests failed"), error_share > 0.05, "{headline}");
    }
    for (words, is_write) in [("Reads take ", false), (", writes ", true)] {
        if let Some((_, rest)) = headline.split_once(words) {
            let median = log
                .count(&Filter { is_write: Some(is_write), ..Filter::default() })
                .percentile_us(50);
            assert_near(
                parse(rest.split([',', '(']).next().unwrap().trim()),
                median,
                RUN_PRECISION + TEXT_PRECISION,
                &headline,
            );
        }
    }
    for row in run.by_node.iter().map(|row| row.at_last_hop()) {
        let there = all
            .requests
            .iter()
            .filter(|request| row.node.as_deref() == Some(NODES[request.last_node]));
        let served = there.clone().filter(|request| request.is_success()).count() as u64;
        assert_eq!((row.successes(), row.errors()), (served, there.count() as u64 - served));
    }
}

fn check_table(table: &DocumentTable, log: &Log, filter: &Filter) {
    for row in table.rows.iter().chain(&table.total) {
        let index_in = |names: &[&str]| names.iter().position(|name| *name == row[0].text);
        let expected = log.count(&Filter {
            op: index_in(&OPERATIONS).or(filter.op),
            node: index_in(&NODES).or(filter.node),
            is_write: index_in(&["Reads", "Writes"]).map(|index| index == 1).or(filter.is_write),
            ..filter.clone()
        });
        let latencies = expected
            .requests
            .iter()
            .filter(|request| request.status != 503)
            .map(|request| 1e3 * request.latency_ms as f64);
        for (header, cell) in table.headers.iter().zip(row) {
            let (value, precision) = match header.text.as_str() {
                "successful" => (Some(expected.successes()), 0.0),
                "per second" => (Some(expected.rate), 0.0),
                "errors" => (Some(expected.errors()), 0.0),
                "not found" => (Some(expected.with_status(&[404])), 0.0),
                "conflict" => (Some(expected.with_status(&[409])), 0.0),
                "mean" => (
                    (expected.successes() > 0.0)
                        .then(|| latencies.clone().sum::<f64>() / latencies.clone().count() as f64),
                    precision_of(filter),
                ),
                name @ ("p50" | "p90" | "p95" | "p99") => {
                    (expected.percentile_us(name[1..].parse().unwrap()), precision_of(filter))
                }
                _ => continue,
            };
            assert_near(
                cell.value,
                value,
                precision,
                &format!("{} of {}, {filter:?}", header.text, row[0].text),
            );
        }
    }
}

fn check_charts(
    charts: &[ChartPanel],
    part: &RunView,
    is_coarse: bool,
    log: &Log,
    filter: &Filter,
) {
    let buckets = &part.buckets;
    let filter = Filter { node: filter.node.filter(|_| !buckets.ignores_nodes), ..filter.clone() };
    let [latencies, rates] = [0, 1].map(|index| {
        let table = charts[index].chart.as_ref().unwrap().as_ref().map(|chart| chart.data_table());
        table.map_or_else(Default::default, |table| {
            (table.headers.clone(), Vec::from_iter(table.rows(0, 1000)))
        })
    });
    let warmup_s = log.window_ms.map_or(0, |(start_ms, _)| start_ms / 1000);
    let hidden_s = filter.seconds.map_or(warmup_s, |(from_s, _)| from_s.min(warmup_s));
    let hidden = buckets.list.iter().filter(|bucket| u64::from(bucket.from_s) < hidden_s).count();
    let (from_s, to_s) = filter.seconds.unwrap_or((0, 1000));
    let successes = |from_ms, to_ms| {
        Vec::from_iter(
            log.ended_between(&filter, from_ms, to_ms)
                .into_iter()
                .filter(|request| request.is_success()),
        )
    };
    // A zoom that ends with the last whole second of an import leaves out the rest.
    let end_ms = (1000 * to_s).min(log.window_ms.map_or(u64::MAX, |(_, end)| end));
    let area = buckets.list.iter().map(|bucket| bucket.successes_per_s * bucket.duration_s).sum();
    assert_near(
        Some(area),
        Some(successes(1000 * from_s, end_ms).len() as f64),
        0.0,
        "the chart's area",
    );
    for (index, bucket) in
        buckets.list.iter().enumerate().skip(hidden).rev().skip(1).filter(|_| !is_coarse)
    {
        let inside = successes(
            1000 * u64::from(bucket.from_s),
            1000 * u64::from(buckets.list[index + 1].from_s),
        );
        assert_eq!(bucket.from_s + 1, buckets.list[index + 1].from_s, "a second is missing");
        assert_near(
            parse(&rates.1[index - hidden][1]),
            Some(inside.len() as f64),
            TEXT_PRECISION,
            "a point of the throughput",
        );
        for (column, line) in latencies.0.iter().enumerate().skip(1) {
            let kind = match line.as_str() {
                "reads" | "writes" => Some(line == "writes"),
                "p50" => None,
                _ => continue,
            };
            let of_kind = Filter { is_write: kind, ..Filter::default() };
            let requests =
                Vec::from_iter(inside.iter().filter(|request| of_kind.matches(request)).cloned());
            let point = parse(&latencies.1[index - hidden][column]);
            let median = reference::percentile_us(&requests, 50);
            let is_write = kind.or(filter.is_write);
            let max = log.count(&Filter { is_write, ..filter.clone() }).percentile_us(100);
            // Only responses to the warm-up can exceed the maximum.
            if point.is_none() && median > max {
                continue;
            }
            assert_near(
                point,
                median,
                SECOND_PRECISION + TEXT_PRECISION,
                &format!("a point of {line}, {filter:?}"),
            );
        }
    }
}

/// With another filter than the sender's, a link's values are right or marked.
pub fn check_approximations(link: &RunFile, log: &Log, filter: &Filter) {
    let summary = build_selection_view(link, &selection_of(filter)).run.total.cluster;
    if !summary.is_approximate {
        assert_near(
            summary.percentile_us_if_enough_samples(Percentile::P50).map(|us| us as f64),
            log.count(filter).percentile_us(50),
            precision_of(filter),
            "an unmarked median of a link",
        );
    }
}

/// Locust's history has only the counts at the end of each interval.
pub fn check_locust(log: &Log, interval_s: u64) {
    let run = build_run_view(&saved(&formats::through_locust(log, interval_s)));
    let all = log.count(&Filter::default());
    assert_eq!(
        (run.total.successes() as f64, run.total.errors() as f64),
        (all.successes(), all.errors())
    );
    assert_eq!(
        run.buckets
            .list
            .iter()
            .map(|bucket| bucket.successes_per_s * bucket.duration_s)
            .sum::<f64>(),
        all.successes()
    );
    for bucket in &run.buckets.list {
        let from_s = u64::from(bucket.from_s) / interval_s * interval_s;
        let expected = log
            .count(&Filter { seconds: Some((from_s, from_s + interval_s)), ..Filter::default() })
            .successes()
            / interval_s as f64;
        assert!((bucket.successes_per_s - expected).abs() < 1.0, "{bucket:?} is not {expected}");
    }
}

#[test]
fn a_freeze_of_fwit_is_not_an_outage() {
    use fwit_analysis::run::view::{DisturbanceKind, DisturbanceSpan, LeadershipHistory, WriteGap};
    let mut log = comparisons::steady_log(&[(2, 5, 200)]);
    log.requests.retain(|request| !(3_000..7_000).contains(&request.start_ms));
    let mut file = formats::record(&log);
    file.series.seconds.iter_mut().for_each(|second| second.in_flight = 1.0);
    file.leadership =
        Some(LeadershipHistory { gaps: vec![WriteGap::new(2.98, 7.01)], ..Default::default() });
    assert_eq!(build_run_view(&file).outages.len(), 1);
    file.health.annotations.push(DisturbanceSpan {
        at_s: 3.02,
        until_s: 7.0,
        kind: DisturbanceKind::StoodStill,
        description: String::new(),
    });
    file.version = 4;
    fwit_run_file::upgrade_run(&mut file);
    let run = build_run_view(&file);
    assert_eq!((run.outages, run.problems), (vec![], vec![]));
}
