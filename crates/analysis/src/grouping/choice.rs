//! Chooses the runs of a comparison, and whether they are grouped or listed: first by the user's
//! pattern and flags, and otherwise by how regular they are.

use std::collections::BTreeMap;

use fwit_run_file::import_source::LatencyDetail;
use fwit_run_file::text_format::format_count_with_noun;

use super::MAX_COMPARED_RUNS;
use super::dimensions::{Dimension, DimensionKind, PatternMatches, describe_load};
use super::labels::shortest_labels;
use super::layout::{BY_RUN, GroupRow, Grouping, GroupingChoice, ListReason, RunApart, RunList};
use super::levels::{level_count, levels_of};
use super::names::{
    GIVEN_FOLDER_END, RunPath, below_given_folder, common_depth, is_baseline_name, natural_order,
    source_path, with_positions,
};
use super::origin::{start_day, start_time_us};
use super::pattern::{PathMatch, PathPattern, candidate_patterns};
use crate::judgement::series::order_as_series;
use crate::run::view::RunView;

/// Both lists have one entry per given run.
struct GivenRuns<'a> {
    runs: &'a [&'a RunView],
    paths: Vec<String>,
}

impl Grouping {
    /// `paths` has the file that each run was opened from, as far as known.
    pub fn new(runs: &[&RunView], paths: &[String], choice: &GroupingChoice) -> Grouping {
        let path_of = |(index, run): (usize, &&RunView)| {
            source_path(&run.file, paths.get(index).map_or("", String::as_str)).to_string()
        };
        let given = GivenRuns { runs, paths: runs.iter().enumerate().map(path_of).collect() };
        if choice.pattern.trim().is_empty() {
            return given.group_without_pattern(choice);
        }
        given.group_by_pattern(choice).unwrap_or_else(|problem| Grouping {
            problem: Some(problem),
            ..given.group_without_pattern(choice)
        })
    }
}

