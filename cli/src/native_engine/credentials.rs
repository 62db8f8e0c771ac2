//! Decides which plans get the key, the client certificate and the fault commands of the command
//! line: only those whose origins are all named there. A page can't add to that list.

use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::{Result, anyhow, ensure};
use fwit_native_transport::clock::NativeClock;
use fwit_native_transport::transport::{CertificateAdvice, NativeTransport};
use fwit_plan::data::{SuppliedCookies, SuppliedInputs};
use fwit_plan::plan::{BaseUrl, Plan};
use fwit_worker_protocol::native::NativeStatus;

use crate::faults::{ShellFaultInjector, has_external_faults};
use crate::flags::{BrowserFlags, NativeEngineFlags};
use crate::inputs::add_trusted_origins;
use crate::native::NativeClientConfig;

pub struct EngineCredentials {
    pub faults: ShellFaultInjector,
    origins: BTreeSet<BaseUrl>,
    /// For plans that reach only `origins`.
    privileged: NativeClientConfig,
    anonymous: NativeClientConfig,
}

#[derive(Debug)]
struct UntrustedOriginAdvice(Arc<dyn CertificateAdvice>);

impl CertificateAdvice for UntrustedOriginAdvice {
    fn advice(&self) -> Option<&'static str> {
        self.0.advice().and(Some(
            "the node asks for a client certificate, but --trust does not name this origin",
        ))
    }
}

impl EngineCredentials {
    pub fn from_flags(flags: &NativeEngineFlags) -> Result<EngineCredentials> {
        let mut sender = flags.sender.clone();
        let has_credentials = flags.key_env.is_some()
            || sender.network.certificate.client_cert.is_some()
            || !sender.fault.is_empty();
        ensure!(
            !has_credentials || !flags.trust.is_empty(),
            "name the nodes that --key-env, --client-cert and --fault are for: --trust https://10.0.0.1:2379,https://10.0.0.2:2379"
        );
        ensure!(
            has_credentials || flags.trust.is_empty(),
            "--trust is for --key-env, --client-cert and --fault: leave it out"
        );

        let parse = |text: &String| {
            BaseUrl::parse(text)
                .map(|url| url.without_path())
                .map_err(|error| anyhow!("--trust: {error}"))
        };
        let faults = ShellFaultInjector::from_sender_flags(&sender)?;
        faults.validate_commands()?;
        let key = BrowserFlags { key_env: flags.key_env.clone(), ..BrowserFlags::default() };
        let privileged = NativeClientConfig::new(&sender, &key)?.with_faults(faults.clone());
        if !sender.network.ca.is_empty() {
            // Report a wrong --ca now, and not at the first load.
            privileged.tls_config()?;
        }

        sender.network.certificate = Default::default();
        let mut anonymous = NativeClientConfig::new(&sender, &BrowserFlags::default())?;
        anonymous.network.clock = privileged.network.clock;
        if flags.sender.network.certificate.client_cert.is_some() {
            let advice = &mut anonymous.network.certificate_advice;
            *advice = advice.take().map(|inner| Arc::new(UntrustedOriginAdvice(inner)) as _);
        }
        Ok(EngineCredentials {
            faults,
            origins: flags.trust.iter().map(parse).collect::<Result<_>>()?,
            privileged,
            anonymous,
        })
    }

    pub fn clock(&self) -> NativeClock {
        self.privileged.network.clock
    }

    pub fn describe_environment(&self) -> Vec<(String, String)> {
        self.anonymous.describe_environment()
    }

    /// Adds the headers that no result may contain: the proxy's credentials, and pasted cookies.
    pub fn add_masked_headers(&self, inputs: &mut SuppliedInputs) {
        let masked = &mut inputs.secret_headers.0;
        masked.extend_from_slice(&self.anonymous.inputs.secret_headers.0);
        masked.extend(inputs.cookies.as_ref().map(SuppliedCookies::to_header));
    }

    pub fn named_origins(&self) -> Vec<String> {
        self.origins.iter().map(ToString::to_string).collect()
    }

    pub fn to_status(&self) -> NativeStatus {
        NativeStatus {
            faults: self.faults.list_faults(),
            credential_origins: self.named_origins(),
            load: None,
        }
    }

    /// A transport sends nothing to an origin that its plan neither names nor trusts. A key from
    /// the page takes precedence.
    pub fn connect(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
        cookies: Option<&SuppliedCookies>,
    ) -> Result<Vec<NativeTransport>> {
        ensure!(
            plans.iter().all(|plan| plan.cluster.sim.is_none()),
            "Simulations run in the browser."
        );
        let reached = BTreeSet::from_iter(
            plans.iter().flat_map(|plan| plan.cluster.allowed_api_key_origins()),
        );
        let uses_commands = plans.iter().any(|plan| has_external_faults(plan));

        let config = match reached.difference(&self.origins).next() {
            None => {
                self.grant_credentials(plans, api_key)?;
                &self.privileged
            }
            Some(unnamed) => {
                let needs_credentials = !reached.is_disjoint(&self.origins)
                    || (uses_commands && !self.origins.is_empty());
                ensure!(
                    !needs_credentials,
                    "The credentials and commands of fwit's command line are not for {unnamed}. Remove it from the plan, or start fwit with --trust {unnamed} too."
                );
                &self.anonymous
            }
        };
        plans.iter().map(|plan| config.transport_with_cookies(&plan.cluster, cookies)).collect()
    }

    /// For plans that reach only the named origins. The key of the command line may go to all of
    /// those, but a key from the page may not.
    fn grant_credentials(
        &self,
        plans: &mut [&mut Plan],
        api_key: &mut Option<String>,
    ) -> Result<()> {
        for plan in plans {
            self.faults.validate_names(plan)?;
            if api_key.is_none() {
                add_trusted_origins(&mut plan.cluster, &self.named_origins())?;
            }
        }
        if api_key.is_none() {
            api_key.clone_from(&self.privileged.api_key);
        }
        Ok(())
    }
}
