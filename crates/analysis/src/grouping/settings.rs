//! The settings in which compared runs differ, as the user knows them from the form.

mod duration;
mod load_generator;
mod plan_fields;
mod plan_phrases;
mod setting;

use fwit_quantities::units::capitalize;
use fwit_run_file::text_format::format_count_with_noun;

use self::duration::differing_duration;
pub use self::load_generator::load_generator_name;
pub(super) use self::load_generator::{TEST_SETTING, tool_setting, tool_setting_names};
pub use self::plan_fields::is_generated_field;
use self::plan_fields::relevant_plan_differences;
pub use self::setting::DifferingSetting;
use self::setting::RunSetting;
use crate::run::compare::PlanDifference;
use crate::run::view::RunView;

/// The settings that differ, the load first. Faults are left out, because results report what was
/// injected instead of what was planned.
pub fn differing_settings(runs: &[&RunView]) -> Vec<DifferingSetting> {
    let mut settings = Vec::from_iter(differing_clients(runs));
    settings.extend(relevant_plan_differences(runs).iter().map(DifferingSetting::from_plans));
    settings.extend(tool_setting_names().filter_map(|name| differing_tool_setting(runs, name)));
    settings.extend(differing_duration(runs));
    settings
}

/// The clients are taken from the measurements, so that files of other tools have them too.
fn differing_clients(runs: &[&RunView]) -> Option<DifferingSetting> {
    let entries = runs.iter().map(|run| match u64::from(run.file.concurrency.clients) {
        0 => RunSetting { value: PlanDifference::ABSENT.into(), phrase: None },
        count => RunSetting {
            value: count.to_string(),
            phrase: Some(format_count_with_noun(count, "client")),
        },
    });
    let setting = DifferingSetting::if_different("Clients", entries.collect())?;
    Some(DifferingSetting { is_basic: true, ..setting })
}

/// `None` also if a run does not state it.
fn differing_tool_setting(runs: &[&RunView], name: &str) -> Option<DifferingSetting> {
    let mut entries = Vec::new();
    for run in runs {
        let value = tool_setting(run, name)?;
        let phrase = run.is_native().then(|| format!("{name} {value}"));
        entries.push(RunSetting { value, phrase });
    }
    DifferingSetting::if_different(&capitalize(name), entries)
}
