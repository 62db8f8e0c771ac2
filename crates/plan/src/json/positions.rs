//! Finds the paths and lines of the values in a JSON text, for error messages. This is only done
//! after an error: deserializers that track the path of every value take three times as long.

use std::collections::BTreeSet;

/// One step of a path.
enum PathSegment<'t> {
    /// In the object that begins at this offset, at this key; no key yet before the first one.
    Key(usize, &'t [u8]),
    /// In a list, at this index.
    Index(usize),
}

/// Calls `visit` with the path and the offset of each key and each list item. Returns the path at
/// the end of the text.
fn scan<'t>(
    text: &'t [u8],
    visit: &mut dyn FnMut(&[PathSegment<'t>], usize),
) -> Vec<PathSegment<'t>> {
    let mut path = Vec::new();
    let mut at = 0;
    let mut is_key = false;
    let mut is_item = false;
    while let Some(byte) = text.get(at) {
        if !byte.is_ascii_whitespace() && std::mem::take(&mut is_item) && *byte != b']' {
            visit(&path, at);
        }
        at += 1;
        match byte {
            b'{' => {
                path.push(PathSegment::Key(at, b""));
                is_key = true;
            }
            b'[' => {
                path.push(PathSegment::Index(0));
                is_item = true;
            }
            b'}' | b']' => drop(path.pop()),
            b':' => is_key = false,
            b',' => match path.last_mut() {
                Some(PathSegment::Index(index)) => (*index, is_item) = (*index + 1, true),
                _ => is_key = true,
            },
            b'"' => {
                let from = at;
                at = end_of_string(text, at);
                if let (true, Some(PathSegment::Key(_, key))) = (is_key, path.last_mut()) {
                    *key = text.get(from..at).unwrap_or_default();
                    visit(&path, from);
                }
                at += 1;
            }
            _ => {}
        }
    }
    path
}

fn format_path(path: &[PathSegment]) -> String {
    let mut out = String::new();
    for step in path {
        match step {
            PathSegment::Key(_, b"") => {}
            PathSegment::Key(_, key) => {
                out.push_str(if out.is_empty() { "" } else { "." });
                out.push_str(&String::from_utf8_lossy(key));
            }
            PathSegment::Index(index) => out.push_str(&format!("[{index}]")),
        }
    }
    out
}

fn line_at(text: &[u8], offset: usize) -> usize {
    1 + text.iter().take(offset).filter(|byte| **byte == b'\n').count()
}

/// The path of the value that ends at a position: `leaves[1].a`; empty at the top.
pub(super) fn field_path_at(text: &[u8], line: usize, column: usize) -> String {
    let before = text.split_inclusive(|byte| *byte == b'\n').take(line.saturating_sub(1));
    let end = before.map(<[u8]>::len).sum::<usize>().saturating_add(column).min(text.len());
    format_path(&scan(text.get(..end).unwrap_or_default(), &mut |_, _| ()))
}

/// The line of the field `leaves.1.a`, or else of its closest parent that the text has.
pub fn line_of_field(text: &[u8], field: &str) -> Option<usize> {
    let mut best = None;
    let field = format!("{field}.");
    scan(text, &mut |path, offset| {
        let rest = path.iter().try_fold(field.as_bytes(), |rest, step| {
            match step {
                PathSegment::Key(_, key) => rest.strip_prefix(*key),
                PathSegment::Index(index) => rest.strip_prefix(index.to_string().as_bytes()),
            }?
            .strip_prefix(b".")
        });
        best = best.max(rest.map(|_| (path.len(), offset)));
    });
    best.map(|(_, offset)| line_at(text, offset))
}

/// The path of the first field that an object has twice.
pub fn find_duplicate_field(text: &[u8]) -> Option<String> {
    let mut seen = BTreeSet::new();
    let mut duplicate = None;
    scan(text, &mut |path, _| {
        if let Some(PathSegment::Key(object, key)) = path.last()
            && !seen.insert((*object, *key))
        {
            duplicate.get_or_insert_with(|| format_path(path));
        }
    });
    duplicate
}

/// The keys of the outermost object. The text may be truncated.
pub fn top_level_keys(text: &[u8]) -> Vec<&[u8]> {
    let mut keys = Vec::new();
    scan(text, &mut |path, _| {
        if let [PathSegment::Key(_, key)] = path {
            keys.push(*key);
        }
    });
    keys
}

/// The offset of the quote that closes a string whose content begins at `at`. Without one, it is at
/// or beyond the end of the text.
pub(super) fn end_of_string(text: &[u8], mut at: usize) -> usize {
    while let Some(byte) = text.get(at).filter(|byte| **byte != b'"') {
        at += if *byte == b'\\' { 2 } else { 1 };
    }
    at
}
