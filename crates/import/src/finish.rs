//! Makes a run's file from a draft.

use std::hash::{DefaultHasher, Hash, Hasher};

use fwit_model::plan::wire::{ClusterFile, LoadFile, NodeFile as PlanNode, PlanFile};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_report::run::view::{HealthFile, HealthVerdict};
use fwit_run::hist;
use fwit_run::source::{IMPORTED, Source};
use fwit_run::wire::{
    ClientFile, ClientOpFile, ConcurrencyFile, NodeFile, OperationFile, RunFile, SecondFile,
    SeriesFile, WindowFile,
};

use crate::draft::{Draft, SECONDS_MAX};
use crate::error::ImportError;
use crate::units::to_rfc3339;

/// Longest accepted run, s: a year.
const LONGEST_S: f64 = 366.0 * 86_400.0;

impl Draft {
    /// The run's file. `file`: the name of the tool's file.
    pub fn finish(mut self, file: &str) -> Result<RunFile, ImportError> {
        self.settle();
        if self.is_empty() {
            let form = format!("{} {}", self.about.tool, self.about.form);
            return Err(ImportError::empty(&form, "it counts none"));
        }
        if let Some((from, count, length)) = self.pauses() {
            let pauses = if count == 1 { "a pause" } else { &format!("{count} pauses") };
            self.warn(format!(
                "It has {pauses} of {length} without requests: the file may have several runs, of which \
                 the first is {from} long. Rates include the time without requests."
            ));
        }
        let (start_us, shift) = self.start();
        let measured_s = self.measured_s();
        let name = if self.name.trim().is_empty() {
            format!("{}: {}", self.about.tool, stem(file))
        } else {
            crate::error::clip(&self.name)
        };
        let node_files = self.node_files();
        let nodes: Vec<String> = node_files.iter().map(|node| node.name.clone()).collect();
        let series = self.series(shift);
        let effective = self.effective(measured_s);
        let mut errors = Vec::with_capacity(self.errors.len());
        for (mut group, span) in std::mem::take(&mut self.errors) {
            let since = |us: i64| us.saturating_sub(start_us).max(0).unsigned_abs();
            (group.first_us, group.last_us) = (since(span[0]), since(span[1]).max(since(span[0])));
            for sample in &mut group.samples {
                let at = i64::try_from(sample.at_us).unwrap_or(i64::MAX);
                sample.at_us = since(at);
            }
            errors.push(group);
        }
        errors.sort_by_key(|group| std::cmp::Reverse(group.count));
        let started_us = self.started_us.unwrap_or(start_us).max(0);
        let finished_us = started_us.saturating_add((measured_s * 1e6) as i64);
        let planned = self.planned.take();
        let mut run = RunFile {
            started_at: to_rfc3339(started_us),
            finished_at: to_rfc3339(finished_us),
            window: WindowFile { warmup_s: 0.0, measured_s },
            environment: self.facts.iter().cloned().collect(),
            operations: self
                .ops
                .iter()
                .map(|(name, kind)| OperationFile { name: name.clone(), kind: *kind })
                .collect(),
            nodes: node_files,
            given: std::mem::take(&mut self.given),
            series,
            clients: self.client_files(&nodes),
            subscribers: std::mem::take(&mut self.subscribers),
            errors,
            slowest: self.slowest_file(start_us, &nodes),
            concurrency: ConcurrencyFile {
                clients: self.clients_planned.unwrap_or(self.clients.len() as u32),
                effective,
                offered_per_s: self.offered_per_s,
                ..ConcurrencyFile::default()
            },
            health: HealthFile { verdict: HealthVerdict::NotJudged, ..HealthFile::default() },
            thresholds: std::mem::take(&mut self.thresholds),
            source: Some(self.source(file)),
            ..RunFile::new(self.plan(name, measured_s))
        };
        self.measurements.nodes = nodes;
        self.measurements.write(&mut run);
        // Ids depend on this order.
        run.latency.sort_by_cached_key(|entry| {
            let is_other = entry.measure != Measure::Cluster;
            is_other.then(|| (entry.op.clone(), entry.node.clone(), entry.measure))
        });
        run.warmup_totals.retain(|_, counts| counts.issued > 0);
        if let Some(planned) = planned {
            planned.complete(&mut run);
        }
        run.id = id(&run, started_us);
        Ok(run)
    }

