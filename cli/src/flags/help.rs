//! Chooses what the short help of `-h` shows.

use clap::{Arg, Command};

/// A command with more flags has a short help.
const MAX_FLAGS_IN_SHORT_HELP: usize = 12;

/// For each command, the flags of its short help.
const EVERYDAY_FLAGS: [(&str, &[&str]); 9] = [
    (
        "run",
        &[
            "clients",
            "duration",
            "requests",
            "rate",
            "timeout",
            "method",
            "header",
            "body",
            "protocol",
            "threshold",
            "vary",
            "repeat",
            "output",
            "details",
            "json",
            "insecure",
        ],
    ),
    (
        "plan",
        &[
            "yaml",
            "clients",
            "duration",
            "requests",
            "rate",
            "timeout",
            "method",
            "header",
            "body",
            "protocol",
            "threshold",
            "set",
        ],
    ),
    (
        "capacity",
        &[
            "limit", "at-most", "time", "timeout", "method", "header", "body", "protocol",
            "output", "details", "json", "insecure",
        ],
    ),
    (
        "experiment",
        &[
            "pairs",
            "period",
            "clients",
            "rate",
            "method",
            "header",
            "body",
            "protocol",
            "output",
            "details",
            "json",
            "fail-if-worse",
        ],
    ),
    (
        "ab",
        &[
            "pairs",
            "period",
            "a",
            "b",
            "git",
            "build",
            "run",
            "a-nodes",
            "b-nodes",
            "load",
            "output",
            "json",
            "fail-if-worse",
        ],
    ),
    ("bisect", &["good", "bad", "build", "run", "load", "period", "json"]),
    ("demo", &["port", "nodes", "no-open", "busy-leader", "native"]),
    ("serve", &["port", "address", "native", "output"]),
    ("gateway", &["node", "protocol", "port", "key-env", "ca", "insecure"]),
];

/// Flags that a command shares with `run`, but refuses or skips.
const UNUSED_FLAGS: [(&str, &[&str]); 2] = [
    ("capacity", &["duration", "requests", "threshold"]),
    ("experiment", &["duration", "requests"]),
];

/// `list` has the form of [`EVERYDAY_FLAGS`].
fn is_listed(list: &[(&str, &[&str])], command: &str, flag: &Arg) -> bool {
    let mut names = list
        .iter()
        .filter(|(name, _)| *name == command)
        .flat_map(|(_, flags)| flags.iter().copied());
    names.any(|name| flag.get_long() == Some(name))
}

/// `-h` gets the everyday flags with their first sentences, and `--help` has all.
pub(super) fn with_short_help(command: Command) -> Command {
    let name = command.get_name().to_string();
    let is_short = command.get_arguments().count() > MAX_FLAGS_IN_SHORT_HELP
        && EVERYDAY_FLAGS.iter().any(|(known, _)| *known == name);
    command.mut_args(|flag| {
        if is_listed(&UNUSED_FLAGS, &name, &flag) {
            return flag.hide(true);
        }
        let Some(help) = flag.get_help().map(ToString::to_string).filter(|_| is_short) else {
            return flag;
        };
        let is_hidden = !flag.is_positional() && !is_listed(&EVERYDAY_FLAGS, &name, &flag);
        let first = help.split(". ").next().and_then(|sentence| sentence.split(" [default").next());
        flag.help(first.unwrap_or_default().to_string())
            .long_help(help.clone())
            .hide_short_help(is_hidden)
    })
}
