//! Messages about a result that is shared as a link: what the link discloses, shown before it is
//! copied, and what it omits, shown when it is opened.

use fwit_analysis::run::view::RunView;

use crate::number_format;

/// Several chat applications truncate messages at this length.
const CHAT_MESSAGE_LIMIT_CHARS: usize = 4_000;

const MAX_LISTED_NODES: usize = 4;

/// What everyone with the link can see, one sentence each.
pub fn describe_link_contents(run: &RunView) -> Vec<String> {
    let mut lines = vec![
        "The link holds the result itself: who opens it needs no file, and nothing is uploaded. It \
         holds no API key."
            .to_string(),
    ];
    let urls: Vec<&str> =
        run.file.nodes.iter().map(|n| n.url.as_str()).filter(|u| !u.is_empty()).collect();
    if !urls.is_empty() && !run.is_simulated() {
        let more = match urls.len().saturating_sub(MAX_LISTED_NODES) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let listed_urls: Vec<&str> = urls.into_iter().take(MAX_LISTED_NODES).collect();
        lines.push(format!(
            "Its plan names your nodes’ addresses: {}{more}.",
            listed_urls.join(", ")
        ));
    }
    if !run.file.labels.is_empty() {
        lines.push("The run’s tags and note are in it, too.".into());
    }
    if !run.file.errors.is_empty() {
        lines.push("So is what nodes answered where requests failed.".into());
    }
    lines
}

/// What was left out of a link, as a sentence.
pub fn omitted_data_message(list: &[String]) -> String {
    format!("Left out for its length: {}.", list.join("; "))
}

/// States the length of a link and warns if chat applications may truncate it.
pub fn describe_link_length(characters: usize) -> String {
    let length = number_format::format_integer(characters as u64);
    if characters <= CHAT_MESSAGE_LIMIT_CHARS {
        return format!("{length} characters.");
    }
    format!(
        "{length} characters: browsers and mail take that; some chat programs cut messages after \
         {}. A link that was cut says so when it is opened.",
        number_format::format_integer(CHAT_MESSAGE_LIMIT_CHARS as u64)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::NodeRecord;

    #[test]
    fn lists_private_data_contained_in_link() {
        let mut run = sample_run_view("a", 1.0);
        assert_eq!(describe_link_contents(&run).len(), 1);
        let node =
            |i: u8| NodeRecord { url: format!("http://10.0.0.{i}"), ..NodeRecord::default() };
        run.file.nodes = (1..=6).map(node).collect();
        run.file.labels.note = "for Ann".into();
        let lines = describe_link_contents(&run).join(" ");
        assert!(lines.contains("http://10.0.0.4 and 2 more") && lines.contains("note"), "{lines}");
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        assert!(!describe_link_contents(&run).join(" ").contains("10.0.0"));
    }

    #[test]
    fn warns_that_long_link_may_be_truncated() {
        assert_eq!(describe_link_length(900), "900 characters.");
        assert!(describe_link_length(9_000).contains("chat programs cut"));
    }
}
