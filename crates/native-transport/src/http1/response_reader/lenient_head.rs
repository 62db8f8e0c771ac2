//! Reads a response's head that breaks the grammar of HTTP/1.1, but that curl and Chromium accept.
//!
//! httparse's lenient mode silently drops an invalid line, also one that frames the body.

use super::ResponseError;

#[derive(Debug)]
pub(super) struct LenientHead {
    /// Bytes, with the empty line.
    pub length: usize,
    pub status: u16,
    pub is_http11: bool,
    headers: Vec<(String, Vec<u8>)>,
}

const PROTOCOL_NAME: &[u8] = b"HTTP/";

impl LenientHead {
    /// `None` if it is incomplete.
    pub fn parse(input: &[u8]) -> Result<Option<LenientHead>, ResponseError> {
        let text = input.trim_ascii_start();
        if !text.iter().zip(PROTOCOL_NAME).all(|(byte, name)| byte.eq_ignore_ascii_case(name)) {
            return Err(httparse::Error::Version.into());
        }
        let mut lines =
            text.split_inclusive(|byte| *byte == b'\n').filter(|line| line.ends_with(b"\n"));
        let Some(status_line) = lines.next() else { return Ok(None) };
        let (is_http11, status) = parse_status_line(status_line)?;
        let length = input.len() - text.len() + status_line.len();
        let mut head = LenientHead { length, status, is_http11, headers: Vec::new() };
        for line in lines {
            head.length += line.len();
            if matches!(line, b"\n" | b"\r\n") {
                return Ok(Some(head));
            }
            head.add_line(line.trim_ascii_end())?;
        }
        Ok(None)
    }

    pub fn headers(&self) -> Vec<httparse::Header<'_>> {
        self.headers.iter().map(|(name, value)| httparse::Header { name, value }).collect()
    }

    fn add_line(&mut self, line: &[u8]) -> Result<(), ResponseError> {
        if line.contains(&0) {
            return Err(ResponseError::Header(httparse::Error::HeaderValue));
        }
        // Chromium ends a line at a carriage return, and curl does not.
        let mut parts = line.split(|byte| *byte == b'\r');
        let line = parts.next().unwrap_or_default();
        if parts.filter_map(split_header).any(|(name, _)| is_framing(name)) {
            return Err(ResponseError::AmbiguousFraming);
        }

        if line.first().is_some_and(u8::is_ascii_whitespace) {
            // A folded line continues the previous one (RFC 9112, 5.2).
            let Some((name, value)) = self.headers.last_mut() else { return Ok(()) };
            if is_framing(name.as_bytes()) {
                return Err(ResponseError::AmbiguousFraming);
            }
            value.extend((!value.is_empty()).then_some(b' '));
            value.extend_from_slice(line.trim_ascii());
        } else if let Some((name, value)) = split_header(line) {
            if is_framing(name) && name != name.trim_ascii() {
                return Err(ResponseError::AmbiguousFraming);
            }
            let name = String::from_utf8_lossy(name.trim_ascii()).into();
            self.headers.push((name, value.trim_ascii().into()));
        }
        Ok(())
    }
}

/// Whether the version is later than 1.0, and the status.
fn parse_status_line(line: &[u8]) -> Result<(bool, u16), httparse::Error> {
    let after_name = line.get(PROTOCOL_NAME.len()..).unwrap_or_default();
    let mut words = after_name.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    let is_http11 = match words.next() {
        Some(b"1.0") => false,
        Some(b"1.1" | b"2" | b"2.0") => true,
        _ => return Err(httparse::Error::Version),
    };
    let digits = words.next().and_then(|word| word.split(|byte| !byte.is_ascii_digit()).next());
    let digits = digits.filter(|digits| digits.len() == 3);
    let status = digits.and_then(|digits| str::from_utf8(digits).ok()?.parse().ok());
    Ok((is_http11, status.ok_or(httparse::Error::Status)?))
}

fn split_header(line: &[u8]) -> Option<(&[u8], &[u8])> {
    let colon = line.iter().position(|byte| *byte == b':')?;
    Some((&line[..colon], &line[colon + 1..]))
}

fn is_framing(name: &[u8]) -> bool {
    let name = name.trim_ascii();
    name.eq_ignore_ascii_case(b"content-length") || name.eq_ignore_ascii_case(b"transfer-encoding")
}
