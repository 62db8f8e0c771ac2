//! Reads Gatling's `simulation.log` as version 3.13 and later write it. Spec:
//! <https://github.com/gatling/gatling>, `LogFileDataWriter` and `LogFileReader`. Made with: no
//! Gatling; the tests write logs according to that source.
//!
//! Numbers are big-endian. A record begins with its kind. A text is its length, its bytes, and 0
//! for Latin-1 or 1 for UTF-16. Most texts are written once, with a number; after that, the
//! negative of this number refers to them. Times are milliseconds since the run's start.
//!
//! Reads: each request, and when users started and ended. Ignores: groups and their times, because
//! they are sums of requests and pauses; assertions; errors of the script.
//! Clock: the start and the end of each request.
//! Loses: methods and addresses, which Gatling does not write.

use std::collections::HashMap;
use std::io::{BufRead, ErrorKind, Read};

use super::gatling::{Answered, about, operation, time};
use super::{Importer, Layout};
use crate::draft::Draft;
use crate::error::ImportError;
use crate::input::{Input, failed};
use fwit_run::source::Carries;

pub const LOG: Importer = Importer {
    tool: "Gatling",
    form: "binary simulation.log",
    layout: Layout::Whole,
    recognizes: is_log,
    read,
};

/// Longest text, bytes.
const TEXT_MAX: u32 = 16 * 1024 * 1024;
/// Most nested groups, scenarios or assertions.
const LIST_MAX: u32 = 100_000;

fn is_log(head: &[u8]) -> bool {
    // The record's kind, which is 0, the length of the version, and the version.
    let length = head.get(1..5).and_then(|b| <[u8; 4]>::try_from(b).ok()).map(u32::from_be_bytes);
    let digit = head.get(5).is_some_and(u8::is_ascii_digit);
    head.first() == Some(&0) && length.is_some_and(|n| (3..40).contains(&n)) && digit
}

/// Why a record was not read.
enum Stop {
    /// The file ends in it.
    CutOff,
    /// It is not a valid record.
    Wrong(String),
    /// Reading failed.
    Failed(std::io::Error),
}

impl From<std::io::Error> for Stop {
    fn from(error: std::io::Error) -> Stop {
        if error.kind() == ErrorKind::UnexpectedEof { Stop::CutOff } else { Stop::Failed(error) }
    }
}

struct Records<R> {
    from: R,
    /// Texts by their numbers.
    known: HashMap<i32, String>,
}

impl<R: BufRead> Records<R> {
    fn bytes<const N: usize>(&mut self) -> Result<[u8; N], Stop> {
        let mut bytes = [0; N];
        self.from.read_exact(&mut bytes)?;
        Ok(bytes)
    }

    fn int(&mut self) -> Result<i32, Stop> {
        self.bytes().map(i32::from_be_bytes)
    }

    fn is_true(&mut self) -> Result<bool, Stop> {
        Ok(self.bytes::<1>()? != [0])
    }

    /// A length or a count, which must not exceed `most`.
    fn size(&mut self, most: u32) -> Result<u32, Stop> {
        let size = self.int()?;
        let fits = u32::try_from(size).ok().filter(|size| *size <= most);
        fits.ok_or_else(|| Stop::Wrong(format!("a length of {size}")))
    }

    fn text(&mut self) -> Result<String, Stop> {
        let length = self.size(TEXT_MAX)?;
        if length == 0 {
            return Ok(String::new());
        }
        let mut bytes = Vec::new();
        let read = (&mut self.from).take(u64::from(length)).read_to_end(&mut bytes)?;
        if read < length as usize {
            return Err(Stop::CutOff);
        }
        let text = match self.bytes::<1>()? {
            [0] => bytes.iter().copied().map(char::from).collect(),
            // In the byte order of the machine that wrote the log: x86 and ARM are little-endian.
            [1] => {
                let units =
                    bytes.chunks_exact(2).map(|pair| u16::from(pair[0]) | u16::from(pair[1]) << 8);
                String::from_utf16_lossy(&units.collect::<Vec<_>>())
            }
            [other] => return Err(Stop::Wrong(format!("a text in the unknown encoding {other}"))),
        };
        Ok(text.replace(['\n', '\r', '\t'], " "))
    }

