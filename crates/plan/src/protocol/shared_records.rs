//! What several runs of one protocol at the same time would have in common on the server.

use std::collections::BTreeSet;

use super::placeholder::{CLIENT_KEY_NAME, Placeholder, RUN_PLACEHOLDER, TemplateVariable};
use super::teardown::is_write;
use super::template::TextTemplate;
use super::{ClientSteps, HttpMethod, KeySelection, Operation, Protocol};

impl Protocol {
    /// Whether any request has one of the keys that the plan's `keys` describes.
    pub(crate) fn uses_key_space(&self) -> bool {
        self.operations.iter().any(|operation| {
            operation.named_pool().is_none()
                && !matches!(operation.key, KeySelection::Fresh(_) | KeySelection::Topic)
                && operation.request.uses_variable(TemplateVariable::Key)
        })
    }

    /// The first setup or teardown request that changes the same record in every run.
    pub(crate) fn step_on_shared_record(&self) -> Option<&Operation> {
        let mut own_names = BTreeSet::from([RUN_PLACEHOLDER]);
        for step in &self.setup {
            let is_post = step.request.method == HttpMethod::Post;
            // A POST with a fixed body may return a record that exists.
            let is_own = has_own_value(step, &own_names)
                || is_post && step.request.body == TextTemplate::default();
            if is_own {
                own_names.extend(step.captures.keys().map(String::as_str));
            } else if !is_post && is_write(step) {
                return Some(step);
            }
        }
        let is_shared = |step: &&Operation| is_write(step) && !has_own_value(step, &own_names);
        self.teardown
            .iter()
            .map(|step| &step.operation)
            .find(is_shared)
            .or_else(|| self.client_step_on_shared_record())
    }

    /// A client's credentials may select its record, as in `DELETE /session`.
    fn client_step_on_shared_record(&self) -> Option<&Operation> {
        let ClientSteps { setup, teardown, .. } = &self.client_steps;
        let has_own_key = setup.iter().any(|step| step.captures.contains_key(CLIENT_KEY_NAME));
        if has_own_key || self.login.is_some() || self.file.keeps_cookies() {
            return None;
        }
        let replacing = setup.iter().filter(|step| step.request.method != HttpMethod::Post);
        let mut steps = replacing.chain(teardown.iter().map(|step| &step.operation));
        steps.find(|step| is_write(step) && step.request.placeholders().next().is_none())
    }
}

/// Whether the record that it selects differs between runs. A header, such as a token, selects no
/// record, and only the body of a POST does.
fn has_own_value(step: &Operation, own_names: &BTreeSet<&str>) -> bool {
    let body = (step.request.method == HttpMethod::Post).then_some(&step.request.body);
    let templates = [&step.request.path].into_iter().chain(body);
    templates.flat_map(TextTemplate::placeholders).any(|(placeholder, _)| match placeholder {
        Placeholder::Named(name) => own_names.contains(name.as_str()),
        Placeholder::Generated(value) => value.is_unique(),
        _ => false,
    })
}
