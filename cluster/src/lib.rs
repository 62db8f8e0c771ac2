//! A local Raft cluster that speaks insi's HTTP protocol, for trying and testing fwit.
//!
//! | module | owns |
//! | --- | --- |
//! | `flags` | the command line, and the resulting ports, delays and limits |
//! | `up` | the parent process: starts the nodes, waits for a leader, stops them |
//! | `control` | `status` and the fault commands |
//! | `page` | serves the built page next to the cluster |
//! | `serve` | one node on its two ports |
//! | `http` | the requests to a node's public port and its peer port |
//! | `node` | one node, made of the parts below |
//! | `secret` | the shared secret with which nodes of a cluster authenticate |
//! | `raft` | consensus, log, state, leader |
//! | `shape` | precise delays, a node's single server, gates |
//! | `rate_limits` | the limits of a node and of each API key |
//! | `route`, `fault` | the kinds of requests and of faults |
//! | `metrics` | a node's metrics |
//!
//! Dependencies: `serve` -> `http` -> `node` -> `raft`,
//! `metrics`, `rate_limits`, `secret`, `shape`; `raft` -> `secret`, `shape`. All may use `flags`,
//! `route` and `fault`. The cluster imports nothing of fwit's page, and treats it like any browser.

pub mod control;
pub mod fault;
pub mod flags;
pub mod http;
pub mod metrics;
pub mod node;
pub mod page;
pub mod raft;
pub mod rate_limits;
pub mod route;
pub mod secret;
pub mod serve;
pub mod shape;
pub mod up;
