//! The messages about a run that the page and the CLI share, with one file for each subject.

mod before_start;
mod calibration;
mod health;
mod planned_load;
mod progress;
mod trial;

pub use fwit_quantities::units::format_planned_duration;

pub use self::before_start::{
    existing_records_warning, literal_secrets_warning, other_tab_running_warning,
    trust_origins_prompt,
};
pub use self::calibration::describe_calibration;
pub use self::health::{
    describe_client_side_cause, health_label_and_meaning, health_label_and_reason,
    run_health_label_and_reason,
};
pub use self::planned_load::{describe_sweep, describe_unmeasured_requests};
pub use self::progress::{accessible_progress_message, end_reason_label, phase_label};
pub use self::trial::describe_trial;
