//! Reads tables that a spreadsheet or a script saved again, and converts them to the form in which
//! the tool writes them. They may have other separators, decimal commas, `404.0`, `WAHR`, empty
//! rows, or a title above.
//!
//! Invariant: a cell changes only if it is a number or a truth value in another notation.

use std::borrow::Cow;
use std::io::{BufRead, Read};

use crate::input::{HEAD, Pieces, Source};
use crate::reading::{Reading, Readings};
use crate::rows::{Allowance, Bounded};
use crate::tools::{self, Importer};

/// Most lines above a table.
const ABOVE_MAX: usize = 12;
/// Rows that are examined to find out how a table writes its numbers.
const ROWS_LOOKED_AT: usize = 200;
/// Columns that contain text: a name may look like a number.
const TEXTS: [&str; 12] = [
    "label",
    "name",
    "type",
    "method",
    "url",
    "threadName",
    "responseMessage",
    "failureMessage",
    "error",
    "group",
    "scenario",
    "metric_name",
];
/// Columns in which the tools write whole numbers only. There, `1.200` is a thousand two hundred.
const WHOLE: [&str; 13] = [
    "elapsed",
    "Latency",
    "Connect",
    "IdleTime",
    "bytes",
    "sentBytes",
    "grpThreads",
    "allThreads",
    "Request Count",
    "Failure Count",
    "Total Request Count",
    "Total Failure Count",
    "User Count",
];

/// How a table is written.
#[derive(Clone, Debug, Default)]
pub(crate) struct Table {
    /// Lines above its header.
    pub above: usize,
    /// Whether these lines contain text.
    title: bool,
    delimiter: u8,
    numbers: Numbers,
}

/// Signs between thousands; in Switzerland, that is an apostrophe.
const THOUSANDS: [char; 7] = ['.', ',', ' ', '\u{a0}', '\u{202f}', '\'', '’'];

/// A whole number with signs between thousands (`1.200`, `12'345`), without them. `None` for any
/// other text.
pub(crate) fn grouped(text: &str) -> Option<String> {
    let sign = text.chars().find(|c| !c.is_ascii_digit()).filter(|c| THOUSANDS.contains(c))?;
    let mut groups = text.split(sign);
    let first = groups.next()?;
    let digits = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
    let valid = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && digits(first)
        && groups.all(|group| group.len() == 3 && digits(group));
    valid.then(|| text.replace(sign, ""))
}

/// How numbers are written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Numbers {
    decimal_comma: bool,
    /// Whether columns of whole numbers have fractions after all, so that `1.200` is one.
    fractions: bool,
    /// The first number whose decimal sign is ambiguous, if no other number shows the sign.
    unsure: Option<String>,
}

impl Table {
    /// How the table in a file is written. `None` if its tool writes it like this, or if it is not
    /// a table. `known`: an importer recognizes the file as it is.
    pub(crate) fn of_head(head: &[u8], known: bool, readings: &Readings) -> Option<Table> {
        let most = if known { 0 } else { ABOVE_MAX };
        let mut from = head;
        let mut title = false;
        for above in 0..=most {
            let line = from.split(|b| *b == b'\n').next().unwrap_or_default();
            for delimiter in [b',', b';', b'\t', b'|'] {
                if line.iter().filter(|b| **b == delimiter).count() < 2 {
                    continue;
                }
                let (mut numbers, odd) = Numbers::of(from, delimiter);
                // The tools don't quote the first name.
                let odd = odd || line.starts_with(b"\"");
                if let (Some(number), Some(comma)) = (&numbers.unsure, readings.decimal_comma()) {
                    numbers.fractions = number.contains(',') == comma;
                    numbers.decimal_comma = comma;
                }
                if (above, delimiter, odd) == (0, b',', false) {
                    continue;
                }
                let table = Table { above, title, delimiter, numbers };
                let mut plain = Vec::new();
                // The last row may be cut off here.
                let _ = table.reader(from).take(HEAD as u64).read_to_end(&mut plain);
                if tools::of_head(&plain).is_some_and(Importer::is_table) {
                    return Some(table);
                }
            }
            // `sep=;` is a line for spreadsheets.
            title |= !line.trim_ascii().is_empty() && !line.starts_with(b"sep=");
            from = from.get(line.len() + 1..)?;
        }
        None
    }

