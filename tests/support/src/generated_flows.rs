//! Random plans with several flows, a server for them, and a naive recount of its log.
//!
//! A request's path is `/FLOW/STEP/KIND/VALUE/PASS`. Times are checked only as lower bounds, which
//! hold on a machine of any speed.

use std::collections::BTreeMap;

use fwit_quantities::units::Micros;
use fwit_run_file::flows::FlowResult;
use fwit_run_file::format::RunFile;
use fwit_stats::random::RandomStream;
use serde_json::{Value, json};

use crate::rest_api::{ApiRequest, RestApi};

const THINK_MS: u64 = 20;
const RETRY_MS: u64 = 30;
const SHARED_CLIENTS: u32 = 3;
const SHARED_RATE: u32 = 20;
const PASSES: usize = 40;
const DURATION_S: u32 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Plain,
    /// A pause follows it.
    Think,
    /// Every third request fails. The others return a value.
    Flaky {
        continues: bool,
    },
    /// It sends the value of this earlier step.
    Needs(usize),
    /// It takes one to three tries, and every seventh of its requests fails.
    Poll,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Share {
    Weight(u32),
    Clients(u32),
    Rate(u32),
}

#[derive(Debug)]
struct GeneratedFlow {
    name: String,
    share: Share,
    steps: Vec<Step>,
}

/// Four consecutive seeds cover closed and open loads that end by time and by `passes`.
#[derive(Debug)]
pub struct GeneratedPlan {
    flows: Vec<GeneratedFlow>,
    is_open: bool,
    counts_passes: bool,
}

/// What the log shows of one flow. The lists have an entry for each step.
#[derive(Debug, PartialEq, Eq)]
struct Counts {
    completed: u64,
    failed_first: Vec<u64>,
    failed_later: Vec<u64>,
    reached: Vec<u64>,
    tries: Vec<u64>,
}

type Pass<'a> = Vec<&'a ApiRequest>;

fn segment(request: &ApiRequest, index: usize) -> &str {
    request.path.split('/').nth(index + 1).unwrap_or_default()
}

/// The value that a step returns in a pass.
fn value_of(step: usize, request: &ApiRequest) -> String {
    format!("{step}-{}", segment(request, 4))
}

fn tries_until_done(request: &ApiRequest) -> usize {
    segment(request, 4).bytes().map(usize::from).sum::<usize>() % 3 + 1
}

pub fn start_server() -> RestApi {
    let api = RestApi::default();
    let (mut by_kind, mut by_path) = (BTreeMap::<String, u32>::new(), BTreeMap::new());
    api.respond_instead(move |request, _| {
        let kind = segment(request, 2);
        let count = *by_kind.entry(kind.into()).and_modify(|it| *it += 1).or_insert(1);
        let tries = *by_path.entry(request.path.clone()).and_modify(|it| *it += 1).or_insert(1);
        Some(match kind {
            "flaky" if count % 3 == 0 => (400, json!({})),
            "poll" if count % 7 == 0 => (400, json!({})),
            "poll" => (200, json!({ "done": tries >= tries_until_done(request) })),
            _ => (200, json!({ "value": value_of(segment(request, 1).parse().ok()?, request) })),
        })
    });
    api
}

impl GeneratedPlan {
    pub fn new(seed: u64) -> GeneratedPlan {
        let mut random = RandomStream::new(seed, "flows", 0);
        let is_open = seed % 2 == 1;
        let flows = (0..2 + random.uniform_below(3)).map(|index| {
            let level = 1 + random.uniform_below(3);
            let share = match (index == 1 || random.bernoulli(0.4), is_open) {
                (false, _) => Share::Weight(level),
                (true, false) => Share::Clients(level),
                (true, true) => Share::Rate(5 * level),
            };
            GeneratedFlow { name: format!("f{index}"), share, steps: generate_steps(&mut random) }
        });
        GeneratedPlan { flows: flows.collect(), is_open, counts_passes: seed % 4 >= 2 }
    }

    fn has_shared_load(&self) -> bool {
        self.flows.iter().any(|flow| matches!(flow.share, Share::Weight(_)))
    }