    /// A text that is written once, and later referred to by its number.
    fn named_text(&mut self) -> Result<String, Stop> {
        let number = self.int()?;
        if number > 0 {
            let text = self.text()?;
            self.known.insert(number, text.clone());
            return Ok(text);
        }
        let known = number.checked_neg().and_then(|number| self.known.get(&number));
        known
            .cloned()
            .ok_or_else(|| Stop::Wrong(format!("a text with the unknown number {number}")))
    }

    fn path(&mut self) -> Result<Vec<String>, Stop> {
        (0..self.size(LIST_MAX)?).map(|_| self.named_text()).collect()
    }
}

/// What is known of the run apart from its requests.
#[derive(Default)]
struct Run {
    /// ms since 1970.
    start: i64,
    users: u32,
    most: u32,
}

fn begin<R: BufRead>(records: &mut Records<R>, draft: &mut Draft) -> Result<Run, Stop> {
    records.bytes::<1>()?;
    draft.version = Some(records.text()?);
    let class = records.text()?;
    let start = i64::from_be_bytes(records.bytes()?);
    let description = records.text()?;
    let name = if description.trim().is_empty() { &class } else { &description };
    draft.name = format!("Gatling: {}", name.trim());
    draft.started_us = time(start);
    if draft.started_us.is_none() {
        return Err(Stop::Wrong(format!("a start at {start}")));
    }
    for _ in 0..records.size(LIST_MAX)? {
        records.text()?;
    }
    for _ in 0..records.size(LIST_MAX)? {
        let length = u64::from(records.size(TEXT_MAX)?);
        std::io::copy(&mut (&mut records.from).take(length), &mut std::io::sink())?;
    }
    Ok(Run { start, ..Run::default() })
}

/// Reads a record. Returns `false` at the end of the file.
fn record<R: BufRead>(
    records: &mut Records<R>,
    run: &mut Run,
    draft: &mut Draft,
) -> Result<bool, Stop> {
    if records.from.fill_buf()?.is_empty() {
        return Ok(false);
    }
    match records.bytes::<1>()? {
        [1] => {
            let (groups, name) = (records.path()?, records.named_text()?);
            let op = &operation(groups.iter().map(String::as_str), &name);
            let (began, ended) = (records.int()?, records.int()?);
            let (ok, message) = (records.is_true()?, records.named_text()?);
            // A request that was never sent, only received, has no valid end.
            if let Ok(took_ms) = u32::try_from(i64::from(ended) - i64::from(began)) {
                let began_us = (run.start + i64::from(began)) * 1_000;
                let answered = Answered { op, began_us, took_ms, ok };
                answered.book(draft, message.trim());
            }
        }
        [2] => {
            records.int()?;
            run.users = if records.is_true()? {
                run.users.saturating_add(1)
            } else {
                run.users.saturating_sub(1)
            };
            run.most = run.most.max(run.users);
            records.int()?;
        }
        [3] => {
            records.path()?;
            records.bytes::<13>()?;
        }
        [4] => {
            records.named_text()?;
            records.int()?;
        }
        [other] => return Err(Stop::Wrong(format!("a record of the unknown kind {other}"))),
    }
    Ok(true)
}

