//! The importers for what benchmark programs print.

use super::runs::read_runs;
use super::tools::{
    APACHE_BENCH, HEY, K6, OHA, PGBENCH, REDIS_BENCHMARK, SYSBENCH, Tool, VEGETA, WRK,
    is_wrk_output,
};
use crate::importer::{Importer, RecordLayout};

macro_rules! importer {
    ($tool:expr) => {
        Importer {
            tool: $tool.name,
            format: "output",
            layout: RecordLayout::Whole,
            recognizes: |head| has_marker(&$tool, head),
            read: |input| read_runs(&$tool, input),
        }
    };
}

pub(crate) static TEXT_IMPORTERS: [Importer; 8] = [
    importer!(K6),
    importer!(OHA),
    importer!(HEY),
    importer!(VEGETA),
    importer!(APACHE_BENCH),
    importer!(PGBENCH),
    importer!(SYSBENCH),
    importer!(REDIS_BENCHMARK),
];

/// Scripts of wrk may print JSON, so its output is recognized before other formats.
pub(crate) const WRK_IMPORTER: Importer = Importer { recognizes: is_wrk_output, ..importer!(WRK) };

fn has_marker(tool: &Tool, head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    let is_imitation = OHA.imitates(tool) && OHA.has_marker_in(&text);
    tool.has_marker_in(&text) && !is_imitation
}
