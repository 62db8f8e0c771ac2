//! Tests of the grouping, and of how often headlines are right.

use fwit_analysis::run::view::{LatencySummary, Measure, Percentile, RunFile, RunView};
use fwit_quantities::sample::RequestOutcome;
use fwit_stats::random::RandomStream;

use super::*;
use fwit_analysis::grouping::{Grouping, GroupingChoice};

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
        ("run-{1,2,3}.json", "run 1|run 2|run 3", "", 1),
        ("out/{v1,v2}/size-{16,2,4k}-r{1,2,3}.json", "v1|v2", "size-2|size-16|size-4k", 3),
        ("bench_{new,old}_t{1,2,4}_2026-01-0{5,7}T10-00-00Z.json", "old|new", "t1|t2|t4", 2),
        ("{a,b}-threads-{1,2,4}.json", "a|b", "threads-1|threads-2|threads-4", 1),
        ("run{1,2}/{a,b}.json", "a|b", "", 2),
        ("{a,b}/{1,2,3}/result.json", "a|b", "", 3),
        ("{main,pr-412}/{88123,88140}/a.json", "main|pr-412", "88123|88140", 1),
        ("main/{88123,88140}/a.json pr/{88201,88300}/a.json", "main|pr", "", 2),
        ("v1.{10,11,9}/{1,2}.json", "v1.9|v1.10|v1.11", "", 2),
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
        let (runs, [by, across]) = (
            Vec::from_iter(&runs),
            [(); 2].map(|()| pick(&["", "", "none", "all", "run", "clients", "file"]).into()),
        );
        let grouping =
            Grouping::new(&runs, &paths, &GroupingChoice { by, across, ..Default::default() });
        let groups = Vec::from_iter(grouping.rows.iter().flat_map(|row| row.runs.clone()));
        assert!(
            groups
                .iter()
                .flat_map(|group| group.windows(2))
                .all(|pair| runs[pair[0]].file.plan == runs[pair[1]].file.plan),
            "{paths:?}"
        );
        assert_eq!(groups.concat().len(), count);
        assert!(
            groups_headline(&GroupTable::new(&grouping, &runs, Measure::Cluster, Percentile::P50))
                .len()
                > 1
        );
    }
}

/// 2 builds × 5 client counts × 3 repeats. The arrays have the noise of each row, and the factor by
/// which v2 is slower.
fn sweep(seed: u64, noise: [f64; 5], factors: [f64; 5]) -> Vec<RunView> {
    let mut random = RandomStream::new(seed, "sweep", 0);
    Vec::from_iter((0..30).map(|index| {
        let (row, factor) = (index % 5, if index < 15 { 1.0 } else { factors[index % 5] });
        let mut view = run(
            2 << row,
            [12.0 * factor, 40.0 * factor, 1e3 / factor]
                .map(|value| random.lognormal(value, noise[row])),
        );
        (view.file.id, view.file.plan.seed, view.file.labels.tags) =
            (index.to_string(), index as u64, vec![format!("build=v{}", 1 + index / 15)]);
        view
    }))
}

fn group(runs: &[RunView]) -> Grouping {
    Grouping::new(&Vec::from_iter(runs), &[], &GroupingChoice::default())
}

fn headline(grouping: &Grouping, runs: &[RunView]) -> String {
    groups_headline(&GroupTable::new(
        grouping,
        &Vec::from_iter(runs),
        Measure::Cluster,
        Percentile::P50,
    ))
    .replace(char::is_whitespace, " ")
}

