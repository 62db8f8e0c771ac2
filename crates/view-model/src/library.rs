//! The library of saved runs, which lists each run by its card.

mod card;
pub mod edit;
mod expiry;
mod file_name;
pub mod groups;
pub mod key_figure;
pub mod labels;
pub mod order;
mod plan_summary;
pub mod published;
pub mod search;
pub mod selection;
pub mod test_runs;
pub mod trend;

pub use self::card::{CARD_VERSION, LibraryCard, LibraryCardKind};
pub use self::expiry::{expired_run_ids, next_card_to_evict, parse_card_expiry};
pub use self::file_name::run_file_name;
pub use self::groups::nearest_run_with_settings_hash;
pub use self::order::sort_newest_first;
