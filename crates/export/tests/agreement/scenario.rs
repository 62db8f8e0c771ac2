//! Generates the request logs of a baseline and of a changed system, whose difference is known.

use fwit_stats::random::RandomStream;

use crate::recount::reference::{Log, Request};

/// Of the operations of the logs: two reads and a write.
const MEDIAN_MS: [f64; 3] = [30.0, 60.0, 120.0];
const REQUESTS_PER_S: f64 = 250.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// All requests take twice as long.
    Slower,
    /// All take half as long.
    Faster,
    /// 8 % take eight times as long.
    Tail,
    /// 30 % fail at once.
    Errors,
    /// 90 % of the reads find nothing, at once.
    NotFound,
    /// Most requests are of the fastest operation.
    FastMix,
    /// Most are of the slowest.
    SlowMix,
    /// One read takes four times as long.
    SlowOperation,
}

#[derive(Clone, Debug, Default)]
pub struct Scenario {
    pub effects: Vec<Effect>,
    /// Whether the rate falls as the latency rises.
    pub is_closed: bool,
    /// The baseline's run and the other side's run in which requests fail for two seconds.
    pub bursts: [Option<usize>; 2],
}

impl Scenario {
    /// Every fifth has no change, and half of the others one effect.
    pub fn generate(seed: u64, runs: usize) -> Scenario {
        use Effect::*;
        let mut random = RandomStream::new(seed, "scenario", 0);
        let mut below = |limit: usize| random.uniform_below(limit as u32) as usize;
        let kinds: [&[Effect]; 6] = [
            &[Slower, Faster],
            &[Tail],
            &[Errors],
            &[NotFound],
            &[FastMix, SlowMix],
            &[SlowOperation],
        ];
        let mut kinds = kinds.to_vec();
        let count = [0, 1, 1, 2, 3][seed as usize % 5];
        let effects = Vec::from_iter((0..count).map(|_| {
            let kind = kinds.remove(below(kinds.len()));
            kind[below(kind.len())]
        }));
        let bursts = [(); 2].map(|()| (effects.is_empty() && below(2) == 0).then(|| below(runs)));
        Scenario { effects, is_closed: below(2) == 0, bursts }
    }

    pub fn has(&self, effect: Effect) -> bool {
        self.effects.contains(&effect)
    }

    pub fn has_any(&self, effects: &[Effect]) -> bool {
        effects.iter().any(|effect| self.has(*effect))
    }

    fn request(&self, random: &mut RandomStream, run_factor: f64) -> Request {
        let mix: &[usize] = match () {
            () if self.has(Effect::FastMix) => &[0, 0, 0, 1, 2],
            () if self.has(Effect::SlowMix) => &[0, 1, 2, 2, 2],
            () => &[0, 0, 1, 2, 2],
        };
        let op = mix[random.uniform_below(mix.len() as u32) as usize];
        let mut happens = |effect, percent| self.has(effect) && random.uniform_below(100) < percent;
        let factors = [
            (self.has(Effect::Slower), 2.0),
            (self.has(Effect::Faster), 0.5),
            (self.has(Effect::SlowOperation) && op == 1, 4.0),
            (happens(Effect::Tail, 8), 8.0),
        ];
        let factor: f64 =
            factors.iter().filter(|(applies, _)| *applies).map(|(_, factor)| factor).product();
        let status = match () {
            () if happens(Effect::Errors, 30) => 503,
            () if op < 2 && happens(Effect::NotFound, 90) => 404,
            () => 200,
        };
        let median_ms = if status == 200 { MEDIAN_MS[op] * factor * run_factor } else { 2.0 };
        let latency_ms = random.lognormal(median_ms, 0.15).ceil() as u64;
        Request { op, first_node: 0, last_node: 0, start_ms: 0, latency_ms, status }
    }

    /// `side` is 0 for the baseline.
    pub fn log(&self, side: usize, run: usize, length_s: u64, seed: u64) -> Log {
        let baseline = Scenario::default();
        let system = if side == 0 { &baseline } else { self };
        let random = &mut RandomStream::new(seed, "log", (2 * run + side) as _);
        let run_factor = random.lognormal(1.0, 0.01);
        let mut mean_ms = |system: &Scenario| {
            (0..4_000).map(|_| system.request(random, 1.0).latency_ms as f64).sum::<f64>() / 4e3
        };
        let speed = if self.is_closed { mean_ms(&baseline) / mean_ms(system) } else { 1.0 };
        let rate = REQUESTS_PER_S * speed.clamp(0.65, 1.6) / run_factor;
        let end_ms = 1_000 * (length_s + 2);
        let requests = (0..(rate * (length_s + 2) as f64) as u64).map(|index| {
            let start_ms = (1e3 * index as f64 / rate) as u64;
            let request = Request { start_ms, ..system.request(random, run_factor) };
            let is_in_burst = self.bursts[side] == Some(run) && (4_000..6_000).contains(&start_ms);
            if is_in_burst && index % 2 == 0 { Request { status: 503, ..request } } else { request }
        });
        Log { window_ms: Some((2_000, end_ms)), requests: requests.collect() }
    }
}
