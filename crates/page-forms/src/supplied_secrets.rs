//! The secrets that the user has entered for a plan's masks. They stay in memory, beside the plan.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::Plan;
use fwit_plan::protocol::file::{ProtocolFile, RequestSpec};
use fwit_plan::secret::{MissingSecret, find_missing_secrets};
use fwit_plan::url_parts::without_query;

pub type Secrets = BTreeMap<MissingSecret, String>;

/// What some plans lack.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NeededSecrets {
    /// Each with a label that says whose it is: `password of POST /login`.
    pub missing: Vec<(MissingSecret, String)>,
    /// Where they will be sent.
    pub origins: BTreeSet<String>,
}

impl NeededSecrets {
    pub fn find(plans: &[&Plan]) -> NeededSecrets {
        let files = Vec::from_iter(plans.iter().map(|plan| plan.cluster.protocol.source_file()));
        let with_label = |secret: MissingSecret| {
            let label = format!("{secret} of {}", describe_owners(&files, &secret));
            (secret, label)
        };
        let urls = plans.iter().flat_map(|plan| plan.cluster.allowed_api_key_origins());
        NeededSecrets {
            missing: find_missing_secrets(&files).into_iter().map(with_label).collect(),
            origins: urls.map(|url| url.origin()).collect(),
        }
    }
}

fn describe_owners(files: &[&ProtocolFile], secret: &MissingSecret) -> String {
    let has_it = |request: &&RequestSpec| find_missing_secrets(request).contains(secret);
    let mut owners = Vec::new();
    for file in files {
        let login = file.login.iter().map(|login| &login.request);
        let operations = file.operations.iter().map(|spec| &spec.request);
        for request in
            login.chain(file.steps().map(|step| &step.request)).chain(operations).filter(has_it)
        {
            let label = without_query(&request.label()).to_owned();
            owners.extend((!owners.contains(&label)).then_some(label));
        }
    }
    match &owners[..] {
        [] => "the plan's requests".into(),
        [only] => only.clone(),
        [first, others @ ..] => format!("{first} and {} more", others.len()),
    }
}

/// The values that were entered last.
#[derive(Clone, Default)]
#[expect(missing_debug_implementations, reason = "it has credentials")]
pub struct SuppliedSecrets {
    needed: NeededSecrets,
    values: Secrets,
}

impl SuppliedSecrets {
    pub fn new(needed: NeededSecrets, values: Secrets) -> SuppliedSecrets {
        SuppliedSecrets { needed, values }
    }

    /// Empty unless they were entered for the same requests and origins.
    pub fn values_for(&self, needed: &NeededSecrets) -> Secrets {
        if self.needed == *needed { self.values.clone() } else { Secrets::new() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::tests::target_with;

    #[test]
    fn a_secret_is_named_with_its_request_and_stays_with_its_host() {
        let needed = |host: &str| {
            let yaml =
                format!("url: http://{host}\nsteps: [{{post: /in, form: {{password: p4ss}}}}]");
            NeededSecrets::find(&[&target_with(&yaml).draft.without_secrets().to_plan().unwrap()])
        };
        let [(secret, label)] = &needed("a").missing[..] else { panic!() };
        assert_eq!(label, "password of POST /in");
        let supplied = SuppliedSecrets::new(needed("a"), [(secret.clone(), "p4ss".into())].into());
        assert_eq!([needed("a"), needed("b")].map(|it| supplied.values_for(&it).len()), [1, 0]);
    }
}
