//! Plans the rows of `fwit ab --vary`: one for each combination of values.

use fwit_analysis::sweep::combinations;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, apply_settings, describe_settings, short_name_of_path};

/// What `fwit ab` sets itself: fields of a plan, and a benchmark's variables without `FWIT_`.
const RESERVED_FIELDS: [&str; 3] = ["duration", "warmup", "nodes"];
const RESERVED_VARIABLES: [&str; 7] = ["HOST", "NODES", "PORT", "DATA", "SIDE", "PERIOD", "RESULT"];

/// One combination of the varied values.
pub struct SweepRow {
    settings: Vec<Setting>,
    /// With the settings applied. `None` for a benchmark.
    pub plan: Option<Plan>,
}

impl SweepRow {
    pub fn label(&self) -> String {
        describe_settings(&self.settings)
    }

    /// The settings as environment variables of a benchmark.
    pub fn variables(&self) -> Vec<(String, String)> {
        let variable =
            |setting: &Setting| (format!("FWIT_{}", variable_name(setting)), setting.value.clone());
        self.settings.iter().map(variable).collect()
    }
}

fn variable_name(setting: &Setting) -> String {
    setting.name.to_ascii_uppercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

pub fn plan_rows(varied: &[Setting], base: Option<&Plan>) -> Result<Vec<SweepRow>, String> {
    let mut rows = Vec::new();
    for settings in combinations(varied)? {
        let plan = base.map(|base| apply_settings(base, &settings)).transpose()?;
        rows.push(SweepRow { settings, plan });
    }
    Ok(rows)
}

/// Whether `fwit ab` sets this itself. Without a plan, a setting is a benchmark's variable.
pub fn is_reserved(setting: &Setting, plan: Option<&Plan>) -> bool {
    match plan {
        Some(_) => RESERVED_FIELDS.contains(&short_name_of_path(&setting.name)),
        None => RESERVED_VARIABLES.contains(&variable_name(setting).as_str()),
    }
}
