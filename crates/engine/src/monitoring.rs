//! What a run observes besides requests: disturbances of the load generator, the nodes' own
//! metrics, and the timeline of faults and notes.

pub mod disturbance_monitor;
pub(crate) mod metrics_scraper;
pub mod sample_export;
pub mod server_metrics;
pub mod timeline;
