//! Recognizes the runs of a sweep by the names of their files.

use super::RunGroup;

/// A file named like `07-name-ID.fwit.json`. Files sort in the order in which a sweep writes them.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NumberedFile {
    /// The time with which its ID begins.
    started: String,
    number: u32,
    id: String,
}

impl NumberedFile {
    fn parse(id: String, file_name: &str) -> Option<NumberedFile> {
        const ID_TIME_CHARS: usize = "20261230-203648".len();
        const MIN_DIGITS: usize = 2;
        let (digits, _) = file_name.strip_suffix(&format!("-{id}.fwit.json"))?.split_once('-')?;
        let number = digits.parse::<u32>().ok().filter(|_| digits.len() >= MIN_DIGITS)?;
        Some(NumberedFile { started: id.get(..ID_TIME_CHARS)?.to_owned(), number, id })
    }
}

/// One group for each sweep whose files are among these. `runs` are IDs with the names of their
/// files.
pub fn group_sweep_files<'a>(runs: impl Iterator<Item = (String, &'a str)>) -> Vec<RunGroup> {
    let mut files =
        Vec::from_iter(runs.filter_map(|(id, file_name)| NumberedFile::parse(id, file_name)));
    files.sort();
    // A run's own name may begin with a number too, but hardly with the next one.
    let sweeps = files.chunk_by(|earlier, later| later.number == earlier.number + 1);
    let group = |files: &[NumberedFile]| RunGroup {
        ids: files.iter().map(|file| file.id.clone()).collect(),
        ..RunGroup::default()
    };
    sweeps.filter(|files| files.len() > 1).map(group).collect()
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
}
