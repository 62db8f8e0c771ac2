//! Rewrites the time part of a timestamp for RFC 3339.

/// Splits a time from its zone, which becomes `+01:00`.
pub(super) fn split_time_and_zone(text: &str) -> (&str, Option<String>) {
    if let Some(time) = ["Z", "z", "UTC", "GMT"].iter().find_map(|zone| text.strip_suffix(zone)) {
        return (time.trim_end(), Some("Z".into()));
    }
    let Some((time, sign)) = text.rfind(['+', '-']).map(|at| text.split_at(at)) else {
        return (text, None);
    };
    let digits: String = sign.chars().filter(char::is_ascii_digit).collect();
    match (digits.get(..2), digits.get(2..4).unwrap_or("00")) {
        (Some(hours), minutes) => {
            let sign = sign.get(..1).unwrap_or("+");
            (time.trim(), Some(format!("{sign}{hours}:{minutes}")))
        }
        _ => (text, None),
    }
}

/// Converts `9:05`, `09:05:01,250` or `9:05:01 PM` to the form `21:05:01.250`.
pub(super) fn normalize_time_of_day(text: &str) -> Option<String> {
    let (time, meridiem) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    // Also `p. m.`
    let meridiem: String = meridiem.chars().filter(char::is_ascii_alphabetic).collect();
    let noon = match meridiem.to_ascii_uppercase().as_str() {
        "" => None,
        "AM" => Some(0),
        "PM" => Some(12),
        _ => return None,
    };
    let mut fields = time.trim().split(':');
    let hours: u32 = fields.next()?.parse().ok()?;
    let hours = noon.map_or(hours, |noon| hours % 12 + noon);
    let minutes: u32 = fields.next()?.parse().ok()?;
    let seconds = fields.next().unwrap_or("0").replace(',', ".");
    let (whole, fraction) = seconds.split_once('.').unwrap_or((&seconds, "0"));
    let whole: u32 = whole.parse().ok()?;
    fields.next().is_none().then(|| format!("{hours:02}:{minutes:02}:{whole:02}.{fraction}"))
}
