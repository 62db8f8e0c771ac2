//! Arranges compared runs. Runs with equal dimensions form a group. One dimension is compared, and
//! the others make rows, each with its own baseline. Runs that form no grid are only listed.

mod arrange;
mod axes;
mod choice;
mod dimensions;
pub mod labels;
mod layout;
mod levels;
mod names;
mod origin;
mod pattern;
pub mod settings;

pub use self::dimensions::Dimension;
pub use self::layout::{
    GroupRow, Grouping, GroupingChoice, ListReason, NO_DIMENSION, RunApart, RunList,
};
pub use self::names::{
    GIVEN_FOLDER_END, entry_path, order_of_names, source_path, without_common_words,
};

/// Maximum length of a run's name in a comparison.
pub const MAX_NAME_CHARS: usize = 32;

/// A further name of the dimension of the routing, whichever of its fields differ.
pub const ROUTING_DIMENSION: &str = "routing";
/// One chart has distinct colours and line styles for this many runs or groups.
pub const MAX_COMPARED_RUNS: usize = 12;
