//! Compiles the login of a protocol.

use fwit_quantities::sample::RequestOutcome;

use super::compiler::{ProtocolCompiler, RequestContext};
use super::file::{CaptureSpec, LoginSpec, ProtocolFile, ResponseRuleSpec};
use super::format_version::DYNAMIC_VALUES_VERSION;
use super::login::Login;
use super::placeholder::{
    CLIENT_SECRET_PLACEHOLDER, PASSWORD_PLACEHOLDER, PlaceholderScope, RUN_PLACEHOLDER,
    TemplateVariable, USER_PLACEHOLDER,
};
use super::request::RequestTemplate;
use super::response_rules::ResponseRule;
use super::template_text::mentions_any_placeholder;

impl ProtocolCompiler {
    pub(super) fn compile_login(&mut self, spec: &LoginSpec, file: &ProtocolFile) -> Option<Login> {
        self.check_login_token(spec, file);
        let rules = self.compile_response_rules("login.answers", &spec.response_rules);
        let request = self.compile_login_request(spec, &rules)?;
        self.reject_key_placeholders("login.request", &request);
        self.reject_exposed_secrets(&spec.request, &request);

        let rejections = Vec::from_iter(spec.renew_on.iter().map(|rejection| ResponseRuleSpec {
            status: Some(rejection.status.clone()),
            when: rejection.when.clone(),
            class: RequestOutcome::Rejected.name().into(),
        }));
        let token_rejections = self.compile_response_rules("login.renew_on", &rejections);
        Some(Login { spec: spec.clone(), request, rules, token_rejections })
    }

    /// Checks where the token comes from, and that later requests can send it.
    fn check_login_token(&mut self, spec: &LoginSpec, file: &ProtocolFile) {
        if spec.token.is_none() && !file.cookies {
            self.add_problem("login.token", r#"is missing: write where the response has it, such as {"pointer": "/token"}, or set "cookies": true"#);
        }
        let is_cookie_enough =
            file.cookies && matches!(spec.token, None | Some(CaptureSpec::Cookie(_)));
        if file.auth.as_ref().is_none_or(|auth| auth.basic) && !is_cookie_enough {
            self.add_problem("auth", r#"a login needs the token's header: write {"header": "Authorization", "prefix": "Bearer "}"#);
        }
        if let Some(place) = &spec.token {
            self.check_capture_place("login.token", place);
        }
    }

    fn compile_login_request(
        &mut self,
        spec: &LoginSpec,
        rules: &[ResponseRule],
    ) -> Option<RequestTemplate> {
        let mut names =
            [USER_PLACEHOLDER, PASSWORD_PLACEHOLDER, CLIENT_SECRET_PLACEHOLDER, RUN_PLACEHOLDER]
                .map(String::from)
                .to_vec();
        names.extend_from_slice(self.setup_values.of_clients());
        let has_repetitions = self.version() >= DYNAMIC_VALUES_VERSION;
        let mut context = RequestContext {
            placeholders: PlaceholderScope { is_dynamic: true, has_repetitions, names },
            special_variable: Some(TemplateVariable::ApiKey),
            escapes_text_bodies: true,
            ..self.context().clone()
        };
        // Shared headers with placeholders may need values that exist only after the setup.
        context.shared_headers.retain(|_, value| !mentions_any_placeholder(value));

        let tested_headers = Vec::from_iter(rules.iter().filter_map(ResponseRule::tested_header));
        let places = Vec::from_iter(spec.token.iter().chain(&tested_headers));
        self.with_context(context, |compiler| {
            compiler.compile_capturing_request("login.request", &spec.request, &places)
        })
    }
}
