//! Plans and experiments without a browser: this program sends the load.

use std::cell::{Cell, RefCell};
use std::num::NonZero;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::thread::available_parallelism;

use anyhow::{Result, anyhow};
use fwit_engine::capacity::CapacitySearch;
use fwit_engine::environment::{Call, Clock as _, Faults, NoAnswer, Reply, Transport as _, within};
use fwit_engine::instrument::Instrument;
use fwit_engine::live_run::{CannotStart, LiveRun, Stop};
use fwit_gateway::tls;
use fwit_model::plan::{BaseUrl, Cluster, Node, Plan};
use fwit_native::clock::NativeClock;
use fwit_native::files::allow_connections;
use fwit_native::machine::Machine;
use fwit_native::runs;
use fwit_native::transport::{NativeTransport, Network};
use fwit_quantities::units::Micros;
use fwit_report::experiment::view::ExperimentView;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{self, Experiment};
use fwit_run::verdict::Disturbance;
use fwit_run::wire::RunFile;
use fwit_runner::early_stop::Looks;
use fwit_runner::report::{About, RunReport};
use rustls::ClientConfig;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

use crate::flags::{BrowserFlags, NativeFlags};
use crate::interrupt::Interrupt;
use crate::live::Now;
use crate::periods::{self, Way};
use crate::progress::Progress;
use crate::{about, browsers, files};

/// If the machine's cores are busy for more than this share of the time, latencies may include
/// delays of this machine.
const BUSY: f64 = 0.95;
const SECOND: Micros = Micros(990_000);
/// How long a node may take to report its status.
const STATUS: Micros = Micros(2_000_000);

/// Connections, API key and trusted origins for the load.
pub struct Means {
    pub network: Network,
    /// Files with certificates to trust, and whether any certificate is trusted.
    certificates: (Vec<PathBuf>, bool),
    /// Loaded when the first cluster uses https, because some machines have no certificates.
    tls: OnceLock<Arc<ClientConfig>>,
    api_key: Option<String>,
    /// Origins that requests may go to, besides the plan's nodes.
    trusted: Vec<String>,
}

impl Means {
    pub fn new(flags: &NativeFlags, key: &BrowserFlags) -> Result<Means> {
        let threads = flags.threads.map_or_else(spare_cores, |threads| threads - 1);
        let network = Network {
            clock: NativeClock::start(),
            tls: None,
            connections: flags.connections,
            files: allow_connections(threads),
            threads,
            faults: None,
        };
        Ok(Means {
            network,
            certificates: (flags.ca.clone(), flags.insecure),
            tls: OnceLock::new(),
            api_key: browsers::api_key(key)?,
            trusted: key.trust.clone(),
        })
    }

    /// The same, with faults that the protocol does not have.
    pub fn with_faults(mut self, faults: impl Faults + Send + Sync + 'static) -> Means {
        self.network.faults = Some(Arc::new(faults));
        self
    }

    /// # Errors
    /// When the cluster uses https, and there is no certificate to trust.
    pub fn to(&self, cluster: &Cluster) -> Result<NativeTransport> {
        let mut network = self.network.clone();
        if cluster.key_origins().iter().any(BaseUrl::is_secure) {
            network.tls = Some(self.tls()?);
        }
        Ok(NativeTransport::new(cluster, &network, self.api_key.as_deref()))
    }

    fn tls(&self) -> Result<Arc<ClientConfig>> {
        if let Some(loaded) = self.tls.get() {
            return Ok(loaded.clone());
        }
        let (ca, insecure) = &self.certificates;
        let mut tls = tls::config(ca, *insecure)?;
        tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Ok(self.tls.get_or_init(|| Arc::new(tls)).clone())
    }
}

/// Number of threads that send requests besides the main one. On a machine with two cores there are
/// none, because the system and often the nodes need the other core.
fn spare_cores() -> usize {
    match available_parallelism().map_or(1, NonZero::get) {
        0..=2 => 0,
        cores => cores - 1,
    }
}

/// Runs a future on this thread, with timers and network.
pub fn here<T>(work: impl Future<Output = T>) -> Result<T> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    Ok(runtime.block_on(LocalSet::new().run_until(work)))
}

/// Checks how busy the machine's cores are, once per second.
#[derive(Default)]
struct Watch {
    machine: RefCell<Machine>,
    last: Cell<Micros>,
}

impl Watch {
    fn tell(&self, instrument: &mut Instrument, now: Micros) {
        if now.since(self.last.get()) < SECOND {
            return;
        }
        self.last.set(now);
        if let Some(busy) = self.machine.borrow_mut().busy() {
            instrument.mark(Disturbance::Pressure, busy > BUSY, now);
        }
    }
}

fn environment() -> Vec<(String, String)> {
    let mut environment = about::environment();
    environment.push(("client".into(), "native".into()));
    environment
}

