//! What a link must be able to show.

use serde::{Deserialize, Serialize};

use crate::run::select::RunSelection;
use crate::run::view::Measure;

/// Maximum length of an encoded run, in characters. Browsers support 64,000 and more, but messages
/// in chat programs are limited: in Mattermost, to 16,383.
pub const MAX_LINK_CHARS: usize = 16_000;
/// Maximum length of all encoded runs in the link of a comparison. Slack allows 40,000 characters.
pub const MAX_COMPARISON_LINK_CHARS: usize = 2 * MAX_LINK_CHARS;

/// What a link must be able to show.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkOptions {
    pub max_chars: usize,
    /// The data for this selection and this kind of latency is kept as long as possible.
    pub selection: RunSelection,
    pub measure: Measure,
    /// The seconds that are selected in an enlarged chart, from the start of the run.
    pub chart_range_s: Option<(u32, u32)>,
    /// A comparison needs the seconds and events, but not the details of single requests.
    pub is_for_comparison: bool,
    /// For one of many runs: omits all that the tables of groups don't need.
    pub is_summary: bool,
}

impl Default for LinkOptions {
    fn default() -> LinkOptions {
        LinkOptions {
            max_chars: MAX_LINK_CHARS,
            selection: RunSelection::default(),
            measure: Measure::Cluster,
            chart_range_s: None,
            is_for_comparison: false,
            is_summary: false,
        }
    }
}
