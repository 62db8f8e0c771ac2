//! What a run states about the load generator that sent it.

use fwit_run_file::connection_settings::CONNECTION_SETTINGS;

use crate::run::view::RunView;

/// The setting that names one of several tests of a tool.
pub(in crate::grouping) const TEST_SETTING: &str = "test";
/// The entries of an imported run's environment that are settings of its tool.
const IMPORTED_SETTINGS: [&str; 7] =
    [TEST_SETTING, "threads", "pipelining", "workers", "scale", "query mode", "payload"];

/// The settings of a load generator that no plan has.
pub(in crate::grouping) fn tool_setting_names() -> impl Iterator<Item = &'static str> {
    IMPORTED_SETTINGS.into_iter().chain(CONNECTION_SETTINGS.map(|setting| setting.label))
}

/// `None` if the run's load generator has no such setting, or does not state it.
pub(in crate::grouping) fn tool_setting(run: &RunView, name: &str) -> Option<String> {
    let stated = run.file.environment.get(name).cloned();
    if run.file.source.is_some() {
        return stated;
    }
    let setting =
        CONNECTION_SETTINGS.iter().find(|setting| setting.label == name && run.is_native())?;
    Some(stated.unwrap_or_else(|| setting.default.into()))
}

pub fn load_generator_name(run: &RunView) -> String {
    match &run.file.source {
        Some(source) => source.tool.clone(),
        None if run.is_simulated() => "simulation".into(),
        None if run.is_native() => "native client".into(),
        None => "browser".into(),
    }
}