    /// Warnings about the table.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut all = Vec::new();
        if self.title {
            all.push(format!("Lines above the table were left out: {}.", self.above));
        }
        if let Some(number) = &self.numbers.unsure {
            let whole = grouped(number).filter(|_| !self.numbers.fractions);
            let read = whole.or_else(|| self.numbers.plain(number)).unwrap_or_default();
            all.push(format!(
                "“{number}” was read as {read}: no other number of the file shows what its sign means."
            ));
        }
        all
    }

    /// The decimal sign that was assumed for an ambiguous number.
    pub(crate) fn unsure_sign(&self) -> Option<Reading> {
        let comma = Reading::DecimalComma(self.numbers.decimal_comma);
        self.numbers.unsure.as_ref().map(|_| comma)
    }

    /// The table as its tool writes it, starting with its header.
    pub(crate) fn reader<R: BufRead>(&self, from: R) -> Pieces<Respelt<R>> {
        let (from, allowance) = Bounded::new(from);
        Pieces::new(Respelt {
            rows: reader(from, self.delimiter),
            allowance,
            table: self.clone(),
            names: None,
            row: csv::StringRecord::new(),
        })
    }
}

fn reader<R: Read>(from: R, delimiter: u8) -> csv::Reader<R> {
    let mut builder = csv::ReaderBuilder::new();
    builder.flexible(true).has_headers(false).delimiter(delimiter).from_reader(from)
}

/// Whether two names of columns differ only in capitals, spaces and signs.
pub(crate) fn same_name(a: &str, b: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = char> {
        name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase)
    }
    letters(a).eq(letters(b))
}

/// Which columns have one of these names.
fn named(header: &csv::StringRecord, names: &[&str]) -> Vec<bool> {
    header.iter().map(|column| names.iter().any(|name| same_name(column, name))).collect()
}

/// The numbers of a column of whole numbers.
#[derive(Clone, Debug, Default)]
struct Whole {
    /// The first number with a sign that is followed by three digits.
    unsure: Option<String>,
    /// Whether it has numbers without a sign: below 1,000, and above.
    plain: [bool; 2],
    /// Whether a number shows a decimal sign: `12.5`.
    fraction: bool,
}

impl Whole {
    fn see(&mut self, cell: &str) {
        match decimal(cell) {
            Some(Sign::Unsure) => {
                self.unsure.get_or_insert_with(|| cell.to_string());
            }
            // `404.0` is a whole number.
            Some(_) => self.fraction |= !cell.ends_with(".0") && !cell.ends_with(",0"),
            None => {
                if let Ok(number) = cell.parse::<u64>() {
                    self.plain[usize::from(number >= 1_000)] = true;
                }
            }
        }
    }

    /// What the sign of the unsure numbers is: whether it is a comma, and a decimal sign. `None` if
    /// nothing shows it.
    fn sign(&self) -> Option<(bool, bool)> {
        let comma = self.unsure.as_ref()?.contains(',');
        match self.plain {
            _ if self.fraction => Some((comma, true)),
            [_, true] => Some((comma, true)),
            [true, false] => Some((comma, false)),
            [false, false] => None,
        }
    }
}

