//! Bash's `$'…'` strings, in which browsers copy bodies with special characters.

use super::PosixParser;
use crate::shell::unclosed_quote_message;

impl PosixParser<'_> {
    /// Reads the rest of `$'…'`. Its escapes are for bytes and for characters.
    pub(super) fn read_ansi_c_quoted(&mut self) -> Result<(), String> {
        let mut bytes = Vec::new();
        let mut high_surrogate = None;
        loop {
            let c = match self.chars.next() {
                Some('\'') => break,
                Some('\\') => self.read_ansi_c_escape(&mut bytes, &mut high_surrogate),
                Some(c) => Some(c),
                None => return Err(unclosed_quote_message("$'")),
            };
            if let Some(c) = c {
                bytes.extend(c.encode_utf8(&mut [0; 4]).bytes());
            }
        }
        let word = self.word.get_or_insert_default();
        for chunk in bytes.utf8_chunks() {
            word.push_str(chunk.valid());
            word.extend(chunk.invalid().iter().map(|b| char::from(*b)));
        }
        Ok(())
    }

    /// Reads an escape. Returns its character, or adds its byte to `bytes`. Browsers write a
    /// character above U+FFFF as two escapes; `high_surrogate` is the first of them.
    fn read_ansi_c_escape(
        &mut self,
        bytes: &mut Vec<u8>,
        high_surrogate: &mut Option<u32>,
    ) -> Option<char> {
        let letter = self.chars.next()?;
        let mut digits = |radix: u32, max_digits: usize| {
            let mut code = None;
            for _ in 0..max_digits {
                let Some(c) = self.chars.next_if(|c| c.is_digit(radix)) else { break };
                code = Some(code.unwrap_or(0) * radix + c.to_digit(radix).unwrap_or_default());
            }
            code
        };
        Some(match letter {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'a' => '\u{7}',
            'b' => '\u{8}',
            'e' | 'E' => '\u{1b}',
            'f' => '\u{c}',
            'v' => '\u{b}',
            'x' => {
                bytes.extend(digits(16, 2).and_then(|code| u8::try_from(code).ok()));
                return None;
            }
            '0'..='7' => {
                let first = letter.to_digit(8).unwrap_or_default();
                let code = match (digits(8, 1), digits(8, 1)) {
                    (Some(a), Some(b)) => (first * 8 + a) * 8 + b,
                    (Some(a), None) => first * 8 + a,
                    _ => first,
                };
                bytes.push(code as u8);
                return None;
            }
            'u' | 'U' => {
                let code = digits(16, if letter == 'u' { 4 } else { 8 })?;
                match (high_surrogate.take(), code) {
                    (_, 0xd800..=0xdbff) => {
                        *high_surrogate = Some(code);
                        return None;
                    }
                    (Some(first), 0xdc00..=0xdfff) => {
                        char::from_u32(0x10000 + ((first - 0xd800) << 10) + (code - 0xdc00))?
                    }
                    _ => char::from_u32(code).unwrap_or('\u{fffd}'),
                }
            }
            '\\' | '\'' | '"' | '?' => letter,
            other => {
                bytes.push(b'\\');
                other
            }
        })
    }
}
