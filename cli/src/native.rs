//! The settings of a load that the CLI sends itself, without a browser.

use std::num::NonZero;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::thread::available_parallelism;

use anyhow::Result;
use fwit_engine::environment::FaultInjector;
use fwit_gateway::tls::{self, ClientCertificate};
use fwit_native_transport::clock::NativeClock;
use fwit_native_transport::open_file_limit::OpenFileBudget;
use fwit_native_transport::options::{ConnectionOptions, HttpVersionChoice, Proxy};
use fwit_native_transport::transport::{CertificateAdvice, NativeTransport, NativeTransportConfig};
use fwit_plan::data::{PROXY_AUTHORIZATION, RunInputs, SuppliedCookies, SuppliedInputs};
use fwit_plan::plan::{BaseUrl, ClusterConfig, Plan};
use fwit_run_file::connection_settings::{CONNECTIONS, HTTP_VERSION, KEEP_ALIVE, PROXY, RESOLVE};
use fwit_view_model::run::messages::SendScope;
use rustls::ClientConfig;

use crate::checkpoint::CheckpointFile;
use crate::flags::{BrowserFlags, NativeSenderFlags, RequestLogFlags};
use crate::inputs::{self, add_trusted_origins, read_api_key_from_env};
use crate::part::ScheduledPart;
use crate::progress::{self, ProgressReporter};
use crate::run_metadata;

/// Connections, API key and trusted origins for the load.
pub struct NativeClientConfig {
    pub network: NativeTransportConfig,
    /// Files with certificates to trust.
    ca_files: Vec<PathBuf>,
    trusts_any_certificate: bool,
    client_certificate: Arc<ClientCertificate>,
    /// Loaded when the first cluster uses https, because some machines have no certificates.
    tls: OnceLock<Arc<ClientConfig>>,
    pub api_key: Option<String>,
    /// Origins that requests may go to, besides the plan's nodes.
    pub trusted_origins: Vec<String>,
    pub inputs: SuppliedInputs,
    pub checkpoint: CheckpointFile,
    pub part: Option<ScheduledPart>,
}

#[derive(Debug)]
struct RejectionAdvice(Arc<ClientCertificate>);

impl CertificateAdvice for RejectionAdvice {
    fn advice(&self) -> Option<&'static str> {
        self.0.rejection_advice()
    }
}

impl NativeClientConfig {
    pub fn new(
        flags: &NativeSenderFlags,
        browser_flags: &BrowserFlags,
    ) -> Result<NativeClientConfig> {
        let threads = flags.threads.map_or_else(default_extra_thread_count, |threads| threads - 1);
        let open_files = OpenFileBudget::raise_limit(threads);
        let client_certificate = flags.network.certificate.load()?;
        let network = NativeTransportConfig {
            clock: NativeClock::start(),
            tls: None,
            options: flags.network.connection.to_options()?,
            certificate_advice: Some(Arc::new(RejectionAdvice(client_certificate.clone()))),
            max_connections_per_address: flags.connections,
            max_total_connections: open_files.connections,
            threads: open_files.sender_threads,
            secret_headers: browser_flags.data.from_target.secret_headers.clone(),
            fault_injector: None,
            request_log: None,
        };
        let mut inputs = inputs::read_supplied_inputs(browser_flags)?;
        // The engine masks the values of these headers, and does not send them.
        if let Some(authorization) = network.options.proxy.as_ref().and_then(Proxy::authorization) {
            inputs.secret_headers.0.push((PROXY_AUTHORIZATION.into(), authorization.into()));
        }
        Ok(NativeClientConfig {
            network,
            ca_files: flags.network.ca.clone(),
            trusts_any_certificate: flags.network.insecure,
            client_certificate,
            tls: OnceLock::new(),
            checkpoint: CheckpointFile::default(),
            part: None,
            api_key: read_api_key_from_env(browser_flags)?,
            trusted_origins: browser_flags.trust.clone(),
            inputs,
        })
    }

    pub fn with_checkpoint(self, checkpoint: &CheckpointFile) -> NativeClientConfig {
        NativeClientConfig { checkpoint: checkpoint.clone(), ..self }
    }

    pub fn with_part(self, part: Option<ScheduledPart>) -> NativeClientConfig {
        NativeClientConfig { part, ..self }
    }

    pub fn with_request_log(mut self, flags: &RequestLogFlags) -> Result<NativeClientConfig> {
        let clock = self.network.clock;
        self.network.request_log = flags.log.as_ref().map(|log| log.open(clock)).transpose()?;
        Ok(self)
    }

    /// Adds an injector for faults that the protocol does not define.
    pub fn with_faults(
        mut self,
        faults: impl FaultInjector + Send + Sync + 'static,
    ) -> NativeClientConfig {
        self.network.fault_injector = Some(Arc::new(faults));
        self
    }

