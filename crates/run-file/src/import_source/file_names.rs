//! Finds the part of an imported file's path that names its run.

/// Extensions of importable files. Any other dot is part of the name, as in `shop-v1.2`.
const KNOWN_EXTENSIONS: [&str; 20] = [
    "jtl", "csv", "tsv", "json", "jsonl", "ndjson", "xml", "log", "txt", "out", "md", "html",
    "hlog", "hgrm", "hdr", "gz", "zst", "zip", "tar", "tgz",
];

/// A file's name without its extensions.
pub fn file_stem(file: &str) -> &str {
    let name = file.rsplit(['/', '\\']).next().unwrap_or(file);
    let mut stem = name;
    while let Some((before, end)) = stem.rsplit_once('.')
        && !before.is_empty()
        && KNOWN_EXTENSIONS.iter().any(|known| end.eq_ignore_ascii_case(known))
    {
        stem = before;
    }
    stem
}

/// The ends of the names of the files that Locust and Gatling write for one run.
const RUN_FILE_SUFFIXES: [&str; 9] = [
    "_stats_history.csv",
    "_stats.csv",
    "_failures.csv",
    "_exceptions.csv",
    "_requests.csv",
    "_distribution.csv",
    "simulation.log",
    "js/stats.json",
    "js/global_stats.json",
];

/// The start of a path that all files of a run share: `out/oak` for `out/oak_stats.csv`, and
/// `oak/` for `oak/js/stats.json`. `None` if its tool writes a single file.
pub fn path_of_run(file: &str) -> Option<&str> {
    RUN_FILE_SUFFIXES.iter().find_map(|suffix| {
        let run = file.strip_suffix(suffix)?;
        // Locust appends to a name that the user chose. Gatling's names are whole path segments.
        let is_appended = suffix.starts_with('_');
        let is_whole_segment = run.is_empty() || run.ends_with('/');
        (is_appended || is_whole_segment).then_some(run)
    })
}
