//! Marks the times at which this machine was too busy to measure accurately.

use std::cell::{Cell, RefCell};

use fwit_engine::monitoring::disturbance_monitor::DisturbanceMonitor;
use fwit_native_transport::cpu_usage::CpuUsageSampler;
use fwit_quantities::units::Micros;
use fwit_run_file::health::DisturbanceKind;

/// If the CPU utilization exceeds this fraction, latencies may include delays in the load
/// generator.
const MAX_CPU_UTILIZATION: f64 = 0.95;
/// Just under a second, so that a snapshot that comes slightly early is not skipped.
const UPDATE_INTERVAL: Micros = Micros(990_000);

/// Checks how busy the machine's cores are, once per second.
#[derive(Default)]
pub struct CpuMonitor {
    machine: RefCell<CpuUsageSampler>,
    last_sample: Cell<Micros>,
}

impl CpuMonitor {
    pub fn sample_utilization(&self, disturbances: &mut DisturbanceMonitor, now: Micros) {
        if now.since(self.last_sample.get()) < UPDATE_INTERVAL {
            return;
        }
        self.last_sample.set(now);
        if let Some(busy) = self.machine.borrow_mut().sample_cpu_usage() {
            disturbances.set_disturbance_active(
                DisturbanceKind::Pressure,
                busy > MAX_CPU_UTILIZATION,
                now,
            );
        }
    }
}
