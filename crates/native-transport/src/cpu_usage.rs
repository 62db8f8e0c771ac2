//! CPU usage of this machine.

use std::collections::HashMap;
use std::fs;

use fwit_process::ProcessStat;

/// Reads the CPU times of all cores (`/proc/stat`) and of this process's threads.
#[derive(Debug, Default)]
pub struct CpuUsageSampler {
    /// The previous reading.
    last: Option<CpuTicks>,
    /// CPU ticks of each thread, by its id.
    threads: HashMap<String, u64>,
}

/// Ticks of all cores together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CpuTicks {
    busy: u64,
    total: u64,
    core_count: u64,
}

impl CpuUsageSampler {
    /// CPU usage since the last call, from 0 to 1: that of all cores, or that of this process's
    /// busiest thread if it is higher, because a thread can't use more than one core. `None` at the
    /// first call, and if the system does not report it.
    pub fn sample_cpu_usage(&mut self) -> Option<f64> {
        let now = parse_cpu_ticks(&fs::read_to_string("/proc/stat").ok()?)?;
        let busiest = self.busiest_thread_ticks();
        let last = self.last.replace(now)?;
        let elapsed = now.total.checked_sub(last.total).filter(|elapsed| *elapsed > 0)? as f64;
        let all = now.busy.saturating_sub(last.busy) as f64 / elapsed;
        let thread = busiest as f64 * now.core_count as f64 / elapsed;
        Some(all.max(thread).min(1.0))
    }

    /// CPU ticks of the busiest thread since the last call.
    fn busiest_thread_ticks(&mut self) -> u64 {
        let mut max_ticks = 0;
        for entry in fs::read_dir("/proc/self/task").into_iter().flatten().flatten() {
            let Some(stat) = ProcessStat::from_file(&entry.path().join("stat")) else { continue };
            let busy_ticks = stat.cpu_ticks;
            let name = entry.file_name().to_string_lossy().into_owned();
            if let Some(last) = self.threads.insert(name, busy_ticks) {
                max_ticks = max_ticks.max(busy_ticks.saturating_sub(last));
            }
        }
        max_ticks
    }
}

fn parse_cpu_ticks(stat: &str) -> Option<CpuTicks> {
    let line = stat.lines().next()?.strip_prefix("cpu ")?;
    // The columns after the eighth count guests, whose time `user` and `nice` already include.
    let ticks: Vec<u64> = line.split_whitespace().map_while(|n| n.parse().ok()).take(8).collect();
    let [_user, _nice, _system, idle, iowait, ..] = ticks[..] else { return None };
    let all: u64 = ticks.iter().sum();
    let count = stat.lines().skip(1).take_while(|line| line.starts_with("cpu")).count() as u64;
    Some(CpuTicks { busy: all - idle - iowait, total: all, core_count: count.max(1) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_ticks_are_not_counted_as_busy() {
        let stat = "cpu  100 0 50 800 40 0 10 0 5 5\ncpu0 1 1 1 1\ncpu1 1 1 1 1\nintr 5\n";
        assert_eq!(
            parse_cpu_ticks(stat),
            Some(CpuTicks { busy: 160, total: 1_000, core_count: 2 })
        );
        assert_eq!(parse_cpu_ticks("intr 5"), None);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn detects_a_busy_thread() {
        let mut sampler = CpuUsageSampler::default();
        sampler.sample_cpu_usage();
        let began = std::time::Instant::now();
        let idle = std::thread::spawn(|| std::thread::sleep(std::time::Duration::from_millis(300)));
        while !idle.is_finished() {
            std::hint::spin_loop();
        }
        let max_ticks = sampler.busiest_thread_ticks() as f64;
        // A tick is 10 ms; other programs may have had the core for a part of the time.
        assert!(max_ticks >= 3.0, "{max_ticks} ticks in {:?}", began.elapsed());
    }
}
