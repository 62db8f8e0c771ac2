//! Turns the arguments of `run`, `plan`, `capacity` and `experiment` into a plan.

use std::path::Path;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::data::SuppliedInputs;
use fwit_plan::data::data_file::{LIST_NAME, PATH_TEMPLATE, first_origin};
use fwit_plan::json;
use fwit_plan::plan::serialization::{
    self, ClusterSection, LoadSection, NodeEntry, PlanFile, to_plan_file,
};
use fwit_plan::plan::settings::{Setting, change_plan, complete_plan};
use fwit_plan::plan::source::{WrittenKind, detect_written_kind, explain_missing_plan};
use fwit_plan::plan::threshold::Threshold;
use fwit_plan::plan::{
    ClusterConfig, PLAN_PRESETS, Plan, PlanSource, SIM_PRESETS, preset_mix_for_protocol,
    preset_plan, preset_sim_cluster, validate_plan,
};
use fwit_plan::protocol::file::{AuthSpec, ProtocolFile, RequestSpec, ResponseRuleSpec};
use fwit_plan::protocol::{
    BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, HttpMethod, Protocol, SIMULATED_PROTOCOL,
    built_in_protocol, header_problems, is_request_placeholder,
};
use fwit_plan::secret::{
    HEADER_MASK, find_missing_secrets, has_placeholder, is_secret_header, redact_header,
    with_secrets,
};
use fwit_request_import::{
    TypedUrl, UNENCODED_PASSWORD_ADVICE, auth_spec_from_header, escape_unknown_placeholders,
    has_unencoded_password, protocol_for_paths,
};
use serde::de::IgnoredAny;

use crate::files::{self, OpenedItem, STDIO_PATH};
use crate::flags::TargetFlags;
use crate::validation::{InvalidPlan, validation_error};
use crate::{inputs, terminal};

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
                let plan = plan_for_urls(args, flags, &mut inputs)?;
                Target { plan, inputs }.with_flags(flags, sim, key_env)
            }
            [path] if is_url_file(args) => {
                ensure!(sim.is_none(), SIMULATED_URLS_ERROR);
                let plan = plan_for_url_file(path, flags, &mut inputs)?;
                Target { plan, inputs }.with_flags(flags, sim, key_env)
            }
            [name] => {
                let (plan, secret_headers) =
                    plan_from_file_or_preset(name, flags.protocol.as_deref()).or_else(|error| {
                        anyhow::Ok((complete_with_flags(error, flags)?, BTreeSet::new()))
                    })?;
                let mut target = Target::from_plan(name, plan, flags, sim, key_env)?;
                target.mask_missing_headers(secret_headers, key_env.is_some())?;
                Ok(target)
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

    /// Gives the plan a mask for each secret header of a saved run that was not supplied again, so
    /// that it is not repeated without them.
    fn mask_missing_headers(&mut self, mut names: BTreeSet<String>, has_key: bool) -> Result<()> {
        let mut file = to_plan_file(&self.plan);
        let Some(protocol) = &mut file.cluster.custom else { return Ok(()) };
        let key_header =
            protocol.auth.as_ref().filter(|_| has_key).map(|auth| auth.header.as_str());
        let supplied = Vec::from_iter(self.inputs.secret_headers.names().chain(key_header));
        names.retain(|name| !supplied.iter().any(|other| other.eq_ignore_ascii_case(name)));
        if !names.is_empty() {
            protocol.headers.extend(names.into_iter().map(|name| (name, HEADER_MASK.into())));
            let masked = self.plan.with_file(&file);
            self.plan = masked.map_err(|problems| validation_error("the plan", &problems))?;
        }
        Ok(())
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
            self.plan = ensure_simulated_cluster(self.plan, name)?;
        }
        self.plan = add_headers(&self.plan, &flags.header, key_env.is_some(), &mut self.inputs)?;
        let settings = settings_from_flags(&self.plan.thresholds, flags)?;
        self.plan = apply_flag_settings(&self.plan, &settings)?;
        if self.plan.has_name_of_urls() {
            self.plan.name = self.plan.name_from_urls();
        }
        Ok(self)
    }
}