    /// In the short form.
    pub fn to_json(&self, url: &str) -> Value {
        let mut load = match self.counts_passes {
            true => json!({ "passes": PASSES }),
            false => json!({ "duration": format!("{DURATION_S}s") }),
        };
        match (self.has_shared_load(), self.is_open) {
            (false, _) => {}
            (true, false) => load["clients"] = SHARED_CLIENTS.into(),
            (true, true) => load["rate"] = SHARED_RATE.into(),
        }
        let flows = Value::from_iter(self.flows.iter().map(|it| (it.name.clone(), it.to_json())));
        json!({ "url": url, "load": load, "flows": flows })
    }

    /// Panics unless the server has received what the plan says, and the result reports just that.
    pub fn assert_matches(&self, file: &RunFile, log: &[ApiRequest]) {
        let mut by_id = BTreeMap::<_, Pass<'_>>::new();
        for request in log.iter().filter(|request| !segment(request, 4).is_empty()) {
            by_id.entry(segment(request, 4)).or_default().push(request);
        }
        assert!(!self.counts_passes || by_id.len() == PASSES, "{} in {self:?}", by_id.len());

        let mut shared = Vec::new();
        for flow in &self.flows {
            let of_flow = by_id.values().filter(|pass| segment(pass[0], 0) == flow.name);
            let passes = Vec::from_iter(of_flow.cloned());
            let result = file.flows.iter().find(|it| it.name == flow.name).unwrap();
            self.assert_counts(flow, &passes, result);
            match flow.share {
                Share::Weight(_) => shared.extend(passes),
                Share::Clients(level) | Share::Rate(level) => {
                    self.assert_pace(&passes, level, file);
                }
            }
        }
        if self.has_shared_load() {
            self.assert_pace(
                &shared,
                if self.is_open { SHARED_RATE } else { SHARED_CLIENTS },
                file,
            );
        }
    }

