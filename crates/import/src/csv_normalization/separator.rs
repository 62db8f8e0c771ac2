//! Finds the decimal separator that a single number shows.

use crate::csv_cells::THOUSANDS_SEPARATORS;

pub(super) enum DecimalSeparator {
    Point,
    Comma,
    /// `1,234` or `1.234`.
    Ambiguous,
}

pub(super) fn decimal_separator_of_cell(text: &str) -> Option<DecimalSeparator> {
    let mantissa = text.split(['e', 'E']).next().unwrap_or_default().trim_start_matches('-');
    let known = |c: char| c.is_ascii_digit() || THOUSANDS_SEPARATORS.contains(&c);
    if !mantissa.starts_with(|c: char| c.is_ascii_digit()) || !mantissa.chars().all(known) {
        return None;
    }
    let count = |c: char| mantissa.matches(c).count();
    let sign_of =
        |c: char| if c == ',' { DecimalSeparator::Comma } else { DecimalSeparator::Point };
    match (count(','), count('.')) {
        (0, 0) => None,
        // If both separators occur, the last one is the decimal separator.
        (1.., 1..) => {
            mantissa.rfind([',', '.']).and_then(|at| mantissa[at..].chars().next()).map(sign_of)
        }
        (0, 2..) | (2.., 0) => {
            let separator = if count(',') > 0 { ',' } else { '.' };
            // The groups of an IP address have other lengths.
            let groups = mantissa.split(separator).skip(1).all(|part| part.len() == 3);
            groups.then(|| sign_of(if separator == ',' { '.' } else { ',' }))
        }
        (commas, _) => {
            let separator = if commas > 0 { ',' } else { '.' };
            let (whole, fraction) = mantissa.split_once(separator)?;
            let group = fraction.len() == 3 && whole.len() <= 3 && whole != "0";
            Some(if group { DecimalSeparator::Ambiguous } else { sign_of(separator) })
        }
    }
}
