//! Matches paths against the user's pattern, such as `{stack}{users}users/run-{repeat}/*`.

use std::collections::{BTreeMap, BTreeSet};

use fwit_run_file::import_source::file_stem;

use super::names::{Boundary, GIVEN_FOLDER_END, RunPath, boundary_at, common_depth};

pub(super) const REPEAT_NAME: &str = "repeat";
/// With these bounds, matching takes a few million steps at most.
const MAX_PIECES: usize = 40;
const MAX_PATH_BYTES: usize = 1_000;

#[derive(Debug)]
enum Piece {
    Text(String),
    Name,
    /// `*`, or `**`, which crosses folders.
    Any {
        crosses_folders: bool,
    },
}

#[derive(Debug)]
pub(super) struct PathPattern {
    pieces: Vec<Piece>,
    pub names: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PathMatch {
    /// One for each name of the pattern.
    pub values: Vec<String>,
    /// The rest of the path: the folders above the match, and what `*` has matched or lies below.
    pub above: String,
    pub unnamed: String,
}

impl PathPattern {
    /// Whether a `*` follows this piece within the same folder or file name.
    fn is_before_any(&self, index: usize) -> bool {
        let ends_folder = |piece: &&Piece| matches!(piece, Piece::Text(text) if text.contains('/'));
        let mut later = self.pieces[index + 1..].iter().take_while(|piece| !ends_folder(piece));
        later.any(|piece| matches!(piece, Piece::Any { .. }))
    }

    /// Where each piece from `index` on ends, the last one first. `failed` has the starts that
    /// were tried.
    fn find_ends(
        &self,
        path: &str,
        index: usize,
        start: usize,
        failed: &mut BTreeSet<(usize, usize)>,
    ) -> Option<Vec<usize>> {
        let rest = &path[start..];
        if index == self.pieces.len() {
            return (rest.is_empty() || rest.starts_with('/')).then(Vec::new);
        }
        if !failed.insert((index, start)) {
            return None;
        }
        let ends = self.candidate_ends(path, index, start);
        ends.into_iter().filter(|end| path.is_char_boundary(*end)).find_map(|end| {
            let mut ends = self.find_ends(path, index + 1, end, failed)?;
            ends.push(end);
            Some(ends)
        })
    }

    /// Where the piece with this index may end if it begins at `start`, the preferred end first.
    fn candidate_ends(&self, path: &str, index: usize, start: usize) -> Vec<usize> {
        let piece = &self.pieces[index];
        let rest = &path[start..];
        let folder_end = start + rest.find('/').unwrap_or(rest.len());
        let mut ends = match piece {
            Piece::Text(text) => Vec::from_iter(rest.starts_with(text).then(|| start + text.len())),
            Piece::Any { crosses_folders: true } => (start..=path.len()).rev().collect(),
            Piece::Any { .. } => (start..=folder_end).rev().collect(),
            // A word is as long as possible, unless a `*` can take the rest.
            Piece::Name
                if rest.starts_with(|c: char| c.is_ascii_digit()) || self.is_before_any(index) =>
            {
                (start + 1..=folder_end).collect()
            }
            Piece::Name => (start + 1..=folder_end).rev().collect(),
        };
        if let (Piece::Name, Some(Piece::Name | Piece::Any { .. })) =
            (piece, self.pieces.get(index + 1))
        {
            ends.retain(|end| {
                *end == folder_end || boundary_at(path, *end) == Some(Boundary::Digits)
            });
        }
        ends
    }

    /// A pattern may end at a folder, and may leave out the file's extensions.
    fn match_path(&self, above: &str, path: &str) -> Option<PathMatch> {
        if path.len() > MAX_PATH_BYTES {
            return None;
        }
        let name_start = path.rfind('/').map_or(0, |at| at + 1);
        let short = path
            .get(..name_start + file_stem(path).trim_end_matches(".fwit").len())
            .unwrap_or(path);
        let (path, ends) = [short, path]
            .into_iter()
            .find_map(|path| Some((path, self.find_ends(path, 0, 0, &mut BTreeSet::new())?)))?;
        let mut values = Vec::new();
        let mut unnamed = Vec::new();
        let mut start = 0;
        for (piece, end) in self.pieces.iter().zip(ends.into_iter().rev()) {
            match piece {
                Piece::Text(_) => {}
                Piece::Name => values.push(path[start..end].into()),
                Piece::Any { .. } => unnamed.push(&path[start..end]),
            }
            start = end;
        }
        Some(PathMatch { values, above: above.into(), unnamed: unnamed.join("/") + &path[start..] })
    }

