//! Removes the Markdown that people add to the output of ApacheBench.

/// People turn the lines of an output into a Markdown list or headings, and make some of them bold.
pub(super) fn without_list_markup(text: &str) -> String {
    let plain = text.lines().map(|line| {
        let item =
            ["- ", "* ", "<!-- "].iter().find_map(|bullet| line.trim_start().strip_prefix(bullet));
        let heading = line.trim_start_matches(['#', ' ']);
        let is_output = ["This is ApacheBench", "Finished ", "Percentage of the requests"]
            .iter()
            .any(|start| heading.starts_with(start));
        let item = item.or(is_output.then_some(heading));
        item.map_or_else(|| line.into(), |item| item.replace("**", ""))
    });
    Vec::<String>::from_iter(plain).join("\n")
}
