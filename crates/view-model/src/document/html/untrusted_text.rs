//! Renders text that fwit did not write itself.

use maud::Render;

/// Text from a file or a node. Besides being escaped, it loses control characters other than line
/// feeds, and the characters that change the direction of the surrounding text.
#[derive(Clone, Copy, Debug)]
pub struct UntrustedText<'a>(pub &'a str);

impl Render for UntrustedText<'_> {
    fn render_to(&self, buffer: &mut String) {
        let printable = self.0.chars().filter_map(|c| match c {
            '\n' => Some(c),
            '\t' => Some(' '),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => None,
            _ => (!c.is_control()).then_some(c),
        });
        printable.collect::<String>().render_to(buffer);
    }
}
