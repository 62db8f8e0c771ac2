//! The statuses that a rule names: `200, 404, 5xx`.

/// Only a rule without `status` matches this one, because a file can name none above 599.
const MAX_STATUS: u16 = 999;

/// Ranges of statuses, both ends included.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HttpStatusRanges(Vec<(u16, u16)>);

impl HttpStatusRanges {
    /// Without a text, all statuses.
    pub fn parse(text: Option<&str>) -> Result<HttpStatusRanges, String> {
        let Some(text) = text else { return Ok(HttpStatusRanges(vec![(100, MAX_STATUS)])) };
        let number = |text: &str| {
            text.trim().parse::<u16>().ok().filter(|status| (100..=599).contains(status))
        };
        let range = |part: &str| {
            let part = part.trim();
            if let Some(hundred) = part.strip_suffix("xx").and_then(|h| h.parse::<u16>().ok()) {
                return (1..=5).contains(&hundred).then(|| (hundred * 100, hundred * 100 + 99));
            }
            match part.split_once('-') {
                Some((from, to)) => number(from).zip(number(to)).filter(|(from, to)| from <= to),
                None => number(part).map(|status| (status, status)),
            }
        };
        let ranges: Option<Vec<(u16, u16)>> = text.split(',').map(range).collect();
        ranges.map(HttpStatusRanges).ok_or_else(|| {
            format!("“{text}” names no statuses: write 200, 2xx, 500-503, or several with commas")
        })
    }

    pub fn is_unrestricted(&self) -> bool {
        self.contains(MAX_STATUS)
    }

    pub fn contains(&self, status: u16) -> bool {
        self.0.iter().any(|(from, to)| (*from..=*to).contains(&status))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_status_codes_classes_and_ranges() {
        let read = |text| HttpStatusRanges::parse(Some(text));
        let some = read("200, 404,5xx,421-423").unwrap();
        let fit: Vec<u16> = (100..600).filter(|s| some.contains(*s)).collect();
        assert_eq!((fit.len(), &fit[..5]), (105, &[200, 404, 421, 422, 423][..]));
        for wrong in ["", "abc", "20", "6xx", "300-200", "99999", "xx"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }
}
