//! Builds a request's headers from curl's options.

use fwit_plan::secret::is_secret_name;

use super::{CurlOptions, substitute_variables};
use crate::auth::basic_authorization;
use crate::curl::variable_placeholders::variables_to_placeholders;
use crate::curl::variables::ShellVariables;
use crate::mask::SECRET_MASK;
use crate::notes::{NoteKind, Notes};
use crate::variable_markers::{VARIABLE_START, restore_variable_syntax};

impl CurlOptions {
    /// Returns `false` if the option is not about headers or credentials.
    pub(super) fn try_header_option(
        &mut self,
        name: &str,
        value: &mut dyn FnMut() -> String,
        notes: &mut Notes,
    ) -> bool {
        match name {
            "-H" | "--header" => self.apply_header_argument(&value(), notes),
            "-A" | "--user-agent" => {
                self.user_agent = Some(value()).filter(|text| !text.is_empty());
            }
            "-e" | "--referer" => self.add_header("Referer", &value()),
            "-b" | "--cookie" => {
                let cookies = value();
                if cookies.contains('=') || cookies.contains(SECRET_MASK) {
                    self.add_header("Cookie", &cookies);
                } else if !cookies.is_empty() {
                    self.raw.uses_cookie_jar = true;
                    notes.push_with_kind(NoteKind::CookieFile, r#"A file with cookies can't be read. Paste the cookies themselves, or set "cookies": true and add a login."#.into());
                }
            }
            "-u" | "--user" => {
                // curl prefers a bearer token.
                let bearer = self.authorization.take().filter(|known| known.starts_with("Bearer"));
                self.authorization = bearer.or(Some(basic_authorization(&value())));
            }
            "--oauth2-bearer" => self.authorization = Some(format!("Bearer {}", value())),
            "--digest" | "--ntlm" | "--negotiate" => self.signed = Some(name.into()),
            "--aws-sigv4" => {
                if value().ends_with(":s3") {
                    notes.push(r#"For S3, write "auth": {"sigv4": true}, and the key as ACCESS_KEY:SECRET:REGION."#.into());
                }
                self.signed = Some(name.into());
            }
            "-r" | "--range" => {
                let range = value();
                self.range =
                    Some(format!("bytes={range}{}", if range.contains('-') { "" } else { "-" }));
            }
            _ => return false,
        }
        true
    }

    /// `NAME: VALUE` adds a header, `NAME:` removes one of curl's own, and `NAME;` adds an empty one.
    fn apply_header_argument(&mut self, text: &str, notes: &mut Notes) {
        if let Some(file) = text.strip_prefix('@') {
            let file = restore_variable_syntax(file);
            notes.push(format!("The headers in {file} can't be read here: add them."));
        } else if let Some((name, value)) = text.split_once(':') {
            match value.trim() {
                "" => self.removed_headers.push(name.to_ascii_lowercase()),
                value => self.add_header(name, value),
            }
        } else if let Some(name) = text.strip_suffix(';') {
            self.add_header(name, "");
        }
    }

    fn add_header(&mut self, name: &str, value: &str) {
        self.raw.headers.push((name.trim().into(), value.into()));
    }

    pub(super) fn header_mut(&mut self, name: &str) -> Option<&mut String> {
        let mut headers = self.raw.headers.iter_mut();
        headers.find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    /// Adds a header, unless `-H` has set or removed it.
    pub(super) fn add_default_header(&mut self, name: &str, value: &str) {
        if self.header_mut(name).is_none()
            && !self.removed_headers.contains(&name.to_ascii_lowercase())
        {
            self.add_header(name, value);
        }
    }

    pub(super) fn complete_headers(&mut self, notes: &mut Notes) {
        let has_range = self.range.is_some();
        let authorization = self.authorization.take().filter(|_| self.signed.is_none());
        let implied = [
            ("Authorization", authorization),
            ("User-Agent", self.user_agent.take()),
            ("Range", self.range.take()),
        ];
        for (name, value) in implied {
            if let Some(value) = value {
                self.add_default_header(name, &value);
            }
        }
        if let Some(option) = &self.signed {
            notes.push(format!("fwit can't sign requests ({option}): the nodes may refuse them."));
        }
        if self.removed_headers.contains(&"accept".into()) && self.header_mut("Accept").is_none() {
            notes.push("The header Accept can't be removed: fwit sends */*.".into());
        }
        let has_body = self.raw.body.as_ref().is_some_and(|body| !body.is_empty());
        if self.raw.body.is_some() && has_range {
            notes.push(
                "With a body, curl sends --range as Content-Range. fwit sends it as Range.".into(),
            );
        }
        if has_body && self.header_mut("Content-Type").is_none() {
            notes.push(
                "A body without a Content-Type is sent as text/plain, as browsers do.".into(),
            );
        }
    }

    /// Variables without a known value are removed.
    pub(super) fn resolve_header_variables(
        &mut self,
        variables: &ShellVariables,
        notes: &mut Notes,
    ) {
        for (name, value) in &mut self.raw.headers {
            *value = substitute_variables(value, variables);
            let has_unknown_variable = value.contains(VARIABLE_START);
            *value = variables_to_placeholders(value, |_| "", notes);
            if has_unknown_variable && !is_secret_name(name) {
                let lacks = if value.is_empty() {
                    "has no value yet"
                } else {
                    "lacks the value of a variable"
                };
                notes.push(format!("The header {name} {lacks}."));
            }
        }
    }
}