    /// Long pauses that take more than a quarter of the run: what came before the first, their
    /// number and their length.
    fn pauses(&self) -> Option<(Micros, usize, Micros)> {
        const LEAST_S: i64 = 30;
        let (first, last) = (self.seconds.first_key_value()?.0, self.seconds.last_key_value()?.0);
        let pairs = self.seconds.keys().zip(self.seconds.keys().skip(1));
        let distances: Vec<(i64, i64)> = pairs.map(|(a, b)| (*a, b - a)).collect();
        let mut sorted: Vec<i64> = distances.iter().map(|(_, length)| *length).collect();
        sorted.sort_unstable();
        // A run may have few requests, with long distances between all of them.
        let is_sparse = self.requests() < 3 * self.seconds.len() as u64;
        let usual = sorted
            .get(sorted.len() / 4)
            .filter(|_| is_sparse && sorted.len() > 3)
            .copied()
            .unwrap_or(1);
        let is_pause = |(_, length): &&(i64, i64)| *length >= LEAST_S.max(10 * usual);
        let pauses: Vec<&(i64, i64)> = distances.iter().filter(is_pause).collect();
        let total: i64 = pauses.iter().map(|(_, length)| length).sum();
        let micros = |s: i64| Micros::from_secs(s as f64);
        let (from, _) = pauses.first()?;
        (total * 4 > last - first).then(|| (micros(from - first + 1), pauses.len(), micros(total)))
    }

    fn source(&self, file: &str) -> Source {
        Source {
            tool: self.about.tool.to_string(),
            version: self.version.as_deref().map(crate::error::clip),
            form: self.about.form.to_string(),
            file: crate::error::clip(file),
            unit: self.about.unit.to_string(),
            carries: self.about.carries,
            corrected: self.about.corrected,
            latency: self.about.latency.to_string(),
            warnings: self.warnings(),
            readings: self.readings.iter().map(|reading| reading.name().to_string()).collect(),
        }
    }

    /// The start (µs, as in samples), and the offset that makes the first second 0.
    fn start(&self) -> (i64, i64) {
        let base = self.base_us.or(self.started_us).unwrap_or_default();
        let first = self.first_us.saturating_sub(base).div_euclid(1_000_000);
        let shift = first.min(self.seconds.keys().next().copied().unwrap_or(first));
        let shift = if self.base_us.is_none() { 0 } else { shift };
        (base.saturating_add(shift.saturating_mul(1_000_000)), shift)
    }

    fn measured_s(&self) -> f64 {
        let spanned = self.last_us.saturating_sub(self.first_us).max(0) as f64 / 1e6;
        // A duration below a microsecond is ignored: rates would be infinite.
        let reported_s = self.duration_s.filter(|s| s.is_finite() && *s >= 1e-6);
        reported_s.unwrap_or(spanned).min(LONGEST_S)
    }

    /// Mean number of requests in flight, by Little's law: the sum of latencies over the time.
    fn effective(&self, measured_s: f64) -> f64 {
        let listed = self.measurements.exact_sum_us();
        let given =
            |g: &fwit_run::source::GivenFile| g.mean_us.map_or(0.0, |mean| mean * g.count as f64);
        let whole = self.given.iter().find(|g| g.op.is_none() && g.node.is_none());
        let sum = if listed > 0.0 { listed } else { whole.map_or(0.0, given) };
        if measured_s > 0.0 { sum / 1e6 / measured_s } else { 0.0 }
    }

    fn plan(&self, name: String, measured_s: f64) -> PlanFile {
        let nodes =
            self.measurements.nodes.iter().enumerate().filter(|(_, url)| url.contains("://"));
        let nodes = nodes.map(|(i, url)| PlanNode {
            name: self.node_name(i),
            url: url.clone(),
            extra_addresses: Vec::new(),
        });
        let mut load = LoadFile { warmup_s: 0.0, duration_s: measured_s, ..LoadFile::default() };
        if let Some(clients) = self.clients_planned {
            load.clients = clients;
        }
        let cluster =
            ClusterFile { protocol: IMPORTED.into(), nodes: nodes.collect(), ..Default::default() };
        PlanFile { name, cluster, load, ..PlanFile::default() }
    }

    fn node_files(&self) -> Vec<NodeFile> {
        let node_file = |(i, url): (usize, &String)| NodeFile {
            name: self.node_name(i),
            url: url.clone(),
            http_version: "unknown".into(),
            ..NodeFile::default()
        };
        self.measurements.nodes.iter().enumerate().map(node_file).collect()
    }