impl Numbers {
    /// How the first rows write numbers, and whether a cell differs from what tools write.
    fn of(head: &[u8], delimiter: u8) -> (Numbers, bool) {
        let mut rows = reader(head, delimiter);
        let mut row = csv::StringRecord::new();
        let mut names = None::<[Vec<bool>; 2]>;
        let mut whole = Vec::<Whole>::new();
        let (mut points, mut commas, mut unsure, mut odd) = (0_u32, 0_u32, None, false);
        for _ in 0..ROWS_LOOKED_AT {
            if !rows.read_record(&mut row).unwrap_or(false) {
                break;
            }
            let [texts, wholes] =
                names.get_or_insert_with(|| [&TEXTS[..], &WHOLE].map(|names| named(&row, names)));
            whole.resize_with(wholes.len(), Whole::default);
            for (i, cell) in row.iter().enumerate() {
                if texts.get(i) == Some(&true) {
                    continue;
                }
                if let (Some(true), Some(whole)) = (wholes.get(i), whole.get_mut(i)) {
                    whole.see(cell.trim());
                }
                match decimal(cell.trim()) {
                    Some(Sign::Point) => points += 1,
                    Some(Sign::Comma) => commas += 1,
                    Some(Sign::Unsure) if cell.contains(',') => {
                        unsure.get_or_insert_with(|| cell.trim().to_string());
                    }
                    _ => {}
                }
                let separated = |c: char| c != '.' && THOUSANDS.contains(&c);
                odd |= truth(cell.trim()).is_some()
                    || cell.trim().ends_with(".0")
                    || (cell.contains(separated)
                        && (decimal(cell.trim()).is_some() || grouped(cell.trim()).is_some()));
            }
            odd |= row.iter().all(|cell| cell.trim().is_empty());
        }
        for sign in whole.iter().filter_map(Whole::sign) {
            // The decimal sign is a comma if commas are decimal signs, or points are not.
            let (comma, is_decimal) = sign;
            if comma == is_decimal { commas += 1 } else { points += 1 }
        }
        let decided = points + commas > 0;
        let fractions = whole.iter().any(|whole| matches!(whole.sign(), Some((_, true))));
        let first = whole.into_iter().find_map(|whole| whole.unsure);
        odd |= first.is_some();
        let decimal_comma = match (&first, &unsure) {
            _ if decided => commas > points,
            (Some(number), _) => number.contains('.'),
            (None, Some(_)) => delimiter == b';',
            (None, None) => false,
        };
        let unsure = first.or(unsure).filter(|_| !decided);
        (Numbers { decimal_comma, fractions, unsure }, odd)
    }

    /// A number as tools write it. `None` if the text is not a number, or needs no change.
    fn plain(&self, text: &str) -> Option<String> {
        if !text.starts_with(|c: char| c.is_ascii_digit() || c == '-') {
            return None;
        }
        let (decimal, group) = if self.decimal_comma { (',', '.') } else { ('.', ',') };
        let compact: String =
            text.chars().filter(|c| matches!(c, '.' | ',') || !THOUSANDS.contains(c)).collect();
        let (mantissa, exponent) = match compact.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, exponent),
            None => (compact.as_str(), ""),
        };
        let (whole, fraction) = mantissa.split_once(decimal).unwrap_or((mantissa, ""));
        let mut groups = whole.trim_start_matches('-').split(group);
        let first = groups.next()?;
        let digits = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
        let grouped = whole.contains(group);
        let valid = !first.is_empty()
            && digits(first)
            && (!grouped || first.len() <= 3)
            && groups.all(|part| part.len() == 3 && digits(part))
            && digits(fraction);
        if !valid {
            return None;
        }
        let whole = whole.replace(group, "");
        let fraction = if fraction.bytes().all(|b| b == b'0') { "" } else { fraction };
        let point = if fraction.is_empty() { "" } else { "." };
        let mut plain = format!("{whole}{point}{fraction}");
        if !exponent.is_empty() {
            plain = format!("{plain}E{exponent}");
            let value: f64 = plain.parse().ok()?;
            // Times with an exponent have lost digits. The exponent stays, so that importers can
            // detect this.
            if value.abs() < 1e9 {
                plain = value.to_string();
            }
        }
        (plain != text).then_some(plain)
    }

    /// A cell of a column of whole numbers.
    fn whole<'c>(&self, cell: &'c str) -> Cow<'c, str> {
        match grouped(cell.trim()) {
            None => self.cell(cell),
            Some(number) if !self.fractions => number.into(),
            Some(_) => match self.cell(cell) {
                // A fourth decimal keeps importers from reading it as a thousand.
                number if number.contains('.') => format!("{number}0").into(),
                number => number,
            },
        }
    }

    fn cell<'c>(&self, cell: &'c str) -> Cow<'c, str> {
        let text = cell.trim();
        match (truth(text), self.plain(text)) {
            (Some(value), _) => value.into(),
            (None, Some(number)) => number.into(),
            (None, None) => text.into(),
        }
    }
}

