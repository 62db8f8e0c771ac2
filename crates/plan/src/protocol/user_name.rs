//! The name of the user that a login or a sign-up sends.

use super::file::{RequestSpec, StepSpec};
use super::login_requests::list_passwords;
use super::path_parts::last_segment;
use super::request_fields::list_fields;
use super::resource::Resource;
use super::template_text::{has_new_name, mentions_any_placeholder};
use crate::secret::letters_in_lower_case;

/// The fields that name the user, the most specific first. They are in lower case, without `_` and `-`.
pub(super) const USER_FIELDS: [&str; 8] =
    ["username", "user", "email", "login", "userid", "identity", "account", "name"];

pub(super) struct UserName {
    template: String,
    /// Its field is `name`, which may as well name a token or a device.
    may_be_label: bool,
}

impl UserName {
    pub fn from_request(request: &RequestSpec) -> Option<UserName> {
        UserName::from_fields(request).or_else(|| UserName::from_path(&request.path))
    }

    /// As in `PUT /users/${name}`.
    fn from_path(path: &str) -> Option<UserName> {
        let name = last_segment(path);
        let is_user = mentions_any_placeholder(name) && Resource::from_path(path).is_account();
        is_user.then(|| UserName { template: name.into(), may_be_label: false })
    }

    fn from_fields(request: &RequestSpec) -> Option<UserName> {
        let mut fields = list_fields(request);
        fields.retain(|field| !field.is_header);
        USER_FIELDS.iter().find_map(|known| {
            let matches = fields
                .iter()
                .filter(|field| letters_in_lower_case(strip_parents(&field.name)) == *known);
            // Both `user[name]` and `device[name]` match, so a name that may exist has priority.
            matches
                .map(|field| UserName {
                    template: field.value.clone(),
                    may_be_label: *known == "name",
                })
                .min_by_key(UserName::has_new_value)
        })
    }

    /// Whether no account can have had it before the run.
    pub fn is_new<'a>(&self, mut earlier: impl Iterator<Item = &'a StepSpec>) -> bool {
        self.has_new_value()
            && (!self.may_be_label || earlier.any(|step| is_sign_up(step, Some(self))))
    }

    fn has_new_value(&self) -> bool {
        has_new_name(&self.template)
    }

    fn is_registered_by(&self, sign_up: &StepSpec) -> bool {
        last_segment(&sign_up.request.path) == self.template
            || list_fields(&sign_up.request).iter().any(|field| field.value == self.template)
            || self.is_captured_by(sign_up)
    }

    /// For a name that a sign-up has returned, the name that this sign-up has sent.
    pub fn resolve(self, setup: &[StepSpec]) -> UserName {
        let source = setup.iter().rfind(|step| self.is_captured_by(step));
        let sign_up = source.filter(|step| !list_passwords(&step.request).is_empty());
        sign_up.and_then(|step| UserName::from_request(&step.request)).unwrap_or(self)
    }

    fn is_captured_by(&self, step: &StepSpec) -> bool {
        step.capture.keys().any(|name| self.template == format!("${{{name}}}"))
    }
}

/// `POST /tokens` creates only a token, and another user's sign-up may send the same password.
pub(super) fn is_sign_up(step: &StepSpec, user: Option<&UserName>) -> bool {
    step.request.method.may_create()
        && Resource::from_path(&step.request.path).is_account()
        && user.is_none_or(|user| user.is_registered_by(step))
}

/// `email` for `user[email]`.
fn strip_parents(field: &str) -> &str {
    field.rsplit(['[', ']', '.', '$']).find(|part| !part.is_empty()).unwrap_or_default()
}
