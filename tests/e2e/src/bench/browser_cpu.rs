//! The CPU time of the Chromium that this process has started, from Linux's `/proc`.

use std::fs;
use std::path::Path;

/// “page” is a renderer without its workers.
pub const PARTS: [&str; 5] = ["worker", "page", "network", "browser", "GPU"];

/// Linux reports CPU time in hundredths of a second.
const TICK_US: f64 = 10_000.0;

/// By part, µs. Processes that have ended are left out.
pub fn read_cpu_times() -> [f64; PARTS.len()] {
    let [mut worker, mut page, mut network, mut browser, mut gpu] = [0.0; PARTS.len()];
    for id in list_descendants(&std::process::id().to_string()) {
        let folder = Path::new("/proc").join(id);
        let (command, time) = (read(&folder, "cmdline"), cpu_time_us(&folder));
        if command.contains("--type=renderer") {
            let threads =
                list_threads(&folder).filter(|it| read(it, "comm").starts_with("DedicatedWorker"));
            let of_workers: f64 = threads.map(|thread| cpu_time_us(&thread)).sum();
            worker += of_workers;
            page += time - of_workers;
        } else if command.contains("network.mojom.NetworkService") {
            network += time;
        } else if command.contains("--type=gpu-process") {
            gpu += time;
        } else {
            browser += time;
        }
    }
    [worker, page, network, browser, gpu]
}

/// Empty if the process has ended.
fn read(folder: &Path, name: &str) -> String {
    fs::read_to_string(folder.join(name)).unwrap_or_default()
}

fn list_threads(process: &Path) -> impl Iterator<Item = std::path::PathBuf> {
    fs::read_dir(process.join("task")).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn list_descendants(id: &str) -> Vec<String> {
    let folder = Path::new("/proc").join(id);
    let children = String::from_iter(list_threads(&folder).map(|thread| read(&thread, "children")));
    let children = children.split_whitespace();
    children
        .flat_map(|child| [child.to_owned()].into_iter().chain(list_descendants(child)))
        .collect()
}

/// In user mode and in the kernel: the 12th and 13th field after the name.
fn cpu_time_us(folder: &Path) -> f64 {
    let stat = read(folder, "stat");
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    fields.skip(11).take(2).filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() * TICK_US
}