#[test]
fn headlines_of_simulated_sweeps_are_rarely_wrong() {
    let grouping = group(&sweep(0, [0.0; 5], [1.0; 5]));
    let count = |noise, factor, start: &str| {
        (0..1000)
            .filter(|seed| {
                headline(&grouping, &sweep(*seed, noise, [factor; 5])).starts_with(start)
            })
            .count()
    };
    let false_claims = [[0.03; 5], [0.01, 0.01, 0.01, 0.03, 0.15]]
        .map(|noise| 1000 - count(noise, 1.0, "No difference"));
    let found = count([0.03; 5], 1.2, "v2 is slower than v1 throughout");
    println!(
        "of 1,000: {false_claims:?} false claims with even and uneven noise, {found} changes found"
    );
    assert!(false_claims.iter().all(|count| *count <= 70) && found >= 900);
}

#[test]
fn headline_says_from_where_only_if_lower_rows_exclude_the_change() {
    let mut runs = sweep(0, [0.0; 5], [1.0, 1.0, 1.0, 1.0, 1.5]);
    assert_eq!(
        headline(&group(&runs), &runs),
        "v2 is slower than v1 from 32 clients on: p50 12.0 → 18.0 ms (+50 %), throughput −33 %. No difference was found below that."
    );
    runs[15].total.cluster.at_us[0] *= 2;
    assert!(headline(&group(&runs), &runs).starts_with("v2 is slower than v1 at 32 clients"));
    runs[16].total.outcomes[RequestOutcome::Unavailable.index()] = 30_000;
    assert!(
        headline(&group(&runs), &runs).starts_with("v2 has more errors at 4 clients: 0 % → 50.0 %")
    );
}

#[test]
fn one_disturbed_run_hides_no_change_in_another_row() {
    let mut runs = sweep(0, [0.02; 5], [1.0, 1.0, 1.0, 1.0, 1.2]);
    runs[0].total.cluster.at_us = runs[0].total.cluster.at_us.map(|us| 3 * us);
    runs[0].total.rate_per_s /= 3.0;
    let grouping = group(&runs);
    assert!(headline(&grouping, &runs).starts_with("v2 is slower than v1 at 32 clients"));
    let table =
        GroupTable::new(&grouping, &Vec::from_iter(&runs), Measure::Cluster, Percentile::P50);
    let named = Vec::from_iter(table.describe_disturbed_cells());
    assert!(named.len() == 1 && named[0].contains("v1 at 2 clients"), "{named:?}");
}

#[test]
fn headline_names_a_worse_tail_and_a_missing_cell() {
    let mut runs = sweep(0, [0.0; 5], [0.8; 5]);
    runs[15..].iter_mut().flat_map(|run| &mut run.total.cluster.at_us[1..]).for_each(|us| *us *= 4);
    let text = headline(&group(&runs), &runs);
    assert!(
        text.starts_with("v2 has a higher tail latency than v1 throughout, for example"),
        "{text}"
    );
    runs.retain(|run| run.file.plan.load.clients != 8 || run.file.plan.seed < 15);
    assert!(headline(&group(&runs), &runs).ends_with("There is no run of v2 at 8 clients."));
}

#[test]
fn headline_of_one_curve_names_saturation_and_overload() {
    let runs = [(1, 100.0), (4, 395.0), (16, 400.0), (64, 250.0)]
        .map(|(clients, rate)| run(clients, [1.0, 1.0, rate]));
    let text = headline(&group(&runs), &runs);
    assert!(
        text.ends_with("was already 395/s at 4 clients, and fell to 250/s at 64 clients."),
        "{text}"
    );
}

#[test]
fn builds_without_a_common_load_stay_apart() {
    let runs = [2, 8, 32, 4, 16, 64].map(|clients| run(clients, [1.0, 1.0, clients.into()]));
    for separator in ['-', '/'] {
        let paths = ["old|c{2,8,32}.txt", "new|c{4,16,64}.txt"]
            .map(|pattern| expand(&pattern.replace('|', &separator.to_string())))
            .concat();
        let grouping = Grouping::new(&Vec::from_iter(&runs), &paths, &GroupingChoice::default());
        assert!(headline(&grouping, &runs).starts_with("No row has both old"), "{grouping:?}");
    }
}
