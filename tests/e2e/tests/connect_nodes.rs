//! A user gets the page to reach the nodes: directly, through a proxy, or with the native engine.

mod addresses;
mod attack;
mod cluster;
pub mod gateway;
mod hosted;
mod insi;
mod native;
mod nodes;
mod proxies;
mod systems;