/// The decimal sign that a number shows.
enum Sign {
    Point,
    Comma,
    /// `1,234` or `1.234`.
    Unsure,
}

fn decimal(text: &str) -> Option<Sign> {
    let mantissa = text.split(['e', 'E']).next().unwrap_or_default().trim_start_matches('-');
    let known = |c: char| c.is_ascii_digit() || THOUSANDS.contains(&c);
    if !mantissa.starts_with(|c: char| c.is_ascii_digit()) || !mantissa.chars().all(known) {
        return None;
    }
    let count = |c: char| mantissa.matches(c).count();
    let sign_of = |c: char| if c == ',' { Sign::Comma } else { Sign::Point };
    match (count(','), count('.')) {
        (0, 0) => None,
        // With both signs, the last one is the decimal sign.
        (1.., 1..) => {
            mantissa.rfind([',', '.']).and_then(|at| mantissa[at..].chars().next()).map(sign_of)
        }
        (0, 2..) | (2.., 0) => {
            let sign = if count(',') > 0 { ',' } else { '.' };
            // The groups of an IP address have other lengths.
            let groups = mantissa.split(sign).skip(1).all(|part| part.len() == 3);
            groups.then(|| sign_of(if sign == ',' { '.' } else { ',' }))
        }
        (commas, _) => {
            let sign = if commas > 0 { ',' } else { '.' };
            let (whole, fraction) = mantissa.split_once(sign)?;
            let group = fraction.len() == 3 && whole.len() <= 3 && whole != "0";
            Some(if group { Sign::Unsure } else { sign_of(sign) })
        }
    }
}

/// Truth values as Python and the spreadsheets of many languages write them.
fn truth(text: &str) -> Option<&'static str> {
    const TRUE: [&str; 18] = [
        "TRUE",
        "WAHR",
        "VRAI",
        "VERO",
        "VERDADERO",
        "VERDADEIRO",
        "WAAR",
        "PRAWDA",
        "PRAVDA",
        "ИСТИНА",
        "ІСТИНА",
        "IGAZ",
        "DOĞRU",
        "SANT",
        "SANN",
        "SAND",
        "TOSI",
        "ADEVĂRAT",
    ];
    const FALSE: [&str; 16] = [
        "FALSE",
        "FALSCH",
        "FAUX",
        "FALSO",
        "ONWAAR",
        "FAŁSZ",
        "NEPRAVDA",
        "ЛОЖЬ",
        "ХИБНІСТЬ",
        "HAMIS",
        "YANLIŞ",
        "FALSKT",
        "USANN",
        "FALSK",
        "EPÄTOSI",
        "FALS",
    ];
    let word = text.len() <= 20 && text.starts_with(char::is_alphabetic);
    if !word || matches!(text, "true" | "false") {
        return None;
    }
    let text = text.to_uppercase();
    let one_of = |words: &[&str]| words.contains(&text.as_str());
    one_of(&TRUE).then_some("true").or(one_of(&FALSE).then_some("false"))
}

/// Reads a table, converted to the form in which its tool writes it.
pub(crate) struct Respelt<R: BufRead> {
    rows: csv::Reader<Bounded<R>>,
    allowance: Allowance,
    table: Table,
    /// Which columns contain text, and which whole numbers.
    names: Option<[Vec<bool>; 2]>,
    row: csv::StringRecord,
}

