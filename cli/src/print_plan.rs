//! `fwit plan`: prints a plan, without its secrets.

use anyhow::Result;
use fwit_plan::plan::{PlanDocument, serialization};
use fwit_plan::secret::Redactor;

use crate::flags::PlanFlags;
use crate::progress::warn_of_literal_secrets;
use crate::targets::Target;
use crate::terminal;
use crate::validation::validation_error;

pub fn print_plan(flags: &PlanFlags) -> Result<()> {
    let Target { plan, inputs } = Target::from_flags(&flags.name, &flags.target, None, None)?;
    let json = serialization::plan_to_json(&plan) + "\n";
    let mut text = Redactor::redact_headers_in_plan(&json, &inputs.secret_templates.0);
    if flags.yaml {
        let redacted = serialization::parse_plan(&text)
            .map_err(|problems| validation_error("the plan", &problems))?;
        text = PlanDocument::from_file(&serialization::to_plan_file(&redacted)).to_yaml();
    }
    terminal::print_stdout(&text)?;
    warn_of_literal_secrets(&plan, &Vec::from_iter(inputs.secret_templates.names()));
    for name in inputs.secret_headers.names().chain(inputs.secret_templates.names()) {
        terminal::print_stderr_line(&format!(
            "The plan does not contain the value of {name}. Give it to `fwit run` with -H."
        ));
    }
    for file in &inputs.files {
        terminal::print_stderr_line(&format!(
            "The plan does not contain {1}. Run it with --data {0}={1}.",
            file.name, file.file_name
        ));
    }
    Ok(())
}
