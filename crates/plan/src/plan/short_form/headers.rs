//! The headers that a plan or one of its flows gives to all its requests.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::scalars::{to_text, to_texts};
use crate::plan::problem::ValidationProblem;
use crate::protocol::file::RequestSpec;
use crate::protocol::{BASIC_SCHEME, encode_basic_credentials, header_problems, placeholder_names};
use crate::secret::has_placeholder;

pub(super) const AUTHORIZATION: &str = "Authorization";

/// Credentials for HTTP Basic. Both may have placeholders, such as the cells of a data file.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, expecting = "a map with “user” and “password”")]
pub(super) struct BasicCredentials {
    user: Value,
    password: Value,
}

impl BasicCredentials {
    fn to_header_value(&self) -> Result<String, &'static str> {
        let is_text = |value: &Value| !(value.is_null() || value.is_array() || value.is_object());
        if !is_text(&self.user) || !is_text(&self.password) {
            return Err("needs two texts: put “user” and “password” in quotes");
        }
        let (user, password) = (to_text(&self.user), to_text(&self.password));
        if user.contains(':') && !has_placeholder(&user) {
            return Err("HTTP Basic allows no colon in “user”: move the rest into “password”");
        }
        let pair = format!("{user}:{password}");
        // Placeholders are encoded for each request, once they have their values.
        Ok(match placeholder_names(&pair).next() {
            Some(_) => format!("{BASIC_SCHEME}{pair}"),
            None => encode_basic_credentials(&pair),
        })
    }
}

/// The fields `headers` and `basic` as one map. `prefix` begins their paths.
pub(super) fn join_headers(
    prefix: &str,
    headers: &BTreeMap<String, Value>,
    basic: Option<&BasicCredentials>,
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
    joined.insert(AUTHORIZATION.into(), basic.to_header_value().map_err(problem)?);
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
