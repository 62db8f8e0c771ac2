//! Generated request logs, and what a filter should show of them. This file uses no code of fwit.

pub const OPERATIONS: [&str; 3] = ["GET /a", "GET /b", "POST /c"];
pub const NODES: [&str; 2] = ["a", "b"];
pub const TIMEOUT_MS: u64 = 2_000;
/// The status of a request without a response.
pub const TIMED_OUT: u16 = 0;

pub struct Random(pub u64);

impl Random {
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        ((mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb) >> 20) % limit
    }

    pub fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        options[self.below(options.len() as u64) as usize]
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Request {
    pub op: usize,
    pub first_node: usize,
    pub last_node: usize,
    pub start_ms: u64,
    pub latency_ms: u64,
    pub status: u16,
}

impl Request {
    pub fn end_ms(&self) -> u64 {
        self.start_ms + self.latency_ms
    }

    pub fn is_success(&self) -> bool {
        [200, 404, 409].contains(&self.status)
    }
}

#[derive(Clone, Debug)]
pub struct Log {
    /// The measured window. Other tools measure from the first request to the last response.
    pub window_ms: Option<(u64, u64)>,
    pub requests: Vec<Request>,
}

#[derive(Clone, Debug, Default)]
pub struct Filter {
    pub seconds: Option<(u64, u64)>,
    pub is_write: Option<bool>,
    pub op: Option<usize>,
    pub node: Option<usize>,
}

impl Filter {
    pub fn generate(random: &mut Random) -> Filter {
        let from = random.below(6);
        let to = from + random.pick(&[1, 3, 5, 100]);
        let seconds = random.pick(&[None, Some((from, to))]);
        let (is_write, op) = random.pick(&[
            (None, None),
            (None, None),
            (Some(false), None),
            (Some(true), None),
            (None, Some(0)),
        ]);
        // Files have no latencies by node and second.
        Filter {
            seconds,
            is_write,
            op,
            node: random.pick(&[None, None, Some(0), Some(1)]).filter(|_| seconds.is_none()),
        }
    }

    pub fn matches(&self, request: &Request) -> bool {
        self.is_write.is_none_or(|is_write| is_write == (request.op == 2))
            && self.op.is_none_or(|op| op == request.op)
            && self.node.is_none_or(|node| node == request.first_node)
    }
}

impl Log {
    pub fn generate(random: &mut Random, length_s: u64, warmup_s: Option<u64>) -> Log {
        let mix = random.pick::<&[usize]>(&[
            &[0, 1, 2],
            &[0, 1, 2],
            &[0, 1, 2],
            &[0, 0, 0, 0, 1, 2],
            &[0],
        ]);
        let percents = [503, TIMED_OUT, 404, 409]
            .map(|status| (status, random.pick(&[0, 0, 0, 0, 0, 0, 0, 3, 3, 60])));
        let base_ms = 5 + random.below(30);
        let slow_factor = random.pick(&[1, 8]);
        let has_redirects = warmup_s.is_some() && random.below(2) == 0;
        let idle_percent = random.pick(&[0, 0, 20, 70]);
        let per_second = 10 + random.below(25);
        let mut requests = Vec::new();
        for second in 0..length_s {
            let is_idle = (1..length_s - 1).contains(&second) && random.below(100) < idle_percent;
            for _ in 0..if is_idle { 0 } else { per_second + random.below(5) } {
                let op = random.pick(mix);
                let first_node = random.pick(&[0, 1]);
                let status = percents
                    .iter()
                    .find(|(_, percent)| random.below(100) < *percent)
                    .map_or(200, |(status, _)| *status);
                let warmup_ms = if Some(second) < warmup_s { 200 } else { 0 };
                let latency_ms = match status {
                    TIMED_OUT => TIMEOUT_MS,
                    200 => {
                        warmup_ms
                            + (base_ms + random.below(base_ms))
                                * (op as u64 + 1)
                                * [1, slow_factor][first_node]
                    }
                    _ => 2,
                };
                let start_ms =
                    if requests.is_empty() { 0 } else { 1000 * second + random.below(1000) };
                requests.push(Request {
                    op,
                    first_node,
                    last_node: if has_redirects && op == 2 { 0 } else { first_node },
                    start_ms,
                    latency_ms,
                    status,
                });
            }
        }
        requests.sort_by_key(Request::end_ms);
        Log { window_ms: warmup_s.map(|warmup_s| (1000 * warmup_s, 1000 * length_s)), requests }
    }

    pub fn bounds_ms(&self) -> (u64, u64) {
        self.window_ms.unwrap_or((0, self.requests.iter().map(Request::end_ms).max().unwrap()))
    }

    /// The requests that ended in a time range.
    pub fn ended_between(&self, filter: &Filter, from_ms: u64, to_ms: u64) -> Vec<Request> {
        self.requests
            .iter()
            .filter(|request| {
                filter.matches(request) && (from_ms..to_ms).contains(&request.end_ms())
            })
            .copied()
            .collect()
    }

    pub fn count(&self, filter: &Filter) -> Counted {
        let (start, end) = self.bounds_ms();
        let (from, to) =
            filter.seconds.map_or((start, u64::MAX), |(from, to)| (1000 * from, 1000 * to));
        let from = if to > start { from.max(start) } else { from };
        let ended = self.ended_between(
            filter,
            from,
            if self.window_ms.is_some() { to.min(end) } else { to },
        );
        let rate = ended.iter().filter(|request| request.is_success()).count() as f64 * 1e3
            / (to.min(end) - from) as f64;
        let started = self
            .requests
            .iter()
            .filter(|request| filter.matches(request) && request.start_ms >= start);
        Counted {
            rate,
            requests: if filter.seconds.is_some() { ended } else { started.copied().collect() },
        }
    }
}

#[derive(Debug)]
pub struct Counted {
    pub requests: Vec<Request>,
    pub rate: f64,
}

impl Counted {
    pub fn with_status(&self, statuses: &[u16]) -> f64 {
        self.requests.iter().filter(|request| statuses.contains(&request.status)).count() as f64
    }

    pub fn successes(&self) -> f64 {
        self.with_status(&[200, 404, 409])
    }

    pub fn errors(&self) -> f64 {
        self.with_status(&[503, TIMED_OUT])
    }

    pub fn share(&self, count: f64) -> f64 {
        count / self.requests.len() as f64
    }

    /// `None` with fewer than three requests above it. Timeouts count as slow, and other failures
    /// not at all.
    pub fn percentile_us(&self, percent: usize) -> Option<f64> {
        let timed =
            Vec::from_iter(self.requests.iter().filter(|request| request.status != 503).copied());
        percentile_us(&timed, percent).filter(|_| timed.len() * (100 - percent) >= 300)
    }
}

pub fn percentile_us(requests: &[Request], percent: usize) -> Option<f64> {
    let mut latencies = Vec::from_iter(requests.iter().map(|request| request.latency_ms));
    latencies.sort_unstable();
    Some(1e3 * latencies[(latencies.len() * percent).div_ceil(100).checked_sub(1)?] as f64)
}
