//! Turns a shell's random values and times into fwit's placeholders.

use crate::notes::{NoteKind, Notes};

pub(super) const RANDOM_PLACEHOLDER: &str = "${int(0,32767)}";
/// Each placeholder, what it replaces, and whether JSON would have it as a number.
const GENERATORS: [(&str, &str, bool); 5] = [
    ("${uuid}", "A command's UUID", false),
    (RANDOM_PLACEHOLDER, "$RANDOM", true),
    ("${now_s}", "The time in seconds", true),
    ("${now_ms}", "The time in milliseconds", true),
    ("${now}", "The date", false),
];

pub(super) fn generator_for_command(args: &[&str]) -> Option<&'static str> {
    let is_utc = |arg: &&str| ["-u", "--utc"].contains(arg);
    let format = Vec::from_iter(args.iter().copied().filter(|arg| !is_utc(arg)));
    Some(match format[..] {
        ["uuidgen"] | ["uuidgen", "-r" | "--random"] | ["cat", "/proc/sys/kernel/random/uuid"] => {
            "${uuid}"
        }
        ["date", "+%s"] => "${now_s}",
        ["date", "+%s%3N" | "+%s000"] => "${now_ms}",
        [
            "date",
            "-Iseconds" | "-Is" | "--iso-8601=seconds" | "+%Y-%m-%dT%H:%M:%SZ" | "+%FT%TZ",
        ] => "${now}",
        _ => return None,
    })
}

pub(crate) fn is_generator(text: &str) -> bool {
    GENERATORS.iter().any(|(placeholder, ..)| text.contains(placeholder))
}

/// Adds a note for each placeholder in a word that the user has not written in `source`. In quotes,
/// such a placeholder stays a string.
pub(crate) fn explain_generators(word: &str, source: &str, notes: &mut Notes) -> String {
    let mut word = word.to_string();
    for (placeholder, origin, is_number) in GENERATORS {
        if word.contains(placeholder) && !source.contains(placeholder) {
            notes.add(
                NoteKind::NewPlaceholder,
                format!("{origin} became {placeholder}, which is new in each place and request."),
            );
            if is_number {
                let as_string = placeholder.replace('}', "|json}");
                word = word.replace(&format!("\"{placeholder}\""), &format!("\"{as_string}\""));
            }
        }
    }
    word
}
