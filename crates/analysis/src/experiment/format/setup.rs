//! Writes an experiment's set-up without its results.

use fwit_plan::json;
use fwit_run_file::labels::UserLabels;

use super::ExperimentFile;

impl ExperimentFile {
    /// Its settings as a file to edit and start. After a run, the order of the periods is drawn anew.
    pub fn to_setup_json(&self) -> String {
        const SETTINGS: [&str; 9] =
            ["format", "version", "name", "labels", "seed", "base", "arms", "design", "margins"];
        let mut file = ExperimentFile { periods: Vec::new(), ..self.clone() };
        if self.ended.is_some() {
            file.design.order.clear();
            file.labels = UserLabels::default();
        }
        let mut setup = serde_json::to_value(file).unwrap_or_default();
        if let Some(fields) = setup.as_object_mut() {
            fields.retain(|name, _| SETTINGS.contains(&name.as_str()));
        }
        json::to_pretty_string(&setup)
    }
}
