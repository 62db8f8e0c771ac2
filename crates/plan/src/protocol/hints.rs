//! Finds what is valid in a protocol, but probably does not do what its author means.

use serde_json::Value;

use super::file::{FORM_CONTENT_TYPE, ProtocolFile, RequestSpec};
use super::response_rules::{find_needless_acceptance, find_unreachable_rule};
use super::{CUSTOM_PROTOCOL, Protocol};

/// At most one sentence of each kind.
pub fn list_protocol_hints(protocol: &Protocol) -> Vec<String> {
    if protocol.name() != CUSTOM_PROTOCOL {
        return Vec::new();
    }
    let hints =
        [describe_useless_rule(protocol), describe_json_sent_as_form(protocol.source_file())];
    hints.into_iter().flatten().collect()
}

fn describe_useless_rule(protocol: &Protocol) -> Option<String> {
    protocol.operations().iter().zip(&protocol.source_file().operations).find_map(|(operation, spec)| {
        let name = &operation.name;
        // An operation may override the shared rules on purpose.
        if let Some(rule) = find_unreachable_rule(&operation.rules[..spec.response_rules.len()]) {
            return Some(format!("The rule {rule} of “{name}” has no effect, because an earlier rule matches first. Change their order."));
        }
        // For a login, such a rule accepts a page with a password field.
        let rule = find_needless_acceptance(&operation.rules).filter(|_| !operation.sends_password)?;
        Some(format!("The rule {rule} of “{name}” tests nothing: a response with a status 2xx succeeds without it. To require it, write “expect”."))
    })
}

fn describe_json_sent_as_form(file: &ProtocolFile) -> Option<String> {
    let is_form = |request: &RequestSpec| {
        let headers = request.headers.iter().chain(&file.headers);
        let types = headers
            .filter(|(name, _)| name.eq_ignore_ascii_case("content-type"))
            .map(|(_, value)| value);
        request
            .content_type
            .iter()
            .chain(types)
            .next()
            .is_some_and(|kind| kind.starts_with(FORM_CONTENT_TYPE))
    };
    let mut requests = file.requests().chain(file.login.iter().map(|login| &login.request));
    let request = requests
        .find(|request| request.body.as_ref().is_some_and(Value::is_object) && is_form(request))?;
    Some(format!(
        "{} has the content type of a form, but its body is sent as JSON. To send form fields, write “form” instead of “body”.",
        request.label()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mistake_gets_its_hint() {
        for (request, rules, hint) in [
            ("", "{when: {contains: a}, class: ok}", "tests nothing"),
            ("", "{when: {contains: a}, class: ok}, {class: rejected}", ""),
            ("", "{status: '404', class: ok}", ""),
            ("", "{status: 4xx, class: ok}, {status: '404', class: rejected}", "has no effect"),
            ("type: application/x-www-form-urlencoded, body: {a: 1}", "", "write “form”"),
        ] {
            let yaml = format!(
                "title: A\ncookies: true\nflows: {{main: [a]}}\noperations: [{{name: a, kind: write, answers: [{rules}], request: {{method: POST, path: /, {request}}}}}]"
            );
            let protocol = crate::protocol::parse_protocol(
                CUSTOM_PROTOCOL,
                &crate::yaml::to_json_text(&yaml).unwrap(),
            )
            .unwrap();
            let text = list_protocol_hints(&protocol).concat();
            assert!(text.contains(hint) && text.is_empty() == hint.is_empty(), "{rules}: {text}");
        }
    }
}