fn read(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    let form = "Gatling simulation.log";
    let mut draft = Draft::new(about("simulation.log", Carries::Samples));
    let mut records = Records { from: input.reader(), known: HashMap::new() };
    let mut run = begin(&mut records, &mut draft).map_err(|stop| match stop {
        Stop::CutOff => ImportError::broken(form, "its beginning", "it is cut off"),
        Stop::Wrong(what) => ImportError::broken(form, "its beginning", format!("it has {what}")),
        Stop::Failed(error) => failed(&error),
    })?;
    let mut count = 1_u64;
    loop {
        count += 1;
        match record(&mut records, &mut run, &mut draft) {
            Ok(true) => {}
            Ok(false) => break,
            Err(Stop::CutOff) => {
                draft.warn("The file is cut off: what it has until then was read.");
                break;
            }
            Err(Stop::Wrong(what)) => {
                return Err(ImportError::broken(
                    form,
                    format!("record {count}"),
                    format!("it has {what}"),
                ));
            }
            Err(Stop::Failed(error)) => return Err(failed(&error)),
        }
    }
    draft.clients_planned = (run.most > 0).then_some(run.most);
    Ok(vec![draft])
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Writes a log like Gatling.
    #[derive(Default)]
    struct Log(Vec<u8>, Vec<String>);

    impl Log {
        fn int(&mut self, n: i32) -> &mut Log {
            self.0.extend(n.to_be_bytes());
            self
        }

        fn text(&mut self, text: &str) -> &mut Log {
            let latin = text.chars().all(|c| u32::from(c) < 256);
            let bytes: Vec<u8> = if latin {
                text.chars().map(|c| u32::from(c) as u8).collect()
            } else {
                text.encode_utf16().flat_map(u16::to_le_bytes).collect()
            };
            self.int(bytes.len() as i32);
            if !bytes.is_empty() {
                self.0.extend(bytes);
                self.0.push(u8::from(!latin));
            }
            self
        }

        fn named(&mut self, text: &str) -> &mut Log {
            if let Some(i) = self.1.iter().position(|known| known == text) {
                return self.int(-(i as i32 + 1));
            }
            self.1.push(text.into());
            self.int(self.1.len() as i32).text(text)
        }

        fn begin(&mut self) -> &mut Log {
            self.0.push(0);
            self.text("3.14.9").text("shop.Basket");
            self.0.extend(1_766_350_000_000_i64.to_be_bytes());
            self.text("").int(1).text("buyers").int(1).int(3);
            self.0.extend([9, 9, 9]);
            self
        }

        fn request(&mut self, groups: &[&str], name: &str, at: [i32; 2], why: &str) -> &mut Log {
            self.0.push(1);
            self.int(groups.len() as i32);
            for group in groups {
                self.named(group);
            }
            self.named(name).int(at[0]).int(at[1]);
            self.0.push(u8::from(why.is_empty()));
            self.named(why)
        }

        fn user(&mut self, comes: bool) -> &mut Log {
            self.0.push(2);
            self.int(0).0.push(u8::from(comes));
            self.int(5)
        }
    }

    fn sample() -> Log {
        let mut log = Log::default();
        log.begin().user(true).user(true);
        log.request(&[], "GET café", [10, 35], "").request(&["Päy", "買"], "POST b", [20, 620], "");
        log.request(&[], "GET café", [40, 90], "status.find.in(200), found 503");
        log.0.push(3);
        log.int(1).named("Päy").int(10).int(900).int(800).0.push(1);
        log.0.push(4);
        log.named("no such attribute").int(7).user(false).user(false);
        log.request(&[], "GET café", [700, i32::MIN], "");
        log
    }

    fn open(bytes: &[u8]) -> Result<Vec<Draft>, ImportError> {
        read(&mut Input::new("simulation.log", bytes).unwrap())
    }

    #[test]
    fn requests_users_and_failures_are_read() {
        let log = sample().0;
        assert!(is_log(&log) && !is_log(b"\0\0\0\0\x01x") && !is_log(b"PK\x03\x04"));
        let draft = open(&log).unwrap().remove(0);
        assert_eq!((draft.version.as_deref(), draft.clients_planned), (Some("3.14.9"), Some(2)));
        let run = draft.finish("x").unwrap();
        assert_eq!((run.name.as_str(), run.totals.len()), ("Gatling: shop.Basket", 2));
        let shop = &run.totals["GET café"];
        assert_eq!((shop.issued, shop.ok, shop.unavailable), (2, 1, 1));
        assert_eq!(run.totals["Päy / 買 / POST b"].ok, 1);
        assert_eq!(run.latency.iter().map(|l| l.max_us).max(), Some(600_000));
    }

    #[test]
    fn damage_is_named_with_its_place() {
        let log = sample().0;
        // The log is read up to its last whole record.
        let draft = open(&log[..log.len() - 2]).unwrap().remove(0);
        assert!(draft.finish("x").unwrap().source.unwrap().warnings.join(" ").contains("cut off"));
        let message = |bytes: &[u8]| open(bytes).map(|_| ()).unwrap_err().to_string();
        assert!(message(&log[..30]).contains("beginning"));
        let mut wrong = log;
        wrong.push(77);
        let text = message(&wrong);
        assert!(text.contains("record 12") && text.contains("unknown kind 77"), "{text}");
    }

    proptest! {
        #[test]
        fn no_bytes_make_it_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200), at in 0..400_usize) {
            let mut log = sample().0;
            let at = at.min(log.len());
            log.splice(at.., bytes);
            if let Ok(drafts) = open(&log) {
                drafts.into_iter().for_each(|draft| drop(draft.finish("x")));
            }
        }
    }
}
