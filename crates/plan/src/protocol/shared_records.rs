//! What several runs of one protocol at the same time would have in common on the server.

use std::collections::BTreeSet;

use super::placeholder::{Placeholder, RUN_PLACEHOLDER, TemplateVariable};
use super::{HttpMethod, KeySelection, Operation, Protocol, TextTemplate};

impl Protocol {
    /// Whether any request has one of the keys that the plan's `keys` describes.
    pub fn uses_key_space(&self) -> bool {
        self.operations.iter().any(|operation| {
            operation.named_pool().is_none()
                && !matches!(operation.key, KeySelection::Fresh(_) | KeySelection::Topic)
                && operation.request.uses_variable(TemplateVariable::Key)
        })
    }

    /// The first setup or teardown request that changes the same record in every run.
    pub fn step_on_shared_record(&self) -> Option<&Operation> {
        let mut own_names = BTreeSet::from([RUN_PLACEHOLDER]);
        for step in &self.setup {
            let is_post = step.request.method == HttpMethod::Post;
            // A POST with a fixed body may return a record that exists.
            let is_own = has_own_value(step, &own_names)
                || is_post && step.request.body == TextTemplate::default();
            if is_own {
                own_names.extend(step.captures.keys().map(String::as_str));
            } else if !is_post && !is_read(step) {
                return Some(step);
            }
        }
        self.teardown.iter().find(|step| !is_read(step) && !has_own_value(step, &own_names))
    }
}

fn is_read(step: &Operation) -> bool {
    matches!(step.request.method, HttpMethod::Get | HttpMethod::Head)
}

/// Whether its path or body differs between runs. A header, such as a token, selects no record.
fn has_own_value(step: &Operation, own_names: &BTreeSet<&str>) -> bool {
    let templates = [&step.request.path, &step.request.body];
    let mut placeholders = templates.into_iter().flat_map(|template| template.placeholders());
    placeholders.any(|(placeholder, _)| match placeholder {
        Placeholder::Named(name) => own_names.contains(name.as_str()),
        Placeholder::Generated(value) => value.is_unique(),
        _ => false,
    })
}
