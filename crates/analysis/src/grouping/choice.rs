//! Chooses the runs of a comparison, and whether they are grouped or listed: first by the user's
//! pattern and flags, and otherwise by how regular they are.

use fwit_run_file::text_format::format_count_with_noun;

use super::copies::without_copies;
use super::dimensions::PatternMatches;
use super::labels::shortest_labels;
use super::layout::{BY_RUN, GroupRow, Grouping, GroupingChoice, ListReason, RunApart, RunList};
use super::names::natural_order;
use super::numbering::with_positions;
use super::origin::start_day;
use super::paths::{below_given_folder, source_path};
use super::pattern::{PathMatch, PathPattern};
use super::pattern_guess::candidate_patterns;
use super::regular_subset::{runs_at_usual_depth, runs_in_filled_lines};
use super::regularity::{have_different_loads, is_regular};
use super::strays::find_strays;
use crate::judgement::series::order_as_series;
use crate::run::intervals::settings_hash;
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
        let plan_of = |run: usize| settings_hash(&runs[run].file.plan);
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
