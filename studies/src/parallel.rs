//! Spreads the trials of a study over two cores.

/// Runs `trial` for each number below `count`. The results are in no particular order.
pub fn run_in_parallel<T: Send>(count: u64, trial: impl Fn(u64) -> T + Sync) -> Vec<T> {
    let part = |from: u64| Vec::from_iter((from..count).step_by(2).map(&trial));
    std::thread::scope(|scope| {
        let other = scope.spawn(|| part(1));
        let mut all = part(0);
        all.extend(other.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        all
    })
}
