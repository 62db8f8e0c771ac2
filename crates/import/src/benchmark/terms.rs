//! Guesses what a metric counts from the words of its name.

/// Whether a word of a name, or two adjacent words, match in lower case. A word may also end at an
/// underscore or a capital letter.
fn has_word(text: &str, is_match: impl Fn(&str) -> bool) -> bool {
    let mut spaced = String::new();
    let mut before = ' ';
    for c in text.chars() {
        if c.is_uppercase() && before.is_lowercase() {
            spaced.push(' ');
        }
        spaced.extend(c.to_lowercase());
        before = c;
    }
    let words = Vec::from_iter(spaced.split(|c: char| !c.is_alphanumeric()));
    words.iter().any(|word| is_match(word)) || words.windows(2).any(|pair| is_match(&pair.concat()))
}

/// Whether a name or a unit is about requests that went wrong.
pub(super) fn is_failure_term(text: &str) -> bool {
    const TERMS: &str = "err errs error errors errored fail fails failed failure failures timeout timeouts timedout \
        non2xx 4xx 5xx drop drops dropped reject rejects rejected rejections retry retries retried abort aborts \
        aborted refused denied lost skipped throttled deadlock deadlocks exception exceptions unsuccessful";
    let is_status = |word: &str| {
        word.strip_prefix("http")
            .or(word.strip_prefix("status"))
            .is_some_and(|code| code.len() == 3 && code.starts_with(['4', '5']))
    };
    has_word(text, |word| is_status(word) || TERMS.split(' ').any(|term| term == word))
}

/// Whether a rate's name or unit says that it counts work that was done.
pub(super) fn is_throughput_term(text: &str) -> bool {
    const TERMS: &str = "throughput rps qps tps iops op ops operations req reqs requests transactions tx txn txns \
        queries iterations reads writes gets puts sets inserts updates commits rows msgs messages successful bandwidth";
    has_word(text, |word| TERMS.split(' ').any(|term| term == word))
}
