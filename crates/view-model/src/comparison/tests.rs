//! Tests of the grouping, and of how often headlines are right.

use fwit_analysis::grouping::{Grouping, GroupingChoice};
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::sample::sample_run_with_lost_node;
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{
    LatencySummary, Measure, NodeRecord, OperationKind, Percentile, RunFile, RunView, StatsRow,
};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::parts::JoinedParts;
use fwit_run_file::warning::{WarningKind, WarningLevel};
use fwit_stats::random::RandomStream;

use super::input::HeadlineInput;
use super::input::ShownFigures;
use crate::answer::Answer;
use crate::caveat_lines::Caveats;
use crate::findings::Results;
use crate::headline::Headline;

fn run(clients: u32, [p50_ms, p99_ms, rate]: [f64; 3]) -> RunView {
    let mut view = RunView::new(RunFile::new(Default::default()));
    view.file.plan.load.clients = clients;
    (view.total.issued, view.total.outcomes[RequestOutcome::Ok.index()], view.total.rate_per_s) =
        (10_000, 10_000, rate);
    view.total.cluster = LatencySummary {
        count: 10_000,
        at_us: [p50_ms, p99_ms, p99_ms, p99_ms, p99_ms].map(|ms| (1e3 * ms) as u64),
        ..Default::default()
    };
    view
}

/// Expands braces like a shell.
fn expand(pattern: &str) -> Vec<String> {
    let Some((head, rest)) = pattern.split_once('{') else { return vec![pattern.into()] };
    let (options, tail) = rest.split_once('}').unwrap();
    options.split(',').flat_map(|option| expand(&format!("{head}{option}{tail}"))).collect()
}

#[test]
fn file_names_give_groups_and_rows() {
    for (patterns, groups, rows, repeats) in [
        ("{after,before}-{1,2,3}.json", "before|after", "", 3),
        ("before{0,1,2}.txt after{0,2}.txt", "before|after", "", 3),
        ("v{1,2}.json", "v1|v2", "", 1),
        ("pg-{15,16}-{1,2}.json", "pg-15|pg-16", "", 2),
        ("pg-{15,16}.json mysql-8.json", "pg-15|pg-16|mysql-8", "", 1),
        ("app-1.2.{0,1,2}.json", "app-1.2.0|app-1.2.1|app-1.2.2", "", 1),
        ("run-{1,2,3}.json", "run-1|run-2|run-3", "", 1),
        ("out/{v1,v2}/size-{16,2,4k}-r{1,2,3}.json", "v1|v2", "size-2|size-16|size-4k", 3),
        ("bench_{new,old}_t{1,2,4}_2026-01-0{5,7}T10-00-00Z.json", "old|new", "t1|t2|t4", 2),
        ("{a,b}-threads-{1,2,4}.json", "a|b", "threads-1|threads-2|threads-4", 1),
        ("run{1,2}/{a,b}.json", "a|b", "", 2),
        ("{a,b}/{1,2,3}/result.json", "a|b", "", 3),
        ("{main,pr-412}/{88123,88140}/a.json", "main|pr-412", "88123|88140", 1),
        ("main/{88123,88140}/a.json pr/{88201,88300}/a.json", "main|pr", "", 2),
        ("v1.{10,11,9}/{1,2}.json", "v1.9|v1.10|v1.11", "", 2),
        ("{oak,pine}{64,8}users/out.txt", "oak|pine", "8users|64users", 1),
        (
            "{oak,pine}/bench.{get,put}.c{16,2}.res",
            "oak|pine",
            "c2, get|c16, get|c2, put|c16, put",
            1,
        ),
        ("{oak,pine}-workers-{1,2,3}.txt", "oak|pine", "workers-1|workers-2|workers-3", 1),
        ("{oak,pine}/{simulation.log} fir/js/stats.json", "oak|pine|fir", "", 1),
        (
            "out/engine={oak,pine}/run=R{1,2,3}_2025-03-01T10-11-00+02-00/a.txt out/smoke.txt",
            "oak|pine",
            "",
            3,
        ),
        ("out/{oak,pine}/{1,2,3}.txt out/base.txt", "base|oak|pine", "", 1),
        ("sync_commit={on,off}/{1,2}.txt", "sync_commit on|sync_commit off", "", 2),
        ("build-{1,2}/{1,2,3}.json", "build-1|build-2", "", 3),
        (
            "{get,put}/{new,old}-c{1,8}-seed{4,9}.json",
            "old|new",
            "c1, get|c8, get|c1, put|c8, put",
            2,
        ),
    ] {
        let paths = Vec::from_iter(patterns.split(' ').flat_map(expand));
        let runs = Vec::from_iter((0..paths.len()).map(|index| run(1, [1.0, 1.0, index as f64])));
        let grouping = Grouping::new(&Vec::from_iter(&runs), &paths, &GroupingChoice::default());
        let labels = Vec::from_iter(grouping.rows.iter().map(|row| row.label.as_str())).join("|");
        assert_eq!(
            (grouping.names.join("|").as_str(), labels.as_str(), grouping.rows[0].runs[0].len()),
            (groups, rows, repeats),
            "{patterns}"
        );
    }
}

