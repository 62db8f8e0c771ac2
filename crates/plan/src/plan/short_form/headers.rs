//! The headers that a plan or one of its flows gives to all its requests.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::scalars::{to_text, to_texts};
use crate::json::from_value;
use crate::plan::problem::ValidationProblem;
use crate::protocol::file::RequestSpec;
use crate::protocol::{BASIC_SCHEME, header_problems, placeholder_names};
use crate::secret::has_placeholder;

pub(super) const AUTHORIZATION: &str = "Authorization";

/// Credentials for HTTP Basic. Both may have placeholders, such as the cells of a data file.
#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct BasicCredentials {
    user: Value,
    password: Value,
}

impl BasicCredentials {
    /// The value of its header, not yet encoded. The error quotes no value.
    fn read_header_value(written: &Value) -> Result<String, &'static str> {
        const ADVICE: &str = "needs two texts: write {user: \"NAME\", password: \"PASSWORD\"}";
        let parsed = written.is_object().then(|| from_value(written).ok()).flatten();
        let BasicCredentials { user, password } = parsed.ok_or(ADVICE)?;
        let to_template = |value: Value| match to_text(&value) {
            _ if value.is_null() || value.is_array() || value.is_object() => Err(ADVICE),
            text if has_placeholder(&text) => Ok(text),
            // A password may contain `${`.
            text => Ok(text.replace("${$}", "$").replace("${", "${$}{")),
        };
        let (user, password) = (to_template(user)?, to_template(password)?);
        if user.contains(':') && !has_placeholder(&user) {
            return Err("HTTP Basic allows no colon in “user”: move the rest into “password”");
        }
        Ok(format!("{BASIC_SCHEME}{user}:{password}"))
    }
}

/// The fields `headers` and `basic` as one map. `prefix` begins their paths.
pub(super) fn join_headers(
    prefix: &str,
    headers: &BTreeMap<String, Value>,
    basic: Option<&Value>,
) -> Result<BTreeMap<String, String>, ValidationProblem> {
    let mut joined = to_texts(headers);
    for (name, value) in &joined {
        if let Some(problem) = header_problems(name, value).pop() {
            return Err(ValidationProblem::new(format!("{prefix}headers.{name}"), problem));
        }
    }
    let Some(basic) = basic else { return Ok(joined) };
    let problem = |text| ValidationProblem::new(format!("{prefix}basic"), text);
    if joined.keys().any(|name| name.eq_ignore_ascii_case(AUTHORIZATION)) {
        return Err(problem("sets the header “Authorization”, as “headers” does: remove one"));
    }
    joined
        .insert(AUTHORIZATION.into(), BasicCredentials::read_header_value(basic).map_err(problem)?);
    Ok(joined)
}

/// Follows the requests of a flow. A header is sent from the first request that has its values, so a
/// login can capture the token of the later steps.
#[derive(Default)]
pub(super) struct FlowHeaders {
    headers: BTreeMap<String, String>,
    /// The values that later requests of the flow supply.
    pending: BTreeSet<String>,
}

impl FlowHeaders {
    pub fn new(headers: BTreeMap<String, String>, pending: BTreeSet<String>) -> FlowHeaders {
        FlowHeaders { headers, pending }
    }

    /// The next requests have these values.
    pub fn supply<'a>(&mut self, names: impl IntoIterator<Item = &'a String>) {
        for name in names {
            self.pending.remove(name);
        }
    }

    /// The request's own headers take precedence.
    pub fn add_to(&self, request: &mut RequestSpec) {
        for (name, value) in &self.headers {
            let is_replaced = request.headers.keys().any(|own| own.eq_ignore_ascii_case(name));
            if !is_replaced && !placeholder_names(value).any(|used| self.pending.contains(used)) {
                request.headers.insert(name.clone(), value.clone());
            }
        }
    }
}
