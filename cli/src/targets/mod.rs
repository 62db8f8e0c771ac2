//! Turns the arguments of `run`, `plan`, `capacity` and `experiment` into a plan: a file, a preset,
//! URLs or a list of them, changed by the flags through the mechanism of `--set`.

mod headers;
mod url_file;
mod urls;

use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::json;
use fwit_plan::plan::serialization::{PlanFile, to_plan_file};
use fwit_plan::plan::settings::{Setting, change_plan};
use fwit_plan::plan::{
    PLAN_PRESETS, Plan, SIM_PRESETS, preset_mix_for_protocol, preset_plan, validate_plan,
};
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, Protocol, built_in_protocol};

pub use self::url_file::is_url_file;
use crate::files::{self, OpenedItem};
use crate::flags::TargetFlags;
use crate::simulate;

pub const COMPARE_URLS_HINT: &str =
    "use `fwit experiment URL URL --pairs 10 --period 2s`, which loads them in turns";

/// A plan, and what the flags supply that a plan never contains.
#[derive(Debug)]
pub struct Target {
    pub plan: Plan,
    pub inputs: SuppliedInputs,
}

impl Target {
    /// `sim` and `key_env` are the values of `--sim` and `--key-env`.
    pub fn from_flags(
        args: &[String],
        flags: &TargetFlags,
        sim: Option<&str>,
        key_env: Option<&str>,
    ) -> Result<Target> {
        let mut inputs = SuppliedInputs::default();
        match args {
            _ if is_url_list(args) => {
                ensure!(
                    sim.is_none() || flags.protocol.is_some(),
                    "URLs can't be simulated: leave out --sim"
                );
                let plan = urls::plan_for_urls(args, flags, &mut inputs)?;
                Target { plan, inputs }.with_flags(flags, sim, key_env)
            }
            [path] if is_url_file(args) => {
                ensure!(sim.is_none(), "URLs can't be simulated: leave out --sim");
                let plan = url_file::plan_for_url_file(path, flags, &mut inputs)?;
                Target { plan, inputs }.with_flags(flags, sim, key_env)
            }
            [name] => Target::from_plan(
                name,
                plan_from_file_or_preset(name, flags.protocol.as_deref())?,
                flags,
                sim,
                key_env,
            ),
            _ => {
                let other = args.iter().rfind(|arg| !is_url(arg)).map_or("", String::as_str);
                let advice = match other {
                    "sweep" => "For a sweep, write `fwit run URL --vary clients=2,8,32`",
                    _ if other.starts_with(['{', '[']) => {
                        "For a body, write --body. --json prints the result"
                    }
                    _ => "Name one plan, or only URLs",
                };
                bail!("“{other}” is not a URL. {advice}")
            }
        }
    }

    /// `name` is that of the plan's file.
    pub fn from_plan(
        name: &str,
        plan: Plan,
        flags: &TargetFlags,
        sim: Option<&str>,
        key_env: Option<&str>,
    ) -> Result<Target> {
        ensure!(
            flags.method.is_none() && flags.body.is_none(),
            "--method and --body need a URL. In a plan, the protocol has the requests"
        );
        let protocol = plan.cluster.protocol.name();
        ensure!(
            flags.protocol.as_ref().is_none_or(|wanted| wanted == protocol),
            "--protocol: {name} is written for {protocol}. Change the file, or give URLs instead of it"
        );
        Target { plan, inputs: SuppliedInputs::default() }.with_flags(flags, sim, key_env)
    }

    fn with_flags(
        mut self,
        flags: &TargetFlags,
        sim: Option<&str>,
        key_env: Option<&str>,
    ) -> Result<Target> {
        if let Some(name) = sim {
            self.plan = simulate::ensure_simulated_cluster(self.plan, name)?;
        }
        self.plan =
            headers::add_headers(&self.plan, &flags.header, key_env.is_some(), &mut self.inputs)?;
        let settings = settings_from_flags(&self.plan, flags)?;
        self.plan = apply_flag_settings(&self.plan, &settings)?;
        if self.plan.has_name_of_urls() {
            self.plan.name = self.plan.name_from_urls();
        }
        Ok(self)
    }
}

