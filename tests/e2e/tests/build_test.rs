//! A user describes a test in the form, edits it, and runs it again.

mod current_facts;
mod custom;
mod daily_loop;
mod drafts;
mod flow_loads;
mod identities;
pub mod start;
