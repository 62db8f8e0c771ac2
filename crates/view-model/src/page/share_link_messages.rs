//! Messages about a result that is shared as a link: what the link discloses, shown before it is
//! copied, and what it omits, shown when it is opened.

use std::collections::BTreeSet;

use fwit_analysis::run::link::{decode_run_link, lacks_exact_figures};
use fwit_analysis::run::view::RunView;

use super::route::Route;
use crate::comparison::compared_runs::RunSource;
use crate::number_format;

/// Several chat applications truncate messages at this length.
const CHAT_MESSAGE_LIMIT_CHARS: usize = 4_000;

const MAX_LISTED_NODES: usize = 4;

/// What everyone with the link can see, in one paragraph.
pub fn describe_link_contents(runs: &[&RunView]) -> String {
    let mut contents = vec!["the results and settings".to_string()];
    let nodes = runs.iter().filter(|run| !run.is_simulated()).flat_map(|run| &run.file.nodes);
    let urls: BTreeSet<&str> =
        nodes.map(|node| node.url.as_str()).filter(|url| !url.is_empty()).collect();
    if !urls.is_empty() {
        let listed: Vec<&str> = urls.iter().copied().take(MAX_LISTED_NODES).collect();
        let more = if urls.len() > listed.len() { ", …" } else { "" };
        contents.push(format!("the node URLs ({}{more})", listed.join(", ")));
    }
    if runs.iter().any(|run| !run.file.labels.is_empty()) {
        contents.push("tags and notes".into());
    }
    contents.extend((runs.len() > 1).then(|| "the names of files and folders".into()));
    if runs.iter().any(|run| !run.file.errors.is_empty()) {
        contents.push("the nodes’ error messages".into());
    }
    format!(
        "Anyone with the link or file sees {}. It contains no API key, and nothing is uploaded. \
         In a link, approximate figures are marked ≈.",
        contents.join(", ")
    )
}

/// `None` if the reader of this URL gets the sender's figures.
pub fn inexact_link_warning(url: &str) -> Option<&'static str> {
    let is_inexact = |link: &str| decode_run_link(link).is_ok_and(|run| lacks_exact_figures(&run));
    let has_inexact_run = match Route::parse(&url[url.find('#')?..]) {
        Route::Linked(link) => is_inexact(&link),
        Route::Compare(compared) => compared
            .runs()
            .iter()
            .any(|run| matches!(&run.source, RunSource::Embedded(link) if is_inexact(link))),
        _ => false,
    };
    has_inexact_run.then_some(
        "The link has no room for this view's exact figures and confidence intervals, so it may \
         show another verdict. The file has them.",
    )
}

/// What was left out of a link, as a sentence.
pub(crate) fn omitted_data_message(list: &[String]) -> String {
    format!("Omitted to keep the link short: {}.", list.join("; "))
}

/// States the length of a link and warns if chat applications may truncate it.
pub fn describe_link_length(characters: usize) -> String {
    let length = number_format::format_integer(characters as u64);
    if characters <= CHAT_MESSAGE_LIMIT_CHARS {
        return format!("{length} characters.");
    }
    format!(
        "{length} characters. Some chat programs cut messages after {}; send the file there.",
        number_format::format_integer(CHAT_MESSAGE_LIMIT_CHARS as u64)
    )
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::link::{LinkOptions, encode_run_link};
    use fwit_analysis::run::sample::{sample_run_file, sample_run_view};
    use fwit_analysis::run::view::NodeRecord;

    use super::*;

    #[test]
    fn lists_private_data_contained_in_link() {
        let mut run = sample_run_view("a", 1.0);
        assert!(describe_link_contents(&[&run]).contains("sees the results and settings. "));
        let node =
            |i: u8| NodeRecord { url: format!("http://10.0.0.{i}"), ..NodeRecord::default() };
        run.file.nodes = (1..=6).map(node).collect();
        run.file.labels.note = "for Ann".into();
        let lines = describe_link_contents(&[&run]);
        assert!(lines.contains("http://10.0.0.4, …") && lines.contains("note"), "{lines}");
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        assert!(!describe_link_contents(&[&run]).contains("10.0.0"));
    }

    #[test]
    fn warns_that_long_link_may_be_truncated() {
        assert_eq!(describe_link_length(900), "900 characters.");
        assert!(describe_link_length(9_000).contains("chat programs cut"));
    }

    #[test]
    fn a_link_loses_its_exact_figures_last_and_with_a_warning() {
        let file = sample_run_file("a", 1_000, |t_s, _| vec![u64::from(10 + t_s * t_s % 997); 5]);
        let mut options = LinkOptions { is_for_comparison: true, ..LinkOptions::default() };
        let mut warnings = Vec::new();
        while let Ok(link) = encode_run_link(&file, &options) {
            options.max_chars = link.len() - 1;
            let linked = decode_run_link(&link).unwrap();
            let is_warned =
                inexact_link_warning(&format!("http://a/{}", Route::Linked(link))).is_some();
            assert_eq!(is_warned, linked.shared_view.is_none());
            assert!(!is_warned || linked.series.resolution().histogram_s == 240);
            warnings.push(is_warned);
        }
        assert!(warnings.contains(&true) && warnings.contains(&false), "{warnings:?}");
    }
}
