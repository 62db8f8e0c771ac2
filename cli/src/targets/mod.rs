//! Turns the arguments of `run`, `plan`, `capacity` and `experiment` into a plan.

mod argument;
mod body;
mod headers;
mod plan_source;
mod settings;
mod simulated;
mod url_file;
mod urls;

use anyhow::{Result, bail, ensure};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::Plan;

pub use self::argument::{is_url, is_url_list, names_file};
pub use self::plan_source::load_plan_or_preset;
use self::plan_source::plan_from_file_or_preset;
use self::settings::{apply_flag_settings, complete_with_flags, settings_from_flags};
pub use self::url_file::is_url_file;
use crate::flags::TargetFlags;

pub const SIMULATED_URLS_ERROR: &str = "URLs can't be simulated: leave out --sim";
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
                ensure!(sim.is_none() || flags.protocol.is_some(), SIMULATED_URLS_ERROR);
                let plan = urls::plan_for_urls(args, flags, &mut inputs)?;
                Target { plan, inputs }.with_flags(flags, sim, key_env)
            }
            [path] if is_url_file(args) => {
                ensure!(sim.is_none(), SIMULATED_URLS_ERROR);
                let plan = url_file::plan_for_url_file(path, flags, &mut inputs)?;
                Target { plan, inputs }.with_flags(flags, sim, key_env)
            }
            [name] => {
                let plan = plan_from_file_or_preset(name, flags.protocol.as_deref())
                    .or_else(|error| complete_with_flags(error, flags))?;
                Target::from_plan(name, plan, flags, sim, key_env)
            }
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
            self.plan = simulated::ensure_simulated_cluster(self.plan, name)?;
        }
        self.plan =
            headers::add_headers(&self.plan, &flags.header, key_env.is_some(), &mut self.inputs)?;
        let settings = settings_from_flags(&self.plan.thresholds, flags)?;
        self.plan = apply_flag_settings(&self.plan, &settings)?;
        if self.plan.has_name_of_urls() {
            self.plan.name = self.plan.name_from_urls();
        }
        Ok(self)
    }
}
