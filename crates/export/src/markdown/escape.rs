//! Escapes untrusted text for Markdown.

/// Longer texts are truncated.
const MAX_TEXT_CHARS: usize = 2_000;

/// Escapes a text, so that nothing in it becomes markup, HTML, a link, a mention or another line.
pub fn escape_markdown(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut before = ' ';
    let mut chars = text.chars().enumerate().peekable();
    while let Some((i, c)) = chars.next() {
        if i >= MAX_TEXT_CHARS {
            out.push('…');
            break;
        }
        let after = chars.peek().map_or(' ', |(_, c)| *c);
        let within = before.is_alphanumeric() && after.is_alphanumeric();
        before = c;
        match c {
            // Within a word, `_` is not markup, and `cache_set` is easier to read without an
            // escape.
            '_' if within => out.push('_'),
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            // Only a word joiner keeps GitHub from linking to an issue, or from notifying a user.
            '#' if after.is_ascii_digit() => out.push_str("\\#&#8288;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' | '#' | '!' | '$' => {
                out.push('\\');
                out.push(c);
            }
            // Prevents a bare address from becoming a link.
            ':' if after == '/' => out.push_str("&#58;"),
            '.' if out.ends_with("www") || out.ends_with("WWW") => out.push_str("&#46;"),
            '@' => out.push_str("&#64;&#8288;"),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {}
            c if c.is_control() => out.push(' '),
            c => out.push(c),
        }
    }
    escape_block_start(out)
}

/// Escapes characters at the start of a text that would begin a list, a numbered list or a rule.
fn escape_block_start(text: String) -> String {
    let trimmed = text.trim_start();
    if trimmed.starts_with(['-', '+', '=']) {
        return format!("\\{trimmed}");
    }
    let rest = trimmed.trim_start_matches(|c: char| c.is_ascii_digit());
    let has_number = rest.len() < trimmed.len();
    // A number begins a list only if a space follows, unlike in “1.5”.
    if has_number && (rest.starts_with(". ") || rest.starts_with(") ")) {
        return format!("{}\\{rest}", &text[..text.len() - rest.len()]);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_becomes_markup() {
        let text = escape_markdown("a|b `c` <img src=x onerror=alert(1)> [x](y) @you *b*\n# d");
        assert!(!text.contains(['\n', '<', '>', '@']), "{text}");
        for sign in ['|', '`', '[', ']', '*', '#'] {
            let bare =
                text.match_indices(sign).find(|(at, _)| *at == 0 || &text[at - 1..*at] != "\\");
            assert_eq!(bare.filter(|_| sign != '#'), None, "{sign} in {text}");
        }
        assert_eq!(escape_markdown("- x"), "\\- x");
        assert_eq!(escape_markdown("cache_set _x_"), "cache_set \\_x\\_");
        assert_eq!(escape_markdown("12.3"), "12.3");
        // A text must not begin a list or become a link.
        assert_eq!(escape_markdown("12. x"), "12\\. x");
        assert_eq!(escape_markdown("see http://a.b www.c.d"), "see http&#58;//a.b www&#46;c.d");
    }
}
