//! Turns a shell's random values and times into fwit's placeholders.

use crate::notes::{NoteKind, Notes};
use crate::placeholders::UUID_PLACEHOLDER;

pub(super) const RANDOM_PLACEHOLDER: &str = "${int(0,32767)}";

struct Generator {
    placeholder: &'static str,
    /// What it replaces, as the subject of a note.
    origin: &'static str,
    /// Whether JSON would have it as a number.
    is_number: bool,
}

const GENERATORS: [Generator; 5] = [
    Generator { placeholder: UUID_PLACEHOLDER, origin: "A command's UUID", is_number: false },
    Generator { placeholder: RANDOM_PLACEHOLDER, origin: "$RANDOM", is_number: true },
    Generator { placeholder: "${now_s}", origin: "The time in seconds", is_number: true },
    Generator { placeholder: "${now_ms}", origin: "The time in milliseconds", is_number: true },
    Generator { placeholder: "${now}", origin: "The date", is_number: false },
];

pub(super) fn generator_for_command(args: &[&str]) -> Option<&'static str> {
    let is_utc = |arg: &&str| ["-u", "--utc"].contains(arg);
    let format = Vec::from_iter(args.iter().copied().filter(|arg| !is_utc(arg)));
    Some(match format[..] {
        ["uuidgen"] | ["uuidgen", "-r" | "--random"] | ["cat", "/proc/sys/kernel/random/uuid"] => {
            UUID_PLACEHOLDER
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
    GENERATORS.iter().any(|generator| text.contains(generator.placeholder))
}

/// Adds a note for each placeholder in a word that the user has not written in `source`. In quotes,
/// such a placeholder stays a string.
pub(crate) fn explain_generators(word: &str, source: &str, notes: &mut Notes) -> String {
    let mut word = word.to_string();
    for Generator { placeholder, origin, is_number } in GENERATORS {
        if word.contains(placeholder) && !source.contains(placeholder) {
            notes.push_with_kind(
                NoteKind::NewPlaceholder(placeholder),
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
