//! Decides whether a column that is sent with `typed` has numbers with a decimal comma, and whether
//! it also has text.

use serde_json::Value;

use crate::json::parse_json;

/// What the cells of a column have shown so far.
#[derive(Debug, Default)]
pub(super) struct NumberNotation {
    /// A cell such as `12,5`, whose comma can't separate thousands.
    has_decimal_comma: bool,
    /// A cell such as `1.5` or `1,250.75`.
    has_decimal_point: bool,
    /// A cell that is meant as a number, also one such as `$12` or an empty one.
    has_number: bool,
    /// The first line that is no JSON, and the first that is no number with a decimal comma either.
    first_string_line: Option<u64>,
    first_unconvertible_line: Option<u64>,
    /// The first line with a number such as `1.200`, whose point may separate thousands.
    first_ambiguous_line: Option<u64>,
}

/// Why a cell may not be sent as it is meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Doubt {
    SentAsString,
    PointMaySeparateThousands,
}

/// The JSON for `1.234,5`. `None` if the text is no number in that notation.
pub(crate) fn convert_decimal_comma(text: &str) -> Option<String> {
    let (whole, fraction) = text.trim().split_once(',').unwrap_or((text.trim(), "0"));
    let groups = Vec::from_iter(whole.strip_prefix('-').unwrap_or(whole).split('.'));
    let is_digits = |text: &&str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    let is_grouped = groups.len() == 1
        || groups[0].len() <= 3
            && !groups[0].starts_with('0')
            && groups[1..].iter().all(|group| group.len() == 3);
    (is_grouped && groups.iter().chain([&fraction]).all(is_digits))
        .then(|| text.trim().replace('.', "").replace(',', "."))
}

impl NumberNotation {
    pub(super) fn record(&mut self, cell: &str, line: u64) {
        let cell = cell.trim();
        let has_no_letter = !cell.contains(char::is_alphabetic);
        match parse_json::<Value>(cell.as_bytes()) {
            Ok(value) => self.has_number |= value.is_number(),
            Err(_) => {
                self.has_number |= has_no_letter;
                self.first_string_line.get_or_insert(line);
                let is_converted = convert_decimal_comma(cell)
                    .is_some_and(|number| parse_json::<Value>(number.as_bytes()).is_ok());
                if !is_converted {
                    self.first_unconvertible_line.get_or_insert(line);
                }
            }
        }
        let is_numeric = cell.contains([',', '.'])
            && cell.bytes().all(|byte| byte.is_ascii_digit() || b"-,.".contains(&byte));
        if !is_numeric {
            return;
        }

        match (convert_decimal_comma(cell), cell.trim_start_matches('-').split_once(',')) {
            (None, _) => self.has_decimal_point = true,
            (_, Some((whole, fraction))) => {
                self.has_decimal_comma |= fraction.len() != 3 || whole.len() > 3 || whole == "0";
            }
            (_, None) => _ = self.first_ambiguous_line.get_or_insert(line),
        }
    }

    pub(super) fn is_decimal_comma(&self) -> bool {
        self.has_decimal_comma && !self.has_decimal_point
    }

    /// The first doubtful line of each kind. `file_has_decimal_comma` is about the other columns.
    pub(super) fn doubts(
        &self,
        file_has_decimal_comma: bool,
    ) -> impl Iterator<Item = (Doubt, u64)> {
        let string = if self.is_decimal_comma() {
            self.first_unconvertible_line
        } else {
            self.first_string_line
        };
        let is_undecided = !self.has_decimal_comma && !self.has_decimal_point;
        let ambiguous =
            self.first_ambiguous_line.filter(|_| is_undecided && file_has_decimal_comma);
        let string = string.filter(|_| self.has_number).map(|line| (Doubt::SentAsString, line));
        string.into_iter().chain(ambiguous.map(|line| (Doubt::PointMaySeparateThousands, line)))
    }
}
