//! Finds where consecutive JSON values end, without parsing them.

/// The state at the end of the buffer. Between calls, the buffer may only grow.
#[derive(Debug, Default)]
pub(super) struct JsonValueScanner {
    /// Bytes of the buffer that were already scanned.
    scanned_bytes: usize,
    depth: u32,
    in_string: bool,
    escaped: bool,
}

impl JsonValueScanner {
    /// Takes complete JSON objects and lists. Text between them is ignored.
    pub(super) fn take_values(&mut self, buffer: &mut String) -> Vec<String> {
        let mut messages = Vec::new();
        let mut start = 0;
        for (at, byte) in buffer.bytes().enumerate().skip(self.scanned_bytes) {
            if self.in_string {
                match byte {
                    _ if self.escaped => self.escaped = false,
                    b'\\' => self.escaped = true,
                    b'"' => self.in_string = false,
                    _ => {}
                }
                continue;
            }
            match byte {
                b'"' if self.depth > 0 => self.in_string = true,
                b'{' | b'[' => {
                    if self.depth == 0 {
                        start = at;
                    }
                    self.depth += 1;
                }
                b'}' | b']' if self.depth > 0 => {
                    self.depth -= 1;
                    if self.depth == 0 {
                        messages.extend(buffer.get(start..=at).map(ToString::to_string));
                        start = at + 1;
                    }
                }
                _ if self.depth == 0 => start = at + 1,
                _ => {}
            }
        }
        // Between values, `start` may be within a character.
        while !buffer.is_char_boundary(start) {
            start += 1;
        }
        buffer.drain(..start);
        self.scanned_bytes = buffer.len();
        messages
    }
}
