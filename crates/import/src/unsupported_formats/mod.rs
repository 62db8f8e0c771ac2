//! The error for a file that no importer reads.

mod known_formats;

use self::known_formats::{FileRole, find_known_format};
use crate::detection::all_importers;
use crate::error::ImportError;
use crate::truncation::truncate_to_line;

/// How much of an unknown file the error quotes.
const MAX_QUOTED_CHARS: usize = 60;

/// The error for a file that no importer reads.
pub fn unsupported_format_error(head: &[u8]) -> ImportError {
    let text = String::from_utf8_lossy(head);
    if let Some(format) = find_known_format(&text) {
        return match format.role {
            FileRole::Result => ImportError::Unsupported(format.advice.into()),
            FileRole::Report | FileRole::Companion => ImportError::Unrelated(format.advice.into()),
        };
    }
    // A time in ns since 1970, as a spreadsheet saves it.
    if text.split([',', ';', '\t']).next().is_some_and(|cell| cell.trim().ends_with("E+18")) {
        return ImportError::Unsupported(
            "A spreadsheet has rounded its times. Open the file that the tool wrote.".into(),
        );
    }
    let mut tools: Vec<&str> = all_importers().map(|i| i.tool).collect();
    tools.sort_unstable_by_key(|tool| tool.to_lowercase());
    tools.dedup();
    let start: String = text.chars().take(MAX_QUOTED_CHARS).collect();
    ImportError::UnknownFormat {
        reason: format!("it begins with “{}”", truncate_to_line(&start)),
        advice: format!(
            " Supported files are runs, experiments and plans of fwit, and files of {}.",
            tools.join(", ")
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminal_output_error_suggests_export_option() {
        for (text, advice) in [
            ("Requests      [total, rate, throughput]         200, 20.10, 18.02", "-type=json"),
            ("\nSummary:\n  Total:\t2.0312 secs\n  Slowest:\t0.0412 secs", "Copy all of it"),
            ("Label,# Samples,Average,Median,90% Line,Error %,Throughput", ".jtl"),
            ("second,time_utc,phase,scope,operation,answers", "Save JSON"),
        ] {
            let message = unsupported_format_error(text.as_bytes()).to_string();
            assert!(message.contains(advice), "{text}: {message}");
        }
        assert!(unsupported_format_error(b"hello").to_string().contains("“hello”"));
    }
}