fn read_first_origin(path: &str) -> Option<String> {
    Some(first_origin(&files::read_head(Path::new(path))?)?.into())
}

pub fn is_short_plan_file(args: &[String]) -> bool {
    let [path] = args else { return false };
    files::read_head(Path::new(path)).and_then(|head| detect_written_kind(head.as_bytes()))
        == Some(WrittenKind::ShortPlan)
}

/// Whether the file is a list of URLs. Such a list becomes a data file, so no plan or result
/// contains them.
pub fn is_url_file(args: &[String]) -> bool {
    matches!(args, [path] if read_first_origin(path).is_some())
}

fn plan_for_url_file(
    path: &str,
    flags: &TargetFlags,
    supplied: &mut SuppliedInputs,
) -> Result<Plan> {
    ensure!(
        flags.protocol.is_none(),
        "--protocol has its own requests: give the nodes' URLs instead of {path}"
    );
    let origin = read_first_origin(path).with_context(|| format!("{path} can't be read"))?;
    let url = origin + PATH_TEMPLATE;
    let mut file = to_plan_file(&plan_for_urls(&[url], flags, supplied)?);
    for operation in file.cluster.custom.iter_mut().flat_map(|protocol| &mut protocol.operations) {
        operation.name = LIST_NAME.into();
        // As for a single URL. A cell of a data file would make it “not found”, which is a success.
        let not_found =
            ResponseRuleSpec { status: Some("404".into()), when: None, class: "rejected".into() };
        operation.response_rules.push(not_found);
    }
    file.mix = [(LIST_NAME.into(), 1)].into();
    let list = inputs::read_data_file(LIST_NAME, path).map_err(|error| anyhow!("{error:#}"))?;
    let node = file.cluster.nodes.first().map_or("", |node| &node.url);
    file.name = format!("{} at {node}", list.file_name);
    supplied.files.push(list);
    validate_plan(&file)
        .map_err(|problems| validation_error("the plan for this command", &problems))
}

/// Builds the plan for URLs on the command line.
fn plan_for_urls(
    args: &[String],
    flags: &TargetFlags,
    supplied: &mut SuppliedInputs,
) -> Result<Plan> {
    let urls: Vec<TypedUrl> = args.iter().map(|arg| parse_url(arg)).collect::<Result<_>>()?;
    supply_basic_auth(&urls, supplied)?;

    let node = |url: String| NodeEntry::new("", url);
    let mut file =
        PlanFile { load: LoadSection::for_urls(flags.rate.is_some()), ..PlanFile::default() };
    if let Some(name) = &flags.protocol {
        ensure!(
            flags.method.is_none() && flags.body.is_none(),
            "--protocol has its own requests: leave out --method and --body"
        );
        find_protocol(name)?;
        let nodes = urls.iter().map(|url| node(format!("{}{}", url.origin, url.path)));
        file.cluster =
            ClusterSection { protocol: name.clone(), nodes: nodes.collect(), ..file.cluster };
    } else {
        let origins = distinct(urls.iter().map(|url| url.origin.as_str()));
        let protocol = protocol_for_urls(&urls, &origins, flags, supplied)?;
        file.cluster = ClusterSection {
            protocol: CUSTOM_PROTOCOL.into(),
            nodes: origins.iter().map(|origin| node(origin.to_string())).collect(),
            custom: Some(protocol),
            ..file.cluster
        };
    }

    let plan = validate_plan(&file)
        .map_err(|problems| validation_error("the plan for this command", &problems))?;
    Ok(match flags.protocol {
        Some(_) => plan.with_generated_name_if_unnamed(),
        None => Plan { name: plan.name_from_urls(), ..plan },
    })
}

