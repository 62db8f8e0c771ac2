//! Decides whether a column that is sent with `typed` has numbers with a decimal comma.

/// What the cells of a column have shown so far.
#[derive(Debug, Default)]
pub(super) struct NumberNotation {
    /// A cell such as `12,5`, whose comma can't separate thousands.
    has_decimal_comma: bool,
    /// A cell such as `1.5` or `1,250.75`.
    has_decimal_point: bool,
    /// The first lines with a number that JSON can't read, and with an empty cell.
    first_unusual_line: Option<u64>,
    first_empty_line: Option<u64>,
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
        if cell.is_empty() {
            self.first_empty_line.get_or_insert(line);
        }
        let is_numeric = cell.contains([',', '.'])
            && cell.bytes().all(|byte| byte.is_ascii_digit() || b"-,.".contains(&byte));
        if !is_numeric {
            return;
        }
        if cell.parse::<f64>().is_err() {
            self.first_unusual_line.get_or_insert(line);
        }
        match (convert_decimal_comma(cell), cell.trim_start_matches('-').split_once(',')) {
            (None, _) => self.has_decimal_point = true,
            (_, Some((whole, fraction))) => {
                self.has_decimal_comma |= fraction.len() != 3 || whole.len() > 3 || whole == "0";
            }
            _ => {}
        }
    }

    pub(super) fn is_decimal_comma(&self) -> bool {
        self.has_decimal_comma && !self.has_decimal_point
    }

    /// The first line whose cell is probably meant as a number, but is sent as a string.
    pub(super) fn first_line_sent_as_string(&self) -> Option<u64> {
        self.first_unusual_line.filter(|_| !self.is_decimal_comma()).or(self.first_empty_line)
    }
}
