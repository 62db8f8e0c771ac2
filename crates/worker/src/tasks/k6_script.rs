//! Exports a plan as a k6 script.

use fwit_worker_protocol::ExportedFile;

/// Returns the script, and what it leaves out of the plan.
pub fn export_k6_script(plan_json: &str) -> Result<(ExportedFile, Vec<String>), String> {
    let script = fwit_export::k6::export_k6_script(&fwit_tasks::parse_plan(plan_json)?)
        .map_err(|error| error.to_string())?;
    let mime = "text/javascript;charset=utf-8".into();
    Ok((ExportedFile { name: script.name, mime, text: script.text }, script.limitations))
}