    /// Adds the trusted origins and data files to the plan, and announces it.
    pub fn prepare(
        &self,
        plan: &mut Plan,
        scope: SendScope,
        progress: &ProgressReporter,
    ) -> Result<RunInputs> {
        add_trusted_origins(&mut plan.cluster, &self.trusted_origins)?;
        let inputs = inputs::load_plan_inputs(plan, self.inputs.clone())?;
        self.announce(&[plan], scope, progress)?;
        Ok(inputs)
    }

    /// `plans` has one plan, or the variants of an experiment.
    pub fn announce(
        &self,
        plans: &[&Plan],
        scope: SendScope,
        progress: &ProgressReporter,
    ) -> Result<()> {
        progress::announce_plans(plans, scope, progress)?;
        for warning in unused_resolve_warnings(&self.network.options, plans) {
            progress.print_line(&warning);
        }
        Ok(())
    }

    /// # Errors
    /// When the cluster uses https and there is no certificate to trust, or a thread does not start.
    pub fn transport_for(&self, cluster: &ClusterConfig) -> Result<NativeTransport> {
        self.transport_with_cookies(cluster, None)
    }

    /// The transport sends the cookies only if they [are for](SuppliedCookies::are_for) this cluster.
    pub fn transport_with_cookies(
        &self,
        cluster: &ClusterConfig,
        cookies: Option<&SuppliedCookies>,
    ) -> Result<NativeTransport> {
        let mut network = self.network.clone();
        let cookies = cookies.filter(|cookies| cookies.are_for(cluster));
        network.secret_headers.0.extend(cookies.map(SuppliedCookies::to_header));
        if cluster.allowed_api_key_origins().iter().any(BaseUrl::is_secure) {
            network.tls = Some(self.tls_config()?);
        }
        Ok(NativeTransport::new(cluster, &network)?)
    }

    pub fn tls_config(&self) -> Result<Arc<ClientConfig>> {
        if let Some(loaded) = self.tls.get() {
            return Ok(loaded.clone());
        }
        let tls = tls::build_client_config(
            &self.ca_files,
            self.trusts_any_certificate,
            self.client_certificate.clone(),
        )?;
        Ok(self.tls.get_or_init(|| Arc::new(tls)).clone())
    }

    /// The machine, and the settings that change the latency.
    pub fn describe_environment(&self) -> Vec<(String, String)> {
        let ConnectionOptions { http_version, disable_keepalive, resolve, proxy } =
            &self.network.options;
        let http_version = match http_version {
            HttpVersionChoice::Negotiated => None,
            HttpVersionChoice::Http1Only => Some("1.1".into()),
            HttpVersionChoice::Http2PriorKnowledge => Some("2".into()),
        };
        let settings = [
            (KEEP_ALIVE, disable_keepalive.then(|| "off".into())),
            (HTTP_VERSION, http_version),
            (CONNECTIONS, self.network.max_connections_per_address.map(|limit| limit.to_string())),
            (
                RESOLVE,
                resolve.iter().map(ToString::to_string).reduce(|list, next| list + " " + &next),
            ),
            (PROXY, proxy.as_ref().map(ToString::to_string)),
        ];
        let mut environment = run_metadata::environment_facts();
        environment.push(("client".into(), "native".into()));
        environment.push(("threads".into(), (1 + self.network.sender_thread_count()).to_string()));
        environment.extend(
            settings
                .into_iter()
                .filter_map(|(setting, value)| Some((setting.label.into(), value?))),
        );
        environment
    }
}

/// Number of threads that send requests besides the main one. On a machine with two cores there are
/// none, because the system and often the nodes need the other core.
fn default_extra_thread_count() -> usize {
    match available_parallelism().map_or(1, NonZero::get) {
        0..=2 => 0,
        cores => cores - 1,
    }
}

/// With a mistyped rule, the load would go to the name's real address.
fn unused_resolve_warnings(options: &ConnectionOptions, plans: &[&Plan]) -> Vec<String> {
    let origins = plans.iter().flat_map(|plan| plan.cluster.allowed_api_key_origins());
    let (used, reason): (Vec<_>, _) = match &options.proxy {
        Some(proxy) => {
            let (host, port) = proxy.host_and_port();
            (
                Vec::from_iter(options.resolve_rule(host, port)),
                "the proxy resolves the nodes' names",
            )
        }
        None => (
            origins.filter_map(|url| options.resolve_rule(url.host(), url.port())).collect(),
            "no node has that name and port",
        ),
    };
    let unused = options.resolve.iter().filter(|rule| !used.contains(rule));
    unused
        .map(|rule| format!("Warning: --resolve {rule} has no effect, because {reason}."))
        .collect()
}
