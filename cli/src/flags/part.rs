//! The flags that make a run one of several parts.

use clap::Args;
use fwit_plan::plan::split::MAX_PARTS;
use jiff::Timestamp;

const MAX_RUN_ID_CHARS: usize = 100;

#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Many machines")]
pub struct PartFlags {
    /// Send only this part of the load, natively: 2/8 is the second eighth. `auto` reads it from
    /// Kubernetes, Slurm or GitLab, and `auto/8` only the index
    #[arg(long, value_name = "I/N", value_parser = parse_part, requires_all = ["start_at", "run_id"],
        conflicts_with_all = ["browsers", "webdriver", "driver", "browser", "firefox", "page", "page_url", "sim", "vary", "repeat", "trial", "baseline", "fail_on"])]
    pub part: Option<PartChoice>,
    /// When the load of all parts begins, in RFC 3339 or Unix time. Logins and setups happen before
    #[arg(long, value_name = "TIME", value_parser = parse_start_time, requires = "part")]
    pub start_at: Option<Timestamp>,
    /// The name that all parts of the run have. `fwit check`, `show` and the page join them
    #[arg(long, value_name = "NAME", value_parser = parse_run_id, requires = "part")]
    pub run_id: Option<String>,
}

/// The scheduler supplies what is `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartChoice {
    /// From 1.
    pub number: Option<u32>,
    pub count: Option<u32>,
}

fn parse_part(text: &str) -> Result<PartChoice, String> {
    let advice = || {
        format!("write 2/8, auto or auto/8. Parts count from 1, and there are at most {MAX_PARTS}")
    };
    if text == "auto" {
        return Ok(PartChoice { number: None, count: None });
    }
    let up_to =
        |text: &str, max: u32| text.parse().ok().filter(|number| (1..=max).contains(number));
    let (number, count) = text.split_once('/').ok_or_else(advice)?;
    let count = up_to(count, MAX_PARTS).ok_or_else(advice)?;
    let number = match number {
        "auto" => None,
        _ => Some(up_to(number, count).ok_or_else(advice)?),
    };
    Ok(PartChoice { number, count: Some(count) })
}

/// To the millisecond, as in a run's file.
fn parse_start_time(text: &str) -> Result<Timestamp, String> {
    let milliseconds = match text.parse::<f64>() {
        Ok(seconds) => seconds.is_finite().then(|| (seconds * 1e3).round() as i64),
        Err(_) => text.parse().ok().map(Timestamp::as_millisecond),
    };
    milliseconds.and_then(|ms| Timestamp::from_millisecond(ms).ok()).ok_or_else(|| {
        "write a time with its zone, such as 2027-01-04T12:00:00Z, or the seconds since 1970".into()
    })
}

fn parse_run_id(text: &str) -> Result<String, String> {
    let is_valid = (1..=MAX_RUN_ID_CHARS).contains(&text.len())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    match is_valid {
        true => Ok(text.into()),
        false => Err(format!(
            "use up to {MAX_RUN_ID_CHARS} letters, digits, hyphens, underscores and points"
        )),
    }
}