    fn assert_counts(&self, flow: &GeneratedFlow, passes: &[Pass<'_>], result: &FlowResult) {
        let (logged, reported) = (flow.recount(passes), Counts::from_result(result));
        assert_eq!(reported.reached[0], passes.len() as u64, "{flow:?} in {self:?}");
        // One that was cut off may still have waited for its first connection.
        assert!((result.ended()..=result.ended() + result.cut_off).contains(&reported.reached[0]));
        assert_eq!(reported, logged, "{flow:?} in {self:?}");
        assert!(!self.counts_passes || result.cut_off == 0, "{flow:?} in {self:?}");
        assert!(passes.iter().all(has_all_pauses), "{flow:?} in {self:?}");
    }

    /// `level` is the clients or the rate that these passes share.
    fn assert_pace(&self, passes: &[Pass<'_>], level: u32, file: &RunFile) {
        if self.is_open {
            // A number of passes ends the load at an unknown time, but before the last response.
            let seconds = file.window.measured_s;
            let (due, sent) = (f64::from(level) * seconds, passes.len() as f64);
            // After a stall at the end, a browser has too few connections for the overdue passes.
            let is_all = self.counts_passes || sent + file.traffic.unsent as f64 >= due - 1.0;
            return assert!(sent <= due + 1.0 && is_all, "{sent} of {due} in {self:?}");
        }
        let overlapping = |start: Micros| {
            passes.iter().filter(|it| (it[0].at..it[it.len() - 1].at).contains(&start)).count()
        };
        let most = passes.iter().map(|pass| overlapping(pass[0].at)).max().unwrap();
        assert!(most <= level as usize, "{most} at once in {self:?}");
        assert!(passes.len() >= level as usize, "{self:?}");
    }
}

fn generate_steps(random: &mut RandomStream) -> Vec<Step> {
    let mut steps = vec![Step::Think];
    for _ in 0..1 + random.uniform_below(5) {
        let supplier = steps.iter().rposition(|it| matches!(it, Step::Flaky { .. }));
        steps.push(match random.uniform_below(6) {
            0 => Step::Plain,
            1 => Step::Flaky { continues: false },
            2 => Step::Flaky { continues: true },
            3 => Step::Poll,
            _ => supplier.map_or(Step::Flaky { continues: true }, Step::Needs),
        });
    }
    steps
}

impl GeneratedFlow {
    fn to_json(&self) -> Value {
        let steps = self.steps.iter().enumerate().map(|(index, step)| {
            let path =
                |kind_and_value: &str| format!("/{}/{index}/{kind_and_value}/${{pass}}", self.name);
            let mut json = match *step {
                Step::Plain => json!({ "get": path("plain/-") }),
                Step::Think => json!({ "get": path("plain/-"), "think": format!("{THINK_MS}ms") }),
                Step::Needs(supplier) => json!({ "get": path(&format!("plain/${{v{supplier}}}")) }),
                Step::Flaky { continues } => json!({
                    "get": path("flaky/-"),
                    "capture": { format!("v{index}"): "/value" },
                    "on_failure": if continues { "continue" } else { "stop" },
                }),
                Step::Poll => json!({
                    "get": path("poll/-"),
                    "expect": [{ "status": 200 }, { "pointer": "/done", "is": true }],
                    "retry": { "every": format!("{RETRY_MS}ms"), "for": "60s" },
                }),
            };
            if index == 0 {
                json["set"] = json!({ "pass": "${uuid}" });
            }
            json
        });
        let (field, level) = match self.share {
            Share::Weight(weight) => ("weight", weight),
            Share::Clients(clients) => ("clients", clients),
            Share::Rate(rate) => ("rate", rate),
        };
        json!({ field: level, "steps": Value::from_iter(steps) })
    }

    /// Also checks that each pass has exactly the requests that its responses call for, unless the
    /// end has cut it off.
    fn recount(&self, passes: &[Pass<'_>]) -> Counts {
        let mut counts = Counts::new(self.steps.len());
        for pass in passes {
            let (mut requests, mut failed) = (pass.iter().peekable(), Vec::new());
            let mut is_cut_off = false;
            for (index, step) in self.steps.iter().enumerate() {
                if matches!(step, Step::Needs(supplier) if failed.contains(supplier)) {
                    continue;
                }
                let is_of_step = |it: &&&ApiRequest| segment(it, 1) == index.to_string();
                let tries = Vec::from_iter(std::iter::from_fn(|| requests.next_if(is_of_step)));
                let Some(last) = tries.last() else {
                    is_cut_off = true;
                    break;
                };
                let expected = if *step == Step::Poll { tries_until_done(last) } else { 1 };
                assert!(tries.len() <= expected);
                is_cut_off = tries.len() < expected && last.status != 400;
                assert!(tries.iter().rev().skip(1).all(|it| it.status == 200), "{pass:?}");
                if let Step::Needs(supplier) = step {
                    assert_eq!(segment(last, 3), value_of(*supplier, last));
                }
                counts.reached[index] += 1;
                counts.tries[index] += tries.len() as u64;
                if is_cut_off {
                    break;
                }
                if last.status == 400 {
                    let Counts { failed_first, failed_later, .. } = &mut counts;
                    (if failed.is_empty() { failed_first } else { failed_later })[index] += 1;
                    failed.push(index);
                    if *step != (Step::Flaky { continues: true }) {
                        break;
                    }
                }
            }
            assert!(requests.next().is_none(), "{pass:?} of {self:?}");
            counts.completed += u64::from(failed.is_empty() && !is_cut_off);
        }
        counts
    }
}

/// Whether the pass has lasted as long as its think time and its intervals between tries.
fn has_all_pauses(pass: &Pass<'_>) -> bool {
    let repeated = pass.windows(2).filter(|pair| pair[0].path == pair[1].path).count() as u64;
    let lasted = pass[pass.len() - 1].at.since(pass[0].at);
    pass.len() == 1 || lasted >= Micros(1_000 * (THINK_MS + repeated * RETRY_MS))
}

impl Counts {
    fn new(steps: usize) -> Counts {
        let zeros = vec![0; steps];
        let [failed_first, failed_later, reached, tries] = [(); 4].map(|()| zeros.clone());
        Counts { completed: 0, failed_first, failed_later, reached, tries }
    }

    fn from_result(result: &FlowResult) -> Counts {
        let steps = || result.steps.iter();
        Counts {
            completed: result.completed,
            failed_first: steps().map(|step| step.failed).collect(),
            failed_later: steps().map(|step| step.failed_later).collect(),
            reached: steps().filter_map(|step| step.reached).collect(),
            tries: steps().filter_map(|step| step.tries.or(step.reached)).collect(),
        }
    }
}
