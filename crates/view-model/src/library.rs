//! The library of saved runs, which lists each run by its card.

mod card;
pub mod copies;
pub mod edit;
mod experiment_card;
mod file_name;
pub mod groups;
pub mod key_figure;
pub mod labels;
pub mod order;
mod plan_summary;
pub mod published;
mod run_card;
pub mod search;
pub mod selection;
pub mod test_runs;
pub mod trend;

pub use self::card::{CARD_VERSION, LibraryCard, LibraryCardKind, test_of_run};
pub use self::file_name::run_file_name;
pub use self::groups::nearest_run_with_settings_hash;
pub use self::order::sort_newest_first;
