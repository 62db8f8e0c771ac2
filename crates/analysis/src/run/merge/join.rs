//! Joins the files of `fwit run --part` into runs. Only the sums are kept, so memory does not grow
//! with the length of each further part.
//!
//! Invariant: if the files are not exactly the planned parts, the joined run has a problem, and so
//! can't pass.

use std::collections::BTreeMap;

use fwit_plan::plan::validate_plan;
use fwit_run_file::format::RunFile;
use fwit_run_file::labels::UserLabels;
use fwit_run_file::parts::{JoinedParts, PartOfRun};
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::warning::WarningKind;

use super::validate::{PlanMismatch, find_plan_mismatch};
use super::{ClockOffset, MergeError, RunMerger, RunPart};

/// The starts of the parts may differ by this share of the measured time.
const MAX_SKEW_SHARE: f64 = 0.2;
/// In a short run they may differ by this much, as long as the parts overlap at all, s.
const MIN_ALLOWED_SKEW_S: f64 = 0.5;
const MAX_RUN_ID_CHARS: usize = 40;

/// Collects the parts of any number of runs, in any order.
#[derive(Debug, Default)]
pub struct PartJoiner {
    /// In the order of their first parts.
    runs: Vec<PartialRun>,
}

#[derive(Debug)]
struct PartialRun {
    /// All parts must agree with it.
    first: PartOfRun,
    labels: UserLabels,
    merger: RunMerger,
    problems: Vec<String>,
    /// By the number of each late part, s.
    delays_s: BTreeMap<u32, f64>,
}

impl PartJoiner {
    pub fn run_count(&self) -> usize {
        self.runs.len()
    }

    /// # Errors
    /// The first part of a run has a plan that can't be split. The error is a full sentence.
    pub fn add(&mut self, part: &PartOfRun, file: RunFile) -> Result<(), String> {
        let is_same_run = |run: &PartialRun| {
            (&run.first.run_id, &run.first.start_at) == (&part.run_id, &part.start_at)
        };
        let index = self.runs.iter().position(is_same_run).unwrap_or(self.runs.len());
        if index == self.runs.len() {
            self.runs.push(PartialRun::new(part.clone(), file.labels.clone())?);
        }
        let run = &mut self.runs[index];
        if let Err(problem) = run.add(part, file) {
            run.problems.push(format!("part {} {problem}", part.number));
        }
        Ok(())
    }

    /// A run has an error, as a full sentence, if none of its parts can be used.
    pub fn into_runs(self) -> impl Iterator<Item = Result<RunFile, String>> {
        self.runs.into_iter().map(PartialRun::finish)
    }
}

impl PartialRun {
    fn new(first: PartOfRun, labels: UserLabels) -> Result<PartialRun, String> {
        let plan = validate_plan(&first.plan).map_err(|problems| {
            let problem = problems.first().map(ToString::to_string).unwrap_or_default();
            format!("The plan in “part_of” is damaged: {problem}")
        })?;
        let merger =
            RunMerger::for_native_parts(&plan, first.count).map_err(|error| error.to_string())?;
        Ok(PartialRun { first, labels, merger, problems: Vec::new(), delays_s: BTreeMap::new() })
    }

    /// The error continues “part 3”.
    fn add(&mut self, part: &PartOfRun, file: RunFile) -> Result<(), String> {
        if part.count != self.first.count || !(1..=part.count).contains(&part.number) {
            return Err(format!("of {} is not one of {} parts", part.count, self.first.count));
        }
        if let Some(PlanMismatch { field, found, expected }) =
            find_plan_mismatch(&part.plan, &self.first.plan)
        {
            let first = self.first.number;
            return Err(format!(
                "has another plan than part {first}: {field} is {found}, not {expected}"
            ));
        }
        let delay_s = part.start_delay_s(&file.started_at);
        let added = self.merger.add_part(RunPart {
            number: part.number - 1,
            name: format!("part {}", part.number),
            clock: ClockOffset::default(),
            error: match file.thresholds.iter().find(|threshold| threshold.stopped) {
                Some(threshold) => Some(format!("“{}” ended it", threshold.text)),
                None => (file.ended == RunEndReason::Stopped).then(|| "it was stopped".into()),
            },
            run: file,
        });
        added.map_err(|error| match error {
            MergeError::UnexpectedPart { .. } => "is there twice, and counts once".to_owned(),
            MergeError::Mismatch { reason, .. } => format!("is left out: {reason}"),
            MergeError::Damaged { error, .. } => format!("is damaged: {error}"),
            other => format!("is left out: {other}"),
        })?;
        self.delays_s.extend(delay_s.map(|delay_s| (part.number, delay_s)));
        Ok(())
    }