    fn series(&self, shift: i64) -> SeriesFile {
        let mut seconds = Vec::new();
        for (at, second) in &self.seconds {
            let at = at.saturating_sub(shift);
            if !(0..=SECONDS_MAX).contains(&at) {
                continue;
            }
            let ops = second.ops.iter().map(|(op, sums)| {
                (self.ops.get(*op).map(|o| o.0.clone()).unwrap_or_default(), sums.clone())
            });
            seconds.push(SecondFile {
                t_s: u32::try_from(at).unwrap_or_default(),
                in_flight: second.in_flight.unwrap_or_default(),
                given_us: second.given_us,
                ops: ops.collect(),
                ..SecondFile::default()
            });
        }
        SeriesFile { interval_s: 1, seconds }
    }

    fn client_files(&self, nodes: &[String]) -> Vec<ClientFile> {
        let client_file = |(name, client): &(String, crate::draft::Client)| {
            let ops = client.ops.iter().map(|(op, m)| {
                let sd = if m.count > 1 { (m.m2 / (m.count - 1) as f64).sqrt() } else { 0.0 };
                let file = ClientOpFile {
                    count: m.count,
                    mean_us: hist::short(m.mean_us),
                    sd_us: hist::short(sd),
                };
                (self.ops.get(*op).map(|o| o.0.clone()).unwrap_or_default(), file)
            });
            let named = |node: &&String| *node != "unknown";
            let only = || if nodes.len() == 1 { nodes.first() } else { None };
            let home = client.home.and_then(|node| nodes.get(node)).or_else(only).filter(named);
            ClientFile {
                name: name.clone(),
                home: home.cloned().unwrap_or_default(),
                latched: None,
                errors: client.errors,
                ops: ops.collect(),
            }
        };
        self.clients.iter().map(client_file).collect()
    }
}

/// Extensions of files that can be opened. What follows other dots belongs to the name:
/// `shop-v1.2`.
const EXTENSIONS: [&str; 20] = [
    "jtl", "csv", "tsv", "json", "jsonl", "ndjson", "xml", "log", "txt", "out", "md", "html",
    "hlog", "hgrm", "hdr", "gz", "zst", "zip", "tar", "tgz",
];

/// A file's name without its extensions.
pub(crate) fn stem(file: &str) -> &str {
    let name = file.rsplit(['/', '\\']).next().unwrap_or(file);
    let mut stem = name;
    while let Some((before, end)) = stem.rsplit_once('.')
        && !before.is_empty()
        && EXTENSIONS.iter().any(|known| end.eq_ignore_ascii_case(known))
    {
        stem = before;
    }
    stem
}

/// An ID that is the same whenever the same file is opened.
fn id(run: &RunFile, started_us: i64) -> String {
    let mut hash = DefaultHasher::new();
    for entry in &run.latency {
        (&entry.op, &entry.node, entry.count, entry.hist.text()).hash(&mut hash);
    }
    for (op, c) in &run.totals {
        (op, c.outcomes()).hash(&mut hash);
    }
    for g in &run.given {
        (&g.op, g.count, g.max_us).hash(&mut hash);
        g.percentiles.iter().for_each(|(p, us)| (p.to_bits(), us).hash(&mut hash));
    }
    for e in &run.clients {
        e.name.hash(&mut hash);
        e.ops.values().for_each(|o| (o.count, o.mean_us.to_bits()).hash(&mut hash));
    }
    (run.window.measured_s.to_bits(), started_us).hash(&mut hash);
    let tool = run.source.as_ref().map_or("run", |s| s.tool.as_str()).to_ascii_lowercase();
    let tool: String = tool.chars().filter(char::is_ascii_alphanumeric).collect();
    format!("{tool}-{:012x}", hash.finish() & 0xffff_ffff_ffff)
}

#[cfg(test)]
mod tests {
    use super::stem;

    #[test]
    fn a_name_keeps_its_dots() {
        for (file, wanted) in [
            ("shop-v1.2.jtl", "shop-v1.2"),
            ("runs/shop-v1.3.csv.gz", "shop-v1.3"),
            ("shop-v1.2", "shop-v1.2"),
            ("C:\\runs\\api.example.com.JSON", "api.example.com"),
            ("2026-11-27 10.30 (1).jtl", "2026-11-27 10.30 (1)"),
            ("run.2026.11.27.tar.gz", "run.2026.11.27"),
            (".json", ".json"),
        ] {
            assert_eq!(stem(file), wanted, "{file}");
        }
    }
}
