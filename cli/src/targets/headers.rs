//! Adds the headers of `-H` to a plan. Credentials are never saved: a header that is one stays out
//! of the plan, and one that also has placeholders is redacted when a file is written.

use anyhow::{Context as _, Result, anyhow, ensure};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, change_plan};
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, header_problems};
use fwit_plan::secret::{has_placeholder, is_secret_name, redact_header};
use fwit_request_import::{auth_spec_from_header, escape_unknown_placeholders};

/// A built-in protocol becomes a copy of the plan's own if it gets a header.
pub(super) fn add_headers(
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
        add_header(&mut protocol, inputs, name, value);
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
    let settings = [
        Setting::new("protocol", CUSTOM_PROTOCOL),
        Setting::new("cluster.custom", &json::to_compact_string(&protocol)),
    ];
    change_plan(plan, &settings).map_err(|problem| anyhow!("--header: {problem}"))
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
    let is_secret = is_secret_name(name) || is_key_header || name.eq_ignore_ascii_case("cookie");
    let escaped = escape_unknown_placeholders(value);
    if is_secret && !has_placeholder(&escaped) {
        inputs.secret_headers.0.push((name.into(), value.into()));
        return;
    }

    let template: String = if protocol.version > 1 { escaped } else { value.into() };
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