/// Runs a plan.
///
/// # Errors
/// When no node answers, the nodes refuse the API key, or the leader's address is not trusted.
pub fn run(
    mut plan: Plan,
    search: Option<CapacitySearch>,
    means: &Means,
    interrupt: &Interrupt,
    progress: &Progress,
) -> Result<RunFile> {
    trust(&mut plan.cluster, &means.trusted)?;
    let (started_at, id, stop) = (about::now(), about::new_id()?, Stop::default());
    let transport = means.to(&plan.cluster)?;
    here(async {
        let clock = means.network.clock;
        let (cluster, network) = (plan.cluster.clone(), transport.clone());
        let run = LiveRun::new(plan, transport, clock, id, means.api_key.clone(), stop.clone());
        run.capacity.replace(search.map(Rc::new));
        let (looks, watch) = (RefCell::new(Looks::default()), Watch::default());
        let last = Cell::new(Micros::ZERO);
        let ended = runs::plan(&run, &|run| {
            watch.tell(&mut run.shared.instrument.borrow_mut(), clock.now());
            if interrupt.is_asked() {
                stop.stop();
            }
            // With thousands of clients, a snapshot takes many milliseconds.
            if clock.now().since(last.get()) < SECOND {
                return;
            }
            last.set(clock.now());
            let report = RunReport::of(run);
            let snapshot = report.live(usize::MAX);
            report.enforce(&snapshot, &mut looks.borrow_mut());
            progress.metrics.run(|| {
                Some(report.so_far(
                    &About {
                        started_at: started_at.clone(),
                        environment: environment(),
                        ..About::default()
                    },
                    usize::MAX,
                ))
            });
            let now = Now::from(&snapshot);
            progress.tell(now.share(), &now.words());
        })
        .await;
        let ended = match ended {
            Err(CannotStart::NobodyAnswers) => {
                let why = why_silent(&network, &cluster, clock).await;
                return Err(anyhow!("{}{why}", CannotStart::NobodyAnswers));
            }
            ended => ended.map_err(cannot_start)?,
        };
        let about = About { started_at, finished_at: about::now(), environment: environment() };
        Ok(RunReport::of(&run).file(ended, &about))
    })?
}

/// The error, with the flag that lets requests go to a leader elsewhere.
pub fn cannot_start(why: CannotStart) -> anyhow::Error {
    let flags: Vec<String> =
        why.untrusted().into_iter().map(|origin| format!("--trust {origin}")).collect();
    match flags.as_slice() {
        [] => why.into(),
        _ => anyhow!("{why} To allow it, add {}", flags.join(" ")),
    }
}

/// The network error of the first node, as a sentence to append.
async fn why_silent(transport: &NativeTransport, cluster: &Cluster, clock: NativeClock) -> String {
    let Some(node) = cluster.nodes.first() else { return String::new() };
    match status(transport, cluster, node, clock).await {
        Some(Err(why)) => format!(" {}: {}", node.name, why.0),
        _ => String::new(),
    }
}

/// A node's answer to the status request; `None` if it takes too long.
pub async fn status(
    transport: &NativeTransport,
    cluster: &Cluster,
    node: &Node,
    clock: NativeClock,
) -> Option<Result<Reply, NoAnswer>> {
    let (base, request) = (node.url.to_string(), &cluster.protocol.status_request());
    let call = Call { address: 0, base: &base, request, wants_text: &|_| true, follow: false };
    within(&clock, STATUS, transport.send(&call)).await
}

/// Runs an experiment. `before` is called before each period with its variant's number.
pub fn experiment(
    file: &ExperimentFile,
    means: &Means,
    before: &dyn Fn(usize) -> Result<()>,
    interrupt: &Interrupt,
    progress: &Progress,
) -> Result<(ExperimentFile, ExperimentView)> {
    let mut experiment =
        Experiment::from_file(file).map_err(|all| files::mistakes("the experiment", &all))?;
    for variant in &mut experiment.variants {
        trust(&mut variant.plan.cluster, &means.trusted)?;
    }
    let watch = Watch::default();
    let way = Way {
        clusters: experiment
            .variants
            .iter()
            .map(|variant| means.to(&variant.plan.cluster))
            .collect::<Result<_>>()?,
        clock: means.network.clock,
        api_key: means.api_key.clone(),
        watch: &|instrument, now| watch.tell(instrument, now),
        before,
        environment: environment(),
    };
    let work =
        periods::carry_out(file, &experiment, way, interrupt, progress, async |what, world, on| {
            runs::experiment(what, world, on).await
        });
    let (carried, about) = here(work)??;
    Ok(experiment::finish(&experiment, carried, about)?)
}

fn trust(cluster: &mut Cluster, origins: &[String]) -> Result<()> {
    cluster.trust(origins).map_err(|wrong| {
        let wrong: Vec<String> = wrong.iter().map(ToString::to_string).collect();
        anyhow!("--trust: {}", wrong.join("; "))
    })
}