impl GivenRuns<'_> {
    /// The user may compare the two formats of one run, or all runs one by one.
    fn distinct(&self, candidates: &[usize], choice: &GroupingChoice) -> Vec<usize> {
        if choice.by == BY_RUN || candidates.len() <= 2 {
            return candidates.to_vec();
        }
        without_copies(candidates, self.runs, &self.paths)
    }

    fn group(&self, selected: Vec<usize>, choice: &GroupingChoice) -> Grouping {
        Grouping::of_selected(self.runs, &self.paths, selected, None, choice)
    }

    fn group_by_pattern(&self, choice: &GroupingChoice) -> Result<Grouping, String> {
        let pattern = PathPattern::parse(&choice.pattern)?;
        let matches = pattern.match_paths(&self.paths);
        let (matched, unmatched): (Vec<usize>, Vec<usize>) =
            (0..self.runs.len()).partition(|run| matches[*run].is_some());
        let example = unmatched.first().map_or("", |run| below_given_folder(&self.paths[*run]));
        if matched.len() < 2 {
            return Err(format!(
                "The pattern matches fewer than two runs. It must match paths such as “{example}”."
            ));
        }

        let distinct = self.distinct(&matched, choice);
        let selected = if distinct.len() > 1 { distinct } else { matched.clone() };
        let copies = matched.len() - selected.len();
        let of_runs: Vec<PathMatch> =
            selected.iter().filter_map(|run| matches[*run].clone()).collect();
        let values = PatternMatches { names: &pattern.names, of_runs: &of_runs };
        let grouping =
            Grouping::of_selected(self.runs, &self.paths, selected, Some(values), choice);

        let count = format_count_with_noun(unmatched.len() as u64, "run");
        let left_out = format!(
            "The comparison omits {count} that the pattern does not match, such as “{example}”."
        );
        Ok(Grouping {
            copies: grouping.copies + copies,
            left_out: (!unmatched.is_empty()).then_some(left_out),
            may_be_series: false,
            ..grouping
        })
    }

    fn group_without_pattern(&self, choice: &GroupingChoice) -> Grouping {
        let distinct = self.distinct(&Vec::from_iter(0..self.runs.len()), choice);
        let has_flags = [&choice.by, &choice.across, &choice.baseline, &choice.repeats]
            .iter()
            .any(|flag| !flag.is_empty());
        if has_flags && distinct.len() < 2 {
            return self.group((0..self.runs.len()).collect(), choice);
        }
        let grouping = if has_flags {
            self.group_by_flags(&distinct, choice)
        } else {
            self.find_grid(&distinct).unwrap_or_else(|| self.list(&distinct))
        };
        Grouping {
            copies: grouping.copies + self.runs.len() - distinct.len(),
            ..self.with_runs_apart(grouping, &distinct)
        }
    }

    fn without_loose_files(&self, distinct: &[usize]) -> Vec<usize> {
        let is_loose =
            find_strays(&Vec::from_iter(distinct.iter().map(|run| self.paths[*run].clone())));
        distinct
            .iter()
            .zip(is_loose)
            .filter(|(_, is_loose)| !is_loose)
            .map(|(run, _)| *run)
            .collect()
    }

    /// A dimension may exist only without the few runs in other folders.
    fn group_by_flags(&self, distinct: &[usize], choice: &GroupingChoice) -> Grouping {
        if let Some(grid) = self.find_grid_with_baseline(distinct, choice) {
            return grid;
        }
        let selected = if choice.by == BY_RUN {
            distinct.to_vec()
        } else {
            self.without_loose_files(distinct)
        };
        let grouping = self.group(selected, choice);
        if grouping.problem.is_some()
            && let Some(usual) = runs_at_usual_depth(distinct, &self.paths)
        {
            let without_others = self.group(usual, choice);
            if without_others.problem.is_none() {
                return without_others;
            }
        }
        grouping
    }

    /// A baseline alone changes the order of the groups, and not which runs stand apart.
    fn find_grid_with_baseline(
        &self,
        distinct: &[usize],
        choice: &GroupingChoice,
    ) -> Option<Grouping> {
        if [&choice.by, &choice.across, &choice.repeats].iter().any(|flag| !flag.is_empty()) {
            return None;
        }
        let grouping = self.group(self.find_grid(distinct)?.selected, choice);
        grouping.problem.is_none().then_some(grouping)
    }

    fn find_grid(&self, distinct: &[usize]) -> Option<Grouping> {
        let automatic = GroupingChoice::default();
        let mut grouping = self.group(self.without_loose_files(distinct), &automatic);
        if self.splits_daily_series(&grouping) {
            return Some(
                self.group(grouping.selected, &GroupingChoice { by: BY_RUN.into(), ..automatic }),
            );
        }
        if is_regular(&grouping, self.runs, &self.paths) {
            return Some(grouping);
        }
        if let Some(usual) = runs_at_usual_depth(distinct, &self.paths) {
            grouping = self.group(usual, &automatic);
        }
        if !is_regular(&grouping, self.runs, &self.paths) {
            grouping = self.group(runs_in_filled_lines(&grouping, distinct.len())?, &automatic);
        }
        // Without a second dimension or repeats, any runs would fit.
        let is_grid = grouping.rows.len() > 1 || grouping.names.len() < grouping.selected.len();
        (is_grid && is_regular(&grouping, self.runs, &self.paths)).then_some(grouping)
    }

    /// Whether a change of plan has made groups of runs that are really one series, with one run a day.
    fn splits_daily_series(&self, grouping: &Grouping) -> bool {
        let [row] = &grouping.rows[..] else { return false };
        let runs = grouping.select(self.runs);
        let Some(order) = order_as_series(row.runs.concat(), &runs) else { return false };
        let day_of = |run: usize| start_day(runs[run]);
        let plan_of = |run: usize| runs[run].settings().hash();
        row.runs.len() > 1
            && row.runs.iter().any(|group| group.len() > 1)
            && order.windows(2).all(|pair| day_of(pair[0]) != day_of(pair[1]))
            && order.windows(2).any(|pair| plan_of(pair[0]) != plan_of(pair[1]))
    }

    /// One for each of these runs.
    fn labels(&self, selected: &[usize]) -> Vec<String> {
        let (runs, paths): (Vec<_>, Vec<_>) =
            selected.iter().map(|run| (self.runs[*run], self.paths[*run].clone())).unzip();
        match &paths[..] {
            [only] if !only.is_empty() => vec![below_given_folder(only).into()],
            _ => with_positions(&shortest_labels(&runs, &paths)),
        }
    }

    /// Each run is a group of its own, in the order of the paths.
    fn list(&self, distinct: &[usize]) -> Grouping {
        let grouping = self.group(
            distinct.to_vec(),
            &GroupingChoice { by: BY_RUN.into(), ..GroupingChoice::default() },
        );
        let labels = self.labels(distinct);
        let mut order = Vec::from_iter(0..distinct.len());
        order.sort_by_cached_key(|run| natural_order(&self.paths[distinct[*run]]));
        let reason = match distinct.len() {
            1 => ListReason::OneRun,
            _ if have_different_loads(&grouping, &grouping.select(self.runs)) => {
                ListReason::DifferentLoads
            }
            _ => ListReason::NoGrid,
        };
        Grouping {
            names: order.iter().map(|run| labels[*run].clone()).collect(),
            rows: vec![GroupRow {
                runs: order.iter().map(|run| vec![*run]).collect(),
                ..GroupRow::default()
            }],
            list: Some(RunList { reason, pattern: self.find_fitting_pattern() }),
            across: None,
            copies: 0,
            is_by_single_run: false,
            may_be_series: false,
            ..grouping
        }
    }

    /// A pattern that makes a grid of most runs.
    fn find_fitting_pattern(&self) -> Option<String> {
        candidate_patterns(&self.paths).into_iter().find(|pattern| {
            let choice = GroupingChoice { pattern: pattern.clone(), ..GroupingChoice::default() };
            self.group_by_pattern(&choice).is_ok_and(|grouping| {
                let is_grid = grouping.rows.len() > 1 && grouping.names.len() > 1;
                is_grid
                    && 2 * grouping.selected.len() >= self.runs.len()
                    && is_regular(&grouping, self.runs, &self.paths)
            })
        })
    }

    fn with_runs_apart(&self, grouping: Grouping, distinct: &[usize]) -> Grouping {
        let is_apart = |run: &usize| grouping.selected.binary_search(run).is_err();
        let Some(first) = distinct.iter().find(|run| is_apart(run)) else { return grouping };
        let labelled = distinct.iter().zip(self.labels(distinct)).filter(|(run, _)| is_apart(run));
        let apart =
            Vec::from_iter(labelled.map(|(run, label)| RunApart::new(label, self.runs[*run])));
        let left_out = format!(
            "The comparison omits {} outside of the groups, such as “{}”.",
            format_count_with_noun(apart.len() as u64, "run"),
            below_given_folder(&self.paths[*first])
        );
        Grouping { left_out: Some(left_out), apart, ..grouping }
    }
}

