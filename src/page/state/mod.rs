//! The page's state that outlives its views.
//!
//! Each type is a separate context, so that a view gets what it needs with `expect_context`.
//! `frame` creates the contexts. All types are `Copy` handles to signals.
//!
//! Does not contain: views, and actions that change several states (`actions` has them).
//! Tests: pure functions are tested in `present` and `plan`, the whole in tests/e2e.

mod analysis;
mod checks;
mod engine;
mod experiment_form;
mod imports;
mod item;
mod library;
mod library_list;
mod navigation;
mod notices;
mod plan_form;
mod result_filters;
mod theme;

pub use self::analysis::{ComparisonUpdate, PendingComparison};
pub use self::checks::FormValidation;
pub use self::engine::{
    ConnectionCheckState, EngineClient, EngineStatus, ProgressCheckpoint, RunMode, RunOutcome,
    TrialState, run_lock_name, run_name_from_lock,
};
pub use self::experiment_form::ExperimentFormState;
pub use self::imports::{AmbiguousFile, FileImportProgress, ImportQueue};
pub use self::item::LibraryItem;
pub use self::library::RunLibrary;
pub use self::library::edit::LibraryEditError;
pub use self::library_list::LibraryListState;
pub use self::navigation::{CurrentRoute, navigate_to};
pub use self::notices::{Notice, NoticeKind, NoticeQueue, UNDO_LABEL};
pub use self::plan_form::PlanFormState;
pub use self::result_filters::ResultFilters;
pub use self::theme::{Theme, ThemeSetting};