#[test]
fn a_pattern_names_the_dimensions_and_leaves_out_other_files() {
    let paths = expand("out/./{mvc,h2o}{100,20}users/{mon,fri}/{a.txt}")
        .into_iter()
        .chain(["out/./old/x.txt".into()]);
    let paths = Vec::from_iter(paths);
    let runs = Vec::from_iter((0..paths.len()).map(|index| run(1, [1.0, 1.0, index as f64])));
    let with = |pattern: &str| {
        let choice = GroupingChoice { pattern: pattern.into(), ..Default::default() };
        Grouping::new(&Vec::from_iter(&runs), &paths, &choice)
    };
    let grouping = with("{stack}{users}users/{repeat}/*");
    assert_eq!(grouping.describe().unwrap(), "by stack, across users, 2 repeats each");
    assert_eq!(
        (&grouping.rows[0].runs, &*grouping.rows[0].label),
        (&vec![vec![2, 3], vec![6, 7]], "users 20")
    );
    assert_eq!(
        grouping.left_out.unwrap(),
        "The comparison omits 1 run that the pattern does not match, such as “old/x.txt”."
    );
    // What `*` matches is never pooled unless the rules take it for repeats.
    assert_eq!(with("{stack}{users}users/*").rows.len(), 4);
    assert!(with("{stack}.csv").problem.unwrap().contains("“mvc100users/mon/a.txt”"));
}

#[test]
fn names_of_earlier_releases_still_choose_dimensions_and_baselines() {
    let paths = expand("engine={oak,pine}/run=R{1,2}/{get,put}{8,64}.txt");
    let runs = Vec::from_iter((0..paths.len()).map(|index| run(1, [1.0, 1.0, index as f64])));
    for (by, baseline, first) in
        [("folder", "engine=pine", "pine"), ("engine", "pine", "pine"), ("file", "put64", "put")]
    {
        let choice = GroupingChoice {
            by: by.into(),
            baseline: baseline.into(),
            repeats: "run=R".into(),
            ..Default::default()
        };
        let grouping = Grouping::new(&Vec::from_iter(&runs), &paths, &choice);
        assert_eq!((grouping.problem, &*grouping.names[0]), (None, first));
    }
}

#[test]
fn the_user_may_declare_a_name_as_repeats_but_no_setting() {
    let paths = expand("{old,new}/{monday,friday}-{2,8}.json");
    let runs = Vec::from_iter((0..8).map(|n| run([2, 8][n % 2], [1.0, 1.0, n as f64])));
    let with = |repeats: &str| {
        let choice = GroupingChoice { repeats: repeats.into(), ..Default::default() };
        Grouping::new(&Vec::from_iter(&runs), &paths, &choice)
    };
    assert_eq!(with("file").rows[1].runs, [[1, 3], [5, 7]]);
    assert!(with("clients").problem.unwrap().ends_with("can: folder, file."));
}

