//! Splits a query into its terms.

/// Splits at spaces outside quotes, and removes the quotes.
pub(super) fn split_query_terms(text: &str) -> Vec<String> {
    let mut terms = Vec::new();
    let mut term = String::new();
    let mut quoted = false;
    for c in text.chars().chain([' ']) {
        match c {
            '"' => quoted = !quoted,
            c if c.is_whitespace() && !quoted => terms.push(std::mem::take(&mut term)),
            c => term.push(c),
        }
    }
    // A quote that is not closed extends to the end.
    terms.push(term.trim_end().to_string());
    terms.retain(|term| !term.is_empty());
    terms
}