/// Two formats of one run may round its latencies differently by this share.
const MAX_ROUNDING: f64 = 0.01;
/// With this many significant digits in its count, mean and maximum, a summary is not coarse.
const MIN_PRECISE_DIGITS: usize = 9;

/// The `candidates` without those that another one repeats. Of several formats, the most detailed
/// one stays.
fn without_copies(candidates: &[usize], runs: &[&RunView], paths: &[String]) -> Vec<usize> {
    let detail = |run: usize| runs[run].file.source.as_ref().map(|source| source.carries);
    let mut best_first = candidates.to_vec();
    best_first.sort_by_key(|run| detail(*run));
    let mut kept_by_count = BTreeMap::<u64, Vec<usize>>::new();
    for run in best_first {
        let kept = kept_by_count.entry(runs[run].total.issued).or_default();
        let is_copy_of =
            |other: &usize| is_same_run([runs[run], runs[*other]], [&paths[run], &paths[*other]]);
        if !kept.iter().any(is_copy_of) {
            kept.push(run);
        }
    }
    let mut kept = Vec::from_iter(kept_by_count.into_values().flatten());
    kept.sort_unstable();
    kept
}

/// Both have the same number of requests.
fn is_same_run([a, b]: [&RunView; 2], paths: [&String; 2]) -> bool {
    let (Some(of_a), Some(of_b)) = (&a.file.source, &b.file.source) else {
        return a.file.id == b.file.id
            && a.file.started_at == b.file.started_at
            && a.total == b.total;
    };
    if of_a.tool != of_b.tool || a.total.issued == 0 {
        return false;
    }
    if of_a.form != of_b.form {
        let has_same_name =
            paths[0] != paths[1] && RunPath::new(paths[0]) == RunPath::new(paths[1]);
        return has_same_name || have_equal_figures_after_rounding(a, b);
    }
    // Two runs may have equal coarse summaries by chance, but not the same start or the same requests.
    let has_same_start = start_time_us(a).is_some() && start_time_us(a) == start_time_us(b);
    let has_requests =
        of_a.carries == LatencyDetail::Samples && a.file.started_at == b.file.started_at;
    a.total == b.total && (has_same_start || has_requests || has_precise_figures(a))
}