/// A change to the plan, and the flag that an error about it names.
struct FlagSetting {
    flag: String,
    setting: Setting,
}

/// `--set` comes last, so that it overrides the other flags.
fn settings_from_flags(plan: &Plan, flags: &TargetFlags) -> Result<Vec<FlagSetting>> {
    ensure!(
        flags.timeout.as_ref().is_none_or(|text| text.ends_with(char::is_alphabetic)),
        "--timeout needs a unit, such as 5s or 500ms"
    );
    let mut settings = Vec::new();
    let mut add = |flag: &str, name: &str, value: Option<String>| {
        if let Some(value) = value {
            settings.push(FlagSetting { flag: flag.into(), setting: Setting::new(name, &value) });
        }
    };
    let number = |count: Option<u32>| count.map(|count| count.to_string());
    let switch = |is_on: bool| is_on.then(|| "true".to_string());

    add("--nodes", "nodes", flags.nodes.clone());
    add("--clients", "clients", number(flags.clients));
    add("--rate", "rate", flags.rate.clone());
    add("--requests", "requests", number(flags.requests));
    add("--duration", "duration", flags.duration.clone());
    add("--timeout", "timeout", flags.timeout.clone());
    add("--verify", "verify", switch(flags.verify));
    add("--cleanup", "cleanup", switch(flags.cleanup));
    if !flags.threshold.is_empty() {
        let own = plan.thresholds.iter().map(|threshold| &threshold.text);
        let all = Vec::from_iter(own.chain(&flags.threshold));
        add("--threshold", "thresholds", Some(json::to_compact_string(&all)));
    }

    for setting in &flags.set {
        settings.push(FlagSetting { flag: format!("--set {setting}"), setting: setting.clone() });
    }
    Ok(settings)
}

/// The settings are validated together, so an error names the first flag with which it appears.
fn apply_flag_settings(plan: &Plan, flag_settings: &[FlagSetting]) -> Result<Plan> {
    let settings = Vec::from_iter(flag_settings.iter().map(|entry| entry.setting.clone()));
    change_plan(plan, &settings).map_err(|problem| {
        let has_problem =
            |last: &usize| change_plan(plan, &settings[..=*last]).err().as_ref() == Some(&problem);
        let culprit = (0..settings.len()).find(has_problem).unwrap_or_default();
        anyhow!("{}: {problem}", flag_settings[culprit].flag)
    })
}

/// Whether an argument is a path. A sweep's folder does not hide the preset that it is named after.
pub fn names_file(arg: &str) -> bool {
    let path = Path::new(arg);
    path.exists() && !(path.is_dir() && preset_plan(arg).is_some())
}

/// An existing file is never a URL.
pub fn is_url(arg: &str) -> bool {
    fwit_request_import::is_url(arg) && !Path::new(arg).exists()
}

pub fn is_url_list(args: &[String]) -> bool {
    !args.is_empty() && args.iter().all(|arg| is_url(arg))
}

fn find_protocol(name: &str) -> Result<std::sync::Arc<Protocol>> {
    built_in_protocol(name).with_context(|| {
        format!(
            "--protocol: there is no protocol “{name}”; {}",
            json::suggest_name(name, BUILT_IN_PROTOCOLS)
        )
    })
}

/// A preset is written for the protocol with this name.
fn plan_from_file_or_preset(name: &str, protocol_name: Option<&str>) -> Result<Plan> {
    let mut plan = load_plan_or_preset(Path::new(name))?;
    let Some(protocol_name) = protocol_name.filter(|_| name != "-" && !names_file(name)) else {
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
        .map_err(|problems| files::validation_error("the plan", &problems))
}

/// Reads the plan in a file. If no such file exists, `path` may be the name of a preset.
pub fn load_plan_or_preset(path: &Path) -> Result<Plan> {
    let name = path.to_string_lossy();
    if !names_file(&name) && name != "-" {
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
