//! Arranges compared runs. Runs with equal dimensions form a group. One dimension is compared, and
//! the others make rows, each with its own baseline. Runs that form no grid are only listed.

mod arrange;
mod axes;
mod choice;
mod copies;
mod dimensions;
mod labels;
mod layout;
mod levels;
mod names;
mod numbering;
mod origin;
mod paths;
mod pattern;
mod pattern_guess;
mod regular_subset;
mod regularity;
pub mod run_names;
pub mod settings;
mod strays;

pub use dimensions::Dimension;
pub use layout::{GroupRow, Grouping, GroupingChoice, ListReason, NO_DIMENSION, RunApart, RunList};
pub use names::order_of_names;
pub use paths::{GIVEN_FOLDER_END, entry_path, source_path};

/// Maximum length of a run's name in a comparison.
pub const MAX_NAME_CHARS: usize = 32;
/// One chart has distinct colours and line styles for this many runs or groups.
pub const MAX_COMPARED_RUNS: usize = 12;