fn has_precise_figures(RunView { total, .. }: &RunView) -> bool {
    let figures = [total.issued, total.cluster.mean_us.round() as u64, total.cluster.max_us];
    let digits = figures.map(|figure| figure.to_string().trim_end_matches('0').len());
    digits.iter().sum::<usize>() >= MIN_PRECISE_DIGITS
}

fn have_equal_figures_after_rounding(a: &RunView, b: &RunView) -> bool {
    let is_close = |a: f64, b: f64| a > 0.0 && (a - b).abs() <= MAX_ROUNDING * a;
    let of_a = &a.total.cluster;
    let of_b = &b.total.cluster;
    a.total.errors() == b.total.errors()
        && is_close(of_a.mean_us, of_b.mean_us)
        && is_close(of_a.max_us as f64, of_b.max_us as f64)
}

/// For each run, whether it is one of a few files that lie beside the folders of the others.
fn find_strays(paths: &[String]) -> Vec<bool> {
    const MAX_STRAY_SHARE: f64 = 0.2;
    let parts = Vec::from_iter(paths.iter().map(|path| RunPath::new(path)));
    let depth = common_depth(&parts);
    let is_beside = |path: &RunPath| path.folders.len() == depth;
    let folder_count =
        level_count(&levels_of(parts.iter().filter_map(|path| path.folders.get(depth))));
    let beside_count = parts.iter().filter(|path| is_beside(path)).count();
    let is_one_folder = depth > 0 || paths.iter().all(|path| path.starts_with("./"));
    let has_strays = is_one_folder
        && folder_count > 1
        && beside_count as f64 <= MAX_STRAY_SHARE * paths.len() as f64
        && !parts.iter().any(|path| is_beside(path) && is_baseline_name(path.file));
    let was_named = |path: &String| {
        paths.iter().any(|other| other.contains(GIVEN_FOLDER_END))
            && !path.contains(GIVEN_FOLDER_END)
    };
    parts
        .iter()
        .zip(paths)
        .map(|(part, path)| has_strays && is_beside(part) && !was_named(path))
        .collect()
}

/// At most this share of the runs may stand apart from a grid.
const MAX_SHARE_APART: f64 = 0.25;

/// The runs at the usual depth of folders. `None` unless only a few are at another.
fn runs_at_usual_depth(selected: &[usize], paths: &[String]) -> Option<Vec<usize>> {
    let mut by_depth = BTreeMap::<usize, Vec<usize>>::new();
    for run in selected {
        by_depth.entry(RunPath::new(&paths[*run]).folders.len()).or_default().push(*run);
    }
    if_few_are_missing(by_depth.into_values().max_by_key(Vec::len)?, selected.len())
}

/// The runs of the groups and rows that are at least half filled. `None` unless only a few of the
/// `total` runs are not among them.
fn runs_in_filled_lines(grouping: &Grouping, total: usize) -> Option<Vec<usize>> {
    let rows = &grouping.rows;
    let is_filled_group = |group: &usize| {
        2 * rows.iter().filter(|row| !row.runs[*group].is_empty()).count() >= rows.len()
    };
    let groups = Vec::from_iter((0..grouping.names.len()).filter(is_filled_group));
    let mut kept = Vec::new();
    for row in rows {
        let cells = Vec::from_iter(
            groups.iter().map(|group| &row.runs[*group]).filter(|runs| !runs.is_empty()),
        );
        if cells.len() > 1 && 2 * cells.len() >= groups.len() {
            kept.extend(cells.into_iter().flatten().map(|run| grouping.selected[*run]));
        }
    }
    kept.sort_unstable();
    if_few_are_missing(kept, total)
}

