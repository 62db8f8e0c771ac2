//! Lists every combination of a sweep's values.

use fwit_plan::plan::settings::Setting;
use fwit_plan::plan::spellings::saved_path;

use super::{MAX_SWEEP_RUNS, too_many_runs};

/// Each of `varied` has a list of values.
pub fn combinations(varied: &[Setting]) -> Result<Vec<Vec<Setting>>, String> {
    let mut all: Vec<Vec<Setting>> = vec![Vec::new()];
    for (index, list) in varied.iter().enumerate() {
        let values = list.split_values();
        if all.len() * values.len() > MAX_SWEEP_RUNS {
            return Err(too_many_runs());
        }
        if varied[..index].iter().any(|other| saved_path(&other.name) == saved_path(&list.name)) {
            return Err(format!("{} is varied twice: put its values in one list", list.name));
        }
        let is_invalid = |(index, value): (usize, &Setting)| {
            value.value.is_empty() || values[..index].contains(value)
        };
        if values.iter().enumerate().any(is_invalid) {
            return Err(format!("{list}: a value is empty or comes twice"));
        }
        let mut longer = Vec::new();
        for settings in &all {
            longer.extend(
                values.iter().map(|value| [&settings[..], std::slice::from_ref(value)].concat()),
            );
        }
        all = longer;
    }
    Ok(all)
}
