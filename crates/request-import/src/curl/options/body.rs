//! Builds a request's body from curl's options.

use fwit_plan::protocol::HttpMethod;

use super::{CurlOptions, substitute_variables};
use crate::curl::arguments::{
    parse_multipart_argument, parse_urlencode_argument, resolve_data_argument,
};
use crate::curl::variable_placeholders::variables_to_placeholders;
use crate::curl::variables::ShellVariables;
use crate::id_names::is_id_or_key_name;
use crate::multipart::{self, MULTIPART_BOUNDARY};
use crate::notes::Notes;
use crate::placeholders::{KEY_PLACEHOLDER, VALUE_PLACEHOLDER};
use crate::urls::split_before_path;
use crate::variable_markers::mark_variable;

impl CurlOptions {
    /// Returns `false` if the option does not add data to the body or the query.
    pub(super) fn try_body_option(
        &mut self,
        name: &str,
        value: &mut dyn FnMut() -> String,
        stdin: Option<&str>,
        variables: &ShellVariables,
        notes: &mut Notes,
    ) -> bool {
        match name {
            "-d" | "--data" | "--data-ascii" => {
                let value = value();
                let text = resolve_data_argument(&value, stdin, notes);
                // curl removes the line breaks of files only.
                let is_file = value.starts_with('@');
                self.add_data("&", &if is_file { text.replace(['\r', '\n'], "") } else { text });
            }
            "--data-binary" => self.add_data("&", &resolve_data_argument(&value(), stdin, notes)),
            "--data-raw" => self.add_data("&", &value()),
            "--data-urlencode" => {
                let text = substitute_variables(&value(), variables);
                self.add_data("&", &parse_urlencode_argument(&text, stdin, notes));
            }
            "--url-query" => {
                let text = substitute_variables(&value(), variables);
                let unencoded = text.strip_prefix('+').map(String::from);
                self.query.push(
                    unencoded.unwrap_or_else(|| parse_urlencode_argument(&text, stdin, notes)),
                );
            }
            "--json" => {
                self.is_json = true;
                self.add_data("", &resolve_data_argument(&value(), stdin, notes));
            }
            "-F" | "--form" | "--form-string" => {
                let text = substitute_variables(&value(), variables);
                self.form.push(parse_multipart_argument(&text, name != "--form-string", notes));
            }
            "-T" | "--upload-file" => self.upload = Some(value()),
            _ => return false,
        }
        true
    }

    fn add_data(&mut self, separator: &str, text: &str) {
        let data = self.data.get_or_insert_default();
        data.extend([if data.is_empty() { "" } else { separator }, text]);
    }

    pub(super) fn choose_body(&mut self, stdin: Option<&str>, notes: &mut Notes) {
        self.keep_first_content_type(notes);
        if self.is_json {
            self.add_default_header("Content-Type", "application/json");
            self.add_default_header("Accept", "application/json");
        }
        if !self.form.is_empty() {
            self.use_form_as_body(notes);
        } else if self.as_query {
            if self.data.as_ref().is_some_and(|data| data.contains('#') || !self.query.is_empty()) {
                notes.push("With --get, curl may drop --url-query and the data after “#”. fwit keeps both in an address.".into());
            }
            self.query.extend(self.data.take().filter(|data| !data.is_empty()));
            self.raw.method = self.raw.method.or(Some(HttpMethod::Get));
        } else if self.data.is_some() {
            self.raw.body = self.data.take();
            self.add_default_header("Content-Type", "application/x-www-form-urlencoded");
        }
        if let Some(upload) = &self.upload {
            self.raw.body = Some(resolve_data_argument(&format!("@{upload}"), stdin, notes));
            self.raw.method = self.raw.method.or(Some(HttpMethod::Put));
        }
    }

    fn keep_first_content_type(&mut self, notes: &mut Notes) {
        let mut has_type = false;
        self.raw.headers.retain(|(name, _)| {
            if !name.eq_ignore_ascii_case("content-type") {
                return true;
            }
            if has_type {
                notes.push("Content-Type is given twice: only the first is sent.".into());
                return false;
            }
            has_type = true;
            true
        });
    }

    fn use_form_as_body(&mut self, notes: &mut Notes) {
        if self.removed_headers.extract_if(.., |name| name == "content-type").count() > 0 {
            notes.push("A form's body needs its Content-Type, so that is sent.".into());
        }
        self.add_default_header("Content-Type", "multipart/form-data");
        let mut is_form = true;
        if let Some(kind) = self.header_mut("Content-Type") {
            let kept =
                kind.split("boundary=").next().unwrap_or_default().trim_end_matches([';', ' ']);
            *kind = format!("{kept}; boundary={MULTIPART_BOUNDARY}");
            is_form = kind.to_ascii_lowercase().starts_with("multipart/form-data");
        }
        let disposition = if is_form { "form-data" } else { "attachment" };
        self.raw.body = Some(multipart::build_parts(&self.form, MULTIPART_BOUNDARY, disposition));
    }

    /// A variable becomes the key if it is named like one, or is also in a URL's path.
    pub(super) fn resolve_body_variables(&mut self, variables: &ShellVariables, notes: &mut Notes) {
        let Some(body) = self.raw.body.take() else { return };
        let paths: String = self.urls.iter().map(|url| split_before_path(url).path).collect();
        let placeholder = |name: &str| match name {
            "version" => "${version}",
            _ if is_id_or_key_name(name) || paths.contains(&mark_variable(name)) => KEY_PLACEHOLDER,
            _ => VALUE_PLACEHOLDER,
        };
        let body = substitute_variables(&body, variables);
        self.raw.body = Some(variables_to_placeholders(&body, placeholder, notes));
    }
}