    /// Matches below the given folder, or else from the nearest common folder where two paths do.
    pub fn match_paths(&self, paths: &[String]) -> Vec<Option<PathMatch>> {
        let below_given = paths.iter().map(|path| {
            let (above, below) = path.rsplit_once(GIVEN_FOLDER_END)?;
            self.match_path(above, below)
        });
        let from_depth = |depth: usize| {
            Vec::from_iter(paths.iter().map(|path| {
                let parts = Vec::from_iter(
                    path.split(['/', '\\']).filter(|part| !["", "."].contains(part)),
                );
                self.match_path("", &parts.get(depth..)?.join("/"))
            }))
        };
        let depth = common_depth(&Vec::from_iter(paths.iter().map(|path| RunPath::new(path))));
        let match_count = |matches: &Vec<Option<PathMatch>>| matches.iter().flatten().count();
        let mut best = Vec::from_iter(below_given);
        for depth in (0..=depth).rev() {
            if match_count(&best) < 2 {
                best = std::cmp::max_by_key(from_depth(depth), best, match_count);
            }
        }
        best
    }

    /// Parses the user's pattern for paths.
    pub fn parse(text: &str) -> Result<PathPattern, String> {
        let mut pattern = PathPattern { pieces: Vec::new(), names: Vec::new() };
        let mut rest = text.trim().trim_start_matches("./").trim_matches('/');
        while !rest.is_empty() {
            rest = pattern.parse_piece(rest)?;
        }
        if pattern.pieces.len() > MAX_PIECES {
            return Err(format!("The pattern has more than {MAX_PIECES} parts. Write * for some."));
        }
        Ok(pattern)
    }

    /// Adds the piece at the start of `text`, and returns what follows it.
    fn parse_piece<'a>(&mut self, text: &'a str) -> Result<&'a str, String> {
        const ADVICE: &str = "Write names in braces, as in {stack}-{users}/run-{repeat}/*.";
        if text.starts_with('*') {
            self.pieces.push(Piece::Any { crosses_folders: text.starts_with("**") });
            return Ok(text.trim_start_matches('*'));
        }
        let Some(after_brace) = text.strip_prefix('{') else {
            let (literal, rest) = text.split_at(text.find(['{', '*']).unwrap_or(text.len()));
            self.pieces.push(Piece::Text(literal.into()));
            return Ok(rest);
        };
        let Some((name, rest)) =
            after_brace.split_once('}').filter(|(name, _)| is_valid_name(name))
        else {
            return Err(format!("The pattern has no valid name at “{text}”. {ADVICE}"));
        };
        if self.names.iter().any(|known| known == name) {
            return Err(format!("The pattern has {{{name}}} twice. Write * for one of them."));
        }
        self.names.push(name.into());
        self.pieces.push(Piece::Name);
        Ok(rest)
    }
}

#[cfg(test)]
#[test]
fn names_split_at_literals_and_where_letters_meet_digits() {
    for (pattern, path, values) in [
        ("{stack}{users}users/run-{repeat}/*", "mvc100users/run-2/js/stats.json", "mvc|100|2"),
        ("{stack}{users}users", "h2o100users.txt", "h2o|100"),
        ("{users}{stack}", "100h2o.txt", "100|h2o"),
        ("{stack}-{users}.txt", "spring-mvc-100.txt", "spring-mvc|100"),
        ("{users}-{stack}", "100-spring-mvc/out.txt", "100|spring-mvc"),
        ("{stack}{version}_*", "pg15.2_é.log", "pg|15.2"),
        ("**/{stack}_stats.csv", "a/b/oak_stats.csv", "oak"),
        ("{api}-{test}-*.json", "grpc-load-20260101-1200.json", "grpc|load"),
        ("{stack}{users}", "oak.txt", ""),
        ("{stack}/*", "oak.txt", ""),
    ] {
        let found = PathPattern::parse(pattern).unwrap().match_path("", path);
        assert_eq!(found.unwrap_or_default().values.join("|"), values, "{pattern}");
    }
    for pattern in ["{a", "{}", "{a}/{a}", "{a/b}"] {
        assert!(PathPattern::parse(pattern).is_err(), "{pattern}");
    }
}

fn is_valid_name(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_- ".contains(c))
}

/// Patterns that may describe most of the paths: by their folders, and by the words of their files.
pub(super) fn candidate_patterns(paths: &[String]) -> Vec<String> {
    const NAMES: [&str; 4] = ["{group}", "{row}", "{row2}", "{row3}"];
    let parts = Vec::from_iter(paths.iter().map(|path| RunPath::new(path)));
    let shared = common_depth(&parts);
    let shape = |path: &RunPath| {
        let separators = String::from_iter(path.file.chars().filter(|c| "-_".contains(*c)));
        (path.folders.len() - shared, separators)
    };
    let mut counts = BTreeMap::<_, usize>::new();
    parts.iter().for_each(|path| *counts.entry(shape(path)).or_default() += 1);
    let Some(((depth, separators), _)) = counts.into_iter().max_by_key(|(_, count)| *count) else {
        return Vec::new();
    };

    let pattern = if depth > 0 {
        NAMES.get(..depth).map(|names| names.join("/") + "/*")
    } else if separators.is_empty() {
        None
    } else {
        NAMES.get(..=separators.len()).map(|names| interleave(names, &separators))
    };
    Vec::from_iter(pattern)
}

/// Puts one character of `separators` between each two names.
fn interleave(names: &[&str], separators: &str) -> String {
    let mut separators = separators.chars();
    let mut text = String::new();
    for name in names {
        text.push_str(name);
        text.extend(separators.next());
    }
    text
}