#[test]
fn any_names_and_choice_keep_each_run_once_and_never_pool_settings() {
    let mut random = RandomStream::new(1, "names", 0);
    let mut pick =
        |options: &[&'static str]| options[random.uniform_below(options.len() as u32) as usize];
    for count in (2..9).cycle().take(700) {
        let paths =
            Vec::from_iter((0..count).map(|_| {
                String::from_iter((0..4).map(|_| {
                    pick(&["a", "é", "-", "/", "1", "2", "run", "20260101", ".", "(", ""])
                }))
            }));
        let runs =
            Vec::from_iter((0..count).map(|index| {
                run(pick(&["1", "2", "8"]).parse().unwrap(), [1.0, 1.0, index as f64])
            }));
        let runs = Vec::from_iter(&runs);
        let [by, across] =
            [(); 2].map(|()| pick(&["", "", "none", "all", "run", "clients", "file"]).into());
        let pattern = String::from_iter(
            (0..3).map(|_| pick(&["", "", "{a}", "{repeat}", "*", "/", "é", "{"])),
        );
        let mut grouping = Grouping::new(
            &runs,
            &paths,
            &GroupingChoice { by, across, pattern, ..Default::default() },
        );
        let names = grouping.run_names(&runs);
        let runs = grouping.keep_selected(runs);
        assert_eq!((names.len(), grouping.left_out.is_some()), (count, runs.len() < count));
        let groups = Vec::from_iter(grouping.rows.iter().flat_map(|row| row.runs.clone()));
        assert!(
            groups
                .iter()
                .flat_map(|group| group.windows(2))
                .all(|pair| runs[pair[0]].file.plan == runs[pair[1]].file.plan),
            "{paths:?}"
        );
        assert_eq!(groups.concat().len(), runs.len());
        assert!(answer(&grouping, &runs).0.text.ends_with('.'));
    }
}

/// 2 builds × 5 client counts × 3 repeats. The arrays have the noise of each row, and the factor by
/// which v2 is slower.
fn sweep(seed: u64, noise: [f64; 5], factors: [f64; 5]) -> Vec<RunView> {
    let mut random = RandomStream::new(seed, "sweep", 0);
    Vec::from_iter((0..30).map(|index| {
        let row = index % 5;
        let factor = if index < 15 { 1.0 } else { factors[index % 5] };
        let mut view = run(
            2 << row,
            [12.0 * factor, 40.0 * factor, 1e3 / factor]
                .map(|value| random.lognormal(value, noise[row])),
        );
        view.file.id = index.to_string();
        view.file.plan.seed = index as u64;
        view.file.labels.tags = vec![format!("build=v{}", 1 + index / 15)];
        view
    }))
}

fn group(runs: &[RunView]) -> Grouping {
    Grouping::new(&Vec::from_iter(runs), &[], &GroupingChoice::default())
}

fn answer(grouping: &Grouping, runs: &[&RunView]) -> (Headline, Caveats) {
    let measure = Measure::Cluster;
    let names = &grouping.run_names(runs);
    let table = &Comparison::new(grouping, runs, measure, Percentile::P50, None);
    let input = HeadlineInput { table, runs, whole_runs: runs, names, measure };
    let answer = Answer::new(Results::Comparison(input, ShownFigures::UNFILTERED));
    (answer.headline, answer.caveats)
}

fn headline(grouping: &Grouping, runs: &[RunView]) -> String {
    answer(grouping, &Vec::from_iter(runs)).0.text.replace(char::is_whitespace, " ")
}

fn caveat(runs: &[RunView], cause: Cause) -> String {
    answer(&group(runs), &Vec::from_iter(runs)).1.line(cause).cloned().unwrap_or_default()
}

#[test]
fn the_best_variant_is_named_with_its_large_unproven_cost() {
    for (p99_ms, is_named) in [(76.0, true), (44.0, false)] {
        let runs = [("main", 12.0, 40.0), ("cache", 6.0, p99_ms), ("pool", 12.1, 40.0)].map(
            |(name, p50_ms, p99_ms)| {
                let mut view = run(8, [p50_ms, p99_ms, 1e3]);
                view.file.name = name.into();
                view
            },
        );
        let text = headline(&group(&runs), &runs);
        assert!(text.starts_with("cache is best"), "{text}");
        assert_eq!(text.contains("but p99 may be 90 % slower"), is_named, "{text}");
    }
}

#[test]
fn the_largest_unproven_change_is_named() {
    for not_found in [0, 9_000] {
        let mut runs = Vec::new();
        for (name, p50_ms) in [("main", 12.0), ("cache", 15.0), ("pool", 17.0), ("shard", 12.1)] {
            // With other responses than the baseline, a variant is not comparable.
            let not_found = if name == "shard" { 0 } else { not_found };
            for noise in [0.7, 1.0, 1.4] {
                let mut view = run(8, [noise * p50_ms, 40.0, 1e3]);
                view.file.name = name.into();
                view.total.outcomes[RequestOutcome::Ok.index()] -= not_found;
                view.total.outcomes[RequestOutcome::NotFound.index()] = not_found;
                runs.push(view);
            }
        }
        let headline = answer(&group(&runs), &Vec::from_iter(&runs)).0;
        let (reason, text) = (headline.reason(), headline.text);
        let unproven = if not_found == 0 { &text } else { &reason };
        assert!(unproven.contains("pool") && !unproven.contains("cache"), "{text} {reason}");
    }
}

#[test]
fn headlines_of_simulated_sweeps_are_rarely_wrong() {
    let grouping = group(&sweep(0, [0.0; 5], [1.0; 5]));
    let count = |noise, factor, matches: fn(&str) -> bool| {
        let headline_of = |seed| headline(&grouping, &sweep(seed, noise, [factor; 5]));
        (0..1000).filter(|seed| matches(&headline_of(*seed))).count()
    };
    let false_claims = [[0.03; 5], [0.01, 0.01, 0.01, 0.03, 0.15]].map(|noise| {
        count(noise, 1.0, |text| !text.starts_with("No ") && !text.starts_with("Undecided"))
    });
    let found = count([0.03; 5], 1.2, |text| {
        text.starts_with("v2 is up to ") && text.ends_with("slower throughout.")
    });
    println!(
        "of 1,000: {false_claims:?} false claims with even and uneven noise, {found} changes found"
    );
    assert!(false_claims.iter().all(|count| *count <= 70) && found >= 900);
}

#[test]
fn headline_says_from_where_only_if_lower_rows_exclude_the_change() {
    let mut runs = sweep(0, [0.0; 5], [1.0, 1.0, 1.0, 1.3, 1.5]);
    assert_eq!(headline(&group(&runs), &runs), "v2 is up to 50 % slower from 16 clients on.");
    runs[15].total.cluster.at_us[0] *= 2;
    assert_eq!(
        headline(&group(&runs), &runs),
        "v2 is up to 50 % slower at 16 clients and 32 clients."
    );
    for run in [16, 21, 26] {
        runs[run].total.outcomes[RequestOutcome::Unavailable.index()] = 10_000;
    }
    assert_eq!(headline(&group(&runs), &runs), "v2: errors rose from 0 % to 50.0 % at 4 clients.");
}

#[test]
fn one_disturbed_run_hides_no_change_in_another_row() {
    let mut runs = sweep(0, [0.02; 5], [1.0, 1.0, 1.0, 1.0, 1.2]);
    runs[0].total.cluster.at_us = runs[0].total.cluster.at_us.map(|us| 3 * us);
    runs[0].total.rate_per_s /= 3.0;
    let grouping = group(&runs);
    assert!(headline(&grouping, &runs).ends_with("% slower at 32 clients."));
    assert!(caveat(&runs, Cause::Outliers).contains("v1 at 2 clients"));
}

#[test]
fn headline_names_a_worse_tail_and_a_missing_cell() {
    let mut runs = sweep(0, [0.0; 5], [0.8; 5]);
    runs[15..].iter_mut().flat_map(|run| &mut run.total.cluster.at_us[1..]).for_each(|us| *us *= 4);
    let text = headline(&group(&runs), &runs);
    assert_eq!(text, "v2: p99 up to 3.2× slower throughout, but p50 faster.");
    runs.retain(|run| run.file.plan.load.clients != 8 || run.file.plan.seed < 15);
    assert_eq!(caveat(&runs, Cause::MissingValues), "There is no run of v2 at 8 clients.");
}

#[test]
fn headline_of_one_curve_names_saturation_and_overload() {
    let runs = [(1, 100.0), (4, 395.0), (16, 400.0), (64, 250.0)]
        .map(|(clients, rate)| run(clients, [1.0, 1.0, rate]));
    let (headline, _) = answer(&group(&runs), &Vec::from_iter(&runs));
    let (reason, text) = (headline.reason(), headline.text);
    assert_eq!(text, "Throughput peaks at 400/s at 16 clients, with p50 1.00 ms.");
    assert_eq!(reason, "It is 250/s at 64 clients.");
}

#[test]
fn builds_without_a_common_load_stay_apart() {
    let runs = [2, 8, 32, 4, 16, 64].map(|clients| run(clients, [1.0, 1.0, clients.into()]));
    for separator in ['-', '/'] {
        let paths = ["old|c{2,8,32}.txt", "new|c{4,16,64}.txt"]
            .map(|pattern| expand(&pattern.replace('|', &separator.to_string())))
            .concat();
        let grouping = Grouping::new(&Vec::from_iter(&runs), &paths, &GroupingChoice::default());
        assert!(
            headline(&grouping, &runs).starts_with("old and new were never measured"),
            "{grouping:?}"
        );
    }
}

#[test]
fn a_series_of_runs_gets_its_step() {
    let answer_with = |levels: [f64; 3]| {
        let mut random = RandomStream::new(1, "nights", 0);
        let runs = Vec::from_iter((1..=14).map(|night| {
            let factor = random.lognormal(levels[night / 5], 0.001);
            let mut view = run(8, [12.0 * factor, 40.0 * factor, 1e3]);
            view.file.name = format!("night {night}");
            view.file.started_at = format!("2026-01-{night:02}T02:00:00Z");
            view
        }));
        let (headline, _) = answer(&group(&runs), &Vec::from_iter(&runs));
        let (reason, text) = (headline.reason(), headline.text);
        format!("{text} {reason}")
    };
    assert_eq!(answer_with([1.0, 1.0, 1.4]), "Since “night 10”: p50 40 % slower. ");
    assert_eq!(
        answer_with([1.0, 3.0, 2.4]),
        "At “night 5”: p50 3.0× slower. Since “night 10”: p50 20 % faster."
    );
}

#[test]
fn a_series_keeps_its_order_and_names_a_change_of_plan_at_its_step() {
    let night = |night: u32| {
        let (clients, factor) = if night < 10 { (8, 1.0) } else { (16, 1.4) };
        let factor = RandomStream::new(night.into(), "nights", 0).lognormal(factor, 0.001);
        let mut view = run(clients, [12.0 * factor, 40.0 * factor, 1e3]);
        view.file.name = format!("night {night}");
        view.file.started_at = format!("2026-01-{night:02}T02:00:00Z");
        view
    };
    let runs = Vec::from_iter((1..=14).rev().map(night));
    let (headline, _) = answer(&group(&runs), &Vec::from_iter(&runs));
    let (reason, text) = (headline.reason(), headline.text);
    assert_eq!(text, "Since “night 10”: p50 40 % slower.");
    assert_eq!(reason, "The plan changed there (Clients: 8 → 16).");
}

#[test]
fn unequal_groups_give_few_false_claims() {
    let mut random = RandomStream::new(1, "unequal", 0);
    let claims = (0..200).filter(|_| {
        let runs = Vec::from_iter((0..13).map(|index| {
            let (build, noise) = if index < 10 { ("main", 0.02) } else { ("pr", 0.06) };
            let mut view = run(8, [12.0, 40.0, 1e3].map(|value| random.lognormal(value, noise)));
            view.file.id = index.to_string();
            view.file.labels.tags = vec![format!("build={build}")];
            view
        }));
        headline(&group(&runs), &runs).starts_with("pr")
    });
    let count = claims.count();
    println!("{count} of 200");
    assert!(count <= 20);
}

#[test]
fn leftover_keys_explain_more_conflicts() {
    let mut runs = [(1, 1_500), (2, 4_300)].map(|(minute, conflicts)| {
        let mut view = run(8, [12.0 / f64::from(minute), 40.0, 1e3]);
        view.file.started_at = format!("2026-01-01T02:0{minute}:00Z");
        view.ops = vec![("put_new".into(), fwit_analysis::run::view::OperationKind::Write)];
        view.total.outcomes[RequestOutcome::Ok.index()] -= conflicts;
        view.total.outcomes[RequestOutcome::Conflict.index()] = conflicts;
        view
    });
    let (headline, caveats) = answer(&group(&runs), &Vec::from_iter(&runs));
    assert!(headline.text.starts_with("Not comparable: conflicts rose from 15.0"), "{headline:?}");
    assert!(
        headline.reason().ends_with("Use --cleanup.")
            && caveats.line(Cause::LeftoverKeys).is_none()
    );
    runs.iter_mut().for_each(|run| run.file.cleanup = Some(Default::default()));
    assert_eq!(answer(&group(&runs), &Vec::from_iter(&runs)).0.reason(), "");
}

#[test]
fn each_difference_of_the_setup_is_one_caveat() {
    use fwit_analysis::run::view::{HealthVerdict, TimeSourceCounts};
    let causes = |change: fn(&mut RunFile)| {
        let mut runs = [1.0, 2.0].map(|ms| run(8, [ms, 40.0, 1e3]));
        for run in &mut runs {
            run.file.window.measured_s = 10.0;
            run.file.time_sources.wire = 10_000;
            run.total.completed = run.total.successes();
        }
        change(&mut runs[1].file);
        let (_, caveats) = answer(&group(&runs), &Vec::from_iter(&runs));
        Vec::from_iter(caveats.causes().filter(|cause| *cause != Cause::SingleRuns))
    };
    assert_eq!(causes(|_| ()), []);
    assert_eq!(causes(|file| file.window.measured_s = 40.0), [Cause::Durations]);
    assert_eq!(causes(|file| file.health.verdict = HealthVerdict::Doubtful), [Cause::Timing]);
    assert_eq!(
        causes(|file| file.time_sources = TimeSourceCounts { wire: 0, page_clock: 5 }),
        [Cause::Clocks]
    );
    assert_eq!(
        causes(|file| drop(file.environment.insert("client".into(), "native".into()))),
        [Cause::ClientDelay, Cause::OtherTools]
    );
    assert_eq!(
        causes(|file| file.plan.cluster.protocol = "sim".into()),
        [Cause::ClientDelay, Cause::SimulatedAndReal]
    );
}

#[test]
fn a_warning_about_the_load_is_named_once_with_its_runs() {
    for (level, kind, cause) in [
        (WarningLevel::Limit, WarningKind::TooFewClients, Cause::TooFewClients),
        (WarningLevel::Limit, WarningKind::RequestsWithheld, Cause::ExistingRecords),
        (WarningLevel::Hint, WarningKind::RowsRepeated, Cause::ReusedRows),
    ] {
        for has_timing_warning in [false, true] {
            let mut runs = [("a", 1.0), ("b", 2.0)].map(|(name, ms)| {
                let mut view = run(8, [ms, 40.0, 1e3]);
                view.file.name = name.into();
                view
            });
            let health = &mut runs[1].file.health;
            if has_timing_warning {
                health.add_warning(WarningLevel::Warning, WarningKind::CachedResponses, "Cached.");
                health.verdict = health.verdict_from_warnings();
            }
            health.add_warning(level, kind, "Second.");
            assert_eq!(caveat(&runs, cause), "In “b”: Second.");
            let timing = caveat(&runs, Cause::Timing);
            assert_eq!(timing.contains("Cached."), has_timing_warning, "{timing}");
            assert!(!timing.contains("Second."), "{timing}");

            let mut alike = runs.clone();
            alike[0].file.health.add_warning(level, kind, "Second.");
            assert_eq!(caveat(&alike, cause), "In “a”, “b”: Second.");
            runs[0].file.health.add_warning(level, kind, "First.");
            assert_eq!(caveat(&runs, cause), "In “a”: First. A similar warning applies to “b”.");
        }
    }
}

#[test]
fn a_comparison_names_the_planned_checks_without_a_result() {
    use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
    let cases = [
        (CheckStatus::NotChecked, Cause::UndecidedChecks, "In “b”: fresh: no reads."),
        (
            CheckStatus::Inconclusive,
            Cause::InconclusiveChecks,
            "In “b”: The check “fresh” is inconclusive: no reads.",
        ),
    ];
    for (status, cause, expected) in cases {
        let runs = [("a", CheckStatus::Passed), ("b", status)].map(|(name, of_reads)| {
            let mut view = run(8, [10.0, 40.0, 1e3]);
            view.file.name = name.into();
            view.file.checks = vec![
                Check::new(CheckKind::LoadCompleted, "load").with_result(status, "stopped"),
                Check::new(CheckKind::ReadsAreFresh, "fresh").with_result(of_reads, "no reads"),
            ];
            view
        });
        assert_eq!(caveat(&runs, cause), expected);
    }
}

#[test]
fn a_timing_warning_is_quoted_only_for_the_run_that_has_it() {
    let runs = [("a", "Cached."), ("b", "Reconnected.")].map(|(name, text)| {
        let mut view = run(8, [10.0, 40.0, 1e3]);
        view.file.name = name.into();
        view.file.health.add_warning(WarningLevel::Warning, WarningKind::CachedResponses, text);
        view.file.health.verdict = view.file.health.verdict_from_warnings();
        view
    });
    assert_eq!(
        caveat(&runs, Cause::Timing),
        "In “a”: Cached. Timing may also be inaccurate in “b”."
    );
}

#[test]
fn an_outage_of_the_baseline_is_a_caveat() {
    use fwit_analysis::run::outages::{Outage, OutageScope};

    let mut runs = ["a", "b"].map(|id| fwit_analysis::run::sample::sample_run_view(id, 1.0));
    let (from_s, until_s, scope) = (3.0, 7.0, OutageScope::All);
    runs[0].outages = vec![Outage {
        from_s,
        until_s,
        scope,
        is_ongoing: false,
        is_exact: false,
        uncertainty_s: None,
    }];
    let line = caveat(&runs, Cause::Outages);
    assert!(line.contains("No request succeeded for at least 4 s"), "{line}");
}

#[test]
fn nodes_that_did_not_respond_are_named_with_their_runs() {
    let mut files = [("a", 7), ("b", u32::MAX)].map(|(name, back_s)| RunFile {
        name: name.into(),
        id: name.into(),
        ..sample_run_with_lost_node(back_s)
    });
    let line = caveat(&files.each_ref().map(build_run_view), Cause::SilentNodes);
    assert!(line.starts_with("In “b”: n1 failed to respond") && !line.contains("“a”"), "{line}");

    for file in &mut files {
        file.errors.clear();
        file.nodes[0].rtt_us = Some(400);
        file.nodes.push(NodeRecord {
            name: "n3".into(),
            status_requests: 3,
            ..NodeRecord::default()
        });
    }
    let line = caveat(&files.each_ref().map(build_run_view), Cause::SilentNodes);
    assert_eq!(line, "In “a”, “b”: n3 did not respond.");
}

#[test]
fn a_run_that_lacks_a_part_is_not_called_faster() {
    for (problems, is_faster) in [(vec![], true), (vec!["part 2 of 2 is missing".into()], false)] {
        let mut runs = [("a", 20.0), ("b", 10.0)].map(|(name, ms)| {
            let mut view = run(8, [ms, 2.0 * ms, 1e3]);
            view.file.name = name.into();
            view
        });
        runs[1].file.joined =
            Some(JoinedParts { run_id: "b".into(), start_at: String::new(), problems });
        let (headline, _) = answer(&group(&runs), &Vec::from_iter(&runs));
        assert_eq!(headline.text.contains("faster"), is_faster, "{headline:?}");
    }
}

#[test]
fn a_slow_last_request_is_no_change_of_the_throughput() {
    for (count, slowest_s, is_named) in [(150, 1.5, false), (150, 0.1, true), (0, 1.5, true)] {
        let runs = [("a", 4.0), ("b", 5.4)].map(|(name, seconds)| {
            let mut view = run(8, [10.0, 20.0, 150.0 / seconds]);
            view.file.name = name.into();
            (view.file.plan.load.requests, view.file.window.measured_s) = (count, seconds);
            view.total.cluster.max_us = (slowest_s * 1e6) as u64;
            view
        });
        let text = headline(&group(&runs), &runs);
        assert_eq!(text.contains("throughput"), is_named, "{text}");
    }
}

#[test]
fn the_throughput_of_a_run_that_lacks_a_part_is_not_judged() {
    for joined in 0..2 {
        for (problems, is_judged) in
            [(vec![], true), (vec!["part 2 of 2 is missing".into()], false)]
        {
            let mut runs = ["a", "b"].map(|name| {
                let mut view = run(8, [10.0, 20.0, 1e3]);
                view.file.name = name.into();
                view
            });
            runs[joined].total.rate_per_s = 500.0;
            runs[joined].file.joined =
                Some(JoinedParts { run_id: "b".into(), start_at: String::new(), problems });
            let (headline, _) = answer(&group(&runs), &Vec::from_iter(&runs));
            let has_verdict =
                ["lower", "higher", "twice", "×"].iter().any(|word| headline.text.contains(word));
            assert_eq!(has_verdict, is_judged, "{headline:?}");
        }
    }
}

#[test]
fn a_sweep_names_one_operation_as_its_cost_only_if_no_other_pays() {
    let headline_with = |other_ms: f64| {
        let mut runs = Vec::new();
        for clients in [1, 2, 4] {
            for (name, [all, blob, other], rate) in
                [("before", [10.0; 3], 100.0), ("after", [15.0, 30.0, other_ms], 900.0)]
            {
                for noise in [0.99, 1.0, 1.01] {
                    let figures = |ms: f64| {
                        run(clients, [ms * noise, 100.0 * noise, rate * noise * f64::from(clients)])
                    };
                    let mut view = figures(all);
                    view.file.name = name.into();
                    for (op, ms) in [("blob", blob), ("other", other)] {
                        view.ops.push((op.into(), OperationKind::Write));
                        view.by_op.push(StatsRow { op: Some(op.into()), ..figures(ms).total });
                    }
                    runs.push(view);
                }
            }
        }
        headline(&Grouping::new(&Vec::from_iter(&runs), &[], &GroupingChoice::default()), &runs)
    };
    assert!(headline_with(10.0).contains("but “blob”"), "{}", headline_with(10.0));
    assert!(headline_with(20.0).contains("but p50"), "{}", headline_with(20.0));
}
