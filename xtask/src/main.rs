//! Entry point of `cargo xtask`: reads the command line, runs one task, and prints errors.

use std::process::ExitCode;

use xtask::cli::{self, Task};

/// As shells report a program that SIGINT has ended: 128 + 2.
const INTERRUPTED_EXIT_CODE: u8 = 130;

fn main() -> ExitCode {
    let task = cli::parse_args(std::env::args_os().skip(1)).unwrap_or_else(|error| error.exit());
    match run_task(task) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) if xtask::process::is_stop_requested() => ExitCode::from(INTERRUPTED_EXIT_CODE),
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run_task(task: Task) -> anyhow::Result<()> {
    xtask::process::install_signal_handler()?;
    match task {
        Task::Demo(options) => xtask::demo::run_demo(&options),
        Task::Test { steps } => xtask::test::run_test_steps(&steps),
        Task::Prove { subset: Some(_), .. } => xtask::prove::run_ci_subset(),
        Task::Prove { proofs, .. } if proofs.is_empty() => {
            println!("{}", xtask::prove::format_proof_list());
            Ok(())
        }
        Task::Prove { proofs, .. } => xtask::prove::run_proofs(&proofs),
        Task::Bench(options) => xtask::bench::run_benchmarks(&options),
        Task::Dist(options) => xtask::dist::build_hosted_page(&options),
        Task::E2e { name } => xtask::e2e::run_e2e_tests_matching(&name),
        Task::Package => {
            println!("{} has the packages", xtask::package::build_packages()?.display());
            Ok(())
        }
        Task::Publish(options) => xtask::publish::add_runs_to_hosted_page(&options),
        Task::Screenshots(options) => xtask::screenshots::take_screenshots(&options),
    }
}
