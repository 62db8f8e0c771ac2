//! Makes an export safe to print in a terminal.

/// Replaces control characters, which a terminal would execute, with their symbols: `␛` for ESC.
pub fn control_characters_to_symbols(text: &str) -> String {
    const CONTROL_PICTURES: u32 = 0x2400;
    let symbol = |c: char| match c {
        '\t' | '\n' | '\r' => c,
        '\0'..='\u{1f}' => char::from_u32(CONTROL_PICTURES + u32::from(c)).unwrap_or(c),
        _ if c.is_control() => char::REPLACEMENT_CHARACTER,
        _ => c,
    };
    text.chars().map(symbol).collect()
}