fn if_few_are_missing(kept: Vec<usize>, total: usize) -> Option<Vec<usize>> {
    let missing = total - kept.len();
    (missing > 0 && missing as f64 <= MAX_SHARE_APART * total as f64).then_some(kept)
}

/// A grid is nearly complete if this share of its cells has runs.
const MIN_FILLED_SHARE: f64 = 0.75;

/// Whether the files state different clients or rates.
fn have_different_loads(grouping: &Grouping, runs: &[&RunView]) -> bool {
    let mut dimensions = grouping.dimensions.iter().flat_map(Dimension::members);
    let clients = Vec::from_iter(runs.iter().map(|run| run.file.concurrency.clients));
    let mut known = clients.iter().filter(|count| **count > 0);
    let has_other_clients = known.next().is_some_and(|first| known.any(|other| other != first));
    // If all files have their clients and that is no dimension, they are a measured peak.
    let are_clients_a_setting = has_other_clients && clients.contains(&0);
    let has_load_dimension = dimensions.any(|dimension| {
        dimension.kind == DimensionKind::Load && dimension.has_different_known_values()
    });
    has_load_dimension || are_clients_a_setting
}

/// Decides whether runs are regular enough for groups. Otherwise they are only listed.
///
/// Both lists have one entry per given run.
fn is_regular(grouping: &Grouping, all_runs: &[&RunView], all_paths: &[String]) -> bool {
    let runs = grouping.select(all_runs);
    let paths = grouping.select(all_paths);
    let has_names = grouping.dimensions.iter().any(Dimension::is_label);
    // fwit's own sweeps may be incomplete, and its runs state all their differences.
    let are_own = runs.iter().all(|run| run.file.source.is_none());
    let are_many_named = runs.len() > MAX_COMPARED_RUNS && has_names;
    if are_own && !are_many_named {
        return runs.len() > 1 || all_runs.len() == 1;
    }

    let cells = Vec::from_iter(grouping.rows.iter().flat_map(|row| &row.runs));
    if runs.len() < 2 || cells.iter().any(|cell| are_unlikely_repeats(cell, &runs, &paths)) {
        return false;
    }
    if grouping.rows.len() > 1 {
        let filled = cells.iter().filter(|runs| !runs.is_empty()).count();
        return filled as f64 >= MIN_FILLED_SHARE * cells.len() as f64;
    }
    grouping.names.len() <= 2 || can_be_ranked(grouping, &runs)
}

/// Whether the groups of a single row have one load and one tool, and have names or form a series.
fn can_be_ranked(grouping: &Grouping, runs: &[&RunView]) -> bool {
    let stating_clients = runs.iter().filter(|run| run.file.concurrency.clients > 0).count();
    let may_have_other_loads =
        (1..runs.len()).contains(&stating_clients) || have_different_loads(grouping, runs);
    let has_other_tools = grouping.dimensions.iter().any(|dimension| dimension.is_called("tool"));
    let is_unnamed = grouping.dimensions.is_empty() && runs.len() > MAX_COMPARED_RUNS;
    let is_identifiable = !is_unnamed || grouping.may_be_series;
    !may_have_other_loads && !has_other_tools && is_identifiable
}

/// Outputs in one file whose rates differ widely probably differ in a load that they don't print,
/// unless their headings number them.
fn are_unlikely_repeats(cell: &[usize], runs: &[&RunView], paths: &[String]) -> bool {
    const MAX_RATIO: f64 = 1.5;
    let is_far_above = |a: &usize, b: &usize| {
        runs[*a].file.source.is_some()
            && describe_load(runs[*a]).is_empty()
            && paths[*a] == paths[*b]
            && runs[*a].file.name == runs[*b].file.name
            && runs[*a].total.rate_per_s > MAX_RATIO * runs[*b].total.rate_per_s
    };
    cell.iter().any(|a| cell.iter().any(|b| is_far_above(a, b)))
}
