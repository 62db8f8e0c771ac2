//! Finds the call of curl among the words of a shell command.

use crate::shell::curl_program::is_curl_program;
use crate::urls::looks_like_url;

/// The arguments of a curl command. A prompt, `sudo`, `time`, variables or `docker exec web` may
/// precede it. `None` for prose, where “curl” is followed by neither an option nor a URL.
pub(super) fn extract_curl_args(args: &[String]) -> Option<Vec<String>> {
    // A list as in a container's health check: `["CMD", "curl", "-f", "http://…"]`.
    let of_list = |word: &String| {
        word.contains(',')
            && word.split(',').any(|part| is_curl_program(part.trim_start_matches('[')))
    };
    let is_list = args.iter().any(|word| word.starts_with('[')) && args.iter().any(of_list);
    let args: Vec<String> = if is_list {
        let parts = args.iter().flat_map(|word| word.split(','));
        let parts = parts.map(|part| part.trim_matches(['[', ']']).to_string());
        parts.filter(|part| !part.is_empty()).collect()
    } else {
        args.to_vec()
    };
    let is_command = |at: &usize| {
        let [word, next] = [*at, at + 1].map(|at| args.get(at).map_or("", String::as_str));
        is_curl_program(word)
            && !word.starts_with('-')
            && (next.starts_with('-') || looks_like_url(next))
    };
    let at = (0..args.len()).find(is_command)?;
    args.get(at + 1..).map(<[String]>::to_vec)
}
