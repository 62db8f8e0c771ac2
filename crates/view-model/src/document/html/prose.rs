//! Renders sentences, so that no line ends between a number and its unit.

use maud::{Render, html};

use super::UntrustedText;

const UNITS: [&str; 9] = ["%", "µs", "ms", "s", "min", "h", "kB", "MB", "GB"];

/// Escaped like [`UntrustedText`]. It keeps ordinary spaces, because readers copy and search it.
#[derive(Clone, Copy, Debug)]
pub struct Prose<'a>(pub &'a str);

impl Render for Prose<'_> {
    fn render_to(&self, buffer: &mut String) {
        let mut words = self.0.split(' ').peekable();
        while let Some(word) = words.next() {
            match words.next_if(|next| is_number(word) && is_unit(next)) {
                Some(unit) => html! { span.amount { (word) " " (unit) } }.render_to(buffer),
                None => UntrustedText(word).render_to(buffer),
            }
            if words.peek().is_some() {
                buffer.push(' ');
            }
        }
    }
}

fn is_number(word: &str) -> bool {
    word.ends_with(|c: char| c.is_ascii_digit())
        && word.chars().all(|c| c.is_ascii_digit() || "“(+−–≈≥≤<>.,".contains(c))
}

fn is_unit(word: &str) -> bool {
    UNITS.contains(&word.trim_end_matches(|c: char| ".,;:)”".contains(c)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_number_with_a_unit_is_kept_together() {
        assert_eq!(
            Prose("3 <b>1 s  (≈61.1 ms), “49 %” slower").render().into_string(),
            r#"3 &lt;b&gt;1 s  <span class="amount">(≈61.1 ms),</span> <span class="amount">“49 %”</span> slower"#
        );
    }
}