/// An error quotes only the scheme, because the rest may contain a password.
fn parse_url(arg: &str) -> Result<TypedUrl> {
    ensure!(!has_unencoded_password(arg), UNENCODED_PASSWORD_ADVICE);
    let scheme = arg.split("//").next().unwrap_or_default();
    TypedUrl::parse(arg)
        .with_context(|| format!("“{scheme}…” is not an HTTP URL: write http://HOST:PORT/PATH"))
}

/// Turns the user and password of the URLs into a secret header.
fn supply_basic_auth(urls: &[TypedUrl], supplied: &mut SuppliedInputs) -> Result<()> {
    let credentials =
        distinct(urls.iter().map(|url| url.credentials.as_deref().unwrap_or_default()));
    ensure!(credentials.len() == 1, "all URLs must have the same user and password");
    if let Some(credentials) = credentials.first().filter(|text| !text.is_empty()) {
        let value = format!("Basic {}", BASE64.encode(credentials));
        supplied.secret_headers.0.push(("Authorization".into(), value));
    }
    Ok(())
}

fn distinct<'a>(texts: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut seen = std::collections::BTreeSet::new();
    texts.filter(|text| seen.insert(*text)).collect()
}

fn protocol_for_urls(
    urls: &[TypedUrl],
    origins: &[&str],
    flags: &TargetFlags,
    supplied: &mut SuppliedInputs,
) -> Result<ProtocolFile> {
    ensure!(
        !flags.verify && !flags.cleanup,
        "--verify and --cleanup need to know how keys are written, read and deleted. Add --protocol, or describe your API with `fwit protocol`"
    );
    ensure!(flags.nodes.is_none(), "the URLs are the nodes: leave out --nodes");
    let paths = distinct(urls.iter().map(|url| url.path.as_str()));
    let is_given =
        |origin: &str, path: &str| urls.iter().any(|url| url.origin == origin && url.path == path);
    ensure!(
        origins.iter().all(|origin| paths.iter().all(|path| is_given(origin, path))),
        "every node gets every request, so URLs may differ in their host or in their path, but not in both. To compare them, {COMPARE_URLS_HINT}"
    );
    let default_method = if flags.body.is_some() { HttpMethod::Post } else { HttpMethod::Get };
    let mut request = RequestSpec::new(flags.method.unwrap_or(default_method), "");
    if let Some(body) = &flags.body {
        let BodyTemplate { template, content_type } =
            body_template(body, supplied).context("--body")?;
        let has_type = flags
            .header
            .iter()
            .any(|header| header.to_ascii_lowercase().starts_with("content-type:"));
        request.content_type = content_type.filter(|_| !has_type).map(Into::into);
        request.body = Some(template.into());
    }
    // For --key-env, and for the page.
    Ok(ProtocolFile { auth: Some(AuthSpec::bearer()), ..protocol_for_paths(&paths, &request) })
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
fn plan_from_file_or_preset(
    name: &str,
    protocol_name: Option<&str>,
) -> Result<(Plan, BTreeSet<String>)> {
    let (mut plan, secret_headers) = load_with_secret_headers(Path::new(name))?;
    let Some(protocol_name) = protocol_name.filter(|_| name != STDIO_PATH && !names_file(name))
    else {
        return Ok((plan, secret_headers));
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
    let plan = validate_plan(&PlanFile { key_per_client, ..to_plan_file(&plan) });
    Ok((plan.map_err(|problems| validation_error("the plan", &problems))?, secret_headers))
}

/// Reads the plan in a file. If no such file exists, `path` may be the name of a preset.
pub fn load_plan_or_preset(path: &Path) -> Result<Plan> {
    Ok(load_with_secret_headers(path)?.0)
}

/// For a saved run, also returns the names of the headers that were supplied beside its plan.
fn load_with_secret_headers(path: &Path) -> Result<(Plan, BTreeSet<String>)> {
    let name = path.to_string_lossy();
    if !names_file(&name) && name != STDIO_PATH {
        return Ok((find_preset(&name)?, BTreeSet::new()));
    }

    let items = files::open_items(path).map_err(|error| match error.downcast_ref() {
        Some(fwit_import::ImportError::UnknownFormat { reason, .. }) => anyhow!("{name} is no plan: {cause}.\nTo get a plan, name the request with flags, such as\n  \
             fwit plan URL -X POST --body TEXT -H 'NAME: VALUE' -c 10 --duration 30s --threshold 'p95 < 500ms' > plan.json\n  \
             fwit run plan.json --native\n\
             For different requests, write each as a curl command, and use `fwit protocol FILE --plan`. \
             A list of URLs must be a file with one per line, and not a pipe",
            cause = files::read_head(path).map_or(reason.clone(), |head| explain_missing_plan(&head))
        ),
        _ => error,
    });
    let Some(opened) = items?.pop() else { bail!("{name} is empty") };
    match opened {
        OpenedItem::Plan(plan) => Ok((plan.with_generated_name_if_unnamed(), BTreeSet::new())),
        // A run can be repeated: its file has the plan.
        OpenedItem::Run(run) if run.view.file.source.is_none() => {
            let plan = validate_plan(&run.view.file.plan).map_err(|_| {
                anyhow!("{name} is a run whose plan this version of fwit can't run")
            })?;
            let source = PlanSource::new(run.view.file.plan_source.clone());
            Ok((Plan { source, ..plan }, run.view.file.traffic.secret_headers.clone()))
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

/// A larger or binary body becomes the data file `body`, which the plan does not contain.
const MAX_INLINE_BODY_BYTES: usize = 16 * 1024;

struct BodyTemplate {
    template: String,
    /// `None` if the content does not show it.
    content_type: Option<&'static str>,
}

/// A file is sent unchanged, and a text may have placeholders.
fn body_template(body: &str, supplied: &mut SuppliedInputs) -> Result<BodyTemplate> {
    let Some(path) = body.strip_prefix('@') else {
        ensure!(
            !Path::new(body).is_file(),
            "“{body}” is a file. To send its content, write @{body}"
        );
        return Ok(BodyTemplate {
            template: escape_unknown_placeholders(body),
            content_type: json_content_type(body.as_bytes()),
        });
    };
    let file = inputs::read_data_file("body", path).map_err(|error| anyhow!("{error:#}"))?;
    let content_type = json_content_type(&file.bytes);
    let text = std::str::from_utf8(&file.bytes).ok();
    if text.is_some_and(has_request_placeholder) {
        terminal::print_stderr_line(&format!(
            "{path} is sent unchanged, with its placeholders. To fill them, write --body \"$(cat {path})\"."
        ));
    }
    if let Some(text) = text.filter(|text| text.len() <= MAX_INLINE_BODY_BYTES) {
        // Escape every placeholder.
        return Ok(BodyTemplate { template: text.replace("${", "${$}{"), content_type });
    }
    let content_type = content_type.or(text.is_none().then_some("application/octet-stream"));
    supplied.files.push(file);
    Ok(BodyTemplate { template: "${file(body)}".into(), content_type })
}

fn has_request_placeholder(text: &str) -> bool {
    text.split("${")
        .skip(1)
        .filter_map(|rest| rest.split_once('}'))
        .any(|(name, _)| is_request_placeholder(name))
}

/// The content type of a JSON object or array. Placeholders may make an object invalid JSON, so
/// its beginning is enough.
fn json_content_type(body: &[u8]) -> Option<&'static str> {
    let is_json = match body.trim_ascii_start() {
        [b'{', b'"', ..] => true,
        [b'{' | b'[', ..] => json::parse_json::<IgnoredAny>(body).is_ok(),
        _ => false,
    };
    is_json.then_some("application/json")
}

const THRESHOLD_FLAG: &str = "--threshold";

/// A change to the plan, and the flag that an error about it names.
struct FlagSetting {
    flag: String,
    setting: Setting,
}

/// `--set` comes last, so that it overrides the other flags. `thresholds` are the plan's own.
fn settings_from_flags(thresholds: &[Threshold], flags: &TargetFlags) -> Result<Vec<FlagSetting>> {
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
    if let Some(first) = flags.stage.first() {
        // At a rate, `--clients` is the number of sessions.
        let is_open = first.rate_per_s.is_some();
        ensure!(
            is_open || flags.clients.is_none(),
            "--stage sets the clients: leave out --clients"
        );
        add("--stage", "load.stages", Some(json::to_compact_string(&flags.stage)));
    }
    add("--timeout", "timeout", flags.timeout.clone());
    add("--verify", "verify", switch(flags.verify));
    add("--cleanup", "cleanup", switch(flags.cleanup));
    if !flags.threshold.is_empty() {
        let own = thresholds.iter().map(|threshold| &threshold.text);
        let all = Vec::from_iter(own.chain(&flags.threshold));
        add(THRESHOLD_FLAG, "thresholds", Some(json::to_compact_string(&all)));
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

/// If `error` is about a plan that is valid together with the flags, returns that plan.
fn complete_with_flags(error: anyhow::Error, flags: &TargetFlags) -> Result<Plan> {
    let Some(InvalidPlan { json, .. }) = error.downcast_ref() else { return Err(error) };
    let mut entries = settings_from_flags(&[], flags)?;
    // Here they would replace the file's thresholds. They are added to the valid plan.
    entries.retain(|entry| entry.flag != THRESHOLD_FLAG);
    let settings = Vec::from_iter(entries.into_iter().map(|entry| entry.setting));
    if settings.is_empty() {
        return Err(error);
    }
    complete_plan(json, &settings).map(Plan::with_generated_name_if_unnamed).ok_or(error)
}

/// Moves the plan's load to the simulated cluster of this name. A plan that already has a simulated
/// cluster keeps it.
fn ensure_simulated_cluster(plan: Plan, name: &str) -> Result<Plan> {
    if plan.cluster.sim.is_some() {
        return Ok(plan);
    }
    let Some(sim) = preset_sim_cluster(name) else {
        let names: Vec<&str> = SIM_PRESETS.iter().map(|preset| preset.name).collect();
        bail!("there is no simulated cluster “{name}”; there are: {}", names.join(", "));
    };
    let protocol =
        built_in_protocol(SIMULATED_PROTOCOL).context("this fwit has no simulated cluster")?;
    let is_simulated = |name: &str| protocol.operations().iter().any(|op| op.name == name);
    if let Some((name, _)) = plan.mix.iter().find(|(name, _)| !is_simulated(name)) {
        bail!(
            "the simulated cluster has no operation “{name}”. Leave out --sim, or simulate a \
             preset: fwit run quick --sim"
        );
    }
    let cluster = ClusterConfig {
        protocol,
        nodes: sim.to_plan_nodes(),
        trusted_origins: Vec::new(),
        traceparent: false,
        sim: Some(sim),
    };
    let file: PlanFile = serialization::to_plan_file(&Plan { cluster, ..plan });
    fwit_plan::plan::validate_plan(&file)
        .map_err(|problems| validation_error("on a simulated cluster, the plan", &problems))
}

/// Adds the headers of `-H` to a plan. Credentials are never saved: a header that is one stays out
/// of the plan, and one that also has placeholders is redacted when a file is written.
///
/// A built-in protocol becomes a copy of the plan's own if it gets a header.
fn add_headers(
    plan: &Plan,
    headers: &[String],
    has_api_key: bool,
    inputs: &mut SuppliedInputs,
) -> Result<Plan> {
    let mut protocol = plan.cluster.protocol.source_file().clone();
    let mut seen =
        Vec::from_iter(inputs.secret_headers.0.iter().map(|(name, _)| name.to_ascii_lowercase()));
    for header in headers {
        let (name, value) = parse_header(header)?;
        let lower = name.to_ascii_lowercase();
        ensure!(
            !seen.contains(&lower),
            "--header: {name} is given twice. Join its values in one header"
        );
        seen.push(lower);
        let missing = find_missing_secrets(&protocol);
        let secrets = missing.into_iter().filter(|secret| secret.is_header(name));
        let secrets = BTreeMap::from_iter(secrets.map(|secret| (secret, value.to_string())));
        if secrets.is_empty() || has_placeholder(&escape_unknown_placeholders(value)) {
            add_header(&mut protocol, inputs, name, value);
        } else {
            // Only the requests that had the header get it, so the run repeats the saved one.
            protocol = with_secrets(&protocol, &secrets).map_err(anyhow::Error::msg)?;
        }
    }

    if let Some(auth) = protocol.auth.as_ref().filter(|_| has_api_key) {
        ensure!(
            !seen.contains(&auth.header.to_ascii_lowercase()),
            "--key-env would replace the header {}, which --header or the URL's user also sets. Leave out one of them",
            auth.header
        );
    }
    // The plan for a URL says where its key belongs, for a later run with --key-env.
    let infers_key_header = !has_api_key && protocol.no_status_requests && protocol.login.is_none();
    if let Some((name, value)) = inputs.secret_headers.0.first().filter(|_| infers_key_header) {
        protocol.auth = Some(auth_spec_from_header(name, value));
    }

    if protocol == *plan.cluster.protocol.source_file() {
        return Ok(plan.clone());
    }
    ensure!(plan.cluster.sim.is_none(), "--header: a simulated cluster gets no headers");
    let mut file = to_plan_file(plan);
    (file.cluster.protocol, file.cluster.custom) = (CUSTOM_PROTOCOL.into(), Some(protocol));
    plan.with_file(&file).map_err(|problems| {
        anyhow!("--header: {}", Vec::from_iter(problems.iter().map(ToString::to_string)).join("; "))
    })
}

/// Returns the name and the value. Errors don't quote the value, which may be a credential.
fn parse_header(header: &str) -> Result<(&str, &str)> {
    let (name, value) =
        header.split_once(':').context("--header: write 'NAME: VALUE', in quotes")?;
    let (name, value) = (name.trim(), value.trim());
    ensure!(!name.contains(' '), "--header: write 'NAME: VALUE', with the colon after the name");
    let problems = header_problems(name, value);
    ensure!(problems.is_empty(), "--header {name}: {}", problems.join("; "));
    Ok((name, value))
}

/// Adds a fixed credential to `inputs`, and any other header to the protocol.
fn add_header(protocol: &mut ProtocolFile, inputs: &mut SuppliedInputs, name: &str, value: &str) {
    let is_key_header =
        protocol.auth.as_ref().is_some_and(|auth| auth.header.eq_ignore_ascii_case(name));
    let is_secret = is_secret_header(name) || is_key_header;
    let template = escape_unknown_placeholders(value);
    if is_secret && !has_placeholder(&template) {
        inputs.secret_headers.0.push((name.into(), value.into()));
        return;
    }

    if is_secret && redact_header(name, &template) != template {
        inputs.secret_templates.0.push((name.into(), template.clone()));
    }
    replace_header(protocol, name, template);
}

/// Sets a header of all requests, and removes the operations' own values for it.
fn replace_header(protocol: &mut ProtocolFile, name: &str, template: String) {
    for operation in &mut protocol.operations {
        operation.request.headers.retain(|other, _| !other.eq_ignore_ascii_case(name));
        if name.eq_ignore_ascii_case("content-type") {
            operation.request.content_type = None;
        }
    }
    protocol.headers.retain(|other, _| !other.eq_ignore_ascii_case(name));
    protocol.headers.insert(name.into(), template);
}
