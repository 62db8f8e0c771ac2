//! Loads the plan that a file or a preset has.

use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_plan::json;
use fwit_plan::plan::serialization::{PlanFile, to_plan_file};
use fwit_plan::plan::{
    PLAN_PRESETS, Plan, SIM_PRESETS, preset_mix_for_protocol, preset_plan, validate_plan,
};
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, Protocol, built_in_protocol};

use super::argument::{is_url, names_file};
use crate::files::{self, OpenedItem, STDIO_PATH};
use crate::validation::validation_error;

pub fn find_protocol(name: &str) -> Result<std::sync::Arc<Protocol>> {
    built_in_protocol(name).with_context(|| {
        format!(
            "--protocol: there is no protocol “{name}”; {}",
            json::suggest_name(name, BUILT_IN_PROTOCOLS)
        )
    })
}

/// A preset is written for the protocol with this name.
pub fn plan_from_file_or_preset(name: &str, protocol_name: Option<&str>) -> Result<Plan> {
    let mut plan = load_plan_or_preset(Path::new(name))?;
    let Some(protocol_name) = protocol_name.filter(|_| name != STDIO_PATH && !names_file(name))
    else {
        return Ok(plan);
    };
    let protocol = find_protocol(protocol_name)?;
    plan.mix = preset_mix_for_protocol(name, &protocol).with_context(|| {
        format!("{protocol_name} can't write and read by key, which {name} needs")
    })?;
    if !protocol.supports_event_subscriptions() {
        plan.subscribers = 0;
    }
    let key_per_client = plan.cluster.protocol.has_key_per_client();
    plan.cluster.protocol = protocol;
    validate_plan(&PlanFile { key_per_client, ..to_plan_file(&plan) })
        .map_err(|problems| validation_error("the plan", &problems))
}

/// Reads the plan in a file. If no such file exists, `path` may be the name of a preset.
pub fn load_plan_or_preset(path: &Path) -> Result<Plan> {
    let name = path.to_string_lossy();
    if !names_file(&name) && name != STDIO_PATH {
        return find_preset(&name);
    }

    let items = files::open_items(path).map_err(|error| match error.downcast_ref() {
        Some(fwit_import::ImportError::UnknownFormat { .. }) => anyhow!(
            "{name} is no plan: a plan has the fields `cluster` and `load`. To get one, name the request with flags, such as\n  \
             fwit plan URL -X POST --body TEXT -H 'NAME: VALUE' -c 10 --duration 30s --threshold 'p95 < 500ms' > plan.json\n  \
             fwit run plan.json --native\n\
             For different requests, write each as a curl command, and use `fwit protocol FILE --plan`. \
             A list of URLs must be a file with one per line, and not a pipe"
        ),
        _ => error,
    });
    let Some(opened) = items?.pop() else { bail!("{name} is empty") };
    match opened {
        OpenedItem::Plan(plan) => Ok(plan.with_generated_name_if_unnamed()),
        // A run can be repeated: its file has the plan.
        OpenedItem::Run(run) if run.view.file.source.is_none() => {
            let plan = validate_plan(&run.view.file.plan);
            plan.map_err(|_| anyhow!("{name} is a run whose plan this version of fwit can't run"))
        }
        OpenedItem::Run(_) => bail!("{name} is another tool's run: there is no plan in it"),
        OpenedItem::Experiment(_) => {
            bail!("{name} is an experiment: `fwit experiment {name}` runs it")
        }
    }
}

/// `name` is no file. The error guesses what it was meant to be.
fn find_preset(name: &str) -> Result<Plan> {
    ensure!(
        !is_url(name),
        "this command takes a plan, not a URL. `fwit plan URL > plan.json` makes one, and `fwit experiment URL URL` compares two URLs"
    );
    if let Some(plan) = preset_plan(name) {
        return Ok(plan);
    }
    if name.contains('.') {
        bail!("cannot open {name}: there is no such file. A URL begins with http:// or https://");
    }
    let presets = PLAN_PRESETS.iter().map(|p| p.name).chain(SIM_PRESETS.iter().map(|p| p.name));
    let presets = Vec::from_iter(presets).join(", ");
    bail!("there is no plan “{name}”; name a file, a URL, or one of: {presets}")
}
