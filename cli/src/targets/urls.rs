//! Builds the plan for URLs on the command line.

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::serialization::{ClusterSection, LoadSection, NodeEntry, PlanFile};
use fwit_plan::plan::{OPEN_MODEL, Plan, validate_plan};
use fwit_plan::protocol::file::{AuthSpec, ProtocolFile, RequestSpec};
use fwit_plan::protocol::{CUSTOM_PROTOCOL, HttpMethod};
use fwit_request_import::{
    TypedUrl, UNENCODED_PASSWORD_ADVICE, has_unencoded_password, protocol_for_paths,
};

use super::COMPARE_URLS_HINT;
use super::body::{BodyTemplate, body_template};
use super::plan_source::find_protocol;
use crate::flags::TargetFlags;
use crate::validation::validation_error;

const DEFAULT_DURATION_S: f64 = 10.0;

pub(super) fn plan_for_urls(
    args: &[String],
    flags: &TargetFlags,
    supplied: &mut SuppliedInputs,
) -> Result<Plan> {
    let urls: Vec<TypedUrl> = args.iter().map(|arg| parse_url(arg)).collect::<Result<_>>()?;
    supply_basic_auth(&urls, supplied)?;

    let node = |url: String| NodeEntry {
        name: String::new(),
        url,
        extra_addresses: Vec::new(),
        raft: None,
        admin: None,
    };
    let mut file = PlanFile { load: default_load(flags), ..PlanFile::default() };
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

/// No think time and no warm-up, and equal gaps at a fixed rate, as in other tools.
fn default_load(flags: &TargetFlags) -> LoadSection {
    let load =
        LoadSection { warmup_s: 0.0, duration_s: DEFAULT_DURATION_S, ..LoadSection::default() };
    match flags.rate {
        Some(_) => {
            LoadSection { model: OPEN_MODEL.into(), arrivals: Some("constant".into()), ..load }
        }
        None => LoadSection { think_ms: Some(0.0), think_jitter_ms: Some(0.0), ..load },
    }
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
    let auth = AuthSpec {
        header: "Authorization".into(),
        prefix: "Bearer ".into(),
        basic: false,
        sigv4: false,
    };
    Ok(ProtocolFile { auth: Some(auth), ..protocol_for_paths(&paths, &request) })
}
