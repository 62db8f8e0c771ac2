//! Development tasks for fwit (`cargo xtask`), and the native helpers that they share with the
//! end-to-end tests.
//!
//! | module               | what it does |
//! |----------------------|--------------|
//! | `cli`                | parses the command line |
//! | `demo`               | builds, starts and stops the page and the local cluster |
//! | `prove`              | runs the long proofs |
//! | `bench`              | compares the engine with a hand-written loop |
//! | `test`               | runs the steps that every change must pass |
//! | `screenshots`        | takes screenshots of the page |
//! | `publish`            | adds runs to the hosted page |
//! | `package`            | makes an archive, a wheel and a Debian package of the program |
//! | `dist`               | makes the hosted page: a folder for any static host |
//! | `e2e`                | runs commands of the end-to-end package |
//! | `build`              | builds the page and the local cluster |
//! | `test_programs`      | installs the Debian packages that the tests need |
//! | `browser`            | finds and installs a browser and its driver |
//! | `apt`                | installs Debian packages |
//! | `install`            | installs programs that Debian lacks |
//! | `cargo`              | has the cargo commands that tasks share |
//! | `priority`           | lowers the CPU priority of a command |
//! | `cluster`            | runs `fwit-cluster up` |
//! | `page_server`        | runs `fwit-cluster page` |
//! | `background_process` | runs a program in the background until it is stopped |
//! | `ports`              | checks whether a port is free |
//! | `optional_tools`     | finds programs that a new developer may lack |
//! | `tools`              | finds programs |
//! | `progress`           | shows the progress of builds |
//! | `process`            | runs, watches and stops commands |
//! | `workspace`          | has the paths of this repository |
//!
//! A module uses only those below it in the table. None of them depends on the internals of the
//! page or the cluster.

mod apt;
pub mod background_process;
pub mod bench;
pub mod browser;
pub mod build;
mod cargo;
pub mod cli;
pub mod cluster;
mod container_image;
pub mod demo;
#[path = "../../cli/src/demo_latency.rs"]
mod demo_latency;
pub mod dist;
pub mod e2e;
pub mod install;
mod licences;
pub mod optional_tools;
pub mod package;
pub mod page_server;
pub mod ports;
mod priority;
pub mod process;
pub mod progress;
pub mod prove;
pub mod publish;
pub mod screenshots;
pub mod test;
mod test_programs;
pub mod tools;
mod windows;
pub mod workspace;