    fn finish(mut self) -> Result<RunFile, String> {
        let PartOfRun { run_id, start_at, .. } = self.first;
        self.problems.sort();
        self.problems.dedup();
        let unfinished = self.merger.parts().added().filter(|(part, _)| !part.is_complete());
        self.problems.extend(unfinished.map(|(part, _)| format!("{} did not finish", part.name)));
        self.problems.extend(describe_little_overlap(&self.merger));
        let missing = self.merger.parts().pending();
        self.problems.extend(describe_missing(&missing, self.first.count));
        let failure =
            format!("The parts of “{run_id}” can't be joined: {}.", self.problems.join("; "));
        for index in missing {
            let name = format!("part {}", index + 1);
            self.merger
                .mark_part_lost(index, &name, "its file is missing or left out")
                .map_err(|_| &failure)?;
        }
        let id = joined_run_id(&run_id, &start_at);
        let joined = JoinedParts { run_id, start_at, problems: self.problems };
        let mut file = self.merger.into_run(&id, Some(joined)).map_err(|_| failure)?;
        file.labels = self.labels;
        if let Some(hint) = describe_delays(&self.delays_s) {
            file.health.add_hint(WarningKind::BrowserStartSkew, hint);
        }
        Ok(file)
    }
}

/// `indexes` count from 0.
fn describe_missing(indexes: &[u32], count: u32) -> Option<String> {
    const MAX_LISTED: usize = 8;
    let numbers =
        Vec::from_iter(indexes.iter().take(MAX_LISTED).map(|index| (index + 1).to_string()));
    let more = if indexes.len() > MAX_LISTED { ", …" } else { "" };
    match &numbers[..] {
        [] => None,
        [only] => Some(format!("part {only} of {count} is missing")),
        _ => Some(format!(
            "{} of {count} parts are missing ({}{more})",
            indexes.len(),
            numbers.join(", ")
        )),
    }
}

fn describe_little_overlap(merger: &RunMerger) -> Option<String> {
    let (first, first_us) = merger.parts().added().min_by_key(|(_, start_us)| *start_us)?;
    let (last, last_us) = merger.parts().added().max_by_key(|(_, start_us)| *start_us)?;
    let measured_s = merger.parts().added().map(|(part, _)| part.measured_s).fold(0.0, f64::max);
    let skew_s = last_us.abs_diff(first_us) as f64 / 1e6;
    let allowed_s = (MAX_SKEW_SHARE * measured_s).max(MIN_ALLOWED_SKEW_S.min(measured_s));
    (skew_s > allowed_s).then(|| {
        format!(
            "the parts overlap too little: {} began {skew_s:.2} s after {}, in a run of {measured_s:.2} s",
            last.name, first.name
        )
    })
}

fn describe_delays(delays_s: &BTreeMap<u32, f64>) -> Option<String> {
    let (number, delay_s) = delays_s.iter().max_by(|a, b| a.1.total_cmp(b.1))?;
    Some(match delays_s.len() {
        1 => format!("Part {number} began {delay_s:.1} s late."),
        count => format!("{count} parts began late, part {number} by {delay_s:.1} s."),
    })
}

/// Like the ID of any run, it begins with the time: `20270104-120000-nightly`.
fn joined_run_id(run_id: &str, start_at: &str) -> String {
    let digits = String::from_iter(start_at.chars().filter(char::is_ascii_digit).take(14));
    let (date, time) = digits.split_at(digits.len().min(8));
    let safe = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    format!("{date}-{time}-{}", String::from_iter(run_id.chars().take(MAX_RUN_ID_CHARS).map(safe)))
}
