//! Parses the command line, in which `fwit URL` stands for `fwit run URL`.

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::{Arg, Command, CommandFactory as _, FromArgMatches as _};

use super::Cli;
use super::examples::with_examples;
use super::help::with_short_help;
use super::hints::{find_hint, with_hints, with_output_hint};
use super::implied::resolve_implied_flags;
use crate::targets::{COMPARE_URLS_HINT, is_url};

/// The commands whose flags describe a load, as those of other load testers do.
const LOAD_COMMANDS: [&str; 4] = ["run", "plan", "capacity", "experiment"];

/// The definition of the command line, with its examples.
pub fn command_definition() -> Command {
    // So that the error about `--rate -5` is about the rate, and not about a flag `-5`.
    let allow_negative = |flag: Arg| {
        let has_value = !flag.is_positional() && flag.get_action().takes_values();
        flag.allow_negative_numbers(has_value)
    };
    with_examples(Cli::command())
        .mut_subcommands(|command| with_short_help(command).mut_args(allow_negative))
}

pub fn parse_command_line(
    os_args: impl IntoIterator<Item = impl Into<OsString>>,
) -> Result<Cli, clap::Error> {
    let mut os_args: Vec<OsString> = os_args.into_iter().map(Into::into).collect();
    let mut command = command_definition();
    let args = Vec::from_iter(os_args.iter().skip(1).map(|arg| arg.to_string_lossy().into_owned()));
    if implies_run(&command, &args) {
        os_args.insert(1, "run".into());
    }

    let describes_load =
        os_args.get(1).is_some_and(|name| LOAD_COMMANDS.iter().any(|known| name == known));
    reject_comparison_of_urls(&args)?;
    if describes_load {
        reject_flags_mistaken_for_help(&args)?;
    }
    let matches = command.try_get_matches_from_mut(os_args).map_err(|error| {
        if describes_load {
            with_hints(error, &args)
        } else {
            with_output_hint(error, args.first().map(String::as_str))
        }
    })?;

    let mut cli = Cli::from_arg_matches(&matches)?;
    resolve_implied_flags(&mut cli.task)?;
    Ok(cli)
}

/// Whether the arguments have no subcommand, but a URL or the flag of a load tester.
fn implies_run(command: &Command, args: &[String]) -> bool {
    let has_subcommand =
        args.first().is_some_and(|arg| arg == "help" || command.find_subcommand(arg).is_some());
    let is_load_flag =
        |arg: &str| arg == "-n" || (arg.starts_with("--") && find_hint(arg).is_some());
    !has_subcommand && args.iter().any(|arg| is_url(arg) || is_load_flag(arg))
}

fn reject_comparison_of_urls(args: &[String]) -> Result<(), clap::Error> {
    if args.first().is_some_and(|arg| arg == "compare") && args.iter().any(|arg| is_url(arg)) {
        let hint = format!("compare reads saved results. For URLs, {COMPARE_URLS_HINT}\n");
        return Err(clap::Error::raw(ErrorKind::InvalidValue, hint));
    }
    Ok(())
}

/// clap would read hey's `-h2` and `-host` as `-h`, and send no load.
fn reject_flags_mistaken_for_help(args: &[String]) -> Result<(), clap::Error> {
    for arg in args {
        if arg.starts_with("-h")
            && arg != "-h"
            && let Some((flag, hint)) = find_hint(arg)
        {
            let message = format!("for {flag}, {hint}\n");
            return Err(clap::Error::raw(ErrorKind::UnknownArgument, message));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flags::hints::HINTS;

    #[test]
    fn one_error_has_the_hints_for_all_flags() {
        let error = |line: &str| parse_command_line(line.split(' ')).unwrap_err().to_string();
        let wrk = error("fwit -t2 -c4 -d1s --latency http://a:1/");
        assert!(
            ["for -t, ", "for -d, ", "for --latency, "].iter().all(|hint| wrk.contains(hint)),
            "{wrk}"
        );
        assert!(error("fwit compare -n 5 http://a:1/x http://a:1/y").contains("fwit experiment"));
        assert!(error("fwit compare a.json b.json --threshold 10%").contains("--fail-on"));
        assert!(error("fwit --runs 5 http://a:1/x http://a:1/y").contains("fwit experiment"));
        assert!(!error("fwit --stage 2s:10 http://a:1/").contains("fwit experiment"));
        assert!(error("fwit report a.json --html r.html").contains("-o FILE"));
        assert!(error("fwit -c -5 http://a:1/").contains("'-5' for '--clients"));
        assert!(error("fwit -h2 http://a:1/").contains("HTTP/2"));
        assert!(error("fwit -disable-keepalive http://a:1/").contains("write --disable-keepalive"));
        assert!(error("fwit -n 20 --urls-from-file urls.txt").contains("fwit run FILE"));
    }

    #[test]
    fn every_hint_is_shown_for_its_flags() {
        for (flags, hint) in HINTS {
            for flag in *flags {
                let error = parse_command_line(["fwit", flag, "1", "http://a:1/"]).unwrap_err();
                assert!(error.to_string().contains(hint), "{flag}: {error}");
            }
        }
    }
}
