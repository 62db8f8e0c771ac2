//! Recognizes the runs of a sweep by the names of their files.

use std::collections::{BTreeMap, BTreeSet};

use fwit_run_file::run_id::time_of_id_us;

use super::RunGroup;

/// The runs of a sweep follow each other. A gap ends it if it exceeds the usual one by both of these.
const PAUSE_FACTOR: i64 = 10;
const MIN_PAUSE_US: i64 = 60_000_000;

/// A file named like `07-name-ID.fwit.json`. The number is that of its combination of settings,
/// which a sweep runs in a random order, and may repeat.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NumberedFile<'a> {
    started_us: i64,
    number: usize,
    name: &'a str,
    id: String,
}

impl NumberedFile<'_> {
    fn parse(id: String, file_name: &str) -> Option<NumberedFile<'_>> {
        const MIN_DIGITS: usize = 2;
        let (digits, name) =
            file_name.strip_suffix(&format!("-{id}.fwit.json"))?.split_once('-')?;
        let number = digits.parse().ok().filter(|_| digits.len() >= MIN_DIGITS)?;
        Some(NumberedFile { started_us: time_of_id_us(&id)?, number, name, id })
    }
}

/// One group for each sweep whose files are among these. `runs` are IDs with the names of their
/// files.
pub fn group_sweep_files<'a>(runs: impl Iterator<Item = (String, &'a str)>) -> Vec<RunGroup> {
    let mut files =
        Vec::from_iter(runs.filter_map(|(id, file_name)| NumberedFile::parse(id, file_name)));
    // A run's own name may begin with a number too, but hardly with 0 or with the next one.
    let numbers = BTreeSet::from_iter(files.iter().map(|file| file.number));
    files.retain(|file| file.number < 10 || numbers.contains(&(file.number - 1)));
    files.sort();

    let mut groups = Vec::new();
    let mut pending = vec![&mut files[..]];
    while let Some(files) = pending.pop() {
        if let Some(index) = start_of_another_sweep(files) {
            let (earlier, later) = files.split_at_mut(index);
            pending.extend([later, earlier]);
        } else if files.len() > 1 {
            files.sort_by_key(|file| file.number);
            let ids = files.iter().map(|file| file.id.clone()).collect();
            groups.push(RunGroup { ids, ..RunGroup::default() });
        }
    }
    groups
}

/// `files` are in the order of time. `None` if they are all of one sweep.
fn start_of_another_sweep(files: &[NumberedFile]) -> Option<usize> {
    let gap_before = |index: &usize| files[*index].started_us - files[index - 1].started_us;
    let mut by_gap = Vec::from_iter(1..files.len());
    by_gap.sort_by_key(gap_before);
    let longest = *by_gap.last()?;
    let usual_gap_us = gap_before(&by_gap[(by_gap.len() - 1) / 2]);
    if gap_before(&longest) > PAUSE_FACTOR * usual_gap_us + MIN_PAUSE_US {
        return Some(longest);
    }
    // Within a sweep, a number always has the same name.
    let mut latest = BTreeMap::new();
    files.iter().enumerate().find_map(|(index, file)| {
        let earlier = latest
            .insert(file.number, index)
            .filter(|earlier| files[*earlier].name != file.name)?;
        (earlier + 1..=index).max_by_key(gap_before)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_each_sweep_form_a_group() {
        let files = [
            (2, "100001-b"),
            (1, "100001-z"),
            (3, "100009-c"),
            (1, "110000-d"),
            (2, "110005-e"),
            (50, "120000-f"),
        ]
        .map(|(number, id)| {
            (format!("20261230-{id}"), format!("{number:02}-clients-20261230-{id}.fwit.json"))
        });
        let groups = group_sweep_files(files.iter().map(|(id, name)| (id.clone(), name.as_str())));
        let ends = |group: &RunGroup| {
            String::from_iter(group.ids.iter().filter_map(|id| id.chars().last()))
        };
        assert_eq!(Vec::from_iter(groups.iter().map(ends)), ["zbc", "de"]);
    }

    #[test]
    fn shuffled_and_repeated_runs_stay_together() {
        let runs = [
            (0, "03-a"),
            (5, "01-a"),
            (10, "02-a"),
            (15, "02-a"),
            (20, "03-a"),
            (25, "01-a"),
            (35, "04-b"),
            (40, "02-b"),
            (45, "01-b"),
            (50, "03-b"),
        ];
        let files = runs.map(|(second, name)| {
            let id = format!("20261230-1000{second:02}-x");
            (format!("{name}-{id}.fwit.json"), id)
        });
        let groups = group_sweep_files(files.iter().map(|(name, id)| (id.clone(), name.as_str())));
        assert_eq!(Vec::from_iter(groups.iter().map(|group| group.ids.len())), [6, 4]);
    }
}