impl<R: BufRead> Source for Respelt<R> {
    fn piece(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool> {
        self.allowance.renew();
        let more =
            self.rows.read_record(&mut self.row).map_err(|error| match error.into_kind() {
                csv::ErrorKind::Io(error) => error,
                other => std::io::Error::other(format!("{other:?}")),
            })?;
        if !more {
            return Ok(false);
        }
        if self.row.iter().all(|cell| cell.trim().is_empty()) {
            return Ok(true);
        }
        let header = self.names.is_none();
        let [texts, wholes] =
            self.names.get_or_insert_with(|| [&TEXTS[..], &WHOLE].map(|n| named(&self.row, n)));
        let numbers = &self.table.numbers;
        let cells = self.row.iter().enumerate().map(|(i, cell)| match texts.get(i) {
            Some(true) if !header => Cow::Borrowed(cell),
            _ if !header && wholes.get(i) == Some(&true) => numbers.whole(cell),
            // Also `99,9%` in a header.
            _ => match cell.trim().strip_suffix('%') {
                Some(number) => Cow::Owned(format!("{}%", numbers.cell(number))),
                None => numbers.cell(cell),
            },
        });
        let mut writer = csv::Writer::from_writer(out);
        let written = writer.write_record(cells.map(|cell| cell.into_owned()));
        written.and_then(|()| writer.flush().map_err(Into::into)).map_err(std::io::Error::other)?;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_in_every_spelling() {
        let comma = Numbers { decimal_comma: true, ..Numbers::default() };
        let point = Numbers::default();
        for (numbers, text, wanted) in [
            (&point, "404.0", "404"),
            (&point, "1,234.5", "1234.5"),
            (&point, "2E+02", "200"),
            (&point, "1.79581E+12", "1.79581E+12"),
            (&point, "12 345", "12345"),
            (&point, "12'345.5", "12345.5"),
            (&point, "TRUE", "true"),
            (&point, "10.0.0.1", "10.0.0.1"),
            (&point, "2026-11-20", "2026-11-20"),
            (&point, "1,2", "1,2"),
            (&comma, "14,5", "14.5"),
            (&comma, "1.234,50", "1234.50"),
            (&comma, "1,79581E+12", "1.79581E+12"),
            (&comma, "20.11.2026 10:00", "20.11.2026 10:00"),
            (&comma, "-3,0", "-3"),
        ] {
            assert_eq!(numbers.cell(text), wanted, "{text}");
        }
    }

    #[test]
    fn other_rows_decide_what_a_sign_means() {
        let numbers = |cells: &str, delimiter: u8| {
            let text = cells.replace(' ', "\n");
            Numbers::of(format!("a\n{text}\n").as_bytes(), delimiter).0
        };
        for (cells, delimiter, comma) in [
            ("1,234 0,5", b';', true),
            ("1,234 1,234,567", b';', false),
            ("\"1,234\" 2.5", b',', false),
        ] {
            assert_eq!(
                numbers(cells, delimiter),
                Numbers { decimal_comma: comma, ..Numbers::default() }
            );
        }
        assert_eq!(numbers("1,234", b';').unsure.as_deref(), Some("1,234"));
        assert_eq!(numbers("1.234", b',').unsure, None);
    }

    #[test]
    fn columns_of_whole_numbers_show_the_sign_of_thousands() {
        for (cells, decimal_comma, unsure) in [
            ("850 1.200", true, None),
            ("850 1,200", false, None),
            ("1.200", true, Some("1.200")),
            ("1,200", false, Some("1,200")),
            // A script wrote fractions of a millisecond.
            ("12.5 1.200", false, None),
            ("1834 1.200", false, None),
            ("850.0 1200.0", false, None),
        ] {
            let text = format!("label;elapsed\na;{}\n", cells.replace(' ', "\na;"));
            let found = Numbers::of(text.as_bytes(), b';').0;
            assert_eq!(
                (found.decimal_comma, found.unsure.as_deref()),
                (decimal_comma, unsure),
                "{cells}"
            );
        }
    }
}
