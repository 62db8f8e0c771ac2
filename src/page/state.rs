//! Page state that outlives the views.
//!
//! Each type is a separate context and a `Copy` handle to signals. `app_shell` creates the
//! contexts, and a view gets those it needs with `expect_context`. Actions that change several
//! contexts are in `actions`.
//!
//! The pure functions are tested in `fwit_view_model` and `fwit_plan::plan`, the page as a whole in
//! tests/e2e.

mod analysis;
mod engine;
mod file_paths;
mod form_validation;
mod imports;
mod item;
mod library;
mod library_list;
mod navigation;
mod notices;
pub mod own_runs;
mod plan_form;
mod published_urls;
mod result_filters;
mod theme;
mod view_address;
mod without_worker;

pub use self::analysis::{ComparisonHandle, ComparisonUpdate};
pub use self::engine::{
    ConnectionCheckState, EngineClient, EngineStatus, NativeStart, ProgressCheckpoint, RunOutcome,
    RunStartOptions, TrialState, read_data_file, run_id_from_lock, run_lock_name,
    run_name_from_lock,
};
pub use self::file_paths::{file_path, remember_file_path};
pub use self::form_validation::FormValidation;
pub use self::imports::{AmbiguousImportFile, FileImportProgress, ImportItemResult, ImportQueue};
pub use self::item::LibraryItem;
pub use self::library::{LibraryEditError, RunLibrary};
pub use self::library_list::{ExportProgress, LibraryListState, matches_search};
pub use self::navigation::{CurrentRoute, navigate_to, with_current_filters};
pub use self::notices::{Notice, NoticeKind, NoticeQueue};
pub use self::plan_form::{BOX_FIELD, BoxStatus, PlanFormState, RowText};
pub use self::published_urls::{is_shareable_url, published_url, remember_published_url};
pub use self::result_filters::ResultFilters;
pub use self::theme::{Theme, ThemeSetting};
pub use self::view_address::ViewAddress;
