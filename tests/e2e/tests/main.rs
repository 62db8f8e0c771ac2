//! End-to-end tests. Each module covers one part of the product from a user's point of view. `cargo
//! xtask test e2e` builds what they need and runs them in parallel. Modules named `measured`
//! compare latencies or rates, which other load would disturb, so they run one at a time after the
//! others.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

mod accuracy;
mod addresses;
mod attack;
mod axe;
mod chaos;
mod cli_run;
mod clicks;
mod cluster;
mod cluster_picture;
mod compare;
mod correctness;
mod current_facts;
mod custom;
mod daily_loop;
mod dashboard;
mod dist;
mod drafts;
mod drive;
mod engine;
mod experiment_setup;
mod explore;
mod extend;
mod faults;
mod flow_loads;
mod gate;
mod gateway;
mod hosted;
mod identities;
mod import;
mod insi;
mod k6;
mod keyboard;
mod library;
mod link;
mod load;
mod native;
mod newcomer;
mod nodes;
mod order;
mod plain_server;
mod proxies;
mod python;
mod real;
mod recovery;
mod report;
mod result;
mod runs;
mod smoke;
mod soak;
mod start;
mod storage;
mod streams;
mod sweeps;
mod systems;
mod tabs;
mod test_ids;
mod vitals;
mod webkit;
mod workers;
