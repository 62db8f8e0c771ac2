//! Decides what explains a run's latency.

mod cause;
mod client_delay;
mod saturation;

pub use self::cause::{LatencyCause, find_latency_cause};
pub use self::client_delay::{large_client_delay, median_client_delay};
pub use self::saturation::saturated_leader_rate;
