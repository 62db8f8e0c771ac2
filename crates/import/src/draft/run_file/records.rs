//! Builds the records of a run file that follow directly from a draft's fields.

use fwit_plan::plan::serialization::{ClusterSection, LoadSection, NodeEntry, PlanFile};
use fwit_run_file::format::{NodeRecord, PerSecondRecord, TimeSeriesRecord};
use fwit_run_file::import_source::{IMPORTED_PROTOCOL, ImportSource};

use crate::draft::{MAX_SERIES_SECONDS, RunDraft};
use crate::truncation::truncate_to_line;

impl RunDraft {
    pub(super) fn build_import_source(&self, source_file_name: &str) -> ImportSource {
        ImportSource {
            tool: self.source_info.tool.to_string(),
            version: self.version.as_deref().map(truncate_to_line),
            form: self.source_info.format.to_string(),
            file: truncate_to_line(source_file_name),
            unit: self.source_info.unit.to_string(),
            carries: self.source_info.carries,
            corrected: self.source_info.corrected,
            latency: self.source_info.latency.describe(self.has_samples),
            warnings: self.warnings(),
            readings: self.alternatives.iter().map(|reading| reading.name().to_string()).collect(),
        }
    }

    pub(super) fn build_plan_file(&self, name: String, measured_s: f64) -> PlanFile {
        let nodes =
            self.measurements.nodes.iter().enumerate().filter(|(_, url)| url.contains("://"));
        let nodes = nodes.map(|(i, url)| NodeEntry {
            raft: None,
            admin: None,
            name: self.node_name(i),
            url: url.clone(),
            extra_addresses: Vec::new(),
        });
        let mut load =
            LoadSection { warmup_s: 0.0, duration_s: measured_s, ..LoadSection::default() };
        if let Some(clients) = self.clients_planned {
            load.clients = clients;
        }
        let cluster = ClusterSection {
            protocol: IMPORTED_PROTOCOL.into(),
            nodes: nodes.collect(),
            ..Default::default()
        };
        PlanFile { name, cluster, load, ..PlanFile::default() }
    }

    pub(super) fn build_node_records(&self) -> Vec<NodeRecord> {
        let node_file = |(i, url): (usize, &String)| NodeRecord {
            name: self.node_name(i),
            url: url.clone(),
            http_version: "unknown".into(),
            ..NodeRecord::default()
        };
        self.measurements.nodes.iter().enumerate().map(node_file).collect()
    }

    pub(super) fn build_time_series_record(&self, shift_s: i64) -> TimeSeriesRecord {
        let mut seconds = Vec::new();
        for (at, second) in &self.seconds {
            let at = at.saturating_sub(shift_s);
            if !(0..=MAX_SERIES_SECONDS).contains(&at) {
                continue;
            }
            let ops = second.ops.iter().map(|(op, sums)| (self.op_name_at(*op), sums.clone()));
            seconds.push(PerSecondRecord {
                flows: Default::default(),
                t_s: u32::try_from(at).unwrap_or_default(),
                in_flight: second.in_flight.unwrap_or_default(),
                reported_us: second.reported_us,
                ops: ops.collect(),
                ..PerSecondRecord::default()
            });
        }
        TimeSeriesRecord::new(seconds)
    }
}
