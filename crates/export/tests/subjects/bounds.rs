//! Short stages, inexact outages and rare passes are compared by their bounds.

use fwit_analysis::judgement::Outcome;
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_quantities::units::Micros;
use fwit_test_support::rest_api::RestApi;
use fwit_view_model::answer::Answer;
use fwit_view_model::document::{Block, TableCell};

use super::views::{record, run_with_outage};
use super::*;

/// Three stages with `rate`, twice that for 3 s, and `rate` again. `respond` gives a request its
/// status and its time in ms, by its number.
fn run_with_stages(rate: u64, respond: impl Fn(u64) -> (u16, u64) + Send + 'static) -> RunView {
    let stages = [(rate, 8), (2 * rate, 3), (rate, 6)]
        .map(|(rate, s)| json!({ "duration_s": s, "rate_per_s": rate, "ramp": "step" }));
    let plan = json!({
        "url": "http://shop.test",
        "load": { "model": "open", "clients": 60, "warmup_s": 0, "stages": stages },
        "steps": [{ "get": "/products" }],
    });
    let api = RestApi::default();
    let mut count = 0;
    api.respond_instead(move |_, _| {
        count += 1;
        let (status, ms) = respond(count);
        Some((status, json!({ "delay_ms": ms })))
    });
    let plan = parse_plan(&plan.to_string()).unwrap();
    build_run_view(&record(plan, api.clone(), &api.clock).file)
}

/// Requests take 20 ms, except those of the second stage.
fn run_with_spike(rate: u64, spike_ms: impl Fn(u64) -> u64 + Send + 'static) -> RunView {
    let spike = rate * 8..rate * 14;
    run_with_stages(rate, move |count| {
        (200, if spike.contains(&count) { spike_ms(count) } else { 20 })
    })
}

fn slowdown_of(run: &RunView) -> Option<(usize, Percentile, f64)> {
    let slowdown = run.stages.as_ref().unwrap().main_series().unwrap().slowdown?;
    Some((slowdown.stage, slowdown.percentile, slowdown.ratio.round()))
}

#[test]
fn a_spike_of_three_seconds_is_a_slowdown() {
    let run = run_with_spike(6, |_| 200);
    let headline = Answer::from_run(&run).headline.text;
    assert!(matches!(slowdown_of(&run), Some((1, Percentile::P50, 9.0..=11.0))), "{headline}");
    assert_eq!(slowdown_of(&run_with_spike(6, |_| 22)), None);
}

#[test]
fn a_spike_that_slows_only_the_tail_is_a_slowdown() {
    let with_tail = |ms| run_with_spike(40, move |count| if count % 10 == 0 { ms } else { 20 });
    let slowdown = slowdown_of(&with_tail(200));
    assert!(matches!(slowdown, Some((1, Percentile::P95, 9.0..=11.0))), "{slowdown:?}");
    assert_eq!(slowdown_of(&with_tail(30)), None);
}

#[test]
fn the_last_stage_has_the_errors_after_the_end_of_the_load() {
    let run = run_with_stages(6, |count| if count > 6 * 19 { (500, 1_500) } else { (200, 20) });
    let phases = &run.stages.as_ref().unwrap().series[0].phases;
    assert!(run.total.errors() >= 5);
    assert_eq!(Vec::from_iter(phases.iter().map(|it| it.total.errors)), [0, 0, run.total.errors()]);
}

#[test]
fn compared_runs_have_rows_for_their_stages() {
    let stage_rows = |runs: [RunView; 2]| {
        let document = compare(&runs.each_ref(), BuiltTabs::All);
        let rows_in = |blocks: &[Block]| {
            let tables = blocks.iter().filter_map(|block| match block {
                Block::Table(table) if table.headers[0].text.starts_with("Stage") => {
                    Some(table.rows.clone())
                }
                _ => None,
            });
            let texts = |row: Vec<TableCell>| Vec::from_iter(row.into_iter().map(|it| it.text));
            Vec::from_iter(tables.map(|rows| Vec::from_iter(rows.into_iter().map(texts))))
        };
        let summary = document.sections.iter().flat_map(|it| rows_in(&it.blocks));
        assert_eq!(Vec::from_iter(summary), rows_in(&document.brief));
        assert!(document.text_details().iter().all(|(_, blocks)| rows_in(blocks).is_empty()));
        rows_in(&document.brief)
    };
    let [paired] = &stage_rows([run_with_spike(6, |_| 20), run_with_spike(6, |_| 100)])[..] else {
        panic!("not one table");
    };
    let changed = Vec::from_iter(paired.iter().filter(|row| row[3].ends_with("slower")));
    assert_eq!(changed[0][..3], ["2 (12/s): p50", "22.0", "102"], "{paired:?}");
    assert!(paired[0][0].starts_with("1 ") && !changed.contains(&&paired[0]), "{paired:?}");
    let spikes = [run_with_spike(6, |_| 20), run_with_spike(6, |_| 100)];
    let listed = compare(&spikes.each_ref(), BuiltTabs::Figures).figures.unwrap().figures;
    let of_peak = listed.iter().filter(|it| it.metric.name == "stage 2 p50");
    let of_peak = of_peak.map(|it| ((it.typical.unwrap() / 1e3).round(), it.outcome));
    assert_eq!(Vec::from_iter(of_peak), [(22.0, None), (102.0, Some(Outcome::Worse))]);
    let apart = stage_rows([run_with_spike(6, |_| 20), run_with_spike(9, |_| 20)]);
    assert_eq!(Vec::from_iter(apart.iter().map(Vec::len)), [3, 3]);
}

#[test]
fn outages_with_short_pauses_of_fwit_are_compared_by_their_bounds() {
    let has_changed = |paused_s: f64| {
        let runs = [6, 4].map(|length_s| {
            let mut file = run_with_outage(length_s).file;
            let gaps = &mut file.leadership.as_mut().unwrap().gaps;
            gaps.iter_mut().for_each(|gap| gap.paused_s = Some(paused_s));
            build_run_view(&file)
        });
        assert!(runs.iter().all(|run| !run.outages[0].is_exact));
        let headline = compare(&runs.each_ref(), BuiltTabs::All).headline.text;
        headline.contains("the outage lasts at least")
    };
    assert!(has_changed(0.1));
    assert!(!has_changed(2.5));
}

#[test]
fn the_flow_that_has_changed_is_the_subject_although_it_has_few_passes() {
    let runs = [("before", 1_200), ("after", 2_400)].map(|(name, job_ms)| {
        let api = RestApi::default();
        for (path, ms) in [("/products", 30), ("/job", job_ms)] {
            api.state().delays.insert(path.into(), Micros(1_000 * ms));
        }
        let plan = json!({
            "name": name,
            "url": "http://shop.test",
            "load": { "warmup_s": 0, "duration_s": 20 },
            "flows": {
                "browse": { "clients": 4, "steps": [{ "get": "/products" }] },
                "export": { "clients": 1, "steps": [{ "get": "/job" }] },
            },
        });
        let plan = parse_plan(&plan.to_string()).unwrap();
        build_run_view(&record(plan, api.clone(), &api.clock).file)
    });
    let headline = compare(&runs.each_ref(), BuiltTabs::All).headline.text;
    assert!(headline.contains("a pass through “export” takes"), "{headline}");
}
